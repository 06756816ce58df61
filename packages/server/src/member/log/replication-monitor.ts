/**
 * Makes leadership and health depend on replication. Heartbeats have a stream of their own, so they may pass while
 * entries do not.
 *
 * A member ignores a peer whose link is stalled, provided that it has a quorum without such peers. To Raft, that is a
 * partition: a leader that cannot replicate is replaced, and gets no votes until its links work again. A member without
 * such a quorum keeps using its stalled links, which still carry reads and small writes.
 */
import type { MemberFault } from "@kvorum/proto";
import type { Log } from "../../base/env/env.ts";
import { formatId } from "../../store/membership/member.ts";
import { type Message, type NodeId, NONE } from "../../consensus/raft/messages.ts";
import { jointVoteResult } from "../../consensus/raft/quorum/quorum.ts";
import type { RawNode } from "../../consensus/raft/raw-node.ts";
import type { Transport } from "../interfaces.ts";
import type { MemberSettings } from "../member-options.ts";

export interface ReplicationMonitorOptions {
  readonly node: RawNode;
  readonly transport: Pick<Transport, "send" | "linkFault" | "roundTripMs">;
  readonly settings: Pick<MemberSettings, "electionTicks" | "tickMs">;
  readonly log: Log;
}

/** The election timeouts for which a leader that cannot commit leaves the others to elect its successor. */
const WITHDRAWAL_TIMEOUTS = 10;
/** A follower is cut off from its leader after this many election timeouts and at least `STUCK_MS_MIN`. */
const STUCK_TIMEOUTS = 3;
const STUCK_MS_MIN = 5_000;

/** The heartbeats that a member may miss before it sends clients elsewhere. */
const MISSED_HEARTBEATS_MAX = 3;

const CANNOT_COMMIT: MemberFault = {
  kind: "replicationStalled",
  message: "log entries do not reach a quorum",
};
const CANNOT_FOLLOW: MemberFault = {
  kind: "replicationStalled",
  message: "the link to the leader does not carry log entries in both directions",
};

/** Counts ticks rather than time, because a paused process has not yet read what its peers have sent. */
export class ReplicationMonitor {
  readonly #options: ReplicationMonitorOptions;
  readonly #stuckTicks: number;
  #stalled: readonly NodeId[] = [];
  #ignoresStalled = false;
  #withdrawalTicks = 0;
  #committed = 0;
  /** For how long this member, as the leader, has lacked working links to a quorum and committed none of its entries. */
  #blockedTicks = 0;
  /** For how long this member has been unable to send to its leader. */
  #unsentTicks = 0;
  #leaderCommit = 0;
  /** `#leaderCommit` at each tick of the last election timeout. The oldest is at `#position`. */
  readonly #leaderCommits: Float64Array;
  #position = 0;
  #ticks = 0;
  /** The tick at which `expectsLeader` was last renewed. */
  #ledAt = -Infinity;
  /** The tick at which each peer was last heard. */
  readonly #heardAt = new Map<NodeId, number>();

  constructor(options: ReplicationMonitorOptions) {
    this.#options = options;
    const { electionTicks, tickMs } = options.settings;
    this.#stuckTicks = Math.ceil(Math.max(STUCK_TIMEOUTS * electionTicks, STUCK_MS_MIN / tickMs));
    this.#leaderCommits = new Float64Array(electionTicks);
  }

  /** Set while this member knows a leader, but writes through it cannot succeed. */
  get fault(): MemberFault | undefined {
    if (this.#blockedTicks >= this.#options.settings.electionTicks) return CANNOT_COMMIT;
    const { lead } = this.#options.node.raft;
    const isCutOff = this.#unsentTicks >= this.#stuckTicks || this.#stalled.includes(lead);
    return isCutOff ? CANNOT_FOLLOW : undefined;
  }

  /**
   * True for an election timeout after this member last heard its leader, or was deposed. An etcd member would still
   * name the old leader for that long, whereas this one elects a successor just as the old one's clients reconnect.
   */
  get expectsLeader(): boolean {
    return this.#ticks - this.#ledAt < this.#options.settings.electionTicks;
  }

  /**
   * Returns why a request would probably be slower here than on another member. This reacts sooner than `fault`, and
   * may be wrong, because it only costs a client one round trip.
   */
  findDelay(appliedIndex: number): string | undefined {
    const { node, transport, settings } = this.#options;
    const { lead, id, tracker } = node.raft;
    const { electionTicks, tickMs } = settings;
    if (lead === NONE) return "no leader";
    const isSilent = (peer: NodeId): boolean =>
      peer !== id && this.#ticks - (this.#heardAt.get(peer) ?? 0) > MISSED_HEARTBEATS_MAX;
    if (lead === id) {
      const silent = tracker.ordered.map((peer) => peer.id).filter(isSilent);
      return silent.length === 0 || this.#hasQuorumWithout(silent)
        ? undefined
        : "no contact with a quorum";
    }
    if (isSilent(lead) || this.#unsentTicks > 0) return "no contact with the leader";
    if ((transport.roundTripMs?.(lead) ?? 0) > electionTicks * tickMs) {
      return "slow link to the leader";
    }
    return this.isLagging(appliedIndex) ? "lags behind the leader" : undefined;
  }

  /** Reports whether the leader had committed more than this an election timeout ago. */
  isLagging(appliedIndex: number): boolean {
    return appliedIndex < this.#leaderCommits[this.#position]!;
  }

  /** True while this member has no leader, and a link that carries heartbeats but no entries. */
  get isCutOff(): boolean {
    return this.#stalled.length > 0 && this.#options.node.raft.lead === NONE;
  }

  /** Like `Transport.send`. */
  send(messages: Message[]): Message[] {
    const { node, transport } = this.#options;
    for (const message of messages) {
      // A heartbeat's `commit` is capped at what its recipient has. etcd ignores its `index`.
      if (message.type === "MsgHeartbeat") message.index = node.raft.log.committed;
    }
    if (!this.#ignoresStalled) return transport.send(messages);
    const [withheld, others]: [Message[], Message[]] = [[], []];
    for (const message of messages) (this.#isIgnored(message.to) ? withheld : others).push(message);
    return [...withheld, ...transport.send(others)];
  }

  /** Call for each message from a peer. Returns false if Raft must not see it. */
  admit({ type, from, term, index, commit }: Message): boolean {
    if (type === "MsgHeartbeat" || type === "MsgApp") {
      this.#leaderCommit = Math.max(this.#leaderCommit, commit, type === "MsgApp" ? 0 : index);
    }
    // Nobody would send a proposal again, and it does not count as contact.
    if (type === "MsgProp") return true;
    if (this.#isIgnored(from)) return false;
    this.#heardAt.set(from, this.#ticks);
    const { raft } = this.#options.node;
    const isDeposed = raft.lead === raft.id && term > raft.term && type !== "MsgPreVote";
    if (from === raft.lead || isDeposed) this.#ledAt = this.#ticks;
    return true;
  }

  /** Call on every Raft tick. */
  tick(): void {
    const { node, transport } = this.#options;
    const { lead, id } = node.raft;
    this.#ticks += 1;
    // A leader lags too if its followers commit what its own disk does not take.
    this.#leaderCommits[this.#position] = Math.max(this.#leaderCommit, node.raft.log.committed);
    this.#position = (this.#position + 1) % this.#leaderCommits.length;
    const cannotSend = lead !== NONE && lead !== id && transport.linkFault(lead) !== undefined;
    this.#unsentTicks = cannotSend ? this.#unsentTicks + 1 : 0;
    this.#findStalled();
    const needsStalled = this.#stalled.length > 0 && !this.#hasQuorumWithout(this.#stalled);
    this.#checkCommits(needsStalled);
    this.#ignoresStalled = this.#stalled.length > 0 && (!needsStalled || this.#withdrawalTicks > 0);
  }

  #findStalled(): void {
    const { node, transport, log } = this.#options;
    const stalled: NodeId[] = [];
    for (const { id } of node.raft.tracker.ordered) {
      if (id === node.raft.id || transport.linkFault(id) !== "stalled") continue;
      stalled.push(id);
      if (this.#stalled.includes(id)) continue;
      log.warn("one of the streams to or from a peer delivers nothing", {
        "remote-peer-id": formatId(id),
        remedy: "check the MTU, and any firewall or proxy, between the two members",
      });
    }
    this.#stalled = stalled;
  }

  /** Followers of 0.5.0 trust a leader for as long as they hear it, so it must withdraw by itself. */
  #checkCommits(needsStalled: boolean): void {
    const { node, settings } = this.#options;
    const { lead, id, log } = node.raft;
    const isWaiting = log.committed === this.#committed && log.committed < log.lastIndex();
    this.#committed = log.committed;
    this.#blockedTicks = lead === id && needsStalled && isWaiting ? this.#blockedTicks + 1 : 0;
    const mustWithdraw = this.fault === CANNOT_COMMIT && this.#hasQuorumWithout([id]);
    if (mustWithdraw) this.#withdrawalTicks = WITHDRAWAL_TIMEOUTS * settings.electionTicks;
    else if (this.#withdrawalTicks > 0) this.#withdrawalTicks -= 1;
  }

  #hasQuorumWithout(excluded: readonly NodeId[]): boolean {
    const { node, transport } = this.#options;
    const { tracker } = node.raft;
    const isUsable = (id: NodeId): boolean =>
      !excluded.includes(id) && (id === node.raft.id || transport.linkFault(id) !== "down");
    const usable = new Map(tracker.ordered.map(({ id }) => [id, isUsable(id)]));
    return jointVoteResult(tracker.config.voters, usable) === "VoteWon";
  }

  /** Asks the transport again, so that the messages that end a stall are not lost. */
  #isIgnored(id: NodeId): boolean {
    if (!this.#ignoresStalled || !this.#stalled.includes(id)) return false;
    return this.#options.transport.linkFault(id) === "stalled";
  }
}
