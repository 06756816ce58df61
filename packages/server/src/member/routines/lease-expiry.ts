/**
 * Revokes expired leases through the log. Only the leader does this, using its own clock. A new leader resets
 * every lease's TTL, so no lease expires early. A paused leader may have been deposed without knowing it, so
 * it first confirms its leadership with a quorum.
 *
 * Revocations go in small batches, one at a time. A mass expiry thus proceeds as fast as the cluster commits, and a
 * client's write has at most one batch ahead of it in the log. Batches grow with the round-trip time to a quorum, which
 * would otherwise limit the rate.
 */
import { EtcdError, EtcdErrors } from "@kvorum/proto";
import { MEMBER } from "../../store/auth/caller.ts";
import type { Clock, Log } from "../../base/env/env.ts";
import { yieldToEventLoop } from "../../base/env/sleep.ts";
import type { Lessor } from "../../store/lease/lessor.ts";
import type { LogLookahead } from "../log/log-lookahead.ts";
import type { Proposals } from "../log/proposals.ts";

export interface LeaseExpiryOptions {
  readonly lessor: Pick<Lessor, "isPrimary" | "findExpired" | "hasExpired" | "takeExpired">;
  readonly lookahead: Pick<LogLookahead, "run" | "lease" | "isRestorePending">;
  readonly proposals: Pick<Proposals, "submit">;
  readonly clock: Clock;
  readonly log: Log;
}

const CHECK_INTERVAL_MS = 500;
/** A batch ends when it has this many leases, or this many keys. */
const BATCH_LEASES = 128;
const BATCH_KEYS = 1024;
/** Both limits are multiplied by the number of these periods that the confirmation of leadership takes. */
const BATCH_PERIOD_MS = 20;
const BATCH_SCALE_MAX = 32;

export class LeaseExpiry {
  readonly #options: LeaseExpiryOptions;
  readonly #revoking = new Set<bigint>();
  #nextCheckMs = 0;
  #isRunning = false;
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
    if (nowMs < this.#nextCheckMs || this.#isRunning || !this.#options.lessor.isPrimary) return;
    this.#nextCheckMs = nowMs + CHECK_INTERVAL_MS;
    this.#isRunning = true;
    const onSettled = (): void => {
      this.#isRunning = false;
    };
    // After a failure, the next check retries, provided this member is still the leader.
    this.#run().then(onSettled, onSettled);
  }

  async #run(): Promise<void> {
    const { lessor, lookahead, clock, log } = this.#options;
    // The minimum excludes the time that a busy member adds.
    let roundTripMs = Infinity;
    for (;;) {
      while (lessor.findExpired()) await yieldToEventLoop(clock);
      if (!lessor.hasExpired) return;
      const startMs = clock.monotonicMs();
      const revoke = (): Promise<Failure | undefined>[] | undefined => {
        const isFirst = roundTripMs === Infinity;
        roundTripMs = Math.min(roundTripMs, clock.monotonicMs() - startMs);
        const scale = Math.min(Math.max(1, roundTripMs / BATCH_PERIOD_MS), BATCH_SCALE_MAX);
        return this.#revokeBatch(isFirst ? 1 : scale);
      };
      const failures = await Promise.all(await lookahead.run(revoke, "as-leader"));
      const failure = failures.find((found) => found !== undefined);
      if (failure !== undefined) return log.warn("failed to revoke an expired lease", failure);
    }
  }

  /** Returns undefined while a live restore is about to replace the leases. */
  #revokeBatch(scale: number): Promise<Failure | undefined>[] | undefined {
    const { lessor, lookahead } = this.#options;
    if (lookahead.isRestorePending) return undefined;
    const revocations: Promise<Failure | undefined>[] = [];
    for (
      let count = 0, keys = 0;
      count < BATCH_LEASES * scale && keys < BATCH_KEYS * scale;
      count++
    ) {
      const lease = lessor.takeExpired((id) => this.#isRenewedInLog(id));
      if (lease === undefined) break;
      keys += lease.keys.size;
      revocations.push(this.#revoke(lease.id));
    }
    return revocations;
  }

  /** True if an unapplied entry grants the ID again, or is the previous leader's renewal of a checkpointed lease. */
  #isRenewedInLog(id: bigint): boolean {
    const { revocation, grant, checkpoint } = this.#options.lookahead.lease(id) ?? {};
    const isRegranted = revocation !== undefined && grant !== undefined;
    return isRegranted || checkpoint?.remainingTtlSeconds === 0;
  }

  async #revoke(id: bigint): Promise<Failure | undefined> {
    this.#revoking.add(id);
    try {
      // The proposal is dropped on loss of leadership, because the next leader resets the lease's TTL.
      await this.#options.proposals.submit("leaseRevoke", { ID: id }, MEMBER, { asLeader: true });
      this.#expiredTotal += 1;
      return undefined;
    } catch (error) {
      const isRevoked = error instanceof EtcdError && error.is(EtcdErrors.leaseNotFound);
      return isRevoked ? undefined : { lease: id, error };
    } finally {
      this.#revoking.delete(id);
    }
  }
}

type Failure = { readonly lease: bigint; readonly error: unknown };
