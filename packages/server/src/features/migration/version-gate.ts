/**
 * Decides which etcd releases this member exchanges Raft messages with, and refuses the requests that an admitted one
 * would apply differently.
 *
 * Auth and alarms exclude a peer only if they were in use when this member began to vote, or for auth, at any time when all
 * members qualified. If a client enables auth beside an older member, or a disk fills up, excluding that member could cost
 * the quorum and with it the means to undo that.
 */
import {
  AlarmType,
  type EtcdBehavior,
  EtcdError,
  EtcdErrors,
  type EtcdUsage,
  findEtcdMinorProblem,
  findEtcdVersionProblem,
  hasEtcdBehavior,
  quorumSize,
} from "@kvorum/proto";
import { quote } from "@kvorum/proto/go";
import { failedPrecondition } from "../../base/lib/status-errors.ts";
import type { ProposedChange } from "../../member/cluster-rules.ts";
import { formatId, type ClusterMember } from "../../store/membership/member.ts";
import { hasPut } from "../../store/state/quota.ts";
import type { RaftRequest } from "../../store/state/raft-request.ts";
import type { StateMachine } from "../../store/state/state-machine.ts";
import { buckets } from "../../store/storage/buckets.ts";

export interface VersionGateOptions {
  readonly state: StateMachine;
  readonly memberId: bigint;
  readonly isShadow: () => boolean;
  /** Undefined for a member that is not connected. */
  readonly findPeer: (id: bigint) => "kvorum" | { readonly version: string } | undefined;
}

/** Holds the usage that excludes peers, as one byte each for auth and alarms. */
export const GATE_KEY: Buffer = Buffer.from("etcdGate");

const UNUSED: EtcdUsage = { hasAuth: false, hasAlarm: false };

const encode = ({ hasAuth, hasAlarm }: EtcdUsage): Buffer => Buffer.of(+hasAuth, +hasAlarm);

export class VersionGate {
  readonly #options: VersionGateOptions;
  #enforced: EtcdUsage;
  /** False while a new member catches up, because it then passes through the cluster's past. */
  #isRecorded: boolean;

  constructor(options: VersionGateOptions) {
    this.#options = options;
    const stored = options.state.backend.get(buckets.meta, GATE_KEY);
    this.#isRecorded = stored !== undefined || this.#isPublished;
    const current = this.#isRecorded ? this.usage : UNUSED;
    this.#enforced = stored ? { hasAuth: stored[0] === 1, hasAlarm: stored[1] === 1 } : current;
    if (this.#isRecorded) this.#record();
  }

  get usage(): EtcdUsage {
    const { auth, alarms } = this.#options.state;
    return { hasAuth: auth.isEnabled, hasAlarm: alarms.size > 0 };
  }

  /** Call on every tick. */
  update(): void {
    if (!this.#isRecorded) {
      if (!this.#isPublished) return;
      this.#isRecorded = true;
      if (this.#keepsQuorum(this.usage)) this.#enforced = this.usage;
    }
    if (this.usage.hasAuth && !this.#enforced.hasAuth && this.#findOlder("auth") === undefined) {
      this.#enforced = { ...this.#enforced, hasAuth: true };
    }
    this.#record();
  }

  /** A converted member has its URLs in the store. A new one publishes them once it has caught up and is no shadow. */
  get #isPublished(): boolean {
    const { state, memberId } = this.#options;
    return Boolean(state.cluster.member(memberId)?.clientURLs.length);
  }

  /** True if either the excluded voters or the others are a quorum. This member counts, as a learner may be promoted. */
  #keepsQuorum(usage: EtcdUsage): boolean {
    const { state, memberId, findPeer } = this.#options;
    const others = state.cluster.voters().filter(({ id }) => id !== memberId);
    const connected = others.flatMap(({ id }) => findPeer(id) ?? []);
    const excluded = connected.filter(
      (peer) => peer !== "kvorum" && findEtcdVersionProblem(peer.version, "voter", usage),
    ).length;
    return Math.max(excluded, connected.length - excluded + 1) >= quorumSize(others.length + 1);
  }

  /** Also stops enforcing what is no longer in use. */
  #record(): void {
    const { state } = this.#options;
    const { hasAuth, hasAlarm } = this.usage;
    this.#enforced = {
      hasAuth: hasAuth && this.#enforced.hasAuth,
      hasAlarm: hasAlarm && this.#enforced.hasAlarm,
    };
    // A Raft snapshot replaces the record too.
    const value = encode(this.#enforced);
    const stored = state.backend.get(buckets.meta, GATE_KEY);
    if (stored === undefined || !value.equals(stored)) {
      state.backend.put(buckets.meta, GATE_KEY, value);
    }
  }

  /** Returns why a peer of this release is excluded, with a remedy, or undefined if it is not. */
  findProblem(version: string): string | undefined {
    const { state, isShadow } = this.#options;
    // A later etcd would raise the cluster version, after which no member could return to 3.4.
    if (this.#isRecorded && state.cluster.etcdMinor === 4) return findEtcdMinorProblem("3.4");
    return findEtcdVersionProblem(version, isShadow() ? "shadow" : "voter", this.#enforced);
  }

  /** Throws an `EtcdError`. */
  checkProposal(proposal: RaftRequest | ProposedChange): void {
    if (!("kind" in proposal)) {
      if (proposal.isLearnerUpdate) this.#require("learnerUpdate", "change a learner's peer URLs");
    } else if (proposal.kind === "authEnable") {
      if (!this.usage.hasAuth) this.#require("auth", "enable auth");
    } else if (
      proposal.kind === "txn" &&
      this.#options.state.alarms.isActive(AlarmType.NOSPACE) &&
      hasPut(proposal.message) &&
      this.#findOlder("alarm") !== undefined
    ) {
      // Kvorum would respond the same after applying the entry.
      throw EtcdError.from(EtcdErrors.noSpace);
    }
  }

  #require(behavior: EtcdBehavior, action: string): void {
    const older = this.#findOlder(behavior);
    if (older === undefined) return;
    const peer = this.#options.findPeer(older.id);
    const reason =
      typeof peer === "object"
        ? `runs etcd ${peer.version}, with which Kvorum would then disagree: convert or upgrade it first`
        : "is not connected, and may run an older etcd: start or remove it first";
    const name = older.name === "" ? formatId(older.id) : quote(older.name);
    throw failedPrecondition(`cannot ${action} while member ${name} ${reason}`);
  }

  /** A member that is not connected may run any release of the cluster's version. */
  #findOlder(behavior: EtcdBehavior): ClusterMember | undefined {
    const { state, memberId, findPeer } = this.#options;
    return state.cluster.members().find(({ id }) => {
      const peer = id === memberId ? "kvorum" : findPeer(id);
      const assumed = `3.${state.cluster.etcdMinor}.0`;
      return peer !== "kvorum" && !hasEtcdBehavior(peer?.version ?? assumed, behavior);
    });
  }
}
