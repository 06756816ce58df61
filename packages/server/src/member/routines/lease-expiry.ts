/**
 * Revokes expired leases through the log. Only the leader does this, using its own clock. A new leader resets
 * every lease's TTL, so no lease expires early. A paused leader may have been deposed without knowing it, so
 * it first confirms its leadership with a quorum.
 */
import { EtcdError, EtcdErrors } from "@kvorum/proto";
import { MEMBER } from "../../auth/caller.ts";
import type { Log } from "../../env/env.ts";
import type { Proposals } from "../log/proposals.ts";

export interface LeaseExpiryOptions {
  /** True if any lease may have expired. */
  readonly isAnyDue: () => boolean;
  readonly expired: (limit: number) => readonly bigint[];
  readonly isLeader: () => boolean;
  /** Calls `action` once a quorum has confirmed the leader. Rejects on timeout. */
  readonly whenConfirmed: (action: () => void) => PromiseLike<void>;
  readonly proposals: Pick<Proposals, "submit">;
  readonly log: Log;
}

const CHECK_INTERVAL_MS = 500;
/** Maximum revocations per check, which amounts to 1000 per second. */
const REVOKES_PER_CHECK = 500;

export class LeaseExpiry {
  readonly #options: LeaseExpiryOptions;
  readonly #revoking = new Set<bigint>();
  #nextCheckMs = 0;
  #isConfirming = false;
  #expiredTotal = 0;

  constructor(options: LeaseExpiryOptions) {
    this.#options = options;
  }

  get expiredTotal(): number {
    return this.#expiredTotal;
  }

  /** True while the revocation of this lease may still be applied. */
  isRevoking(id: bigint): boolean {
    return this.#revoking.has(id);
  }

  /** Call on every tick. */
  tick(nowMs: number): void {
    if (nowMs < this.#nextCheckMs || !this.#options.isLeader()) return;
    this.#nextCheckMs = nowMs + CHECK_INTERVAL_MS;
    if (this.#isConfirming || !this.#options.isAnyDue()) return;
    this.#isConfirming = true;
    const onSettled = (): void => {
      this.#isConfirming = false;
    };
    // If confirmation fails, the next check retries, provided this member is still the leader.
    this.#options.whenConfirmed(() => this.#revokeExpired()).then(onSettled, onSettled);
  }

  #revokeExpired(): void {
    if (!this.#options.isLeader()) return;
    const capacity = REVOKES_PER_CHECK - this.#revoking.size;
    if (capacity <= 0) return;
    for (const id of this.#options.expired(capacity + this.#revoking.size)) {
      if (!this.#revoking.has(id)) this.#revoke(id);
    }
  }

  #revoke(id: bigint): void {
    this.#revoking.add(id);
    this.#options.proposals
      // The proposal is dropped on loss of leadership, because the next leader resets the lease's TTL.
      .submit("leaseRevoke", { ID: id }, MEMBER, { asLeader: true })
      .then(() => {
        this.#expiredTotal += 1;
      })
      .catch((error: unknown) => {
        // A missing lease has already been revoked, which is fine. The next check retries after other errors.
        const isRevoked = error instanceof EtcdError && error.is(EtcdErrors.leaseNotFound);
        if (!isRevoked) {
          this.#options.log.warn("failed to revoke an expired lease", { lease: id, error });
        }
      })
      .finally(() => this.#revoking.delete(id));
  }
}
