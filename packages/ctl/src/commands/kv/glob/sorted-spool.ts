/** Sorts any number of key-value pairs by an external merge sort. */
import { KeyValue } from "@kvorum/proto";
import { Spool } from "../../../input/spool.ts";

type Comparator = (a: KeyValue, b: KeyValue) => number;
type Pairs = AsyncGenerator<KeyValue, void, void>;

const RUN_BYTES = 16 * 1024 * 1024;
/** The approximate heap size of a pair's objects. */
const OVERHEAD_BYTES = 400;
/** Each run that is being merged holds one block in memory. */
const MERGE_WIDTH = 32;

export const memorySize = ({ key, value }: KeyValue): number =>
  key.length + value.length + OVERHEAD_BYTES;

async function* merge(runs: readonly Spool[], compare: Comparator): Pairs {
  if (runs.length === 1) {
    for await (const records of runs[0]!.read()) {
      for (const record of records) yield KeyValue.decode(record);
    }
    return;
  }
  const half = runs.length >> 1;
  await using right = merge(runs.slice(half), compare);
  let next = await right.next();
  for await (const kv of merge(runs.slice(0, half), compare)) {
    for (; !next.done && compare(next.value, kv) < 0; next = await right.next()) yield next.value;
    yield kv;
  }
  for (; !next.done; next = await right.next()) yield next.value;
}

export interface SortOptions {
  /** A total order, or undefined to keep the order of arrival. */
  readonly compare: Comparator | undefined;
  /** Only this many pairs are kept. */
  readonly limit: number;
  readonly runBytes?: number;
}

export class SortedSpool {
  readonly #options: SortOptions;
  /** Receives all pairs if they need no sorting, and otherwise the last run. */
  readonly #last = new Spool();
  readonly #runs: Spool[] = [];
  #pending: KeyValue[] = [];
  #pendingBytes = 0;
  added = 0;

  constructor(options: SortOptions) {
    this.#options = options;
  }

  async add(kv: KeyValue): Promise<void> {
    const { compare, limit, runBytes = RUN_BYTES } = this.#options;
    this.added++;
    if (compare === undefined) {
      if (this.added <= limit) await this.#last.add(KeyValue.encode(kv));
      return;
    }
    // The original would keep its whole response in memory.
    this.#pending.push({ ...kv, key: new Uint8Array(kv.key), value: new Uint8Array(kv.value) });
    this.#pendingBytes += memorySize(kv);
    if (this.#pendingBytes < runBytes) return;
    this.#pending = this.#pending.sort(compare).slice(0, limit);
    this.#pendingBytes = this.#pending.reduce((sum, pair) => sum + memorySize(pair), 0);
    if (this.#pendingBytes < runBytes / 2) return;
    this.#pendingBytes = 0;
    await this.#writeRun(this.#pending.splice(0));
  }

  /** Call it once, after the last `add`. */
  async *read(): Pairs {
    const { compare = () => 0, limit } = this.#options;
    for (const kv of this.#pending.splice(0).sort(compare))
      await this.#last.add(KeyValue.encode(kv));
    while (this.#runs.length > MERGE_WIDTH) {
      await this.#writeRun(merge(this.#runs.slice(0, MERGE_WIDTH), compare));
      for (const run of this.#runs.splice(0, MERGE_WIDTH)) await run.close();
    }
    let count = 0;
    for await (const kv of merge([...this.#runs, this.#last], compare)) {
      yield kv;
      if (++count === limit) return;
    }
  }

  async close(): Promise<void> {
    for (const run of [...this.#runs, this.#last]) await run.close();
  }

  async #writeRun(pairs: Iterable<KeyValue> | Pairs): Promise<void> {
    const run = new Spool(0);
    this.#runs.push(run);
    for await (const kv of pairs) await run.add(KeyValue.encode(kv));
    await run.flush();
  }
}
