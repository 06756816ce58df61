/**
 * Checks that each write is applied once. A writer is the only one to change its keys, so it can predict every response.
 * It repeats a put of a counter, a transaction that also creates an item, and the deletion of that item.
 */
import assert from "node:assert/strict";
import { setTimeout as pause } from "node:timers/promises";
import { inspect, isDeepStrictEqual } from "node:util";
import { type Client, prefixRange, toText } from "@kvorum/client";
import { type CounterWrites, reportsUnknownOutcome } from "./counter-writes.ts";
import { PermanentError, waitForMore } from "./wait-for.ts";

/** A wait ends after more failed writes than this, because the client is evidently staying with the failed member. */
const FAILURES_MAX = 4;

/** A failed write ends its series, so that an unknown outcome cannot hide a duplicate of another write. */
interface Series {
  readonly counter: string;
  readonly item: string;
  /** The acknowledged puts of the counter. The Nth put has the value N. */
  acknowledged: number;
  /** 1 if one more put may have been applied. */
  unknown: number;
  /** Undefined if a write of the item has an unknown outcome. */
  hasItem: boolean | undefined;
}

export interface WriteFailure {
  readonly text: string;
  readonly isOutcomeUnknown: boolean;
}

export class CountingWriter {
  readonly prefix: string;
  readonly failures: WriteFailure[] = [];
  /** The responses that differ from the prediction. */
  readonly violations: string[] = [];
  acknowledged = 0;
  /** A test may reset it. */
  longestWriteMs = 0;
  /** Set it before a restore, or after a rescue. Only a version that is too high is then a violation. */
  mayLoseWrites = false;
  readonly #writes: CounterWrites;
  readonly #intervalMs: number;
  readonly #series: Series[] = [];
  readonly #done: Promise<void>;
  #isRunning = true;

  /** Starts writing. */
  constructor(prefix: string, writes: CounterWrites, intervalMs: number) {
    this.prefix = prefix;
    this.#writes = writes;
    this.#intervalMs = intervalMs;
    this.#done = this.#run();
  }

  /** Waits for the write in flight. */
  stop(): Promise<void> {
    this.#isRunning = false;
    return this.#done;
  }

  async waitForWrites(count: number): Promise<void> {
    const failuresMax = this.failures.length + FAILURES_MAX;
    const countWrites = (): number => {
      if (this.failures.length <= failuresMax) return this.acknowledged;
      throw new PermanentError(`writes keep failing, such as ${this.failures.at(-1)!.text}`);
    };
    await waitForMore(countWrites, count, `writes of ${this.prefix}`);
  }

  /** Asserts that acknowledged <= version <= acknowledged + unknown for each counter. Call it after `stop`. */
  async verify({ kv }: Client): Promise<void> {
    assert.deepEqual(this.violations, []);
    const { kvs } = await kv.range(prefixRange(this.prefix));
    const stored = new Map(kvs.map((pair) => [toText(pair.key), pair]));
    for (const { counter, item, acknowledged, unknown, hasItem } of this.#series) {
      const { version = 0, value } = stored.get(counter) ?? {};
      const state = `${counter} has version ${version} after ${acknowledged} acknowledged puts and ${unknown} unknown`;
      assert.ok(version <= acknowledged + unknown, state);
      if (this.mayLoseWrites) continue;
      assert.ok(version >= acknowledged, state);
      if (version > 0) assert.equal(toText(value), String(version), `${state}, but another value`);
      if (hasItem !== undefined) assert.equal(stored.has(item), hasItem, `${item} is wrong`);
    }
  }

  async #run(): Promise<void> {
    while (this.#isRunning) {
      const name = this.prefix + this.#series.length;
      const keys = { counter: `${name}/counter`, item: `${name}/item` };
      const series: Series = { ...keys, acknowledged: 0, unknown: 0, hasItem: false };
      this.#series.push(series);
      for (let step = 0, isIntact = true; isIntact && this.#isRunning; step++) {
        isIntact = await this.#write(series, (["put", "txn", "del"] as const)[step % 3]!);
        await pause(this.#intervalMs);
      }
    }
  }

  /** Resolves to false if the write fails. */
  async #write(series: Series, kind: keyof CounterWrites): Promise<boolean> {
    const { counter, item, acknowledged } = series;
    const [last, value] = [String(acknowledged || ""), String(acknowledged + 1)];
    const expected = {
      put: { previous: last },
      txn: { succeeded: true, read: value },
      del: { deleted: 1, previous: last },
    }[kind];
    const name = `${kind} after put ${acknowledged} of ${counter}`;
    const startMs = performance.now();
    try {
      const result = await this.#writes[kind]({ counter, item, value });
      if (!isDeepStrictEqual(result, expected) && !this.mayLoseWrites) {
        this.violations.push(`${name} returned ${inspect(result)}, not ${inspect(expected)}`);
      }
      if (kind !== "del") series.acknowledged++;
      series.hasItem = kind === "txn";
      this.acknowledged++;
      return true;
    } catch (error) {
      const isOutcomeUnknown = reportsUnknownOutcome(error);
      this.failures.push({ text: `${name}: ${inspect(error)}`, isOutcomeUnknown });
      if (isOutcomeUnknown && kind !== "del") series.unknown++;
      if (isOutcomeUnknown && kind !== "put") series.hasItem = undefined;
      return false;
    } finally {
      this.longestWriteMs = Math.max(this.longestWriteMs, performance.now() - startMs);
    }
  }
}
