import type { DueEntry } from "../lib/due-queue.ts";
import { LeaseKeys } from "./lease-keys.ts";

export type AttachedKeys = Omit<LeaseKeys, "add" | "delete">;

export const NO_KEYS: AttachedKeys = new LeaseKeys();

/** A lease: a TTL and the keys that are deleted with it. Times are monotonic milliseconds. */
export class Lease {
  readonly id: bigint;
  /** The granted TTL. */
  readonly ttlSeconds: number;
  /** The remaining TTL at the last lease checkpoint, or 0 if there is none. */
  remainingTtlSeconds: number;
  /** True if the primary has proposed a checkpoint that has not been applied yet. */
  isCheckpointPending = false;
  /** The expiry time. Valid only on the primary lessor, for the promotion identified by `epoch`. */
  expiryMs: number = Number.POSITIVE_INFINITY;
  /** The lessor's promotion count when `expiryMs` was set, or 0 if it was never set. */
  epoch = 0;
  /** The lease's entries, if any, in the primary's expiry and checkpoint queues. */
  expiryEntry: DueEntry<Lease> | undefined = undefined;
  checkpointEntry: DueEntry<Lease> | undefined = undefined;
  /** Allocated lazily, because most leases in a burst of grants have no keys yet. */
  #keys: LeaseKeys | undefined = undefined;

  constructor(id: bigint, ttlSeconds: number, remainingTtlSeconds: number) {
    this.id = id;
    this.ttlSeconds = ttlSeconds;
    this.remainingTtlSeconds = remainingTtlSeconds;
  }

  get keys(): AttachedKeys {
    return this.#keys ?? NO_KEYS;
  }

  attach(key: string): void {
    this.#keys ??= new LeaseKeys();
    this.#keys.add(key);
  }

  detach(key: string): void {
    this.#keys?.delete(key);
  }

  /** Resets the lease to its full TTL, ignoring any checkpoint. Never moves the expiry earlier. */
  renew(nowMs: number): void {
    this.expiryMs = Math.max(this.expiryMs, nowMs + this.ttlSeconds * 1000);
  }

  /**
   * Sets the expiry to now + `extendMs` + the remaining TTL. Without a checkpoint, the remaining TTL is the full TTL.
   */
  refresh(nowMs: number, extendMs: number): void {
    const seconds = this.remainingTtlSeconds > 0 ? this.remainingTtlSeconds : this.ttlSeconds;
    this.expiryMs = nowMs + extendMs + seconds * 1000;
  }

  remainingMs(nowMs: number): number {
    return this.expiryMs - nowMs;
  }
}
