/**
 * Reads values directly from LevelDB's tables into the caller's memory. LevelDB allocates a buffer per
 * value, so a large read would trigger a full garbage collection every few dozen megabytes.
 *
 * The tables are those that `FileHandles` has open, and some may be obsolete, so these reads are only for
 * values where a stale version is acceptable. The caller must ask LevelDB for any value not found here: it
 * may be in a log, or in a table that the search skipped.
 */
import type { Clock } from "../../../base/env/env.ts";
import { compareBytes } from "../../../base/lib/bytes.ts";
import type { SlabArena } from "../../../base/lib/slab-arena.ts";
import { WarmReads } from "../warm-reads.ts";
import type { FileHandles } from "./file-handles.ts";
import { type BlockHandle, TableIndex, TRAILER_BYTES, findValueInBlock } from "./table-index.ts";

const TABLE = /\.ldb$/;
/** Maximum new table indexes loaded at a time. Each takes about 50 microseconds. */
const NEW_TABLES_MAX = 50;
/** Memory limit for table indexes, enough for a gigabyte of small values. */
const INDEX_BYTES_MAX = 8 * 1024 * 1024;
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

export class TableReads {
  readonly #files: FileHandles;
  /** The lowest key that is ever requested. */
  readonly #lowestKey: Uint8Array;
  /** Sorted by first key. */
  #tables: Table[] = [];
  /** The position in `#tables` after the last table found. */
  #cursor = 0;
  /** The files whose index has been read, whether or not it is usable. */
  #seen = new Set<string>();
  /** The value of `FileHandles.version` when all open files had last been loaded. */
  #loadedVersion = 0;
  #isRefreshing = false;
  readonly #warmReads: WarmReads;

  constructor(files: FileHandles, from: Uint8Array, clock: Clock) {
    this.#files = files;
    this.#warmReads = new WarmReads(clock);
    this.#lowestKey = from;
  }

  /** Returns a view into `memory`, or undefined if the value was not found or the page cache is cold. */
  read(key: Uint8Array, memory: SlabArena): Uint8Array | undefined {
    const isStale = this.#loadedVersion !== this.#files.version;
    if (isStale && !this.#isRefreshing) void this.#refreshTables();
    const location = this.#find(key);
    const file = location && this.#files.get(location.table.name);
    if (location === undefined || file === undefined) return undefined;
    const { table, handle } = location;
    const bytes = this.#warmReads.read(file, handle.offset, handle.bytes + TRAILER_BYTES, memory);
    if (bytes === undefined) return undefined;
    const value = findValueInBlock(bytes, { offset: 0, bytes: handle.bytes }, key);
    table.misses = Math.max(0, table.misses + (value === undefined ? 1 : -1));
    return value;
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

  /** Drops deleted tables and loads the indexes of some new ones. Never rejects. */
  async #refreshTables(): Promise<void> {
    this.#isRefreshing = true;
    const { version } = this.#files;
    const names = new Set(this.#files.names);
    this.#tables = this.#tables.filter(({ name }) => names.has(name));
    this.#seen = new Set([...this.#seen].filter((name) => names.has(name)));
    const isNew = (name: string): boolean => TABLE.test(name) && !this.#seen.has(name);
    const requested = [...names].filter(isNew);
    const batch = requested.slice(0, NEW_TABLES_MAX);
    const bytes = this.#tables.reduce((sum, { index }) => sum + index.bytes, 0);
    const isFull = bytes > INDEX_BYTES_MAX;
    const loaded = await Promise.all(isFull ? [] : batch.map((name) => this.#loadTable(name)));
    this.#tables.push(...loaded.filter((table) => table !== undefined));
    this.#tables.sort((a, b) => compareBytes(a.index.first, b.index.first));
    // Keys that were missing from one table may have been in a table that was not loaded yet.
    for (const table of this.#tables) table.misses = 0;
    if (isFull || batch.length === requested.length) this.#loadedVersion = version;
    this.#isRefreshing = false;
  }

  async #loadTable(name: string): Promise<Table | undefined> {
    this.#seen.add(name);
    const index = await this.#files
      .read(name, (file) => TableIndex.read(file, this.#lowestKey))
      .catch(() => undefined);
    if (index === "incomplete") this.#seen.delete(name);
    return index instanceof TableIndex ? { name, index, misses: 0 } : undefined;
  }
}
