/** Adds up the sizes of keys and values, folder by folder. Values are read and forgotten; only sums stay. */
import type { KeyValue } from "@kvorum/proto";
import { toBytes } from "../../go/byte-string.ts";
import { withPrefix } from "../../input/key-range.ts";
import { FolderNames } from "../../keyspace/directories.ts";
import { pagesOf, type Store } from "../../keyspace/pages.ts";

/** A folder with everything in it, or a key. */
export interface Usage {
  readonly name: Uint8Array;
  readonly isFolder: boolean;
  keys: number;
  /** Of keys and values, without earlier versions and what the server adds. */
  bytes: number;
  /** The newest revision among the keys. */
  modRevision: number;
}

export interface UsageQuery {
  readonly prefix: string;
  readonly separator: string;
  /** Levels of folders that are told apart. */
  readonly depth: number;
  /** If set, only so many are kept: the largest folders and keys. */
  readonly top: number | undefined;
}

export interface Usages {
  readonly revision: number;
  readonly total: Usage;
  /** Folders by name, or with `top` folders and keys by size. */
  readonly parts: readonly Usage[];
}

const bySize = (a: Usage, b: Usage): number => b.bytes - a.bytes;

/** The largest of all that it has seen. */
class Largest {
  readonly #max: number;
  #all: Usage[] = [];

  constructor(max: number) {
    this.#max = max;
  }

  see(bytes: number, usage: () => Usage): void {
    const isFull = this.#all.length >= this.#max;
    if (isFull && bytes <= (this.#all.at(-1)?.bytes ?? Infinity)) return;
    this.#all = [...this.#all, usage()].sort(bySize).slice(0, this.#max);
  }

  get all(): readonly Usage[] {
    return this.#all;
  }
}

class UsageSums {
  readonly #query: UsageQuery;
  readonly #names: FolderNames;
  readonly #folders: Usage[] = [];
  readonly #largest: Largest;
  /** The folders around the current key. The first one is the total. */
  readonly #open: [Usage, ...Usage[]];

  constructor(query: UsageQuery) {
    this.#query = query;
    this.#names = new FolderNames(query.prefix, query.separator);
    this.#largest = new Largest(query.top ?? 0);
    this.#open = [folder(toBytes(query.prefix))];
  }

  add({ key, value, modRevision }: KeyValue): void {
    const bytes = key.length + value.length;
    while (this.#open.length > 1 && !isIn(key, this.#open.at(-1) as Usage)) this.#close();
    const ends = this.#names.ends(key, this.#query.depth);
    for (const end of ends.slice(this.#open.length - 1)) {
      const opened = folder(Buffer.from(key.subarray(0, end)));
      this.#open.push(opened);
      if (this.#query.top === undefined) this.#folders.push(opened);
    }
    grow(this.#open.at(-1) as Usage, { keys: 1, bytes, modRevision });
    if (this.#query.top === undefined) return;
    const own = { isFolder: false, keys: 1, bytes, modRevision };
    this.#largest.see(bytes, () => ({ name: Buffer.from(key), ...own }));
  }

  /** Closes the innermost folder: what is in it is in its parent, too. */
  #close(): void {
    const closed = this.#open.pop() as Usage;
    grow(this.#open.at(-1) as Usage, closed);
    if (this.#query.top !== undefined) this.#largest.see(closed.bytes, () => closed);
  }

  end(revision: number): Usages {
    while (this.#open.length > 1) this.#close();
    const parts = this.#query.top === undefined ? this.#folders : this.#largest.all;
    return { revision, total: this.#open[0], parts };
  }
}

const folder = (name: Uint8Array): Usage => ({
  name,
  isFolder: true,
  keys: 0,
  bytes: 0,
  modRevision: 0,
});

function isIn(key: Uint8Array, { name }: Usage): boolean {
  return Buffer.compare(key.subarray(0, name.length), name) === 0;
}

function grow(usage: Usage, by: Pick<Usage, "keys" | "bytes" | "modRevision">): void {
  usage.keys += by.keys;
  usage.bytes += by.bytes;
  usage.modRevision = Math.max(usage.modRevision, by.modRevision);
}

export async function readUsage(
  store: Store,
  query: UsageQuery,
  onProgress: (keys: number) => void,
): Promise<Usages> {
  const sums = new UsageSums(query);
  let [keys, last] = [0, 0];
  for await (const { kvs, revision } of pagesOf(store, withPrefix(query.prefix))) {
    for (const kv of kvs) sums.add(kv);
    keys += kvs.length;
    last = revision;
    onProgress(keys);
  }
  return sums.end(last);
}
