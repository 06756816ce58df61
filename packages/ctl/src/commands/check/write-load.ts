import { randomBytes } from "node:crypto";
import { setMaxListeners } from "node:events";
import { PutRequest } from "@kvorum/proto";
import type { Client } from "@kvorum/client";
import { toBytes } from "@kvorum/proto/go";
import { formatError } from "../../format-error.ts";
import { tryPause } from "../../io/pause.ts";

export interface WriteLoad {
  /** Each client has one write in flight at a time. */
  readonly clients: readonly Client[];
  readonly prefix: string;
  /** The key length in bytes, excluding the prefix. */
  readonly keyBytes: number;
  readonly valueBytes: number;
  /** Total number of writes; unlimited when absent. */
  readonly count?: number;
  /** Maximum rate at which writes start. A client still waits for each response before its next write. */
  readonly perSecond?: number;
  /** No write starts after this duration; unlimited when absent. */
  readonly durationMs?: number;
  readonly signal: AbortSignal;
  readonly onWrite?: (done: number) => void;
}

/** Latencies are in seconds. */
export interface LoadStats {
  readonly writesPerSecond: number;
  readonly slowest: number;
  readonly stddev: number;
  /** The number of occurrences of each error message. */
  readonly errors: ReadonlyMap<string, number>;
}

const RANDOM_BYTES = 9;
const MS_PER_SECOND = 1000;

class LoadRun {
  readonly #load: WriteLoad;
  readonly #value: Uint8Array;
  readonly #prefix: Uint8Array;
  readonly #startMs = performance.now();
  readonly #latencies: number[] = [];
  readonly #errors = new Map<string, number>();
  #started = 0;
  #done = 0;

  constructor(load: WriteLoad) {
    this.#load = load;
    this.#prefix = toBytes(load.prefix);
    this.#value = Buffer.alloc(load.valueBytes);
  }

  async run(): Promise<LoadStats> {
    await Promise.all(this.#load.clients.map((client) => this.#runClient(client)));
    return this.#stats((performance.now() - this.#startMs) / MS_PER_SECOND);
  }

  async #runClient(client: Client): Promise<void> {
    while (await this.#waitForNextWrite()) await this.#write(client);
  }

  /** Waits until the next write is due. Resolves to false when the load is over. */
  async #waitForNextWrite(): Promise<boolean> {
    const { count = Infinity, perSecond = Infinity, durationMs = Infinity, signal } = this.#load;
    const index = this.#started++;
    const dueMs = (index / perSecond) * MS_PER_SECOND;
    if (index >= count || dueMs >= durationMs || signal.aborted) return false;
    const waitMs = dueMs - (performance.now() - this.#startMs);
    if (waitMs > 0 && !(await tryPause(waitMs, signal))) return false;
    return !signal.aborted && performance.now() - this.#startMs < durationMs;
  }

  async #write(client: Client): Promise<void> {
    const random = Buffer.alloc(this.#load.keyBytes);
    randomBytes(RANDOM_BYTES).copy(random);
    const key = Buffer.concat([this.#prefix, random]);
    const start = performance.now();
    try {
      await client.kv.put(PutRequest.create({ key, value: this.#value }));
      this.#latencies.push((performance.now() - start) / MS_PER_SECOND);
    } catch (error) {
      const text = formatError(error);
      this.#errors.set(text, (this.#errors.get(text) ?? 0) + 1);
    }
    this.#done++;
    this.#load.onWrite?.(this.#done);
  }

  #stats(elapsedSeconds: number): LoadStats {
    const count = this.#latencies.length;
    const average = this.#latencies.reduce((sum, latency) => sum + latency, 0) / count;
    const squares = this.#latencies.reduce((sum, latency) => sum + (latency - average) ** 2, 0);
    return {
      writesPerSecond: count / elapsedSeconds,
      slowest: this.#latencies.reduce((max, latency) => Math.max(max, latency), 0),
      stddev: Math.sqrt(squares / count),
      errors: this.#errors,
    };
  }
}

/** Resolves when every started write has completed. */
export function runWriteLoad(load: WriteLoad): Promise<LoadStats> {
  setMaxListeners(0, load.signal); // Every waiting client adds a listener, more than Node's default limit.
  return new LoadRun(load).run();
}
