/** An application that writes unique keys at a fixed rate, and remembers which writes were acknowledged. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { type Client, createClient } from "@kvorum/client";
import type { Host } from "./network.ts";

const TICK_MS = 10;
const VALUE_BYTES = 1024;
/** Further puts are skipped, or the backlog on an overloaded host would grow until the run hangs. */
const PENDING_MAX = 5000;
const PAGE_KEYS = 2000;

const keyOf = (n: number): string => `/app/${String(n).padStart(9, "0")}`;
const valueOf = (n: number): string => String(n).padEnd(VALUE_BYTES, ".");

export class PutLoad {
  readonly acknowledged: number[] = [];
  /** The errors of the puts that failed. Their outcome is unknown. */
  readonly errors: string[] = [];
  readonly #tlsDir: string;
  readonly #pending = new Set<Promise<unknown>>();
  #client: Client | undefined;
  #timer: NodeJS.Timeout | undefined;

  /** `tlsDir` holds the files of `kvorumctl cert issue app`. */
  constructor(tlsDir: string) {
    this.#tlsDir = tlsDir;
  }

  /** Switches to these endpoints and the current certificate files, like a rolling restart of the application. */
  async connect(hosts: readonly Host[]): Promise<void> {
    const previous = this.#client;
    this.#client = this.#createClient(hosts);
    await this.drain();
    previous?.close();
  }

  start(perSecond: number): void {
    const startMs = performance.now();
    let sent = 0;
    this.#timer = setInterval(() => {
      const due = ((performance.now() - startMs) * perSecond) / 1000;
      while (sent < due && this.#pending.size < PENDING_MAX) this.#put(sent++);
      sent = Math.max(sent, Math.floor(due));
    }, TICK_MS);
  }

  /** Waits for the puts that are in flight now. */
  async drain(): Promise<void> {
    await Promise.all(this.#pending);
  }

  async stop(): Promise<void> {
    clearInterval(this.#timer);
    await this.drain();
    this.#client?.close();
  }

  /** Asserts that this member has every acknowledged write. */
  async verify(host: Host): Promise<void> {
    const client = this.#createClient([host]);
    const stored = new Map<string, string>();
    for (let key = "/app/", more = true; more;) {
      const page = await client.kv.range({ key, rangeEnd: "/app0", limit: PAGE_KEYS });
      for (const kv of page.kvs) {
        key = Buffer.from(kv.key).toString();
        stored.set(key, Buffer.from(kv.value).toString());
      }
      more = page.more;
    }
    client.close();
    const lost = this.acknowledged.filter((n) => stored.get(keyOf(n)) !== valueOf(n));
    assert.deepEqual(
      lost.slice(0, 10),
      [],
      `${host.name} lacks ${lost.length} acknowledged writes`,
    );
  }

  #createClient(hosts: readonly Host[]): Client {
    const read = (name: string): Buffer => readFileSync(join(this.#tlsDir, name));
    const tls = { ca: read("ca.pem"), cert: read("app.pem"), key: read("app-key.pem") };
    return createClient({
      endpoints: hosts.map(({ clientUrl }) => clientUrl),
      tls,
      commandTimeoutMs: 30_000,
    });
  }

  #put(n: number): void {
    const put = this.#client!.kv.put({ key: keyOf(n), value: valueOf(n) }).then(
      () => this.acknowledged.push(n),
      (error: Error) => this.errors.push(error.message),
    );
    this.#pending.add(put);
    void put.then(() => this.#pending.delete(put));
  }
}
