/** Clients that continuously put and read, and count failures. An upgrade should cause almost none. */
import assert from "node:assert/strict";
import { type Client, prefixRange, toText } from "@kvorum/proto/client";
import { waitForMore } from "../harness/wait-for.ts";

export const WRITERS = 4;
const PAGE_KEYS = 5_000;

export class SteadyLoad {
  /** Request errors, excluding those that the client retried successfully. */
  readonly failures: string[] = [];
  readonly #client: Client;
  readonly #acknowledged: string[] = [];
  readonly #running: Promise<void>[];
  #isStopped = false;

  readonly #prefix: string;

  /** `label` keeps this load's keys apart from those of other loads. */
  constructor(client: Client, label: string) {
    this.#client = client;
    this.#prefix = `load/${label}/`;
    this.#running = Array.from({ length: WRITERS }, (_none, writer) => this.#write(writer));
  }

  async #write(writer: number): Promise<void> {
    for (let n = 0; !this.#isStopped; n++) {
      const key = `${this.#prefix}${writer}/${n}`;
      try {
        await this.#client.kv.put({ key, value: key });
        this.#acknowledged.push(key);
        const found = await this.#client.kv.get(key);
        if (toText(found?.value) !== key) throw new Error(`${key} was put but is missing`);
      } catch (error) {
        this.failures.push(String(error));
      }
    }
  }

  get acknowledged(): number {
    return this.#acknowledged.length;
  }

  /** Waits for `count` more acknowledged puts. */
  more(count: number, reason: string): Promise<void> {
    return waitForMore(() => this.#acknowledged.length, count, `puts ${reason}`);
  }

  /** Fails if the member at `endpoint` lacks an acknowledged put. */
  async verify(endpoint: string): Promise<void> {
    const found = new Set<string>();
    const { key: first, rangeEnd } = prefixRange(this.#prefix);
    for (let key = first, more = true; more; ) {
      const page = await this.#client.kv.range(
        { key, rangeEnd, limit: PAGE_KEYS, keysOnly: true },
        { endpoint },
      );
      for (const kv of page.kvs) found.add(toText(kv.key));
      more = page.more;
      key = Buffer.concat([page.kvs.at(-1)?.key ?? new Uint8Array(), Buffer.alloc(1)]);
    }
    const missing = this.#acknowledged.filter((item) => !found.has(item));
    assert.deepEqual(missing, [], `${endpoint} lacks puts that were acknowledged`);
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await Promise.all(this.#running);
  }
}
