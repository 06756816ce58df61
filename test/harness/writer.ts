/** Writes new keys while a test disturbs a cluster, and verifies that no acknowledged write is lost. */
import assert from "node:assert/strict";
import { setTimeout as pause } from "node:timers/promises";
import { type Client, createClient, prefixRange, toText } from "@kvorum/client";
import type { Cluster } from "./cluster.ts";
import { PermanentError, waitFor, waitForMore } from "./wait-for.ts";

/** The client can fail a request locally, which would otherwise cause a busy loop. */
const BACKOFF_MS = 20;
const PAGE_KEYS = 2_000;

export interface WriterOptions {
  /** Default: `load/`. */
  readonly prefix?: string;
  /** The number of puts in flight. Default: 1. */
  readonly concurrency?: number;
  /** The pause after each put, which leaves CPU time for members that are starting. */
  readonly intervalMs?: number;
  /** A value is its key, padded to this size. */
  readonly valueBytes?: number;
  /** Reads each key after its put. A wrong value fails `waitForPuts` and `stop`. */
  readonly readsBack?: boolean;
  /** Makes `waitForPuts` and `stop` fail if any request has failed. */
  readonly isStrict?: boolean;
  /** Default: the client's. */
  readonly timeoutMs?: number;
}

export class Writer {
  /** The keys of the acknowledged puts. A test that deletes a key removes it here. */
  readonly acknowledged: string[] = [];
  /** Request errors, except those that the client retried successfully. */
  readonly failures: string[] = [];
  /** The longest time between two acknowledgments. A test may reset it. */
  longestPauseMs = 0;
  readonly #client: Client;
  readonly #options: WriterOptions;
  readonly #prefix: string;
  readonly #revisions = new Map<string, number>();
  #loops: Promise<void>[] = [];
  #attempts = 0;
  #lastMs = 0;
  #isRunning = false;
  #ownsClient = false;
  #violation: PermanentError | undefined;

  /** Starts writing. */
  constructor(client: Client, options: WriterOptions = {}) {
    this.#client = client;
    this.#options = options;
    this.#prefix = options.prefix ?? "load/";
    this.start();
  }

  /** Writes to the running members, through a client that `stop` closes. */
  static to({ members }: Cluster, options: WriterOptions = {}): Writer {
    const endpoints = members.filter(({ running }) => running).map(({ endpoint }) => endpoint);
    const writer = new Writer(createClient({ endpoints, commandTimeoutMs: 3_000 }), options);
    writer.#ownsClient = true;
    return writer;
  }

  get isRunning(): boolean {
    return this.#isRunning;
  }

  start(): void {
    this.#isRunning = true;
    this.#lastMs = performance.now();
    this.#loops = Array.from({ length: this.#options.concurrency ?? 1 }, () => this.#write());
  }

  async stop(): Promise<void> {
    this.#isRunning = false;
    await Promise.all(this.#loops);
    if (this.#ownsClient) this.#client.close();
    if (this.#violation !== undefined) throw this.#violation;
  }

  /** Waits for `count` more acknowledged puts. */
  waitForPuts(count: number, reason = ""): Promise<void> {
    const countPuts = (): number => {
      if (this.#violation !== undefined) throw this.#violation;
      return this.acknowledged.length;
    };
    return waitForMore(countPuts, count, `puts ${reason}`);
  }

  /** Asserts that every acknowledged put has its value and revision. A failed read is retried for `timeoutMs`. */
  async verify(
    through: { client?: Client; endpoint?: string; timeoutMs?: number } = {},
  ): Promise<void> {
    const { client = this.#client, endpoint, timeoutMs = 0 } = through;
    const lost = new Set(this.acknowledged);
    const request = { ...prefixRange(this.#prefix), limit: PAGE_KEYS };
    for (let more = true; more;) {
      const page = await waitFor(() => client.kv.range(request, { endpoint }), "a read", {
        timeoutMs,
      });
      for (const kv of page.kvs) {
        const key = toText(kv.key);
        const isIntact =
          toText(kv.value) === this.#value(key) && kv.modRevision === this.#revisions.get(key);
        if (isIntact) lost.delete(key);
        request.key = kv.key;
      }
      more = page.more;
    }
    assert.deepEqual([...lost], [], `${endpoint ?? "the cluster"} lacks acknowledged writes`);
  }

  #value(key: string): string {
    return key.padEnd(this.#options.valueBytes ?? 0, "x");
  }

  async #write(): Promise<void> {
    const { intervalMs, isStrict } = this.#options;
    while (this.#isRunning && this.#violation === undefined) {
      try {
        // A failed put may still be applied, so no key is written twice.
        await this.#put(this.#prefix + String(this.#attempts++).padStart(8, "0"));
      } catch (error) {
        this.failures.push(String(error));
        if (isStrict) this.#violation ??= new PermanentError(`a put failed: ${String(error)}`);
        await pause(BACKOFF_MS);
      }
      if (intervalMs !== undefined) await pause(intervalMs);
    }
  }

  async #put(key: string): Promise<void> {
    const { timeoutMs, readsBack } = this.#options;
    const value = this.#value(key);
    const { header } = await this.#client.kv.put({ key, value }, { timeoutMs });
    this.acknowledged.push(key);
    this.#revisions.set(key, header!.revision);
    this.longestPauseMs = Math.max(this.longestPauseMs, performance.now() - this.#lastMs);
    this.#lastMs = performance.now();
    if (readsBack && toText((await this.#client.kv.get(key))?.value) !== value) {
      this.#violation ??= new PermanentError(`${key} was put but is missing`);
    }
  }
}
