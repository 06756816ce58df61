/**
 * Manages the blocks that hold the key-value bucket's records in the engine (see `record-block.ts`). It
 * locates a record's block and computes the writes needed to delete records.
 */
import type { Clock } from "../../../base/env/env.ts";
import { yieldToEventLoop } from "../../../base/env/sleep.ts";
import { bytesToKey, copyBytes, keyToBytes } from "../../../base/lib/bytes.ts";
import { SlabArena } from "../../../base/lib/slab-arena.ts";
import { SlabPool } from "../../../base/lib/slab-pool.ts";
import { engineKey, iterateBucket } from "../bucket-iterator.ts";
import { buckets } from "../buckets.ts";
import { sealValue } from "../checked-value.ts";
import {
  type Engine,
  type EngineBatch,
  type EngineSnapshot,
  type FileExtent,
  ListBatch,
} from "../engine.ts";
import { entryBatches } from "../entry-batches.ts";
import { BlockDirectory, directoryEntry } from "./block-directory.ts";
import type { DeletedRanges, RecordRange } from "./deleted-ranges.ts";
import { BlockView, readBlock, readBlocks } from "./read-blocks.ts";
import {
  BLOCK_BYTES,
  BlockCursor,
  findInBlock,
  RECORD_OVERHEAD_BYTES,
  withoutRecords,
} from "./record-block.ts";

const { keyValue, keyValueBlocks } = buckets;
const PAGES_PER_READ = 16;
const BLOCKS_PER_READ = 16;
/** Deleted ranges per event-loop iteration, about two milliseconds of work if each rewrites a block. */
const RANGES_PER_SLICE = 256;

const NO_BLOCK = Buffer.alloc(0);
/** The shared view is closed after this many checkpoints, because it pins deleted data on disk. */
const VIEW_CHECKPOINTS_MAX = 16;
/** Assumed for a block outside the blob files, whose size is known only once it is read. */
const UNKNOWN_BLOCK_BYTES = 128 * 1024;

type Values = (Uint8Array | undefined)[];

interface RewriteContext {
  readonly batch: ListBatch;
  readonly emptied: string[];
  readonly arena: SlabArena;
  /**
   * A snapshot of the current state. The shared read view cannot be used, because blocks may have been rewritten since
   * it was taken.
   */
  readonly snapshot: EngineSnapshot;
}

export class BlockStore {
  readonly #engine: Engine;
  readonly #clock: Clock | undefined;
  readonly #directory = new BlockDirectory();
  /** Holds the blocks that are being rewritten. */
  readonly #rewriteMemory = new SlabArena(new SlabPool(BLOCKS_PER_READ * BLOCK_BYTES, 4));
  /** The key of the highest durable block. */
  #lastDurable = "";
  #view: BlockView | undefined = undefined;
  /** Checkpoints since the view was taken. */
  #viewCheckpoints = 0;
  /** The number of running `withoutView` calls. */
  #unsharedCount = 0;

  private constructor(engine: Engine, clock: Clock | undefined) {
    this.#clock = clock;
    this.#engine = engine;
  }

  /** Loads the block directory and repairs any corrupt pages in it. Throws `CorruptionError`. */
  static async open(engine: Engine, clock?: Clock): Promise<BlockStore> {
    const store = new BlockStore(engine, clock);
    const iterator = iterateBucket(engine, keyValueBlocks, { corruptAsEmpty: true });
    try {
      for (;;) {
        const pages = await iterator.next(PAGES_PER_READ);
        if (pages.length === 0) {
          store.#lastDurable = store.#directory.last;
          return store;
        }
        if (pages.some(([, page]) => page.length === 0)) {
          await repairDirectory(engine);
          return await BlockStore.open(engine, clock);
        }
        for (const [key, page] of pages) {
          store.#directory.load(key, page);
        }
      }
    } finally {
      await iterator.close();
    }
  }

  /** Registers a new highest block, which the next checkpoint will write. */
  addBlock(key: Uint8Array, startsPage: boolean): void {
    this.#directory.add(key, startsPage);
  }

  /** The key of the highest block, whether durable or not. */
  get last(): string {
    return this.#directory.last;
  }

  /** Call this when a checkpoint that includes all blocks up to `last` is durable. */
  async markDurable(last: string): Promise<void> {
    this.#lastDurable = last;
    if (this.#view !== undefined && ++this.#viewCheckpoints === VIEW_CHECKPOINTS_MAX) {
      await this.retireView();
    }
  }

  /** Releases the shared read view, which pins deleted data in the engine. Later reads take a new one. */
  async retireView(): Promise<void> {
    const view = this.#view;
    this.#view = undefined;
    await view?.retire();
  }

  /** Runs `work` while reads share no view, which would pin every file that `work` replaces. */
  async withoutView<T>(work: () => Promise<T>): Promise<T> {
    this.#unsharedCount += 1;
    try {
      await this.retireView();
      return await work();
    } finally {
      this.#unsharedCount -= 1;
    }
  }

  /** Returns the keys of the blocks that can contain a key from `first` up to and including `last`. */
  findBlocks(first: string, last: string): string[] {
    return this.#directory.findBlocks(first, last);
  }

  get size(): number {
    return this.#directory.size;
  }

  /** Only the first record of a block can be large, so it stands for the whole block. */
  estimateRecordBytes(key: Uint8Array): number {
    const extent = this.#engine.locate?.(engineKey(keyValue, key));
    if (extent !== undefined) return extent.length;
    return this.#directory.findBlock(key) === bytesToKey(key) ? UNKNOWN_BLOCK_BYTES : 0;
  }

  /** Locates the block of a record if it is known, without reading it, to hold no other record. */
  locateRecord(key: string): FileExtent | undefined {
    const extent = this.#engine.locate?.(blockEngineKey(key));
    return extent !== undefined && extent.length > BLOCK_BYTES ? extent : undefined;
  }

  /** Synchronously returns a copy of a record's value, or undefined if it is missing or corrupt. */
  get(key: Uint8Array): Uint8Array | undefined {
    const blockKey = this.#directory.findBlock(key);
    if (blockKey === undefined) return undefined;
    const block = readBlock(this.#engine, blockEngineKey(blockKey));
    const value = block === undefined ? undefined : findInBlock(block, key);
    return value === undefined ? undefined : copyBytes(value);
  }

  /**
   * Like `get`, for many records, but returns views into the blocks. Keys should be in order, so that each block is
   * read once. If `memory` is given, some blocks are read into it.
   */
  async getMany(keys: readonly Uint8Array[], memory?: SlabArena): Promise<Values> {
    const values = memory === undefined ? [] : this.#getWarm(keys, memory);
    if (values.length === keys.length && !values.includes(undefined)) return values;
    const blockKeys = keys.map((key, i) =>
      values[i] ? undefined : this.#directory.findBlock(key),
    );
    const distinct = [...new Set(blockKeys)].filter((blockKey) => blockKey !== undefined);
    const read = await this.#readShared(distinct);
    const cursors = new Map<string | undefined, BlockCursor | undefined>(
      distinct.map((blockKey, i) => [blockKey, read[i] && new BlockCursor(read[i])]),
    );
    return keys.map((key, i) => {
      const cursor = cursors.get(blockKeys[i]);
      return cursor === undefined ? values[i] : (cursor.findNext(key) ?? cursor.find(key));
    });
  }

  /** Records are immutable, so a stale version of their block is sufficient. */
  #getWarm(keys: readonly Uint8Array[], memory: SlabArena): Values {
    const values: Values = [];
    let lastKey: string | undefined;
    let cursor: BlockCursor | undefined;
    // A large record is the first of its block, so it is found without the directory.
    const blocks = this.#engine.getWarmBlobs?.(keys, memory) ?? [];
    for (const key of keys) {
      const own = values.length < blocks.length ? blocks[values.length] : undefined;
      if (own !== undefined) {
        cursor = new BlockCursor(own);
        lastKey = undefined;
      }
      const next = cursor?.findNext(key);
      const blockKey = next === undefined ? this.#directory.findBlock(key) : lastKey;
      if (blockKey !== lastKey) {
        lastKey = blockKey;
        const block = blockKey && this.#engine.getWarm?.(blockEngineKey(blockKey), memory);
        cursor = block ? new BlockCursor(block) : undefined;
      }
      values.push(next ?? cursor?.find(key));
    }
    return values;
  }

  /**
   * Returns the writes that delete `keys`: the affected blocks, rewritten in `arena`, and the directory pages without
   * the blocks that are now empty. `unwritten` holds the blocks that were emptied before they were ever written.
   *
   * Calls must not overlap. The caller must write the batch, after any directory pages that it modifies.
   */
  async buildDeleteBatch(
    keys: DeletedRanges,
    unwritten: ReadonlySet<string>,
    arena: SlabArena,
  ): Promise<EngineBatch> {
    const batch = new ListBatch();
    if (keys.all.length + unwritten.size === 0) return batch;
    const emptied = [...unwritten];
    const snapshot = this.#engine.snapshot();
    try {
      await this.#rewriteAll(keys, { batch, emptied, arena, snapshot });
    } finally {
      await snapshot.close();
    }
    for (const [key, page] of this.#directory.remove(emptied)) {
      const stored = engineKey(keyValueBlocks, key);
      if (page === undefined) {
        batch.delete(stored);
      } else {
        batch.put(stored, sealValue(stored, page));
      }
    }
    return batch;
  }

  async #rewriteAll(keys: DeletedRanges, ctx: RewriteContext): Promise<void> {
    let previous: string | undefined;
    for (let start = 0; start < keys.all.length; start += RANGES_PER_SLICE) {
      if (start > 0 && this.#clock !== undefined) await yieldToEventLoop(this.#clock);
      const affected = this.#removeCovered(
        keys.all.slice(start, start + RANGES_PER_SLICE),
        previous,
        ctx,
      );
      previous = affected.at(-1) ?? previous;
      for (let next = 0; next < affected.length; next += BLOCKS_PER_READ) {
        await this.#rewrite(affected.slice(next, next + BLOCKS_PER_READ), keys, ctx);
      }
    }
  }

  /** Removes the blocks that are known to lie within a range. Returns the other affected blocks after `previous`. */
  #removeCovered(
    ranges: readonly RecordRange[],
    previous: string | undefined,
    ctx: RewriteContext,
  ): string[] {
    const affected: string[] = [];
    for (const range of ranges) {
      const blockKeys = this.#directory.findBlocks(range.first, range.last);
      for (const blockKey of blockKeys) {
        if (blockKey === previous) continue;
        previous = blockKey;
        const isCovered =
          blockKey >= range.first &&
          (blockKey !== blockKeys.at(-1) || this.#holdsOnlyLast(blockKey, range));
        if (isCovered) removeBlock(blockKey, ctx);
        else affected.push(blockKey);
      }
    }
    return affected;
  }

  #holdsOnlyLast(blockKey: string, { last, lastBytes = Infinity }: RecordRange): boolean {
    if (blockKey !== last) return false;
    const length = this.#engine.locate?.(blockEngineKey(blockKey))?.length ?? 0;
    return length > BLOCK_BYTES || length === RECORD_OVERHEAD_BYTES + last.length + lastBytes;
  }

  /** Adds the rewritten blocks to the batch and tracks those that have become empty. */
  async #rewrite(
    blockKeys: readonly string[],
    dropped: DeletedRanges,
    ctx: RewriteContext,
  ): Promise<void> {
    const { batch, arena, snapshot } = ctx;
    const keys = blockKeys.map(blockEngineKey);
    const warm = this.#engine.getWarmBlobs?.(blockKeys.map(keyToBytes), this.#rewriteMemory) ?? [];
    const rest = keys.filter((_key, i) => warm[i] === undefined);
    const cold = rest.length > 0 ? await readBlocks(this.#engine, rest, snapshot) : [];
    for (let i = 0, next = 0; i < keys.length; i++) {
      const block = warm[i] ?? cold[next++] ?? NO_BLOCK;
      const kept = withoutRecords(block, dropped, arena);
      if (kept.length === 0) removeBlock(blockKeys[i]!, ctx);
      else if (kept.length < block.length) batch.put(keys[i]!, kept);
    }
    this.#rewriteMemory.release();
  }

  async #readShared(blocks: readonly string[]): Promise<(Uint8Array | undefined)[]> {
    const highest = blocks.reduce((one, other) => (one > other ? one : other), "");
    if (highest === "") return [];
    const previous = this.#view;
    if (previous?.has(highest) === true) return previous.read(blocks.map(blockEngineKey));
    const view = new BlockView(this.#engine, this.#lastDurable);
    const isShared = this.#unsharedCount === 0;
    this.#view = isShared ? view : undefined;
    this.#viewCheckpoints = 0;
    const read = view.read(blocks.map(blockEngineKey));
    const [values] = await Promise.all([read, (isShared ? previous : view)?.retire()]);
    return values;
  }
}

function removeBlock(blockKey: string, { batch, emptied }: RewriteContext): void {
  batch.delete(blockEngineKey(blockKey));
  emptied.push(blockKey);
}

function blockEngineKey(block: string): Uint8Array {
  const key = Buffer.allocUnsafe(1 + block.length);
  key[0] = keyValue;
  for (let i = 0; i < block.length; i++) key[1 + i] = block.charCodeAt(i);
  return key;
}

/** Rebuilds each corrupt `keyValueBlocks` page from the keys of the blocks between it and the next page. */
async function repairDirectory(engine: Engine): Promise<void> {
  const pages: { readonly key: Uint8Array; readonly isCorrupt: boolean }[] = [];
  for await (const entries of entryBatches(
    iterateBucket(engine, keyValueBlocks, { corruptAsEmpty: true }),
  )) {
    pages.push(...entries.map(([key, page]) => ({ key, isCorrupt: page.length === 0 })));
  }
  const batch = new ListBatch();
  for (const [index, { key, isCorrupt }] of pages.entries()) {
    if (!isCorrupt) continue;
    const next = pages[index + 1]?.key;
    const stored = engineKey(keyValueBlocks, key);
    const entries = await readDirectoryEntries(engine, key, next);
    if (entries.length === 0) batch.delete(stored);
    else batch.put(stored, sealValue(stored, Buffer.concat(entries)));
  }
  await engine.write(batch);
}

async function readDirectoryEntries(
  engine: Engine,
  from: Uint8Array,
  below: Uint8Array | undefined,
): Promise<Uint8Array[]> {
  const entries: Uint8Array[] = [];
  const range = {
    gte: engineKey(keyValue, from),
    lt: below === undefined ? Uint8Array.of(keyValue + 1) : engineKey(keyValue, below),
  };
  for await (const blocks of entryBatches(engine.iterate({ ...range, keysOnly: true }))) {
    entries.push(...blocks.map(([key]) => directoryEntry(key.subarray(1))));
  }
  return entries;
}
