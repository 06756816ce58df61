/** Creates a log, or opens an existing one for writing after a clean shutdown or a crash. */
import type { Env } from "../../base/env/env.ts";
import { tryStat } from "../../base/env/file-io.ts";
import type { FileSystem } from "../../base/env/file-system.ts";
import { ensurePrivateDirectory } from "../../base/env/private-directory.ts";
import { assert } from "../../base/lib/assert.ts";
import { errorCode } from "../../base/lib/error-code.ts";
import type { HardState } from "../raft/messages.ts";
import { WalError, withPathInError } from "./errors.ts";
import { resumeSegment } from "./resume-segment.ts";
import { PREALLOCATED_NAME } from "./segment-allocator.ts";
import { SegmentChain, type SegmentChainOptions } from "./segment-chain.ts";
import { BROKEN_SUFFIX, listSegments } from "./segment-files.ts";
import {
  type LogPosition,
  PAGE_BYTES,
  parseSegmentName,
  type WalMetadata,
} from "./segment-header.ts";
import { readWal, type WalContent, type WalReadResult } from "./wal-reader.ts";
import { Wal, type WalObserver } from "./wal.ts";
import type { LogHead } from "./write-group.ts";

const MIB = 1024 * 1024;

export type WalEnv = Pick<Env, "clock" | "fs" | "log">;

export interface WalOptions {
  /** Size of a segment file, a multiple of 4096. Default 64 MiB. */
  readonly segmentBytes?: number;
  /** The size of the first segment. Later ones grow with the load, up to `segmentBytes`. Default 4 MiB. */
  readonly firstSegmentBytes?: number;
  /** Appends are rejected while more than this many bytes are queued. Default 64 MiB. */
  readonly queueBytesMax?: number;
  readonly observe?: WalObserver;
  /**
   * Called with the content of an existing log before anything is modified. If it rejects, the log is left unchanged.
   */
  readonly beforeWriting?: (content: WalContent) => Promise<void>;
}

export interface CreateWalOptions extends WalOptions {
  /** The initial position and hard state, for a log that starts from a restored snapshot. */
  readonly start?: { readonly position: LogPosition; readonly hardState: HardState };
  /** The number of the first segment, for a log that replaces a damaged one in the same directory. */
  readonly sequence?: number;
}

export interface OpenedWal extends WalContent {
  readonly wal: Wal;
}

/** Reports whether the directory holds a log. Returns false if the directory does not exist. */
export async function hasWal(fs: FileSystem, directory: string): Promise<boolean> {
  try {
    return (await listSegments(fs, directory)).length > 0;
  } catch (error) {
    if (errorCode(error) === "ENOENT") return false;
    throw error;
  }
}

/** Deletes a log that is not open, even a partly deleted one, and leaves the directory's other files. */
export async function removeWal(fs: FileSystem, directory: string): Promise<void> {
  if ((await tryStat(fs, directory)) === undefined) return;
  for (const name of await fs.readdir(directory)) {
    const isSegment = parseSegmentName(name.replace(BROKEN_SUFFIX, "")) !== undefined;
    if (isSegment || name === PREALLOCATED_NAME) await fs.remove(`${directory}/${name}`);
  }
  await fs.syncDirectory(directory);
}

/**
 * Creates a log in a directory that has none, creating the directory with mode 0700 if needed. The log is
 * durable when the promise resolves. After a crash before that, the directory is still considered empty.
 */
export async function createWal(
  env: WalEnv,
  directory: string,
  metadata: WalMetadata,
  options: CreateWalOptions = {},
): Promise<Wal> {
  await ensurePrivateDirectory(env.fs, directory, env.log);
  if (options.sequence === undefined && (await hasWal(env.fs, directory))) {
    throw new WalError("wal/exists", `${directory} already holds a write-ahead log`);
  }
  const position = options.start?.position ?? { index: 0, term: 0 };
  const hardState = options.start?.hardState ?? { term: 0, vote: 0n, commit: 0 };
  const initial: LogHead = { last: position, hardState, checkpoint: position, chain: 0 };
  const { chain, head } = await SegmentChain.create(
    chainOptions(env, directory, metadata, options),
    initial,
    options.sequence,
  );
  return toWal(env, chain, head, options);
}

/**
 * Opens a log for writing and returns its content, all of which is durable by then. A tail torn by a crash is
 * truncated with a warning, and a copy of the file is kept as `<segment>.broken`. Rejects with `WalError`
 * `wal/not-found` if there is no log, and with `CorruptionError` if the log cannot be trusted.
 */
export async function openWal(
  env: WalEnv,
  directory: string,
  options: WalOptions = {},
): Promise<OpenedWal> {
  await ensurePrivateDirectory(env.fs, directory, env.log);
  const readResult = await readWal(env.fs, directory);
  const { content, segments, lastBytes } = readResult;
  await options.beforeWriting?.(content);
  const current = segments.at(-1)!;
  const { path } = current;
  if (current.content.tail === "torn") {
    env.log.warn("truncating a torn write at the end of the write-ahead log", {
      path,
      offset: current.content.goodEnd,
    });
  }
  const resuming = resumeSegment(env.fs, directory, current, lastBytes, toLogHead(readResult));
  const { open, head } = await withPathInError(path, "written", resuming);
  const chain = new SegmentChain(
    chainOptions(env, directory, content.metadata, options),
    segments.map((segment) => ({ ...segment, previousIndex: segment.header.previous.index })),
    open,
  );
  return { ...content, wal: toWal(env, chain, head, options) };
}

function toLogHead(readResult: WalReadResult): LogHead {
  const { previous, entries, hardState, checkpoint } = readResult.content;
  const { index, term } = entries.at(-1) ?? previous;
  const { chain } = readResult.segments.at(-1)!.content;
  return { last: { index, term }, hardState, checkpoint, chain };
}

function chainOptions(
  env: WalEnv,
  directory: string,
  metadata: WalMetadata,
  options: WalOptions,
): SegmentChainOptions {
  const segmentBytes = options.segmentBytes ?? 64 * MIB;
  const firstSegmentBytes = Math.min(options.firstSegmentBytes ?? 4 * MIB, segmentBytes);
  assert(segmentBytes % PAGE_BYTES === 0, `segment of ${segmentBytes} bytes`);
  assert(firstSegmentBytes % PAGE_BYTES === 0, `first segment of ${firstSegmentBytes} bytes`);
  assert(firstSegmentBytes > 0, `first segment of ${firstSegmentBytes} bytes`);
  return { env, directory, metadata, sizes: { segmentBytes, firstSegmentBytes } };
}

function toWal(env: WalEnv, chain: SegmentChain, head: LogHead, options: WalOptions): Wal {
  return new Wal({
    chain,
    head,
    clock: env.clock,
    log: env.log,
    queueBytesMax: options.queueBytesMax ?? 64 * MIB,
    observe: options.observe,
  });
}
