/** Reads what remains of a log that `readWal` rejects, and sets its files aside once a new log has replaced it. */
import { tryStat } from "../../base/env/file-io.ts";
import type { FileSystem } from "../../base/env/file-system.ts";
import { getUint32 } from "../../base/lib/bytes.ts";
import { CorruptionError } from "../../base/lib/corruption-error.ts";
import { isWalDamage } from "./errors.ts";
import { listSegmentFiles, readSegmentBytes } from "./segment-files.ts";
import {
  decodeHeader,
  HEADER_BYTES,
  type LogPosition,
  type WalMetadata,
} from "./segment-header.ts";
import { LogAssembler, readRecords, sameMetadata, type WalContent } from "./wal-reader.ts";

export interface SalvagedLog extends Omit<WalContent, "metadata"> {
  /** Undefined if no header is readable. */
  readonly metadata: WalMetadata | undefined;
  /** The first sequence number for a log that replaces this one. It leaves a gap, so that no member starts on both. */
  readonly nextSequence: number;
}

/**
 * Returns the most up-to-date sequence of intact records that reaches back to the store's position, `applied`. Reading
 * resumes at the next segment after damage. A lost record may have overwritten the entries beyond the commit index.
 */
export async function salvageWal(
  fs: FileSystem,
  directory: string,
  applied: LogPosition,
): Promise<SalvagedLog> {
  const exists = (await tryStat(fs, directory)) !== undefined;
  const files = exists ? await listSegmentFiles(fs, directory) : [];
  const startAt = (index: number): LogAssembler => {
    const previous = { index, term: index === applied.index ? applied.term : 0 };
    const hardState = { term: 0, vote: 0n, commit: 0 };
    return new LogAssembler({ previous, hardState, checkpoint: applied });
  };
  const logs = [startAt(applied.index)];
  let metadata: WalMetadata | undefined;
  /** The last checksum of the previous segment, if that was read to its end. */
  let lastChain: number | undefined;
  for (const { path, firstIndex } of files) {
    const bytes = await unlessDamaged(() => readSegmentBytes(fs, path));
    if (bytes === undefined || bytes.length < HEADER_BYTES + 8) continue;
    const header = await unlessDamaged(() => decodeHeader(bytes, path));
    if (header && metadata && !sameMetadata(header.metadata, metadata)) {
      throw new CorruptionError(path, 0, "the segment belongs to another member");
    }
    metadata = header?.metadata ?? metadata;
    // The first record repeats the checksum from which the chain starts.
    const chain = header?.chain ?? getUint32(bytes, HEADER_BYTES + 4);
    if (chain !== lastChain) logs.push(header ? new LogAssembler(header) : startAt(firstIndex - 1));
    const options = { path, chain, isLast: path === files.at(-1)!.path };
    lastChain = (await unlessDamaged(() => readRecords(bytes, options, logs.at(-1)!)))?.chain;
  }
  const { previous, entries, hardState, last } = logs
    .filter((log) => log.previous.index <= applied.index)
    .sort(({ last: a }, { last: b }) => a.term - b.term || a.index - b.index)
    .at(-1)!;
  return {
    metadata,
    previous,
    entries,
    hardState: { ...hardState, commit: Math.min(hardState.commit, last.index) },
    checkpoint: applied,
    nextSequence: (files.at(-1)?.sequence ?? 0) + 2,
  };
}

async function unlessDamaged<T>(read: () => T | Promise<T>): Promise<T | undefined> {
  try {
    return await read();
  } catch (error) {
    if (isWalDamage(error)) return undefined;
    throw error;
  }
}

/** Moves the segments before `sequence` to a subdirectory, because the WAL directory may be a mount point. */
export async function setSegmentsAside(
  fs: FileSystem,
  directory: string,
  sequence: number,
): Promise<void> {
  const target = `${directory}/damaged-${sequence}`;
  await fs.mkdir(target, 0o700);
  await fs.syncDirectory(directory);
  for (const file of await listSegmentFiles(fs, directory)) {
    if (file.sequence < sequence) await fs.rename(file.path, `${target}/${file.name}`);
  }
  await fs.syncDirectory(target);
  await fs.syncDirectory(directory);
}
