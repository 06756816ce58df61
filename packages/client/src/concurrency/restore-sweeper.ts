import type { ResponseHeader } from "@kvorum/proto";
import type { KeyspaceClient } from "../rpc/keyspace-client.ts";
import { RestoreDetector } from "../rpc/restore-detector.ts";
import { retryThroughOutage } from "../rpc/retry.ts";
import type { CallScope } from "../transport/call-scope.ts";
import { keyToString } from "./keys.ts";

const PREFIXES_MAX = 1000;

/** Deletes a key of the session, unless it is in use. */
type Sweep = (key: Uint8Array) => void;

/**
 * Finds the released keys that a restore has brought back. Their session still renews its lease, so they would block
 * other clients forever. Keys that the application has attached to the lease stay.
 */
export class RestoreSweeper {
  readonly #client: KeyspaceClient;
  readonly #leaseId: bigint;
  readonly #scope: CallScope;
  /** The least recently used comes first. */
  readonly #sweeps = new Map<string, Sweep>();
  #restores = new RestoreDetector();
  #isSuspected = false;

  constructor(client: KeyspaceClient, leaseId: bigint, scope: CallScope) {
    this.#client = client;
    this.#leaseId = leaseId;
    this.#scope = scope;
  }

  /** `header` is that of the response that has released a key with this prefix. */
  add(prefix: Uint8Array, header: ResponseHeader | undefined, sweep: Sweep): void {
    const id = keyToString(prefix);
    this.#sweeps.delete(id);
    this.#sweeps.set(id, sweep);
    if (this.#sweeps.size > PREFIXES_MAX) this.#sweeps.delete(this.#sweeps.keys().next().value!);
    // Concurrent responses arrive in any order, so only a bump is a sign here. Recording it would hide it from `observe`.
    if (header !== undefined && this.#restores.isBumped(header)) this.observe(header);
    else this.#restores.record(header, false);
  }

  /** Makes the next renewal start a sweep. The headers of a restored etcd cluster may show no sign of the restore. */
  suspectRestore(): void {
    this.#isSuspected = true;
  }

  /** Takes the header of a renewal. One that is merely late costs one needless read. */
  observe(header: ResponseHeader | undefined): void {
    const isRestored = this.#isSuspected || this.#restores.isRestored(header);
    this.#isSuspected = false;
    this.#restores = new RestoreDetector(header);
    if (isRestored && this.#sweeps.size > 0) this.#sweep().catch(() => this.suspectRestore());
  }

  async #sweep(): Promise<void> {
    const { keys } = await retryThroughOutage(this.#scope, (options) =>
      this.#client.lease.timeToLive({ ID: this.#leaseId, keys: true }, options),
    );
    for (const key of keys) {
      const text = keyToString(key);
      for (const [prefix, sweep] of this.#sweeps) if (text.startsWith(prefix)) sweep(key);
    }
  }
}
