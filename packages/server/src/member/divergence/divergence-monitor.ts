/**
 * Keeps members with different histories apart. Raft assumes that disks never go back in time; once a majority does, it
 * would merge two histories or overwrite one. A peer's Raft messages are therefore buffered until the two members have
 * compared their logs, which they do on each connection and every few seconds while they apply entries.
 *
 * Divergent members ignore each other. One that cannot form a quorum with the rest stops serving. Nothing is written to
 * disk: the comparison is repeated after a restart, so it reflects whichever disks the operator has put in place.
 */
import {
  type DivergenceDetails,
  EtcdError,
  type EtcdStatus,
  GrpcCode,
  quorumSize,
} from "@kvorum/proto";
import type { Clock, Log } from "../../base/env/env.ts";
import { formatId } from "../../store/membership/member.ts";
import { payloadsSize } from "../../consensus/raft/log/entry-size.ts";
import type { Message, NodeId } from "../../consensus/raft/messages.ts";
import type { StateMachine } from "../../store/state/state-machine.ts";
import type { LogReport, Transport } from "../interfaces.ts";
import { contradicts, type LocalLog, summarizeLog } from "./log-report.ts";

export const DIVERGED: EtcdStatus = {
  code: GrpcCode.Unavailable,
  message:
    "etcdserver: this member has stopped serving, because its history differs from the cluster's",
};

export interface DivergenceMonitorOptions extends LocalLog {
  readonly memberId: bigint;
  readonly state: LocalLog["state"] & Pick<StateMachine, "cluster" | "store">;
  readonly transport: Pick<Transport, "activeSince" | "build" | "peer">;
  readonly deliver: (messages: Message[]) => void;
  /** Ends the member's participation in Raft. */
  readonly halt: () => void;
  readonly clock: Clock;
  readonly log: Log;
}

interface PeerState {
  /** The start of the connection on which the logs were last compared. */
  comparedOn: number | undefined;
  /** The peer's report, if it proved a divergence. */
  conflict: LogReport | undefined;
  /** The log that the peer had was shorter than this member's committed one, so it could not become the leader. */
  lacksEntries: boolean;
  /** The applied index at which both members were last equal. */
  settledIndex: number | undefined;
  buffered: Message[];
  bufferedBytes: number;
  requestedMs: number;
  /** When the peer last sent a request that showed no conflict. One exchange informs both members. */
  agreedMs: number;
  /** True if a response has arrived since the last request. */
  hasResponded: boolean;
  requests: number;
}

const COMPARE_INTERVAL_MS = 2_000;
/** Longer, so that one member of a pair keeps asking and the other only responds. */
const AGREED_INTERVAL_MS = 3_000;
/** While messages are buffered, a request that gets no response is repeated after this time. */
const RETRY_MS = 300;
/** A comparison takes a few round trips on a new connection. Raft resends what is dropped, except forwarded proposals. */
const BUFFERED_BYTES_MAX = 16 * 1024 * 1024;
/** The approximate size of a message in memory, without its entries. */
const MESSAGE_BYTES = 1024;
/** A member that cannot finish its replay, for example on a full disk, must still be able to vote. */
const REPLAY_STALL_MS = 1_000;

export class DivergenceMonitor {
  readonly #options: DivergenceMonitorOptions;
  readonly #peers = new Map<NodeId, PeerState>();
  readonly #halted = Promise.withResolvers<void>();
  /** Set until the entries that were committed before the start are in the hash again. */
  #replay: { readonly commit: number; index: number; sinceMs: number } | undefined;
  #isHalted = false;

  constructor(options: DivergenceMonitorOptions) {
    const { stableLog, state, clock } = options;
    const { commit } = stableLog.initialState().hardState;
    this.#options = options;
    this.#replay = { commit, index: state.applied.index, sinceMs: clock.monotonicMs() };
  }

  get isHalted(): boolean {
    return this.#isHalted;
  }

  /** Resolves if the member stops serving. */
  get halted(): Promise<void> {
    return this.#halted.promise;
  }

  /** Undefined if no member is known to hold another history. */
  get details(): DivergenceDetails | undefined {
    const peers = this.#options.state.cluster.members().flatMap(({ id, name }) => {
      const report = this.#peers.get(id)?.conflict;
      if (report === undefined) return [];
      return [{ id: formatId(id), name, revision: report.revision }];
    });
    if (peers.length === 0 && !this.#isHalted) return undefined;
    return { isStopped: this.#isHalted, peers };
  }

  /** Delivers one peer's messages, buffers them, or drops them if the peer has diverged. */
  receive(messages: Message[]): void {
    const { transport, deliver } = this.#options;
    const id = messages[0]?.from;
    if (id === undefined) return;
    const peer = this.#peer(id);
    if (peer.lacksEntries && messages.some(isFromLeader)) peer.comparedOn = undefined;
    const isCompared =
      peer.comparedOn !== undefined && peer.comparedOn === transport.activeSince(id);
    if (isCompared || !this.#canCompare(id)) {
      if (peer.conflict === undefined) deliver(messages);
      return;
    }
    if (peer.bufferedBytes > BUFFERED_BYTES_MAX) takeBuffered(peer);
    for (const message of messages) {
      peer.buffered.push(message);
      peer.bufferedBytes += MESSAGE_BYTES + payloadsSize(message.entries);
    }
    this.#compareIfDue(id, peer, this.#options.clock.monotonicMs());
  }

  /** Call before accepting a snapshot, which would replace the only copy of a divergent history. */
  async requireSameHistory(id: NodeId): Promise<void> {
    const peer = this.#peer(id);
    const isReplaying = this.#isReplaying();
    if (this.#canCompare(id)) await this.#compare(id, peer);
    if (isReplaying || this.#isHalted || peer.conflict !== undefined) {
      throw new EtcdError(
        GrpcCode.FailedPrecondition,
        "snapshot rejected: the histories may differ",
      );
    }
  }

  respond(report: LogReport): LogReport {
    const id = BigInt(`0x${report.id}`);
    const isConflict = contradicts(report, this.#options);
    if (this.#options.state.cluster.member(id) === undefined) return this.#report(isConflict);
    const peer = this.#peer(id);
    if (isConflict) this.#setConflict(id, peer, report);
    // The peer's own verdict may be outdated, so it only prompts a comparison.
    else if (report.isConflict && peer.conflict === undefined) {
      peer.comparedOn = peer.settledIndex = undefined;
    } else if (peer.conflict === undefined) peer.agreedMs = this.#options.clock.monotonicMs();
    return this.#report(isConflict || (this.#isHalted && peer.conflict !== undefined));
  }

  /** Call on every tick. */
  tick(nowMs: number): void {
    const { state, transport, memberId } = this.#options;
    // Followers send each other no messages.
    for (const { id } of state.cluster.members()) if (id !== memberId) this.#peer(id);
    for (const [id, peer] of this.#peers) {
      if (this.#canCompare(id)) this.#compareIfDue(id, peer, nowMs);
      else if (transport.peer(id) === undefined && !state.cluster.member(id)) {
        this.#peers.delete(id);
      }
    }
  }

  #peer(id: NodeId): PeerState {
    let peer = this.#peers.get(id);
    if (peer === undefined) {
      const unknown = { comparedOn: undefined, conflict: undefined, settledIndex: undefined };
      peer = {
        ...unknown,
        lacksEntries: false,
        buffered: [],
        bufferedBytes: 0,
        requestedMs: -Infinity,
        agreedMs: -Infinity,
        hasResponded: false,
        requests: 0,
      };
      this.#peers.set(id, peer);
    }
    return peer;
  }

  /** False for a peer that runs etcd, or is not connected. */
  #canCompare(id: NodeId): boolean {
    return this.#options.transport.build(id) !== undefined;
  }

  #isReplaying(): boolean {
    const { state, clock } = this.#options;
    const replay = this.#replay;
    if (replay === undefined) return false;
    const [{ index }, nowMs] = [state.applied, clock.monotonicMs()];
    if (index > replay.index) [replay.index, replay.sinceMs] = [index, nowMs];
    if (index >= replay.commit || nowMs > replay.sinceMs + REPLAY_STALL_MS) {
      this.#replay = undefined;
    }
    return this.#replay !== undefined;
  }

  #compareIfDue(id: NodeId, peer: PeerState, nowMs: number): void {
    const { state, transport } = this.#options;
    if (this.#isReplaying()) return;
    const isBlocking = peer.comparedOn !== transport.activeSince(id);
    const elapsedMs = nowMs - peer.requestedMs;
    const isDue = isBlocking
      ? peer.hasResponded || elapsedMs >= RETRY_MS
      : elapsedMs >= COMPARE_INTERVAL_MS &&
        nowMs - peer.agreedMs >= AGREED_INTERVAL_MS &&
        peer.requests === 0 &&
        peer.settledIndex !== state.applied.index;
    // The links report a peer that cannot be reached.
    if (isDue) this.#compare(id, peer).catch(() => undefined);
  }

  async #compare(id: NodeId, peer: PeerState): Promise<void> {
    const { transport, clock, deliver } = this.#options;
    const connection = transport.activeSince(id);
    const requests = transport.peer(id);
    if (requests === undefined) throw new Error("no such peer");
    const own = this.#report(peer.conflict !== undefined);
    peer.requestedMs = clock.monotonicMs();
    peer.hasResponded = false;
    peer.requests += 1;
    const report = await requests.compareLog(own).finally(() => (peer.requests -= 1));
    const isConflict = report.isConflict || contradicts(report, this.#options);
    peer.hasResponded = true;
    // The verdict on an earlier connection must not undo that on the current one, or drop its messages.
    if (!isConflict && connection !== transport.activeSince(id)) return;
    const buffered = takeBuffered(peer);
    const isSettled = !isConflict && report.applied.index === own.applied.index;
    peer.comparedOn = connection;
    peer.lacksEntries = !isConflict && report.lastIndex < own.applied.index;
    peer.settledIndex = isSettled ? own.applied.index : undefined;
    if (isConflict) return this.#setConflict(id, peer, report);
    if (this.#isHalted) return;
    peer.conflict = undefined;
    deliver(buffered);
  }

  #report(isConflict: boolean): LogReport {
    const { memberId, state } = this.#options;
    return {
      id: formatId(memberId),
      ...summarizeLog(this.#options),
      revision: state.store.currentRevision,
      isConflict,
    };
  }

  #setConflict(id: NodeId, peer: PeerState, report: LogReport): void {
    const { state, log, halt } = this.#options;
    const remedy = 'keep all data directories, and run "kvorumctl status"';
    if (peer.conflict === undefined) {
      log.error("a peer holds another history, probably because disks were reverted; ignoring it", {
        "remote-peer-id": report.id,
        "remote-peer-revision": report.revision,
        revision: state.store.currentRevision,
        remedy,
      });
      // The other members' verdicts decide which side stops.
      for (const other of this.#peers.values()) other.settledIndex = undefined;
    }
    peer.conflict = report;
    const voters = state.cluster.voters();
    const agreeing = voters.filter((voter) => this.#peers.get(voter.id)?.conflict === undefined);
    const isVoter = voters.some((voter) => voter.id === id);
    if (this.#isHalted || !isVoter || agreeing.length >= quorumSize(voters.length)) return;
    this.#isHalted = true;
    log.error("this member's history differs from the cluster's; it has stopped serving", {
      remedy,
    });
    halt();
    this.#halted.resolve();
  }
}

function takeBuffered(peer: PeerState): Message[] {
  peer.bufferedBytes = 0;
  return peer.buffered.splice(0);
}

function isFromLeader({ type }: Message): boolean {
  return type === "MsgApp" || type === "MsgHeartbeat";
}
