/** Writes continuously, and verifies that every acknowledged write is still there at its revision. */
import assert from "node:assert/strict";
import { setTimeout as pause } from "node:timers/promises";
import { type Client, prefixRange, toText } from "@kvorum/client";
import { waitFor, waitForMore } from "../../harness/wait-for.ts";
import { LONG_WAIT } from "./release.ts";

export const PREFIX = "/app/";

export class Writer {
  readonly #client: Client;
  /** The revision of each acknowledged key. */
  readonly #acknowledged = new Map<string, number>();
  #attempts = 0;
  #isRunning = false;
  #loop: Promise<void> | undefined;
  #longestGapMs = 0;

  constructor(client: Client) {
    this.#client = client;
    this.start();
  }

  start(): void {
    this.#isRunning = true;
    this.#loop = this.#write();
  }

  async stop(): Promise<void> {
    this.#isRunning = false;
    await this.#loop;
  }

  async #write(): Promise<void> {
    for (let lastMs = performance.now(); this.#isRunning; await pause(50)) {
      // A failed write may still be applied, so no key is written twice.
      const key = `${PREFIX}${this.#attempts++}`;
      const response = await this.#client.kv.put({ key, value: key }).catch(() => undefined);
      if (response === undefined) continue;
      this.#acknowledged.set(key, response.header!.revision);
      this.#longestGapMs = Math.max(this.#longestGapMs, performance.now() - lastMs);
      lastMs = performance.now();
    }
  }

  /** Waits for more writes, reads all through `client`, and resolves to a summary since the last call. */
  async verify(client = this.#client): Promise<string> {
    if (this.#isRunning) await waitForMore(() => this.#acknowledged.size, 10, "writes");
    const expected = [...this.#acknowledged];
    const { kvs } = await waitFor(() => client.kv.range(prefixRange(PREFIX)), "a read", LONG_WAIT);
    const stored = new Map(kvs.map((kv) => [toText(kv.value), kv.modRevision]));
    const lost = expected.filter(([key, revision]) => stored.get(key) !== revision);
    assert.deepEqual(lost, [], "acknowledged writes were lost");
    const gap = (this.#longestGapMs / 1000).toFixed(1);
    this.#longestGapMs = 0;
    return `${expected.length} writes verified, longest pause ${gap} s`;
  }
}
