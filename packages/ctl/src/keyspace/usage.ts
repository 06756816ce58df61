/**
 * Sums the sizes of keys and values per directory. Values are discarded after reading; only the totals are retained.
 */
import type { KeyValue } from "@kvorum/proto";
import { toBytes } from "@kvorum/proto/go";
import { prefixRange, startsWith } from "../input/key-range.ts";
import { DirectorySplitter } from "./directories.ts";
import { readPages, type Store } from "./pages.ts";

/** The usage of a single key, or of a directory and all its contents. */
export interface Usage {
  readonly name: Uint8Array;
  readonly isDirectory: boolean;
  keys: number;
  /** The size of keys and values, including `oldBytes` but no storage overhead. */
  bytes: number;
  /** The overwritten and deleted versions, if the query counts them. */
  oldVersions?: number;
  oldBytes?: number;
  /** The newest revision among the keys. */
  modRevision: number;
}

export interface UsageQuery {
  readonly prefix: string;
  readonly separator: string;
  /** The number of directory levels to report separately. */
  readonly depth: number;
  /** If set, only this many of the largest directories and keys are retained. */
  readonly top: number | undefined;
}

export interface UsageSummary {
  readonly revision: number;
  readonly total: Usage;
  /** Directories sorted by name or, with `top`, directories and keys sorted by size. */
  readonly parts: readonly Usage[];
}

const bySize = (a: Usage, b: Usage): number => b.bytes - a.bytes;

class TopN {
  readonly #max: number;
  #entries: Usage[] = [];

  constructor(max: number) {
    this.#max = max;
  }

  offer(bytes: number, usage: () => Usage): void {
    const isFull = this.#entries.length >= this.#max;
    if (isFull && bytes <= (this.#entries.at(-1)?.bytes ?? Infinity)) return;
    this.#entries = [...this.#entries, usage()].sort(bySize).slice(0, this.#max);
  }

  get all(): readonly Usage[] {
    return this.#entries;
  }
}

class UsageAggregator {
  readonly #query: UsageQuery;
  readonly #splitter: DirectorySplitter;
  readonly #directories: Usage[] = [];
  readonly #largest: TopN;
  /** The stack of directories that contain the current key. The first holds the total. */
  readonly #stack: [Usage, ...Usage[]];

  constructor(query: UsageQuery) {
    this.#query = query;
    this.#splitter = new DirectorySplitter(query.prefix, query.separator);
    this.#largest = new TopN(query.top ?? 0);
    this.#stack = [emptyDirectory(toBytes(query.prefix))];
  }

  add({ key, value, modRevision }: KeyValue): void {
    const bytes = key.length + value.length;
    while (this.#stack.length > 1 && !startsWith(key, this.#stack.at(-1)!.name)) this.#pop();
    const ends = this.#splitter.ends(key, this.#query.depth);
    for (const finish of ends.slice(this.#stack.length - 1)) {
      const opened = emptyDirectory(Buffer.from(key.subarray(0, finish)));
      this.#stack.push(opened);
      if (this.#query.top === undefined) this.#directories.push(opened);
    }
    accumulate(this.#stack.at(-1) as Usage, { keys: 1, bytes, modRevision });
    if (this.#query.top === undefined) return;
    const keyUsage = { isDirectory: false, keys: 1, bytes, modRevision };
    this.#largest.offer(bytes, () => ({ name: Buffer.from(key), ...keyUsage }));
  }

  #pop(): void {
    const closed = this.#stack.pop() as Usage;
    accumulate(this.#stack.at(-1) as Usage, closed);
    if (this.#query.top !== undefined) this.#largest.offer(closed.bytes, () => closed);
  }

  finish(revision: number): UsageSummary {
    while (this.#stack.length > 1) this.#pop();
    const parts = this.#query.top === undefined ? this.#directories : this.#largest.all;
    return { revision, total: this.#stack[0], parts };
  }
}

const emptyDirectory = (name: Uint8Array): Usage => ({
  name,
  isDirectory: true,
  keys: 0,
  bytes: 0,
  modRevision: 0,
});

function accumulate(usage: Usage, delta: Pick<Usage, "keys" | "bytes" | "modRevision">): void {
  usage.keys += delta.keys;
  usage.bytes += delta.bytes;
  usage.modRevision = Math.max(usage.modRevision, delta.modRevision);
}

export async function readUsage(
  store: Store,
  query: UsageQuery,
  onProgress: (keys: number) => void,
): Promise<UsageSummary> {
  const aggregator = new UsageAggregator(query);
  let [keys, lastRevision] = [0, 0];
  for await (const { kvs, revision } of readPages(store, prefixRange(query.prefix))) {
    for (const kv of kvs) aggregator.add(kv);
    keys += kvs.length;
    lastRevision = revision;
    onProgress(keys);
  }
  return aggregator.finish(lastRevision);
}
