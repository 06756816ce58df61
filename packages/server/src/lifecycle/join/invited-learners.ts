/**
 * Promotes invited learners once they have caught up, and removes those that never do, since they would block
 * others from joining. Learners added with etcd's MemberAdd are left for the operator to promote.
 */
import { EtcdError } from "@kvorum/proto";
import type { Clock, Log } from "../../env/env.ts";
import { formatId, isPlainLearner, type Member } from "../../membership/member.ts";
import type { StateMachine } from "../../state/state-machine.ts";
import type { RaftDriver } from "../../member/log/raft-driver.ts";
import type { MembershipService } from "../../member/services/membership-service.ts";

/**
 * The maximum lag for promotion, in entries. The new voter may be needed for quorum immediately, which would block
 * writes until it catches up. It can replicate this many entries within milliseconds.
 */
const LAG_MAX = 500;

export interface InvitedLearnersOptions {
  readonly state: Pick<StateMachine, "cluster" | "invitations">;
  readonly driver: Pick<RaftDriver, "lagOf" | "leaderKnownMs">;
  readonly membership: Pick<MembershipService, "promoteAsLeader" | "memberRemove">;
  /** A learner that has not caught up within this time is removed. 0 disables removal. */
  readonly timeoutMs: number;
  readonly clock: Clock;
  readonly log: Log;
}

export class InvitedLearners {
  readonly #options: InvitedLearnersOptions;
  /** When this member first saw each learner. Uses the monotonic clock, because wall time can jump. */
  readonly #seenMs = new Map<bigint, number>();

  constructor(options: InvitedLearnersOptions) {
    this.#options = options;
  }

  /** Call periodically on the leader. */
  async check(): Promise<void> {
    const { state, driver, clock } = this.#options;
    const nowMs = clock.monotonicMs();
    for (const { memberId, name } of state.invitations.all) {
      const member = memberId === undefined ? undefined : state.cluster.member(memberId);
      if (member === undefined || !isPlainLearner(member)) continue;
      const seenMs = this.#seenMs.get(member.id) ?? nowMs;
      this.#seenMs.set(member.id, seenMs);
      // A member publishes its name once it has started.
      if (member.name !== "" && driver.lagOf(member.id) <= LAG_MAX) await this.#promote(member);
      else if (this.#hasTimedOut(seenMs, nowMs)) await this.#remove({ ...member, name });
    }
  }

  /** A new leader does not know the learners' progress yet, so the timeout restarts on a leader change. */
  #hasTimedOut(seenMs: number, nowMs: number): boolean {
    const { driver, timeoutMs } = this.#options;
    const sinceMs = Math.max(seenMs, driver.leaderKnownMs ?? nowMs);
    return timeoutMs > 0 && nowMs - sinceMs > timeoutMs;
  }

  async #promote({ id, name }: Member): Promise<void> {
    const { membership, log } = this.#options;
    try {
      await membership.promoteAsLeader(id);
      log.info("promoted an invited member", { "member-id": formatId(id), name });
    } catch (error) {
      // The cluster rejects a promotion that would risk quorum. The next round retries.
      if (!(error instanceof EtcdError)) throw error;
    }
  }

  async #remove({ id, name, peerURLs }: Member): Promise<void> {
    const { membership, log } = this.#options;
    await membership.memberRemove(id);
    log.warn("removed an invited member that did not catch up in time", {
      "member-id": formatId(id),
      name,
      "peer-urls": peerURLs,
      remedy: "invite it again when its host is ready; --join-timeout sets the limit",
    });
  }
}
