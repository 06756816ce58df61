import type { KeyspaceClient } from "../rpc/keyspace-client.ts";
import type { CallScope } from "../transport/call-scope.ts";
import { keyToString } from "./keys.ts";

/** A recipe watches for a delayed put for this long, and then relies on `LateKeys`. */
export const LATE_PUT_WATCH_MS = 10_000;
const KEYS_MAX = 10_000;

/**
 * The keys that a stalled member may still put with a session's lease, at any later time. One read of the lease's keys
 * after each renewal covers them all, so that they need no watchers or timers.
 */
export class LateKeys {
  readonly #client: KeyspaceClient;
  readonly #leaseId: bigint;
  readonly #scope: CallScope;
  /** The oldest comes first. */
  readonly #sweeps = new Map<string, (key: Uint8Array) => void>();
  #isReading = false;

  constructor(client: KeyspaceClient, leaseId: bigint, scope: CallScope) {
    this.#client = client;
    this.#leaseId = leaseId;
    this.#scope = scope;
  }

  /** `sweep` deletes the key, unless it is in use again. */
  add(key: Uint8Array, sweep: (key: Uint8Array) => void): void {
    const id = keyToString(key);
    this.#sweeps.delete(id);
    this.#sweeps.set(id, sweep);
    if (this.#sweeps.size > KEYS_MAX) this.#sweeps.delete(this.#sweeps.keys().next().value!);
  }

  /** Never rejects, because the next renewal tries again. */
  async sweep(): Promise<void> {
    if (this.#sweeps.size === 0 || this.#isReading) return;
    this.#isReading = true;
    const lease = await this.#client.lease
      .timeToLive({ ID: this.#leaseId, keys: true }, this.#scope.callOptions())
      .catch(() => undefined);
    this.#isReading = false;
    for (const key of lease?.keys ?? []) this.#sweeps.get(keyToString(key))?.(key);
  }
}
