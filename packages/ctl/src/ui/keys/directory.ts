/**
 * An open folder: as much of its keys and folders as somebody has looked at. It reads no values, and of the folders in
 * it only the first keys, so a million keys below one of them cost nothing.
 */
import type { KeyValue, RangeResponse } from "@kvorum/proto";
import { fromBytes } from "../../go/byte-string.ts";
import { prefixEnd, withPrefix } from "../../input/key-range.ts";
import { FolderNames } from "../../keyspace/folders.ts";
import { after, type Store } from "../../keyspace/pages.ts";
import { nearEnd } from "./seek-near-end.ts";
import { problemText } from "../../session/problem-text.ts";

export interface Item {
  /** The whole key. A folder's name ends with the separator. */
  readonly name: Uint8Array;
  readonly isFolder: boolean;
  /** The number of keys in a folder, once the server has counted them. */
  keys?: number | undefined;
  /** Set while the folder is open. */
  open?: Folder | undefined;
}

interface Part {
  readonly items: readonly Item[];
  /** The first key that has not been read; undefined at the end of the folder. */
  readonly next: Uint8Array | undefined;
}

const FIRST_KEYS = 200;
const KEYS_MAX = 10_000;

export class Folder {
  readonly prefix: Uint8Array;
  /** In order of their names. */
  items: readonly Item[] = [];
  /** Why the rest could not be read. */
  problem: string | undefined;
  readonly #store: Store;
  readonly #separator: string;
  readonly #names: FolderNames;
  readonly #end: Uint8Array;
  #start: Uint8Array;
  #next: Uint8Array | undefined;
  #limit = FIRST_KEYS;
  /** Open folders in it, in order of their names. */
  #opened: Item[] = [];

  constructor(store: Store, prefix: Uint8Array, separator: string) {
    const text = fromBytes(prefix);
    const { key, rangeEnd } = withPrefix(text);
    this.prefix = prefix;
    this.#store = store;
    this.#separator = separator;
    this.#names = new FolderNames(text, separator);
    this.#start = key;
    this.#next = key;
    this.#end = rangeEnd;
  }

  get isComplete(): boolean {
    return this.#next === undefined;
  }

  /** True if the items begin in the middle of the folder, where somebody wanted to be. */
  get isCut(): boolean {
    return Buffer.compare(this.#start, withPrefix(fromBytes(this.prefix)).key) !== 0;
  }

  get canReadMore(): boolean {
    return !this.isComplete && this.problem === undefined;
  }

  get opened(): readonly Item[] {
    return this.#opened;
  }

  /** Reads some more of the folder. */
  async readMore(): Promise<void> {
    const from = this.#next;
    if (from === undefined) return;
    try {
      const { items, next } = await this.#read(from, this.#limit);
      // Another call was quicker, or the folder begins elsewhere now.
      if (this.#next !== from) return;
      this.items = [...this.items, ...items];
      this.#next = next;
      this.#limit = Math.min(this.#limit * 2, KEYS_MAX);
      this.problem = undefined;
    } catch (error) {
      this.problem = problemText(error);
    }
  }

  /** Begins again at `name`, or at the folder's own beginning. */
  startAt(name: Uint8Array = withPrefix(fromBytes(this.prefix)).key): void {
    this.#start = name;
    this.#next = name;
    this.#opened = [];
    this.items = [];
  }

  /** Makes sure that the place of `name` has been read, without reading everything before it. */
  async readUpTo(name: Uint8Array): Promise<void> {
    const isAhead = (): boolean =>
      this.#next !== undefined && Buffer.compare(name, this.#next) >= 0;
    if (isAhead()) await this.readMore();
    if (isAhead() || Buffer.compare(name, this.#start) < 0) {
      const [end] = this.#names.ends(name, 1);
      this.startAt(name.subarray(0, end));
      await this.readMore();
    }
  }

  /** Reads the last items, without those between them and the ones that are known. */
  async readEnd(): Promise<void> {
    if (this.isComplete) return;
    const place = await nearEnd(this.prefix, {
      count: (from) => this.#countFrom(from, this.#end),
      next: async (name) => (await this.#readKeys(after(name), 1, this.#end)).kvs[0]?.key,
    });
    const [end] = this.#names.ends(place, 1);
    this.startAt(place.subarray(0, end));
    while (this.canReadMore) await this.readMore();
  }

  /**
   * Reads a part of the items again, with what has been added among them. Resolves to a function that puts them in
   * place, so that the caller can keep its own place. Open folders stay open.
   */
  async readAgain(seen: readonly Item[]): Promise<() => void> {
    this.problem = undefined;
    const [first, last] = [seen[0], seen.at(-1)];
    if (first === undefined || last === undefined) {
      if (this.items.length === 0) this.#next = this.#start;
      await this.readMore();
      return () => undefined;
    }
    const from = first === this.items[0] ? this.#start : first.name;
    const until = this.items[this.placeOf(last.name) + 1]?.name ?? this.#next;
    const fresh = await this.#readBetween(from, until);
    return () => this.#replace(first.name, until, fresh);
  }

  #replace(from: Uint8Array, until: Uint8Array | undefined, fresh: readonly Item[]): void {
    const start = this.placeOf(from);
    const end = until === undefined ? this.items.length : this.placeOf(until);
    const old = new Map(this.items.slice(start, end).map((item) => [idOf(item), item]));
    for (const item of fresh) {
      const { open, keys } = old.get(idOf(item)) ?? {};
      Object.assign(item, { open, keys });
    }
    this.items = [...this.items.slice(0, start), ...fresh, ...this.items.slice(end)];
    const others = this.#opened.filter((item) => !old.has(idOf(item)));
    this.#opened = inOrder([...others, ...fresh.filter(({ open }) => open !== undefined)]);
  }

  open(item: Item): Folder {
    item.open = new Folder(this.#store, item.name, this.#separator);
    this.#opened = inOrder([...this.#opened, item]);
    return item.open;
  }

  close(item: Item): void {
    item.open = undefined;
    this.#opened = this.#opened.filter((other) => other !== item);
  }

  /** The folder in this one that holds the key, or has its name; undefined if there is none. */
  folderOf(name: Uint8Array): Item | undefined {
    const place = this.placeOf(name);
    const near = [this.items[place], this.items[place - 1]];
    return near.find(
      (item) => item?.isFolder === true && isSame(item.name, name, item.name.length),
    );
  }

  /** Where an item with this name is, or would be. */
  placeOf(name: Uint8Array): number {
    let [low, high] = [0, this.items.length];
    while (low < high) {
      const middle = (low + high) >> 1;
      const isBefore = Buffer.compare((this.items[middle] as Item).name, name) < 0;
      if (isBefore) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** The number of keys in a folder of this one. */
  async count(item: Item): Promise<void> {
    item.keys = await this.#countFrom(item.name, prefixEnd(item.name));
  }

  async #countFrom(key: Uint8Array, rangeEnd: Uint8Array): Promise<number> {
    const { client, call } = this.#store;
    const range = { key, rangeEnd, countOnly: true };
    return (await call((limits) => client.kv.range(range, limits))).count;
  }

  /** All items from `from` on, up to `until` or the end of the folder. */
  async #readBetween(from: Uint8Array, until: Uint8Array | undefined): Promise<readonly Item[]> {
    const isBefore = (name: Uint8Array): boolean =>
      until === undefined || Buffer.compare(name, until) < 0;
    const found: Item[] = [];
    for (let next: Uint8Array | undefined = from; next !== undefined && isBefore(next); ) {
      const part = await this.#read(next, FIRST_KEYS, until);
      found.push(...part.items.filter(({ name }) => isBefore(name)));
      next = part.next;
    }
    return found;
  }

  /** Servers count all keys up to `end`, so the nearest end is the best. */
  async #read(from: Uint8Array, limit: number, end: Uint8Array = this.#end): Promise<Part> {
    const { kvs, more } = await this.#readKeys(from, limit, end);
    const items: Item[] = [];
    for (const kv of kvs) this.#add(items, kv);
    const [last, lastKey] = [items.at(-1), kvs.at(-1)?.key];
    if (!more || last === undefined || lastKey === undefined) return { items, next: undefined };
    const next = last.isFolder ? prefixEnd(last.name) : after(lastKey);
    const isEnd = Buffer.compare(next, end) === 0;
    return { items, next: isEnd ? undefined : next };
  }

  #readKeys(key: Uint8Array, limit: number, rangeEnd: Uint8Array): Promise<RangeResponse> {
    const { client, call } = this.#store;
    const range = { key, rangeEnd, keysOnly: true, limit };
    return call((limits) => client.kv.range(range, limits));
  }

  #add(items: Item[], { key }: KeyValue): void {
    const [end] = this.#names.ends(key, 1);
    const last = items.at(-1);
    const isKnown = end !== undefined && last?.isFolder === true && isSame(last.name, key, end);
    if (isKnown) return;
    items.push({ name: Buffer.from(key.subarray(0, end)), isFolder: end !== undefined });
  }
}

const inOrder = (items: readonly Item[]): Item[] =>
  items.toSorted((a, b) => Buffer.compare(a.name, b.name));

const idOf = ({ name, isFolder }: Item): string => `${isFolder ? "d" : "k"}${fromBytes(name)}`;

const isSame = (name: Uint8Array, key: Uint8Array, end: number): boolean =>
  Buffer.compare(name, key.subarray(0, end)) === 0;
