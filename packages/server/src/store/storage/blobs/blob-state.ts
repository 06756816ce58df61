import type { Env } from "../../../base/env/env.ts";
import { toBuffer, getUint32, getUint64, putUint32, putUint64 } from "../../../base/lib/bytes.ts";
import { assert } from "../../../base/lib/assert.ts";
import { type Amounts, type SelfChecking, sumOf } from "../../../base/lib/invariants.ts";
import { iterateBucket } from "../bucket-iterator.ts";
import { blobHeaderKey, buckets } from "../buckets.ts";
import { sealValue, unsealValue } from "../checked-value.ts";
import { type Engine, EngineError, type EngineSnapshot, type ListBatch } from "../engine.ts";
import { entryBatches } from "../entry-batches.ts";
import { type BlobFile, BlobFiles } from "./blob-files.ts";
import { type BlobChange, type BlobHandle, BlobIndex } from "./blob-index.ts";

/** The header record is the format (u32) and the generation (u64). */
const FORMAT = 1;
const HEADER_BYTES = 12;

/** One version of the index. Each batch that changes the index increments the generation. */
export interface BlobVersion {
  readonly index: BlobIndex;
  readonly generation: number;
}

interface BlobStateOptions extends Pick<Env, "clock" | "fs"> {
  readonly directory: string;
  readonly filePrefix?: string;
}

/**
 * The committed state of an engine's blob files: the index of their blocks, and the files that it or older readers need.
 *
 * A checkpoint must be atomic, but now spans two kinds of files. The index is therefore stored in the underlying engine, in the
 * same batch as the caller's other writes, and only that batch decides what exists:
 *
 *     append blocks to a file · sync it · write the batch with the changed index pages · remove unreferenced files
 *
 * Invariants:
 *
 * 1. The index refers only to synced bytes. A crash before the batch leaves unreferenced bytes, which are garbage like any other.
 * 2. A block is never overwritten, and versions of the index are immutable. A reader needs no lock, only its version.
 * 3. A file's `liveBytes` covers its blocks in the current index, and those that an unfinished write is about to add.
 * 4. A file is removed only if `liveBytes` is 0, and no reader has pinned a generation before the one that dropped its last block.
 *
 * Finding the blocks by scanning the files, as a log-structured store does, would need no index. But a scan cannot tell a torn
 * append from lost data, whereas with the index a missing or short file is proof of corruption.
 */
export class BlobState implements SelfChecking {
  readonly files: BlobFiles;
  current: BlobVersion;
  readonly #engine: Engine;
  /** The version of the batch that is being written. */
  #pending: BlobVersion | undefined;
  /** The number of readers of each generation. */
  readonly #readers = new Map<number, number>();

  private constructor(engine: Engine, files: BlobFiles, current: BlobVersion) {
    this.#engine = engine;
    this.files = files;
    this.current = current;
  }

  /** Loads the state as of `snapshot`, and modifies nothing. Throws `CorruptionError` or `EngineError`. */
  static async load(
    engine: Engine,
    snapshot: EngineSnapshot,
    { clock, fs, directory, filePrefix = "" }: BlobStateOptions,
  ): Promise<BlobState> {
    const generation = readGeneration(engine, snapshot);
    const pages: Buffer[] = [];
    const iterator = iterateBucket(engine, buckets.blobIndex, { corruptAsEmpty: true }, snapshot);
    for await (const entries of entryBatches(iterator)) {
      // The blocks of a corrupt page are lost, and their records read as corrupt.
      for (const [, page] of entries) if (page.length > 0) pages.push(toBuffer(page));
    }
    const index = new BlobIndex(pages);
    const files = new BlobFiles(fs, directory, filePrefix);
    try {
      await files.load(index, clock);
    } catch (error) {
      await files.close();
      throw error;
    }
    return new BlobState(engine, files, { index, generation });
  }

  /** Returns the version that belongs to a new snapshot. A batch is visible before its write has resolved. */
  versionAt(snapshot: EngineSnapshot): BlobVersion {
    const pending = this.#pending;
    if (pending === undefined) return this.current;
    return readGeneration(this.#engine, snapshot) === pending.generation ? pending : this.current;
  }

  /** Keeps the files of a version until the returned function is called. That function is idempotent. */
  pin({ generation }: BlobVersion): () => void {
    const readers = this.#readers;
    readers.set(generation, (readers.get(generation) ?? 0) + 1);
    let isPinned = true;
    return () => {
      if (!isPinned) return;
      isPinned = false;
      const count = readers.get(generation)! - 1;
      if (count === 0) readers.delete(generation);
      else readers.set(generation, count);
    };
  }

  /** Writes `batch` together with the changes, which must have increasing keys. Calls must not overlap. */
  async commit(changes: readonly BlobChange[], batch: ListBatch): Promise<void> {
    if (changes.length === 0) return this.#engine.write(batch);
    const generation = this.current.generation + 1;
    const replaced: BlobHandle[] = [];
    const next = { index: this.current.index.edit(changes, batch, replaced), generation };
    batch.put(blobHeaderKey, encodeHeader(generation));
    this.#pending = next;
    // After a failure the batch may or may not be visible, so the pending version must remain.
    await this.#engine.write(batch);
    this.#pending = undefined;
    this.current = next;
    for (const handle of replaced) this.files.release(handle, generation);
  }

  /** Removes the files that neither the index nor a reader needs. `mayRemove` is checked before each. */
  async removeUnused(mayRemove: (file: BlobFile) => boolean): Promise<void> {
    for (const file of this.files.all) {
      if (file.liveBytes > 0 || file.releasedAt > Math.min(...this.#readers.keys())) continue;
      if (mayRemove(file)) await this.files.remove(file);
    }
  }

  checkInvariants(): void {
    const indexed = new Map<BlobFile, number>();
    for (const { file: number, offset, length } of this.current.index.entries()) {
      const file = this.files.get(number);
      indexed.set(file, (indexed.get(file) ?? 0) + length);
      assert(
        offset + length <= file.durableBytes,
        `BlobState: a block of ${file.name} is not synced`,
      );
      assert(
        indexed.get(file)! <= file.liveBytes,
        `BlobState: ${file.name} has too few live bytes`,
      );
    }
  }

  outstanding(): Amounts {
    const liveBytes = sumOf(this.files.all, (file) => file.liveBytes);
    const indexedBytes = sumOf(this.current.index.entries(), ({ length }) => length);
    return {
      // An idle `BlockStore` keeps one view for the next read.
      "readers of blob files": Math.max(0, sumOf(this.#readers.values(), Number) - 1),
      "live blob bytes without a block": liveBytes - indexedBytes,
    };
  }
}

function encodeHeader(generation: number): Uint8Array {
  const header = Buffer.allocUnsafe(HEADER_BYTES);
  putUint32(header, 0, FORMAT);
  putUint64(header, 4, generation);
  return sealValue(blobHeaderKey, header);
}

function readGeneration(engine: Engine, snapshot: EngineSnapshot): number {
  const sealed = engine.get(blobHeaderKey, snapshot);
  if (sealed === undefined) return 0;
  const header = unsealValue(blobHeaderKey, sealed);
  const format = getUint32(header, 0);
  if (format === FORMAT) return getUint64(header, 4);
  const message = `the store has blob files of format ${format}: run a later release of Kvorum`;
  throw new EngineError("engine/io", message);
}
