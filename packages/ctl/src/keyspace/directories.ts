/** Presents keys as a tree. A directory is a key prefix that ends with the separator, like "/" in a path. */
import { type KeyRange, type KeyValue, prefixEnd, toBuffer } from "@kvorum/proto";
import { toBytes } from "@kvorum/proto/go";
import { badArguments } from "../ctl-error.ts";
import { startsWith, prefixRange } from "../input/key-range.ts";
import { nextKey, PinnedReader, type Store } from "./pages.ts";

export interface Entry {
  /** The full key. A directory name ends with the separator. */
  readonly name: Uint8Array;
  /** The byte length of each ancestor directory's name, outermost first. */
  readonly parents: readonly number[];
  readonly isDirectory: boolean;
  /** The number of keys in a directory, or 1 for a key. */
  keys: number;
  /** 0 for a directory. */
  readonly modRevision: number;
  readonly version: number;
}

export interface Entries {
  readonly revision: number;
  readonly entries: readonly Entry[];
}

export function checkSeparator(separator: string): void {
  if (separator === "") throw badArguments("--separator must not be empty");
}

/** Finds the directory boundaries in keys that start with `prefix`. */
export class DirectorySplitter {
  readonly #prefixLength: number;
  readonly #separator: Buffer;

  constructor(prefix: string, separator: string) {
    checkSeparator(separator);
    this.#prefixLength = toBytes(prefix).length;
    this.#separator = toBytes(separator);
  }

  /** Returns the end offset in `key` of each ancestor directory, outermost first, up to `maxDepth` directories. */
  ends(key: Uint8Array, maxDepth: number): number[] {
    const bytes = toBuffer(key);
    const { length } = this.#separator;
    const ends: number[] = [];
    let start = this.#prefixLength;
    // A leading separator belongs to the first name: "/app/" is a directory, but "/" is not.
    if (start === 0) while (this.#hasSeparatorAt(bytes, start)) start += length;
    while (ends.length < maxDepth) {
      const index = bytes.indexOf(this.#separator, start);
      if (index < 0) break;
      start = index + length;
      ends.push(start);
    }
    return ends;
  }

  #hasSeparatorAt(bytes: Buffer, start: number): boolean {
    return bytes.subarray(start, start + this.#separator.length).equals(this.#separator);
  }
}

interface TreeQuery {
  readonly prefix: string;
  readonly separator: string;
  /** Directories at this depth are counted instead of expanded. */
  readonly depth: number;
}

class EntryReader {
  readonly #reader: PinnedReader;
  readonly #splitter: DirectorySplitter;
  readonly #depth: number;
  readonly #range: KeyRange;
  readonly #entries: Entry[] = [];

  constructor(store: Store, { prefix, separator, depth }: TreeQuery) {
    this.#reader = new PinnedReader(store);
    this.#splitter = new DirectorySplitter(prefix, separator);
    this.#depth = depth;
    this.#range = prefixRange(prefix);
  }

  async read(): Promise<Entries> {
    let remaining: KeyRange | undefined = this.#range;
    while (remaining !== undefined) {
      const { kvs, more } = await this.#reader.page(remaining, { keysOnly: true });
      for (const kv of kvs) this.#add(kv);
      const last = kvs.at(-1);
      remaining = more && last !== undefined ? await this.#rangeAfter(last.key) : undefined;
    }
    return { revision: this.#reader.revision, entries: this.#entries };
  }

  #add({ key, modRevision, version }: KeyValue): void {
    const ends = this.#splitter.ends(key, this.#depth);
    const end = ends.length === this.#depth ? ends.at(-1) : undefined;
    const current = this.#entries.at(-1);
    if (end === undefined) {
      const name = Buffer.from(key);
      // Adjacent keys usually have the same ancestors, and sharing the array saves memory with millions of keys.
      const parents = arraysEqual(current?.parents, ends) ? current.parents : ends;
      this.#entries.push({ name, parents, isDirectory: false, keys: 1, modRevision, version });
    } else if (current?.isDirectory === true && startsWith(key, current.name)) {
      current.keys++;
    } else {
      const name = Buffer.from(key.subarray(0, end));
      const noRevision = { modRevision: 0, version: 0 };
      this.#entries.push({
        name,
        parents: ends.slice(0, -1),
        isDirectory: true,
        keys: 1,
        ...noRevision,
      });
    }
  }

  /**
   * Returns the remaining range after `key`. If `key` is in an unexpanded directory, counts the directory's remaining
   * keys and skips them.
   */
  async #rangeAfter(key: Uint8Array): Promise<KeyRange | undefined> {
    const current = this.#entries.at(-1);
    const { rangeEnd } = this.#range;
    if (current?.isDirectory !== true) return { key: nextKey(key), rangeEnd };
    const end = prefixEnd(current.name);
    current.keys += await this.#reader.count({ key: nextKey(key), rangeEnd: end });
    const isLast = Buffer.compare(end, rangeEnd) === 0;
    return isLast ? undefined : { key: end, rangeEnd };
  }
}

function arraysEqual<T extends readonly number[]>(a: T | undefined, b: readonly number[]): a is T {
  return a?.length === b.length && a.every((value, i) => value === b[i]);
}

/** Reads keys and directories in name order, without fetching values. */
export function readEntries(store: Store, query: TreeQuery): Promise<Entries> {
  return new EntryReader(store, query).read();
}
