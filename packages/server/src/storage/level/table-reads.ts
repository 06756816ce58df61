/**
 * Reads adjacent values directly from LevelDB's tables in a few large chunks. LevelDB allocates a buffer per
 * value, so a large read would trigger a full garbage collection every few dozen megabytes.
 *
 * The tables are those that `HeldFiles` has open, and some may be obsolete, so these reads are only for
 * values where a stale version is acceptable. The caller must ask LevelDB for any value not found here: it
 * may be in a log, far from the others, or in a table that the search skipped.
 */
import type { Clock } from "../../env/env.ts";
import { readFully } from "../../env/file-io.ts";
import { useNativeChecksums } from "../../env/native-checksums.ts";
import { compareBytes } from "../../lib/bytes.ts";
import type { SlabArena } from "../../lib/slab-arena.ts";
import { SYNC_READ_BYTES_MAX, WarmReads } from "../warm-reads.ts";
import type { HeldFiles } from "./held-files.ts";
import { type BlockHandle, TableIndex, TRAILER_BYTES, findValueInBlock } from "./table-index.ts";

const TABLE = /\.ldb$/;
/** Maximum new table indexes loaded per read. Each takes about 50 microseconds. */
const NEW_TABLES_MAX = 50;
/** Memory limit for table indexes, enough for a gigabyte of small values. */
const INDEX_BYTES_MAX = 8 * 1024 * 1024;
/** Maximum size of a single read. */
const CHUNK_BYTES_MAX = 256 * 1024;
/** Two blocks are read as one chunk if the gap between them is at most this large. */
const GAP_BYTES_MAX = 8 * 1024;
/** Maximum number of overlapping tables searched per key. */
const OVERLAPPING_MAX = 4;
/** A table is skipped once its misses exceed its hits by this much. */
const MISSES_MAX = 64;

interface BlockLocation {
  readonly table: Table;
  readonly handle: BlockHandle;
}

interface Table {
  readonly name: string;
  readonly index: TableIndex;
  /** Misses minus hits. */
  misses: number;
}

/** Blocks that are read together, and the indexes of the keys that they may contain. */
interface Chunk {
  readonly table: Table;
  readonly start: number;
  end: number;
  readonly requested: number[];
  readonly handles: BlockHandle[];
}

export class TableReads {
  readonly #files: HeldFiles;
  /** The lowest key that is ever requested. */
  readonly #lowestKey: Uint8Array;
  /** Sorted by first key. */
  #tables: Table[] = [];
  /** The position in `#tables` after the last table found. */
  #cursor = 0;
  /** The files whose index has been read, whether or not it is usable. */
  #seen = new Set<string>();
  /** The value of `HeldFiles.version` when all held files had last been loaded. */
  #loadedVersion = 0;
  readonly #warmReads: WarmReads;

  constructor(files: HeldFiles, from: Uint8Array, clock: Clock) {
    this.#files = files;
    this.#warmReads = new WarmReads(clock);
    this.#lowestKey = from;
  }

  /** Returns views into chunks allocated in `memory`, or undefined for values that were not found. */
  async read(keys: readonly Uint8Array[], memory: SlabArena): Promise<(Uint8Array | undefined)[]> {
    const values: (Uint8Array | undefined)[] = keys.map(() => undefined);
    useNativeChecksums();
    await this.#refreshTables();
    if (this.#tables.length === 0) return values;
    const reads: Promise<void>[] = [];
    for (const chunk of this.#planChunks(keys)) {
      const length = chunk.end - chunk.start;
      if (length > SYNC_READ_BYTES_MAX) {
        const bytes = memory.allocate(length);
        const { name } = chunk.table;
        const read = this.#files.read(name, (file) => readFully(file, bytes, chunk.start));
        const extracted = read.then((count) => this.#extract(chunk, bytes, count, keys, values));
        reads.push(extracted.catch(() => undefined));
      } else {
        // If the page cache is cold, the chunk is left to LevelDB, which reads on other threads.
        const bytes = memory.allocate(length);
        const read = () => this.#files.readSync(chunk.table.name, bytes, chunk.start);
        this.#extract(chunk, bytes, this.#warmReads.attempt(read), keys, values);
      }
    }
    await Promise.all(reads);
    return values;
  }

  /** Extracts the requested values from a chunk, of which `count` bytes were read. */
  #extract(
    { table, start, requested, handles }: Chunk,
    bytes: Buffer,
    count: number | undefined,
    keys: readonly Uint8Array[],
    values: (Uint8Array | undefined)[],
  ): void {
    if (count !== bytes.length) return;
    for (const [i, position] of requested.entries()) {
      const handle = handles[i]!;
      const inChunk = { offset: handle.offset - start, bytes: handle.bytes };
      const value = findValueInBlock(bytes, inChunk, keys[position]!);
      values[position] = value;
      table.misses += value === undefined ? 1 : -1;
    }
    table.misses = Math.max(0, table.misses);
  }

  /** Groups adjacent blocks into chunks of at most `CHUNK_BYTES_MAX`, unless a single block is larger. */
  #planChunks(keys: readonly Uint8Array[]): Chunk[] {
    const order = [...keys.keys()].sort((a, b) => compareBytes(keys[a]!, keys[b]!));
    const chunks: Chunk[] = [];
    let chunk: Chunk | undefined;
    for (const position of order) {
      const location = this.#find(keys[position]!);
      if (location === undefined) continue;
      const { table, handle } = location;
      const end = handle.offset + handle.bytes + TRAILER_BYTES;
      const isAdjacent =
        chunk?.table === table &&
        handle.offset >= chunk.start &&
        handle.offset - chunk.end <= GAP_BYTES_MAX &&
        end - chunk.start <= CHUNK_BYTES_MAX;
      if (chunk === undefined || !isAdjacent) {
        chunk = { table, start: handle.offset, end, requested: [], handles: [] };
        chunks.push(chunk);
      }
      chunk.end = Math.max(chunk.end, end);
      chunk.requested.push(position);
      chunk.handles.push(handle);
    }
    return chunks;
  }

  /**
   * Among overlapping tables, prefers the one with the nearest first key, which favors dense tables over sparse ones.
   * Keys arrive in order, so the previous position is tried first.
   */
  #find(key: Uint8Array): BlockLocation | undefined {
    const tables = this.#tables;
    let next = this.#cursor;
    const isCursorValid =
      next > 0 &&
      next <= tables.length &&
      compareBytes(tables[next - 1]!.index.first, key) <= 0 &&
      (next === tables.length || compareBytes(tables[next]!.index.first, key) > 0);
    if (!isCursorValid) next = this.#countUpTo(key);
    this.#cursor = next;
    for (let i = next - 1; i >= Math.max(0, next - OVERLAPPING_MAX); i--) {
      const table = tables[i]!;
      const handle = table.misses < MISSES_MAX ? table.index.find(key) : undefined;
      if (handle !== undefined) return { table, handle };
    }
    return undefined;
  }

  /** Returns the number of tables whose first key is ≤ `key`. */
  #countUpTo(key: Uint8Array): number {
    let low = 0;
    let high = this.#tables.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (compareBytes(this.#tables[middle]!.index.first, key) <= 0) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }

  /** Drops deleted tables and loads the indexes of some new ones. */
  async #refreshTables(): Promise<void> {
    if (this.#loadedVersion === this.#files.version) return;
    const { version } = this.#files;
    const names = new Set(this.#files.names);
    this.#tables = this.#tables.filter(({ name }) => names.has(name));
    this.#seen = new Set([...this.#seen].filter((name) => names.has(name)));
    const isNew = (name: string): boolean => TABLE.test(name) && !this.#seen.has(name);
    const requested = [...names].filter(isNew);
    const batch = requested.slice(0, NEW_TABLES_MAX);
    const bytes = this.#tables.reduce((sum, { index }) => sum + index.bytes, 0);
    const isFull = bytes > INDEX_BYTES_MAX;
    if (!isFull) await Promise.all(batch.map((name) => this.#loadIndex(name)));
    this.#tables.sort((a, b) => compareBytes(a.index.first, b.index.first));
    // Keys that were missing from one table may have been in a table that was not loaded yet.
    for (const table of this.#tables) table.misses = 0;
    if (isFull || batch.length === requested.length) this.#loadedVersion = version;
  }

  async #loadIndex(name: string): Promise<void> {
    this.#seen.add(name);
    const index = await this.#files
      .read(name, (file) => TableIndex.read(file, this.#lowestKey))
      .catch(() => undefined);
    if (index === "incomplete") {
      this.#seen.delete(name);
    } else if (index !== undefined) {
      this.#tables.push({ name, index, misses: 0 });
    }
  }
}
