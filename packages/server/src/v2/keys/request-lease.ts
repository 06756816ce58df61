/**
 * The lease for one request's node. It is granted only once the request is certain to write, and is reused
 * across retries.
 */
import type { Lifetime, Lifetimes } from "./lifetimes.ts";

export interface NodeLease {
  readonly id: bigint;
  /** The remaining TTL; Infinity without a lease. */
  readonly seconds: number;
  /** The TTL fields for the response. */
  readonly lifetime: Lifetime;
}

/** The node's current lease. */
export interface FormerLease {
  readonly id: bigint;
  /** Reports whether a key belongs to the node. */
  readonly isFor: (key: string) => boolean;
}

export class RequestLease {
  readonly #lifetimes: Lifetimes;
  readonly #ttl: number | undefined;
  #own: NodeLease | undefined;
  /** True if the latest attempt attaches the node to `#granted`. */
  #isTaken = false;

  constructor(lifetimes: Lifetimes, ttl?: number) {
    this.#lifetimes = lifetimes;
    this.#ttl = ttl;
  }

  /**
   * Returns the lease for a node whose parent has the lease `directory` (0n for none), which the node must
   * not outlive. A node whose TTL is unchanged keeps its lease, which is renewed. A new lease gets the id
   * `next` if that is free.
   */
  async within(directory: bigint, next: bigint, former?: FormerLease): Promise<NodeLease> {
    const seconds = (await this.#lifetimes.secondsLeft([directory])).get(directory)!;
    this.#isTaken = this.#ttl !== undefined && this.#ttl < seconds;
    if (this.#ttl === undefined) return { id: directory, seconds, lifetime: {} };
    if (!this.#isTaken) return this.#lasting(directory, seconds);
    if (former !== undefined && former.id !== directory) {
      const isRenewed = await this.#lifetimes.renew(former.id, this.#ttl, former.isFor);
      this.#isTaken = !isRenewed;
      if (isRenewed) return this.#lasting(former.id, this.#ttl);
    }
    return (this.#own ??= await this.#grant(this.#ttl, next));
  }

  async #grant(ttl: number, wanted: bigint): Promise<NodeLease> {
    const { id, seconds: granted } = await this.#lifetimes.grant(ttl, wanted);
    // A lease cannot have a TTL of 0, so `written` revokes it instead.
    return this.#lasting(id, ttl === 0 ? 0 : granted);
  }

  #lasting(id: bigint, seconds: number): NodeLease {
    return { id, seconds, lifetime: this.#lifetimes.toLifetime(seconds) };
  }

  /** Call once the latest attempt has written the node. */
  async written(): Promise<void> {
    if (this.#ttl === 0 || !this.#isTaken) await this.drop();
  }

  /** Call if nothing was written. */
  async drop(): Promise<void> {
    if (this.#own === undefined) return;
    const { id } = this.#own;
    this.#own = undefined;
    // A leaked lease is harmless and expires on its own.
    await this.#lifetimes.revoke(id).catch(() => undefined);
  }
}
