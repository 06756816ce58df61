/**
 * Renews leases on the leader, without waiting for committed entries to be applied. The leader first confirms its
 * leadership, or it could promise a TTL that its successor does not honor.
 */
import { AlarmType, EtcdError, EtcdErrors } from "@kvorum/proto";
import { passes } from "../../base/lib/status-errors.ts";
import { isMember } from "../../store/auth/caller.ts";
import { MEMBER } from "../../store/auth/caller.ts";
import { LEASE_TTL_SECONDS_MAX } from "../../store/lease/lessor.ts";
import { type AsyncResult, listenTo, Reply } from "../../base/lib/reply.ts";
import type { LogLookahead, UnappliedLease } from "../log/log-lookahead.ts";
import type { StateMachine } from "../../store/state/state-machine.ts";
import type { Proposals } from "../log/proposals.ts";

export interface LeaderRenewalsOptions {
  readonly state: StateMachine;
  readonly lookahead: LogLookahead;
  readonly proposals: Proposals;
  readonly isRevoking: (id: bigint) => boolean;
}

export class LeaderRenewals {
  readonly #options: LeaderRenewalsOptions;

  constructor(options: LeaderRenewalsOptions) {
    this.#options = options;
  }

  /** Resolves to the TTL in seconds. */
  renew(id: bigint): Reply<number> {
    const { state, lookahead } = this.#options;
    const held = state.lessor.beginRenewal(id);
    const reply = new Reply<number>();
    const onFailure = (error: unknown): void => {
      state.lessor.endRenewal(held);
      reply.reject(error);
    };
    const onReply = (result: number | AsyncResult<number>): void => {
      if (typeof result !== "number") return listenTo(result, { onReply, onFailure });
      state.lessor.endRenewal(held);
      reply.resolve(result);
    };
    lookahead.run((index) => this.#decide(id, index), "as-leader").listen({ onReply, onFailure });
    return reply;
  }

  /** Returns undefined while the result depends on an entry whose outcome is not known yet. */
  #decide(id: bigint, index: number): number | AsyncResult<number> | undefined {
    const { state, lookahead, isRevoking } = this.#options;
    const { lessor } = state;
    if (!lessor.isPrimary) throw EtcdError.from(EtcdErrors.notLeader);
    // A live restore resets the TTL of an expired lease, whose revocation may follow it in the log.
    if (isRevoking(id)) throw EtcdError.from(EtcdErrors.leaseNotFound);
    const unapplied = lookahead.lease(id);
    if (!lookahead.isApplied(index)) {
      if (lookahead.isRestorePending) return undefined;
      if (unapplied?.revocation !== undefined || (unapplied?.grant && !lessor.has(id))) {
        return this.#predict(id, unapplied);
      }
    }
    const checkpoint = unapplied?.checkpoint;
    const hasCheckpoint = lessor.hasCheckpoint(id) || (checkpoint?.remainingTtlSeconds ?? 0) > 0;
    const ttlSeconds = lessor.renew(id);
    return hasCheckpoint ? this.#clearCheckpoint(id, ttlSeconds) : ttlSeconds;
  }

  /** Responds as if the lease's grant or revocation had been applied, unless that entry might be rejected. */
  #predict(id: bigint, { grant, revocation }: UnappliedLease): number | undefined {
    const { state, lookahead } = this.#options;
    const { alarms, auth, lessor, permissions } = state;
    const isUnsettled = !lookahead.isAuthCurrent || lookahead.isRuleChangePending;
    if (isUnsettled || alarms.isActive(AlarmType.CORRUPT)) return undefined;
    if (revocation !== undefined) {
      const isLast = revocation.index > (grant?.index ?? 0);
      // A protected prefix can reject a client's revocation.
      const mayBeRefused = state.protections.all.length > 0 && !isMember(revocation.caller);
      if (
        !isLast ||
        mayBeRefused ||
        !passes(() => permissions.lease(revocation.caller, "write", id))
      ) {
        return undefined;
      }
      throw EtcdError.from(EtcdErrors.leaseNotFound);
    }
    const isGranted =
      grant !== undefined &&
      id !== 0n &&
      lookahead.isApplied(grant.previousIndex) &&
      grant.ttlSeconds <= LEASE_TTL_SECONDS_MAX &&
      !alarms.isActive(AlarmType.NOSPACE) &&
      passes(() => auth.checkUser(grant.caller));
    // The countdown starts when the grant is applied, which is later than promised here.
    return isGranted ? lessor.grantedTtl(grant.ttlSeconds) : undefined;
  }

  /** Otherwise the next leader would resume from the checkpoint, and expire the lease earlier than promised. */
  async #clearCheckpoint(id: bigint, ttlSeconds: number): Promise<number> {
    const { proposals, state, lookahead } = this.#options;
    const checkpoints = [{ ID: id, remainingTTL: 0 }];
    state.lessor.postponeCheckpoint(id);
    const earlier = lookahead.lease(id)?.checkpoint;
    await lookahead.waitForCommit(
      proposals.submit("leaseCheckpoint", { checkpoints }, MEMBER, { asLeader: true }),
      () => {
        const checkpoint = lookahead.lease(id)?.checkpoint;
        return checkpoint !== earlier && checkpoint?.remainingTtlSeconds === 0;
      },
    );
    return ttlSeconds;
  }
}
