/**
 * The membership changes of a join, whether by invitation or by `--auto-join`. A learner with a record in the list of
 * invitations is promoted once it has caught up, and removed if it does not, since it would block others from joining.
 * Learners added with etcd's MemberAdd have no record, and are left to the operator.
 */
import { EtcdError, EtcdErrors, sharesUrl } from "@kvorum/proto";
import type { Clock, Log } from "../../base/env/env.ts";
import { sleep } from "../../base/env/sleep.ts";
import type {
  AuditedChange,
  MembershipAudit,
  PeerOrigin,
} from "../../base/lib/membership-audit.ts";
import { failedPrecondition } from "../../base/lib/status-errors.ts";
import { quoteInput } from "../../base/lib/value-error.ts";
import { formatId, isPlainLearner, type ClusterMember } from "../../store/membership/member.ts";
import type { Invitation } from "../../store/state/invitations.ts";
import type { StateMachine } from "../../store/state/state-machine.ts";
import type { RaftDriver } from "../../member/log/raft-driver.ts";
import type { MembershipService } from "../../member/services/membership-service.ts";
import type { CatchUpTracker } from "../../member/snapshots/catch-up-tracker.ts";
import { markerId } from "../../store/state/invitation-status.ts";

/**
 * The maximum lag for promotion, in entries. The new voter may be needed for quorum immediately, which would block
 * writes until it catches up. It can replicate this many entries within milliseconds. A distant learner always has
 * more in flight under load, so it also qualifies by `CatchUpTracker.keepsUp`.
 */
const LAG_MAX = 500;
/** A learner that has been disconnected for this long loses its place to a member that wants to join. */
const ABANDONED_MS = 30_000;
const PROMOTION_POLL_MS = 20;

type RemovalReason = NonNullable<AuditedChange["reason"]>;

const REMOVAL_MESSAGES: Readonly<Record<RemovalReason, string>> = {
  replaced: "removed a member that is being replaced",
  abandoned: "removed a learner that has abandoned its join, to admit another member",
  "join-timeout": "removed an invited member that did not catch up in time",
};

export interface JoiningMembersOptions {
  readonly state: Pick<StateMachine, "cluster" | "invitations">;
  readonly driver: Pick<RaftDriver, "isLeader" | "lagOf" | "leaderKnownMs">;
  readonly catchUps: Pick<CatchUpTracker, "isGaining" | "keepsUp">;
  readonly membership: MembershipService;
  /** Also true for the local member. */
  readonly isConnected: (id: bigint) => boolean;
  readonly audit: MembershipAudit;
  /** A learner that has not gained on the leader for this long is removed. 0 disables all removals of learners. */
  readonly timeoutMs: number;
  readonly clock: Clock;
  readonly log: Log;
}

export interface Addition {
  readonly id: bigint;
  readonly peerURLs: string[];
  readonly isReadReplica: boolean;
  /** The earlier identities of the new member. */
  readonly replaces?: readonly ClusterMember[];
  readonly origin?: PeerOrigin | undefined;
}

export class JoiningMembers {
  readonly #options: JoiningMembersOptions;
  /** When each learner appeared or last gained, and was last connected. Monotonic, because wall time can jump. */
  readonly #times = new Map<bigint, { progressMs: number; connectedMs: number }>();

  constructor(options: JoiningMembersOptions) {
    this.#options = options;
  }

  /**
   * Tells a removed learner whether the cluster may have given up on it, as opposed to an operator. It may notice a lost
   * connection later than its peers.
   */
  mayHaveGivenUp(joiningMs: number, disconnectedMs: number): boolean {
    const { timeoutMs } = this.#options;
    return timeoutMs > 0 && (joiningMs >= timeoutMs || disconnectedMs >= ABANDONED_MS / 2);
  }

  findRecord(id: bigint): Invitation | undefined {
    return this.#options.state.invitations.all.find(({ memberId }) => memberId === id);
  }

  /** Resolves at once unless the leader is to promote this learner. Gives up after `timeoutMs`, as it may be unable to. */
  async awaitPromotion(id: bigint, timeoutMs: number): Promise<void> {
    const { state, clock } = this.#options;
    const isWaiting = (): boolean =>
      this.findRecord(id) !== undefined &&
      state.cluster.members().some((member) => member.id === id && isPlainLearner(member));
    const deadlineMs = clock.monotonicMs() + timeoutMs;
    while (isWaiting() && clock.monotonicMs() < deadlineMs) await sleep(clock, PROMOTION_POLL_MS);
  }

  /** False for a learner that an operator has added, even if it has used an invitation since. */
  isAbandoned(member: ClusterMember): boolean {
    const { state, clock, isConnected, timeoutMs } = this.#options;
    const [record, times] = [this.findRecord(member.id), this.#times.get(member.id)];
    if (!isPlainLearner(member) || record === undefined || times === undefined) return false;
    if (state.invitations.get(markerId(record.id, "adopted")) !== undefined) return false;
    return (
      timeoutMs > 0 &&
      !isConnected(member.id) &&
      clock.monotonicMs() - times.connectedMs > ABANDONED_MS
    );
  }

  /** Adds a learner or read replica. Removes no member unless the addition passes every check without that member. */
  async add(addition: Addition, writeRecord: () => Promise<void>): Promise<void> {
    const { membership } = this.#options;
    const { id, peerURLs, isReadReplica, replaces = [], origin } = addition;
    this.#planRemovals(addition);
    await writeRecord();
    // The cluster can change during each step.
    for (;;) {
      const [member] = this.#planRemovals(addition);
      if (member === undefined) break;
      await this.#remove(member, replaces.includes(member) ? "replaced" : "abandoned", origin);
    }
    if (isReadReplica) await membership.addReadReplica(peerURLs, { id });
    else await membership.memberAdd(peerURLs, true, { id });
  }

  /** Call periodically on every member, because any of them may receive a join. Only the leader changes anything. */
  async check(): Promise<void> {
    const { state, driver, catchUps, clock, isConnected } = this.#options;
    const nowMs = clock.monotonicMs();
    const learners = state.cluster.members().filter(isPlainLearner);
    for (const id of this.#times.keys()) {
      if (!learners.some((learner) => learner.id === id)) this.#times.delete(id);
    }
    for (const learner of learners.filter(({ id }) => this.findRecord(id) !== undefined)) {
      const { id, name } = learner;
      const times = this.#times.getOrInsert(id, { progressMs: nowMs, connectedMs: nowMs });
      if (isConnected(id)) times.connectedMs = nowMs;
      if (!driver.isLeader) continue;
      if (catchUps.isGaining(id)) times.progressMs = nowMs;
      const isCaughtUp = driver.lagOf(id) <= LAG_MAX || catchUps.keepsUp(id);
      // A member publishes its name once it has started. One that has stopped since would be a voter that is down.
      if (name !== "" && isConnected(id) && isCaughtUp) {
        await this.#promote(learner);
      } else if (this.#hasTimedOut(times.progressMs, nowMs))
        await this.#remove(learner, "join-timeout");
    }
  }

  /** Returns the members that must leave, voters last. Throws an `EtcdError` if the addition would fail even then. */
  #planRemovals({ id, peerURLs, isReadReplica, replaces = [] }: Addition): ClusterMember[] {
    const { state, membership } = this.#options;
    for (const member of replaces) this.#checkStopped(member);
    const abandoned = state.cluster
      .members()
      .filter((member) => this.isAbandoned(member) && !replaces.some(({ id }) => id === member.id));
    const check = (evicted: readonly ClusterMember[]): ClusterMember[] => {
      const leaving = [...evicted, ...replaces].filter(
        (member) => !state.cluster.isRemoved(member.id),
      );
      membership.checkLearner(id, peerURLs, {
        isReadReplica,
        leaving: leaving.map((member) => member.id),
      });
      return leaving.sort((a, b) => Number(b.isLearner) - Number(a.isLearner));
    };
    try {
      return check(abandoned.filter((member) => sharesUrl(member.peerURLs, peerURLs)));
    } catch (error) {
      if (!(error instanceof EtcdError && error.is(EtcdErrors.tooManyLearners))) throw error;
      return check(abandoned);
    }
  }

  #checkStopped({ id, name, peerURLs }: ClusterMember): void {
    if (!this.#options.isConnected(id)) return;
    throw failedPrecondition(
      `member ${quoteInput(name)} is still running at ${peerURLs.join(", ")}: ` +
        "stop it to have it replaced, or choose another --name",
    );
  }

  /** A new leader does not know the learners' progress yet, so the timeout restarts on a leader change. */
  #hasTimedOut(progressMs: number, nowMs: number): boolean {
    const { driver, timeoutMs } = this.#options;
    const sinceMs = Math.max(progressMs, driver.leaderKnownMs ?? nowMs);
    return timeoutMs > 0 && nowMs - sinceMs > timeoutMs;
  }

  async #promote({ id, name, peerURLs }: ClusterMember): Promise<void> {
    const { membership, log, audit } = this.#options;
    try {
      await membership.promoteAsLeader(id);
      audit({ action: "member.promote", memberId: id, name, peerUrls: peerURLs })();
      log.info("promoted an invited member", { "member-id": formatId(id), name });
    } catch (error) {
      // The cluster rejects a promotion that would risk quorum. The next round retries.
      if (!(error instanceof EtcdError)) throw error;
    }
  }

  async #remove(member: ClusterMember, reason: RemovalReason, origin?: PeerOrigin): Promise<void> {
    const { membership, log, audit } = this.#options;
    const { id: memberId, peerURLs: peerUrls } = member;
    const name = member.name || (this.findRecord(memberId)?.name ?? "");
    const finish = audit({ action: "member.remove", origin, memberId, name, peerUrls, reason });
    const removal = membership.memberRemove(memberId);
    await removal.then(() => finish(), finish);
    await removal;
    log.warn(REMOVAL_MESSAGES[reason], {
      "member-id": formatId(memberId),
      name,
      "peer-urls": peerUrls,
      ...(reason === "join-timeout" && {
        remedy:
          "unless it has --auto-join, invite it again when its host is ready; --join-timeout sets the limit",
      }),
    });
  }
}
