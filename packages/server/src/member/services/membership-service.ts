/** Serves membership changes: validates them, proposes them, and waits until they are applied. */
import { EtcdError, EtcdErrors, Member as MemberMessage, sharesUrl } from "@kvorum/proto";
import type { Clock } from "../../env/env.ts";
import { type CallState, checkNotCanceled } from "../../lib/call-state.ts";
import { checkSupport } from "../../lib/capabilities.ts";
import type { Cluster } from "../../membership/cluster.ts";
import {
  encodeMemberChange,
  toChangeKind,
  type MemberChange,
} from "../../membership/member-change.ts";
import { computeMemberId, isPlainLearner, type Member, toVoter } from "../../membership/member.ts";
import { type ConfChangeType, NONE } from "../../raft/messages.ts";
import type { LinearizableReads } from "../log/linearizable-reads.ts";
import type { ProposedChange } from "../hooks.ts";
import type { Proposals } from "../log/proposals.ts";
import type { RaftDriver } from "../log/raft-driver.ts";
import type { RequestIds } from "../log/request-ids.ts";
import type { AddedMember, ClusterInterface, Transport } from "../interfaces.ts";
import type { ReleaseTracker } from "../routines/release-tracker.ts";
import type { ReconfigurationGuard } from "./reconfiguration-guard.ts";

/** A learner can be promoted once it has this fraction of the leader's log, as in etcd. */
const READY_FRACTION = 0.9;

export interface MembershipServiceOptions {
  readonly clock: Clock;
  readonly ids: RequestIds;
  readonly cluster: () => Cluster;
  readonly driver: RaftDriver;
  readonly proposals: Proposals;
  readonly reads: LinearizableReads;
  readonly transport: Transport;
  readonly guard: ReconfigurationGuard;
  readonly releases: Pick<ReleaseTracker, "list">;
  readonly learnersMax: number;
  /** See `MemberHooks.checkForEtcd`. */
  readonly checkForEtcd: (change: ProposedChange) => void;
}

export class MembershipService implements ClusterInterface {
  readonly #options: MembershipServiceOptions;
  #promotedTotal = 0;

  constructor(options: MembershipServiceOptions) {
    this.#options = options;
  }

  get promotedTotal(): number {
    return this.#promotedTotal;
  }

  /** Generates the ID for a member being added now. */
  newId(peerURLs: readonly string[]): bigint {
    return computeMemberId(peerURLs, "", Math.trunc(this.#options.clock.wallMs() / 1000));
  }

  /** Throws an `EtcdError` if this learner or read replica cannot be added once the `leaving` members are removed. */
  checkLearner(
    id: bigint,
    peerURLs: readonly string[],
    isReadReplica = false,
    leaving: readonly bigint[] = [],
  ): void {
    const { cluster, guard, releases, learnersMax } = this.#options;
    if (isReadReplica) cluster().checkFinalized("read replicas");
    const stays = (member: { readonly id: bigint }): boolean => !leaving.includes(member.id);
    // A read replica never changes the quorum, so it can be added while a voter is down.
    if (isReadReplica) {
      checkSupport(releases.list().filter(stays), "read-replicas", "read replicas");
    } else guard.checkAdd(true, leaving);
    this.#checkUrlsUnused(id, peerURLs, leaving);
    const freed = cluster()
      .members()
      .filter((other) => !stays(other) && isPlainLearner(other));
    // The URLs have been checked above, and a leaving member may still have them.
    const member = newLearner(id, [], isReadReplica);
    cluster().validate(
      "add",
      { requestId: 0n, isPromote: false, member },
      learnersMax + freed.length,
    );
  }

  /** Adds a learner that serves clients, and that only an operator promotes. */
  async addReadReplica(
    peerURLs: string[],
    id: bigint = this.newId(peerURLs),
    call?: CallState,
  ): Promise<AddedMember> {
    // The recorded builds of the other members must be current.
    await this.#options.reads.wait();
    checkNotCanceled(call);
    this.checkLearner(id, peerURLs, true);
    const member = newLearner(id, peerURLs, true);
    const members = await this.#change("ConfChangeAddLearnerNode", member, false);
    return { member: toMessage(member), members };
  }

  async memberAdd(
    peerURLs: string[],
    isLearner: boolean,
    id: bigint = this.newId(peerURLs),
  ): Promise<AddedMember> {
    if (isLearner) this.#options.guard.checkAddLearner();
    else this.#options.guard.checkAdd(false);
    this.#checkUrlsUnused(id, peerURLs);
    const member: Member = { id, name: "", peerURLs, clientURLs: [], isLearner };
    const type = isLearner ? "ConfChangeAddLearnerNode" : "ConfChangeAddNode";
    const members = await this.#change(type, member, false);
    return { member: toMessage(member), members };
  }

  async memberRemove(id: bigint): Promise<MemberMessage[]> {
    const { cluster, guard } = this.#options;
    const existing = cluster().member(id);
    if (existing === undefined) throw EtcdError.from(EtcdErrors.memberNotFound);
    guard.checkRemove(id);
    return this.#change("ConfChangeRemoveNode", existing, false);
  }

  async memberUpdate(id: bigint, peerURLs: string[]): Promise<MemberMessage[]> {
    const existing = this.#options.cluster().member(id);
    if (existing === undefined) throw EtcdError.from(EtcdErrors.memberNotFound);
    this.#checkUrlsUnused(id, peerURLs);
    return this.#change("ConfChangeUpdateNode", { ...existing, peerURLs }, false);
  }

  /** Only the leader knows a learner's progress, so other members forward the request to it. */
  async memberPromote(id: bigint): Promise<MemberMessage[]> {
    const { driver, cluster, transport, reads } = this.#options;
    this.#options.checkForEtcd({ peerURLs: [] });
    if (driver.isLeader) return this.promoteAsLeader(id);
    const leader = transport.peer(driver.leader);
    if (leader === undefined) throw EtcdError.from(EtcdErrors.noLeader);
    await leader.promoteMember(id);
    await reads.wait();
    return cluster().members().map(toMessage);
  }

  async promoteAsLeader(id: bigint): Promise<MemberMessage[]> {
    const { driver, cluster, guard } = this.#options;
    if (!driver.isLeader) throw EtcdError.from(EtcdErrors.notLeader);
    const existing = cluster().member(id);
    if (existing === undefined) throw EtcdError.from(EtcdErrors.memberNotFound);
    if (!existing.isLearner) throw EtcdError.from(EtcdErrors.memberNotLearner);
    if (!driver.isCaughtUp(id, READY_FRACTION)) throw EtcdError.from(EtcdErrors.learnerNotReady);
    guard.checkPromote();
    const members = await this.#change("ConfChangeAddNode", toVoter(existing), true);
    this.#promotedTotal += 1;
    return members;
  }

  async memberList(linearizable: boolean): Promise<MemberMessage[]> {
    if (linearizable) await this.#options.reads.wait();
    return this.#options.cluster().members().map(toMessage);
  }

  /** Apply compares the URLs as text, and must keep doing so for entries that are already in a log. */
  #checkUrlsUnused(id: bigint, peerURLs: readonly string[], leaving: readonly bigint[] = []): void {
    const members = this.#options
      .cluster()
      .members()
      .filter((other) => !leaving.includes(other.id));
    if (members.some((other) => other.id !== id && sharesUrl(other.peerURLs, peerURLs))) {
      throw EtcdError.from(EtcdErrors.peerUrlExists);
    }
  }

  async #change(
    type: ConfChangeType,
    member: Member,
    isPromote: boolean,
  ): Promise<MemberMessage[]> {
    const { ids, cluster, driver, proposals, learnersMax } = this.#options;
    this.#options.checkForEtcd({
      peerURLs: isPromote || type === "ConfChangeRemoveNode" ? [] : member.peerURLs,
      isLearnerUpdate:
        type === "ConfChangeUpdateNode" && cluster().member(member.id)?.isLearner === true,
    });
    const change: MemberChange = { requestId: ids.next(), isPromote, member };
    cluster().validate(toChangeKind(type), change, learnersMax);
    // Raft would drop the change, and a timeout would leave the caller in doubt about its outcome.
    if (driver.basicStatus().lead === NONE) throw EtcdError.from(EtcdErrors.noLeader);
    const applied = proposals.register(change.requestId);
    // A change that has been rejected must not be proposed.
    if (applied.isSettled) await applied;
    driver.proposeConfChange({
      type,
      nodeId: member.id,
      context: encodeMemberChange(change),
      id: change.requestId,
    });
    await applied;
    return cluster().members().map(toMessage);
  }
}

function newLearner(id: bigint, peerURLs: readonly string[], isReadReplica: boolean): Member {
  const learner = { id, name: "", peerURLs, clientURLs: [], isLearner: true };
  return isReadReplica ? { ...learner, isReadReplica } : learner;
}

function toMessage(member: Member): MemberMessage {
  return MemberMessage.create({
    ID: member.id,
    name: member.name,
    peerURLs: [...member.peerURLs],
    clientURLs: [...member.clientURLs],
    isLearner: member.isLearner,
    isReadReplica: member.isReadReplica === true,
  });
}
