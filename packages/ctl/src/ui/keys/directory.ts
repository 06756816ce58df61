/**
 * An expanded directory whose entries are loaded on demand. It reads no values and skips over each subdirectory after
 * its first keys, so the cost does not depend on the size of the subdirectories.
 */
import { type KeyValue, prefixEnd, type RangeResponse } from "@kvorum/proto";
import { fromBytes } from "@kvorum/proto/go";
import { prefixRange, startsWith } from "../../input/key-range.ts";
import { DirectorySplitter } from "../../keyspace/directories.ts";
import { nextKey, type Store } from "../../keyspace/pages.ts";
import { summarizeError } from "../../session/error-summary.ts";

export interface DirectoryItem {
  /** The full key. A directory's name ends with the separator. */
  readonly name: Uint8Array;
  readonly isDirectory: boolean;
  /** The number of keys in a directory; undefined until it has been counted. */
  keys?: number | undefined;
  /** Set while the directory is expanded. */
  open?: Directory | undefined;
}

interface Batch {
  readonly items: readonly DirectoryItem[];
  /** The first unread key; undefined at the end of the directory. */
  readonly next: Uint8Array | undefined;
}

const PAGE_SIZE_MIN = 200;
const PAGE_SIZE_MAX = 10_000;

export class Directory {
  readonly prefix: Uint8Array;
  /** Sorted by name. */
  items: readonly DirectoryItem[] = [];
  /** The error message of the last failed read. */
  errorMessage: string | undefined;
  readonly #store: Store;
  readonly #separator: string;
  readonly #splitter: DirectorySplitter;
  readonly #end: Uint8Array;
  #start: Uint8Array;
  #next: Uint8Array | undefined;
  #limit = PAGE_SIZE_MIN;
  /** The expanded subdirectories, sorted by name. */
  #expanded: DirectoryItem[] = [];

  constructor(store: Store, prefix: Uint8Array, separator: string) {
    const text = fromBytes(prefix);
    const { key, rangeEnd } = prefixRange(text);
    this.prefix = prefix;
    this.#store = store;
    this.#separator = separator;
    this.#splitter = new DirectorySplitter(text, separator);
    this.#start = key;
    this.#next = key;
    this.#end = rangeEnd;
  }

  get isComplete(): boolean {
    return this.#next === undefined;
  }

  /** True if loading started in the middle of the directory, after a jump. */
  get startsMidway(): boolean {
    return Buffer.compare(this.#start, prefixRange(fromBytes(this.prefix)).key) !== 0;
  }

  get canReadMore(): boolean {
    return !this.isComplete && this.errorMessage === undefined;
  }

  get expanded(): readonly DirectoryItem[] {
    return this.#expanded;
  }

  async readMore(): Promise<void> {
    const from = this.#next;
    if (from === undefined) return;
    try {
      const { items, next } = await this.#read(from, this.#limit);
      // A concurrent call loaded this page first, or `startAt` moved the start.
      if (this.#next !== from) return;
      this.items = [...this.items, ...items];
      this.#next = next;
      this.#limit = Math.min(this.#limit * 2, PAGE_SIZE_MAX);
      this.errorMessage = undefined;
    } catch (error) {
      this.errorMessage = summarizeError(error);
    }
  }

  /** Runs a read that nobody awaits. A failure stops further reads of this directory until the next `reload`. */
  async inBackground(read: Promise<void>): Promise<void> {
    await read.catch((error: unknown) => (this.errorMessage = summarizeError(error)));
  }

  /** Discards the loaded entries and restarts at `name`, by default at the first key. */
  startAt(name: Uint8Array = prefixRange(fromBytes(this.prefix)).key): void {
    this.#start = name;
    this.#next = name;
    this.#expanded = [];
    this.items = [];
  }

  /** Loads the entries around `name`, without loading all entries before it. */
  async readAround(name: Uint8Array): Promise<void> {
    const isPastLoaded = (): boolean =>
      this.#next !== undefined && Buffer.compare(name, this.#next) >= 0;
    if (isPastLoaded()) await this.readMore();
    if (isPastLoaded() || Buffer.compare(name, this.#start) < 0) {
      const [end] = this.#splitter.ends(name, 1);
      this.startAt(name.subarray(0, end));
      await this.readMore();
    }
  }

  /** Loads the last entries, skipping the middle of the directory. */
  async readEnd(): Promise<void> {
    if (this.isComplete) return;
    const position = await seekNearEnd(this.prefix, {
      count: (from) => this.#countFrom(from, this.#end),
      next: async (name) => (await this.#readKeys(nextKey(name), 1, this.#end)).kvs[0]?.key,
    });
    const [end] = this.#splitter.ends(position, 1);
    this.startAt(position.subarray(0, end));
    while (this.canReadMore) await this.readMore();
  }

  /**
   * Reloads the visible entries, including keys created between them. Resolves to a function that applies the result,
   * so that the caller can preserve its selection. Expanded directories stay expanded.
   */
  async reload(visible: readonly DirectoryItem[]): Promise<() => void> {
    this.errorMessage = undefined;
    const [first, last] = [visible[0], visible.at(-1)];
    if (first === undefined || last === undefined) {
      if (this.items.length === 0) this.#next = this.#start;
      await this.readMore();
      return () => undefined;
    }
    const from = first === this.items[0] ? this.#start : first.name;
    const until = this.items[this.indexOf(last.name) + 1]?.name ?? this.#next;
    const reloaded = await this.#readBetween(from, until);
    return () => this.#replace(first.name, until, reloaded);
  }

  #replace(
    from: Uint8Array,
    until: Uint8Array | undefined,
    reloaded: readonly DirectoryItem[],
  ): void {
    const start = this.indexOf(from);
    const end = until === undefined ? this.items.length : this.indexOf(until);
    const previous = new Map(this.items.slice(start, end).map((item) => [itemId(item), item]));
    for (const item of reloaded) {
      const { open, keys: keyCount } = previous.get(itemId(item)) ?? {};
      Object.assign(item, { open, keys: keyCount });
    }
    this.items = [...this.items.slice(0, start), ...reloaded, ...this.items.slice(end)];
    const others = this.#expanded.filter((item) => !previous.has(itemId(item)));
    this.#expanded = sortByName([...others, ...reloaded.filter(({ open }) => open !== undefined)]);
  }

  open(item: DirectoryItem): Directory {
    item.open = new Directory(this.#store, item.name, this.#separator);
    this.#expanded = sortByName([...this.#expanded, item]);
    return item.open;
  }

  close(item: DirectoryItem): void {
    item.open = undefined;
    this.#expanded = this.#expanded.filter((other) => other !== item);
  }

  /** Returns the subdirectory that contains `name` or is named `name`, if any. */
  findSubdirectory(name: Uint8Array): DirectoryItem | undefined {
    const index = this.indexOf(name);
    const candidates = [this.items[index], this.items[index - 1]];
    return candidates.find(
      (item) => item?.isDirectory === true && equalsPrefix(item.name, name, item.name.length),
    );
  }

  /** Returns the index of the entry with this name, or its insertion point. */
  indexOf(name: Uint8Array): number {
    let [low, high] = [0, this.items.length];
    while (low < high) {
      const middle = (low + high) >> 1;
      const isBefore = Buffer.compare((this.items[middle] as DirectoryItem).name, name) < 0;
      if (isBefore) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** Counts the keys in a subdirectory, and stores the result in `item.keys`. */
  async count(item: DirectoryItem): Promise<void> {
    item.keys = await this.#countFrom(item.name, prefixEnd(item.name));
  }

  async #countFrom(key: Uint8Array, rangeEnd: Uint8Array): Promise<number> {
    const { client, call } = this.#store;
    const range = { key, rangeEnd, countOnly: true };
    return (await call((options) => client.kv.range(range, options))).count;
  }

  /** Reads all entries from `from` up to `until`, or to the end of the directory. */
  async #readBetween(
    from: Uint8Array,
    until: Uint8Array | undefined,
  ): Promise<readonly DirectoryItem[]> {
    const isBefore = (name: Uint8Array): boolean =>
      until === undefined || Buffer.compare(name, until) < 0;
    const items: DirectoryItem[] = [];
    for (let next: Uint8Array | undefined = from; next !== undefined && isBefore(next);) {
      const batch = await this.#read(next, PAGE_SIZE_MIN, until);
      items.push(...batch.items.filter(({ name }) => isBefore(name)));
      next = batch.next;
    }
    return items;
  }

  /** The server counts all keys up to `end`, so pass the tightest possible bound. */
  async #read(from: Uint8Array, limit: number, end: Uint8Array = this.#end): Promise<Batch> {
    const { kvs, more } = await this.#readKeys(from, limit, end);
    const items: DirectoryItem[] = [];
    for (const kv of kvs) this.#add(items, kv);
    const [last, lastKey] = [items.at(-1), kvs.at(-1)?.key];
    if (!more || last === undefined || lastKey === undefined) return { items, next: undefined };
    const next = last.isDirectory ? prefixEnd(last.name) : nextKey(lastKey);
    const isEnd = Buffer.compare(next, end) === 0;
    return { items, next: isEnd ? undefined : next };
  }

  #readKeys(key: Uint8Array, limit: number, rangeEnd: Uint8Array): Promise<RangeResponse> {
    const { client, call } = this.#store;
    const range = { key, rangeEnd, keysOnly: true, limit };
    return call((options) => client.kv.range(range, options));
  }

  #add(items: DirectoryItem[], { key }: KeyValue): void {
    const [end] = this.#splitter.ends(key, 1);
    const last = items.at(-1);
    const isListed =
      end !== undefined && last?.isDirectory === true && equalsPrefix(last.name, key, end);
    if (isListed) return;
    items.push({ name: Buffer.from(key.subarray(0, end)), isDirectory: end !== undefined });
  }
}

const sortByName = (items: readonly DirectoryItem[]): DirectoryItem[] =>
  items.toSorted((a, b) => Buffer.compare(a.name, b.name));

const itemId = ({ name, isDirectory }: DirectoryItem): string =>
  `${isDirectory ? "d" : "k"}${fromBytes(name)}`;

const equalsPrefix = (name: Uint8Array, key: Uint8Array, end: number): boolean =>
  Buffer.compare(name, key.subarray(0, end)) === 0;

/** `seekNearEnd` aims for a position that is followed by this many keys. */
const [FOLLOWING_MIN, FOLLOWING_MAX] = [100, 2000];

export interface RangeQueries {
  /** Counts the keys greater than or equal to `from`. */
  readonly count: (from: Uint8Array) => Promise<number>;
  /** Returns the first key after `name`. */
  readonly next: (name: Uint8Array) => Promise<Uint8Array | undefined>;
}

/**
 * Finds a position near the end of a range without reading the keys before it. The server scans only forward but can
 * count keys, so the position is found by a binary search on each byte, using count requests. Expects a large range in
 * which all keys start with `prefix`.
 */
export async function seekNearEnd(
  prefix: Uint8Array,
  { count, next }: RangeQueries,
): Promise<Uint8Array> {
  let position = Buffer.from(prefix);
  let sample = await next(position);
  while (sample !== undefined && startsWith(sample, position)) {
    const sampleByte: number = sample[position.length] ?? 0;
    let [low, high, following] = [sampleByte, 256, Infinity];
    // Probe just above the sample's byte first: keys usually share long prefixes, so that one request is usually
    // enough.
    let probe = sampleByte + 1;
    while (high - low > 1) {
      const keyCount = await count(Buffer.concat([position, Buffer.of(probe)]));
      if (keyCount < FOLLOWING_MIN) high = probe;
      else [low, following] = [probe, keyCount];
      probe = (low + high) >> 1;
    }
    position = Buffer.concat([position, Buffer.of(low)]);
    if (following <= FOLLOWING_MAX) break;
    // Resample if the position has diverged from the sample key or has consumed all of it: the sample may be a prefix
    // of later keys.
    if (low !== sampleByte || sample.length === position.length) sample = await next(position);
  }
  return position;
}
