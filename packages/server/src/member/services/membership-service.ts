/** Serves membership changes: validates them, proposes them, and waits until they are applied. */
import { EtcdError, EtcdErrors, Member as MemberMessage, sharesUrl } from "@kvorum/proto";
import { MEMBER } from "../../store/auth/caller.ts";
import type { Clock } from "../../base/env/env.ts";
import { RedirectError } from "../../base/lib/redirect-error.ts";
import { type CallState, checkNotCanceled } from "../../base/lib/call-state.ts";
import { failedPrecondition } from "../../base/lib/status-errors.ts";
import type { Cluster } from "../../store/membership/cluster.ts";
import {
  encodeMemberChange,
  toChangeKind,
  type MemberChange,
} from "../../store/membership/member-change.ts";
import {
  computeMemberId,
  isPlainLearner,
  type ClusterMember,
  toVoter,
} from "../../store/membership/member.ts";
import { type ConfChangeType, NONE } from "../../consensus/raft/messages.ts";
import type { Invitations } from "../../store/state/invitations.ts";
import { createNameRecord } from "../../store/state/member-names.ts";
import { isPlaintext } from "../../store/state/requires-tls.ts";
import type { LinearizableReads } from "../log/linearizable-reads.ts";
import type { Proposals } from "../log/proposals.ts";
import type { RaftDriver } from "../log/raft-driver.ts";
import type { RequestIds } from "../log/request-ids.ts";
import type { AddedMember, ClusterInterface, Transport } from "../interfaces.ts";
import type { MemoryGuard } from "../memory/memory-guard.ts";
import { checkListedUrl, type PeerUrlFlags } from "./listed-url.ts";
import type { ReconfigurationGuard } from "./reconfiguration-guard.ts";
import type { ClusterRules } from "../cluster-rules.ts";

/** A learner can be promoted once it has this fraction of the leader's log, as in etcd. */
const READY_FRACTION = 0.9;
/** Every change of the invitations rewrites the recorded names too. This length admits any host name. */
const NAME_LENGTH_MAX = 255;

export interface NewMember {
  readonly peerURLs: readonly string[];
  readonly isLearner: boolean;
  readonly isReadReplica: boolean;
}

export interface AddOptions {
  readonly id?: bigint;
  /** Identifies the member until it starts. */
  readonly name?: string;
  readonly call?: CallState | undefined;
}

export interface MembershipServiceOptions {
  readonly clock: Clock;
  readonly ids: RequestIds;
  readonly cluster: () => Cluster;
  readonly invitations: () => Invitations;
  readonly requiresTls: () => boolean;
  readonly memory: Pick<MemoryGuard, "checkPromotion">;
  readonly driver: RaftDriver;
  readonly proposals: Proposals;
  readonly reads: LinearizableReads;
  readonly transport: Transport;
  readonly guard: ReconfigurationGuard;
  readonly learnersMax: number;
  readonly flags: PeerUrlFlags;
  readonly rules: ClusterRules;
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

  isRemoved(id: bigint): boolean {
    return this.#options.cluster().isRemoved(id);
  }

  /**
   * Generates the ID for a member being added now. The name keeps concurrent additions of one URL from sharing a name
   * record. The time is in seconds, so a prompt retry could otherwise get the ID of a member that was just removed.
   */
  newId(peerURLs: readonly string[], name = ""): bigint {
    const { clock, cluster } = this.#options;
    let id = computeMemberId(peerURLs, name, Math.trunc(clock.wallMs() / 1000));
    while (cluster().isRemoved(id)) id = BigInt.asUintN(64, id + 1n);
    return id;
  }

  /** Throws an `EtcdError` if this learner or read replica cannot be added once the `leaving` members are removed. */
  checkLearner(
    id: bigint,
    peerURLs: readonly string[],
    { isReadReplica, leaving = [] }: { isReadReplica: boolean; leaving?: readonly bigint[] },
  ): void {
    const { cluster, guard, learnersMax } = this.#options;
    if (isReadReplica) this.#options.rules.checkExtension("read replicas");
    const stays = (member: { readonly id: bigint }): boolean => !leaving.includes(member.id);
    // A read replica never changes the quorum, so it can be added while a voter is down.
    if (!isReadReplica) guard.checkAdd("learner", leaving);
    this.#checkUrlsUnused(id, peerURLs, leaving);
    this.#checkTls(peerURLs);
    this.#checkReachable(peerURLs);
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
  async addReadReplica(peerURLs: string[], options: AddOptions = {}): Promise<AddedMember> {
    // The recorded builds of the other members must be current.
    await this.#options.reads.wait();
    return this.#add({ peerURLs, isLearner: true, isReadReplica: true }, options);
  }

  memberAdd(
    peerURLs: string[],
    isLearner: boolean,
    options: AddOptions = {},
  ): Promise<AddedMember> {
    return this.#add({ peerURLs, isLearner, isReadReplica: false }, options);
  }

  /** Returns the record of the new member. Throws an `EtcdError` if it cannot be added now. */
  checkAdd({ peerURLs, isLearner, isReadReplica }: NewMember, id: bigint = NONE): ClusterMember {
    const { guard } = this.#options;
    if (isReadReplica) this.checkLearner(id, peerURLs, { isReadReplica });
    else if (isLearner) guard.checkAddLearner();
    else guard.checkAdd("voter");
    this.#checkUrlsUnused(id, peerURLs);
    this.#checkTls(peerURLs);
    this.#checkReachable(peerURLs);
    const learner = newLearner(id, peerURLs, isReadReplica);
    const member = isLearner || isReadReplica ? learner : toVoter(learner);
    this.#validate(additionType(member), member);
    return member;
  }

  /** Returns the member's record. Throws an `EtcdError` if it cannot be removed now. */
  checkRemove(id: bigint): ClusterMember {
    const { cluster, guard } = this.#options;
    const existing = cluster().member(id);
    if (existing === undefined) throw EtcdError.from(EtcdErrors.memberNotFound);
    guard.checkRemove(id);
    this.#validate("ConfChangeRemoveNode", existing);
    return existing;
  }

  async memberRemove(id: bigint): Promise<MemberMessage[]> {
    return this.#change("ConfChangeRemoveNode", this.checkRemove(id));
  }

  /** Records the name of a member that has not started. Does nothing if the cluster cannot store the name. */
  async recordName(id: bigint, name: string): Promise<void> {
    const { rules, invitations, proposals, clock } = this.#options;
    if (!rules.allows("record-member-names") || name === "" || name.length > NAME_LENGTH_MAX)
      return;
    // A member's own proposals are not redirected, but a client waits for this one.
    if (proposals.refusal !== undefined) throw proposals.refusal;
    const record = createNameRecord(invitations(), { id, name }, clock.wallMs());
    await proposals.submit("invitation", record, MEMBER);
  }

  async memberUpdate(id: bigint, peerURLs: string[]): Promise<MemberMessage[]> {
    const existing = this.#options.cluster().member(id);
    if (existing === undefined) throw EtcdError.from(EtcdErrors.memberNotFound);
    this.#checkUrlsUnused(id, peerURLs);
    this.#checkTls(peerURLs);
    return this.#change("ConfChangeUpdateNode", { ...existing, peerURLs });
  }

  /** Only the leader knows a learner's progress, so other members forward the request to it. */
  async memberPromote(id: bigint): Promise<MemberMessage[]> {
    const { driver, cluster, transport, reads } = this.#options;
    this.#options.rules.checkMemberChange({ peerURLs: [] });
    if (driver.isLeader) return this.promoteAsLeader(id);
    const leader = transport.peer(driver.leader);
    if (leader === undefined) throw EtcdError.from(EtcdErrors.noLeader);
    if (reads.refusal !== undefined) throw reads.refusal;
    await leader.promoteMember(id);
    try {
      await reads.wait();
    } catch (error) {
      // A refusal would say that the request has had no effect.
      throw error instanceof RedirectError ? EtcdError.from(EtcdErrors.timeout) : error;
    }
    return cluster().members().map(toMessage);
  }

  async promoteAsLeader(id: bigint): Promise<MemberMessage[]> {
    const { driver, cluster, guard } = this.#options;
    if (!driver.isLeader) throw EtcdError.from(EtcdErrors.notLeader);
    const existing = cluster().member(id);
    if (existing === undefined) throw EtcdError.from(EtcdErrors.memberNotFound);
    if (!existing.isLearner) throw EtcdError.from(EtcdErrors.memberNotLearner);
    this.#options.memory.checkPromotion(id);
    if (!driver.isCaughtUp(id, READY_FRACTION)) throw EtcdError.from(EtcdErrors.learnerNotReady);
    guard.checkPromote();
    const members = await this.#change("ConfChangeAddNode", toVoter(existing), { isPromote: true });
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

  /** The leader would send the cluster's data to a plaintext URL, whoever listens there. */
  #checkTls(peerURLs: readonly string[]): void {
    if (!peerURLs.some(isPlaintext) || !this.#options.requiresTls()) return;
    throw failedPrecondition("the cluster requires TLS: use https:// in the peer URLs");
  }

  /** A second voter proves that the listed URLs work, so only a sole voter is checked, by itself. */
  #checkReachable(newUrls: readonly string[]): void {
    const { cluster, driver, flags } = this.#options;
    const voters = cluster().voters();
    if (voters.length === 1 && driver.isLeader) checkListedUrl(voters[0]!, flags, newUrls);
  }

  async #add(
    added: NewMember,
    { name = "", call, id = this.newId(added.peerURLs, name) }: AddOptions,
  ): Promise<AddedMember> {
    // The name comes first, because a new voter can cost the cluster its quorum until it starts.
    if (name !== "") {
      this.checkAdd(added, id);
      await this.recordName(id, name);
    }
    checkNotCanceled(call);
    const member = this.checkAdd(added, id);
    const members = await this.#change(additionType(member), member);
    return { member: toMessage(member), members };
  }

  #validate(type: ConfChangeType, member: ClusterMember, { isPromote = false } = {}): void {
    const { cluster, driver, learnersMax } = this.#options;
    this.#options.rules.checkMemberChange({
      peerURLs: isPromote || type === "ConfChangeRemoveNode" ? [] : member.peerURLs,
      isLearnerUpdate:
        type === "ConfChangeUpdateNode" && cluster().member(member.id)?.isLearner === true,
    });
    cluster().validate(toChangeKind(type), { requestId: 0n, isPromote, member }, learnersMax);
    // Raft would drop the change, and a timeout would leave the caller in doubt about its outcome.
    if (driver.basicStatus().lead === NONE) throw EtcdError.from(EtcdErrors.noLeader);
  }

  async #change(
    type: ConfChangeType,
    member: ClusterMember,
    { isPromote = false } = {},
  ): Promise<MemberMessage[]> {
    const { ids, cluster, driver, proposals } = this.#options;
    this.#validate(type, member, { isPromote });
    const change: MemberChange = { requestId: ids.next(), isPromote, member };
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

function additionType({ isLearner }: ClusterMember): ConfChangeType {
  return isLearner ? "ConfChangeAddLearnerNode" : "ConfChangeAddNode";
}

function newLearner(
  id: bigint,
  peerURLs: readonly string[],
  isReadReplica: boolean,
): ClusterMember {
  const learner = { id, name: "", peerURLs, clientURLs: [], isLearner: true };
  return isReadReplica ? { ...learner, isReadReplica } : learner;
}

function toMessage(member: ClusterMember): MemberMessage {
  return MemberMessage.create({
    ID: member.id,
    name: member.name,
    peerURLs: [...member.peerURLs],
    clientURLs: [...member.clientURLs],
    isLearner: member.isLearner,
    isReadReplica: member.isReadReplica === true,
  });
}
