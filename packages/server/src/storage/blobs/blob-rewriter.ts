/** Reclaims the garbage in blob files, by moving their live blocks to another file. */
import type { Clock } from "../../env/env.ts";
import { sleep } from "../../env/sleep.ts";
import { compareBytes } from "../../lib/bytes.ts";
import { CorruptionError } from "../../lib/corruption-error.ts";
import { SlabArena } from "../../lib/slab-arena.ts";
import { SlabPool } from "../../lib/slab-pool.ts";
import { type KeyBounds, ListBatch } from "../engine.ts";
import { BlobAppender, type BlobFile } from "./blob-files.ts";
import { type BlobEntry, ENTRIES_PER_SLICE } from "./blob-index.ts";
import type { BlobReader } from "./blob-reader.ts";
import type { BlobState } from "./blob-state.ts";

/** Bytes moved per step. Each step ends with a sync, and a long sync would delay those of the WAL. */
const STEP_BYTES = 2 * 1024 * 1024;
const SLAB_BYTES = 256 * 1024;
/** A file is worth rewriting above this much garbage per live byte, which is also what a member tolerates in total. */
const GARBAGE_RATIO_MIN = 1 / 4;
/** Each restart seals a file early. Files below this fraction of the usual size are merged, to bound their number. */
const SMALL_FILE_FRACTION = 1 / 16;

export interface BlobRewriterOptions {
  readonly state: BlobState;
  readonly reader: BlobReader;
  readonly clock: Clock;
  readonly fileBytes: number;
  /** Runs `write` when no other write is in progress. */
  readonly exclusive: (write: () => Promise<void>) => Promise<void>;
}

export class BlobRewriter {
  readonly #options: BlobRewriterOptions;
  /** Blocks that have survived a compaction tend to survive the next, so they do not share files with new ones. */
  readonly #appender: BlobAppender;

  constructor(options: BlobRewriterOptions) {
    this.#options = options;
    this.#appender = new BlobAppender(options.state.files, options.fileBytes);
  }

  /** Empties the files worth rewriting in a range, or every file with garbage if there is no range. */
  async run(range: KeyBounds | undefined, beforeFile: () => Promise<void>): Promise<void> {
    const { state, exclusive } = this.#options;
    let files: BlobFile[] = [];
    // A write in progress could still add blocks to a selected file.
    await exclusive(async () => {
      files = state.files.all.filter((file) => this.#shouldRewrite(file, range));
      for (const file of files) file.isSealed = true;
    });
    const memory = new SlabArena(new SlabPool(SLAB_BYTES, Infinity));
    for (const file of files) {
      await beforeFile();
      await this.#empty(file, memory);
    }
  }

  #shouldRewrite(file: BlobFile, range: KeyBounds | undefined): boolean {
    const { firstKey, lastKey, liveBytes } = file;
    if (firstKey === undefined || lastKey === undefined) return false;
    const isSmall = file.isSealed && file.size < this.#options.fileBytes * SMALL_FILE_FRACTION;
    // This includes the padding, which outweighs the blocks in a file of many small appends.
    const isSparse = file.size - liveBytes > liveBytes * GARBAGE_RATIO_MIN;
    if (range === undefined) return isSmall || isSparse || file.garbageBytes > 0;
    const isOutside =
      (range.gte !== undefined && compareBytes(lastKey, range.gte) < 0) ||
      (range.lt !== undefined && compareBytes(firstKey, range.lt) >= 0);
    return !isOutside && (isSmall || isSparse);
  }

  async #empty(file: BlobFile, memory: SlabArena): Promise<void> {
    const { state, clock } = this.#options;
    const version = state.current;
    const unpin = state.pin(version);
    const bounds = { gte: file.firstKey, lt: Buffer.concat([file.lastKey!, Uint8Array.of(0)]) };
    try {
      let step: BlobEntry[] = [];
      let bytes = 0;
      let examined = 0;
      for (const entry of version.index.entries(bounds)) {
        if (++examined % ENTRIES_PER_SLICE === 0) await sleep(clock, 0);
        if (entry.file !== file.number) continue;
        step.push(entry);
        bytes += entry.length;
        if (bytes < STEP_BYTES) continue;
        await this.#move(step, memory);
        [step, bytes] = [[], 0];
      }
      if (step.length > 0) await this.#move(step, memory);
    } finally {
      unpin();
    }
  }

  /** Blocks are copied as they are, so corrupt records remain detectably corrupt. */
  async #move(entries: readonly BlobEntry[], memory: SlabArena): Promise<void> {
    const { state, reader, exclusive } = this.#options;
    const blocks = await reader.read(entries, memory);
    const lost = entries[blocks.indexOf(undefined)];
    if (lost !== undefined) {
      const { handle } = state.files.get(lost.file);
      throw new CorruptionError(handle!.path, lost.offset, "it is truncated");
    }
    const keys = entries.map(({ key }) => key);
    const copies = await this.#appender.append(keys, blocks as Uint8Array[]);
    memory.release();
    await exclusive(async () => {
      const moved: BlobEntry[] = [];
      for (const [i, copy] of copies.entries()) {
        // A checkpoint may have deleted or rewritten the block in the meantime.
        if (state.current.index.find(copy.key)?.file === entries[i]!.file) moved.push(copy);
        else state.files.release(copy, 0);
      }
      const changes = moved.map((handle) => ({ key: handle.key, handle }));
      if (changes.length > 0) await state.commit(changes, new ListBatch());
    });
  }
}
