/**
 * Drives the Raft core: feeds it ticks, messages, proposals and reads, and processes its output.
 *
 * The core uses asynchronous storage writes. Entries go to the WAL as `MsgStorageAppend`, and this member acknowledges
 * them only once they are durable. Committed entries go to the apply queue as `MsgStorageApply`. Messages that do not
 * depend on the local disk (a leader's appends) are sent in parallel with the disk write. All input from one event-loop
 * iteration is processed together at its end, so proposals share one WAL write and reads share one round.
 *
 * Any write failure is fatal: `onFatal` is called and nothing more is acknowledged.
 */
import { coalesceMessages } from "../../consensus/raft/coalesce-messages.ts";
import { isRaftError } from "../../consensus/raft/errors.ts";
import {
  type ConfChange,
  type Entry,
  LOCAL_APPEND_THREAD,
  LOCAL_APPLY_THREAD,
  type Message,
  type NodeId,
  NONE,
} from "../../consensus/raft/messages.ts";
import type { RawNode } from "../../consensus/raft/raw-node.ts";
import type { SoftState } from "../../consensus/raft/ready.ts";
import { extendProbes } from "../../consensus/raft/replication/send.ts";
import type { BasicStatus } from "../../consensus/raft/status.ts";
import { AckFilter } from "./ack-filter.ts";
import { type DuplicateFilter, needsFilter } from "./duplicate-filter.ts";
import { TransferBuffer } from "./transfer-buffer.ts";
import { LogWriter, type LogWriterOptions } from "./log-writer.ts";
import type { PendingProposal, Proposals } from "./proposals.ts";
import { MESSAGE_BYTES_MAX } from "./raft-node.ts";
import type { Clock } from "../../base/env/env.ts";
import type { LinearizableReads } from "./linearizable-reads.ts";
import type { ReplicationMonitor } from "./replication-monitor.ts";

export interface RaftDriverOptions extends LogWriterOptions {
  readonly id: NodeId;
  readonly node: RawNode;
  readonly peers: Pick<ReplicationMonitor, "send" | "admit">;
  readonly clock: Clock;
  readonly proposals: Proposals;
  readonly duplicates: DuplicateFilter;
  readonly reads: LinearizableReads;
  readonly tickMs: number;
  /** Applies committed entries and calls `done` when finished. */
  readonly applyEntries: (entries: readonly Entry[], done: () => void) => void;
  /** Sends a snapshot of the current state, which may be newer than the one `message` describes. */
  readonly sendSnapshot: (message: Message) => void;
  readonly onLeaderChange: (leader: NodeId, isLeader: boolean) => void;
  readonly onTick: (nowMs: number) => void;
  readonly onFatal: (error: unknown) => void;
}

/** A tick this late indicates that the process was paused. */
const PAUSE_MS = 1_000;

function isForTransport({ to, type }: Message): boolean {
  return to !== LOCAL_APPEND_THREAD && to !== LOCAL_APPLY_THREAD && type !== "MsgSnap";
}

export class RaftDriver {
  readonly #options: RaftDriverOptions;
  #isScheduled = false;
  #isStopped = false;
  #leader: NodeId = NONE;
  #isLeader = false;
  /** True if a proposal could not be forwarded since the last tick. */
  #isLeaderUnreachable = false;
  #leaderKnownMs: number | undefined;
  #leaderChanges = 0;
  readonly #writer: LogWriter;
  readonly #acks = new AckFilter();
  readonly #transferBuffer = new TransferBuffer();
  /** True if `#transferBuffer` has writes that wait for this member to apply entries. */
  #hasWaitingWrites = false;
  readonly #leaderListeners = new Set<() => void>();
  #lateHeartbeats = 0;
  /** Monotonic time at which the next tick is due. */
  #nextTickMs: number;
  /** Proposals do not time out before this time, because responses may be about to arrive after a process pause. */
  #graceUntilMs = 0;

  constructor(options: RaftDriverOptions) {
    this.#options = options;
    this.#writer = new LogWriter(options, {
      deliver: (responses) => this.#deliver(responses),
      fail: (error) => this.#fail(error),
    });
    this.#nextTickMs = options.clock.monotonicMs() + options.tickMs;
  }

  get leader(): NodeId {
    return this.#leader;
  }

  /** When the current leader became known, in monotonic ms. Undefined until there has been a leader. */
  get leaderKnownMs(): number | undefined {
    return this.#leaderKnownMs;
  }

  /** The number of leader changes seen since startup. */
  get leaderChanges(): number {
    return this.#leaderChanges;
  }

  /** The number of heartbeats, one per follower, that this member sent a full interval late as the leader. */
  get lateHeartbeats(): number {
    return this.#lateHeartbeats;
  }

  get isLeader(): boolean {
    return this.#isLeader;
  }

  start(): void {
    this.#scheduleTick();
    this.wake();
  }

  stop(): void {
    this.#isStopped = true;
  }

  /** Stops, and reports the loss of the leader, for a member that keeps running without Raft. */
  halt(): void {
    this.stop();
    this.#updateLeader({ lead: NONE, raftState: "StateFollower" });
  }

  /** Calls `listener` whenever the leader changes or is lost. The returned function removes it. */
  onLeaderChange(listener: () => void): () => void {
    this.#leaderListeners.add(listener);
    return () => void this.#leaderListeners.delete(listener);
  }

  /** True while a snapshot is being installed, during which no other snapshot can be accepted. */
  get isInstalling(): boolean {
    return this.#writer.installing !== undefined;
  }

  /** Resolves when no snapshot is being installed, even if the installation has failed. */
  async waitForInstall(): Promise<void> {
    await this.#writer.installing?.catch(() => undefined);
  }

  /** Schedules processing of the core's input and output at the end of this event-loop iteration. */
  wake(): void {
    if (this.#isScheduled || this.#isStopped) return;
    this.#isScheduled = true;
    this.#options.clock.defer(() => {
      this.#isScheduled = false;
      this.#runOrFail(() => this.#processReady());
    });
  }

  /** Steps peer messages in order. Messages from removed or unknown members are dropped. */
  receive(messages: readonly Message[]): void {
    if (this.#isStopped) return;
    this.#runOrFail(() => {
      for (const message of messages) if (this.#options.peers.admit(message)) this.step(message);
    });
    this.#wakeIfReady();
  }

  /** Queued proposals count as work, because the core may now accept those that it has dropped. */
  #wakeIfReady(): void {
    const { node, proposals } = this.#options;
    if (this.#isScheduled) return;
    if (node.hasReady() || proposals.hasQueued || this.#hasWaitingWrites) this.wake();
  }

  /**
   * Steps a snapshot that is already durable locally. If the core accepts it, it immediately adopts the
   * snapshot's membership. No older entry may be applied after that, so installation starts synchronously.
   */
  receiveSnapshot(message: Message): void {
    if (this.#isStopped) return;
    this.#runOrFail(() => {
      this.step(message);
      this.#processReady();
    });
  }

  step(message: Message): void {
    try {
      if (message.type === "MsgProp") this.#stepProposal(message);
      else this.#options.node.step(message);
    } catch (error) {
      // These errors leave the core unchanged.
      const isProposal = isRaftError(error, "ErrProposalDropped");
      const rejected =
        isProposal ||
        isRaftError(error, "ErrStepPeerNotFound") ||
        isRaftError(error, "ErrStepLocalMsg");
      if (!rejected) throw error;
      if (isProposal) this.#keepForNextLeader(message);
    }
  }

  #stepProposal(message: Message): void {
    const { node, duplicates, clock } = this.#options;
    const { term, entries } = message;
    const isAppended = node.raft.state === "StateLeader" && (term === 0 || term === node.term);
    // A membership change has a message of its own.
    if (!isAppended || entries[0]?.type !== "EntryNormal" || !entries.some(needsFilter)) {
      return node.step(message);
    }
    const waiting = duplicates.propose(entries);
    if (waiting.length === 0) return;
    this.#transferBuffer.add(Object.assign(message, { entries: waiting }), clock.monotonicMs());
    this.#hasWaitingWrites = true;
  }

  /**
   * Buffers a peer's proposal if the leader is changing. At other times the proposal is dropped and times out on the
   * peer.
   */
  #keepForNextLeader(proposal: Message): void {
    const { lead, leadTransferee } = this.#options.node.basicStatus();
    const isLeaderChanging = lead === NONE || leadTransferee !== NONE;
    if (isLeaderChanging) this.#transferBuffer.add(proposal, this.#options.clock.monotonicMs());
  }

  /** Resubmits buffered proposals with this member as the sender, which the next leader requires. */
  #proposeBuffered(): void {
    this.#hasWaitingWrites = false;
    if (this.#leader === NONE) return;
    const { clock, node, id } = this.#options;
    for (const message of this.#transferBuffer.take(clock.monotonicMs(), node.term)) {
      this.step(Object.assign(message, { from: id }));
    }
  }

  /** Runs `action` on the core, then processes the core's output. */
  run(action: (node: RawNode) => void): void {
    if (this.#isStopped) return;
    this.#runOrFail(() => action(this.#options.node));
    this.wake();
  }

  /**
   * Proposes a membership change. If no leader accepts it, it is dropped and the caller times out, as with
   * any lost proposal.
   */
  proposeConfChange(change: ConfChange): void {
    this.run((node) => {
      try {
        node.proposeConfChange(change);
      } catch (error) {
        if (!isRaftError(error, "ErrProposalDropped")) throw error;
      }
    });
  }

  /** Returns a follower's match index, or 0 if unknown. */
  matchIndex(id: NodeId): number {
    return this.#options.node.status().progress.get(id)?.match ?? 0;
  }

  /** Returns each member's match index. Empty unless this member is the leader. */
  matches(): ReadonlyMap<NodeId, number> {
    const { state, tracker } = this.#options.node.raft;
    const matches = new Map<NodeId, number>();
    if (state === "StateLeader")
      for (const { id, match } of tracker.ordered) matches.set(id, match);
    return matches;
  }

  /** True if this member is the leader and a follower needs a snapshot. */
  get isSendingSnapshot(): boolean {
    const { progress } = this.#options.node.status();
    return [...progress.values()].some(({ state }) => state === "StateSnapshot");
  }

  basicStatus(): BasicStatus {
    return this.#options.node.basicStatus();
  }

  /** Reports whether a follower has at least `fraction` of the leader's log. False if unknown. */
  isCaughtUp(id: NodeId, fraction: number): boolean {
    const leaderMatch = this.matchIndex(this.#options.id);
    return leaderMatch > 0 && this.matchIndex(id) >= leaderMatch * fraction;
  }

  /** Returns how many entries the member is behind the leader. Only meaningful on the leader. */
  lagOf(id: NodeId): number {
    return this.matchIndex(this.#options.id) - this.matchIndex(id);
  }

  #processReady(): void {
    if (this.#isStopped) return;
    if (this.#hasWaitingWrites && !this.#options.duplicates.isWaiting) this.#proposeBuffered();
    const { node, id } = this.#options;
    // The writes that have waited for the election share the sync and the round trip of the term's first entry.
    const isElected = !this.#isLeader && node.raft.state === "StateLeader";
    if (isElected) this.#updateLeader({ lead: id, raftState: "StateLeader" });
    this.#propose();
    if (isElected) extendProbes(node.raft);
    this.#startReads();
    // After a restart the core has no Ready yet, so the call inside the loop would not run.
    this.#campaignIfAlone();
    while (node.hasReady()) {
      const ready = node.ready();
      if (ready.softState !== undefined) this.#updateLeader(ready.softState);
      this.#dispatch(ready.messages);
      // Run reads after dispatching messages, so that they overlap with disk and network I/O.
      for (const read of ready.readStates) {
        this.#options.reads.confirm(read.context, read.index);
      }
      this.#campaignIfAlone();
    }
  }

  /** A sole voter campaigns immediately instead of waiting for an election timeout. */
  #campaignIfAlone(): void {
    if (this.#leader !== NONE) return;
    const { node, id } = this.#options;
    const { raftState, config } = node.status();
    const { incoming, outgoing } = config.voters;
    const isAlone = outgoing.size === 0 && incoming.size === 1 && incoming.has(id);
    if (isAlone && raftState === "StateFollower") node.campaign();
  }

  #propose(): void {
    const { node, proposals } = this.#options;
    if (!proposals.hasQueued || this.#leader === NONE || this.#isLeaderUnreachable) return;
    // The core may have stepped down since its last Ready, earlier in this event-loop iteration.
    if (node.basicStatus().raftState !== "StateLeader") proposals.rejectLeaderOnly();
    const taken = proposals.takeQueued(node.term);
    if (taken.length === 0) return;
    try {
      if (taken.some(needsFilter)) return this.#proposeFiltered(taken);
      const payloads = taken.map(({ data }) => data);
      node.propose(payloads, "this-term");
    } catch (error) {
      if (!isRaftError(error, "ErrProposalDropped")) throw error;
      proposals.requeue(taken);
    }
  }

  #proposeFiltered(taken: PendingProposal[]): void {
    const { duplicates, proposals } = this.#options;
    const waiting = duplicates.propose(taken);
    if (waiting.length > 0) proposals.requeue(waiting);
  }

  #startReads(): void {
    if (this.#leader === NONE) return;
    const context = this.#options.reads.nextRound();
    if (context !== undefined) this.#options.node.readIndex(context);
  }

  #updateLeader({ lead, raftState }: SoftState): void {
    const isLeader = raftState === "StateLeader";
    if (lead === this.#leader && isLeader === this.#isLeader) return;
    if (lead !== NONE && lead !== this.#leader) {
      this.#leaderKnownMs = this.#options.clock.monotonicMs();
      this.#leaderChanges += 1;
    }
    this.#leader = lead;
    this.#isLeader = isLeader;
    this.#isLeaderUnreachable = false;
    this.#options.proposals.rejectLeaderOnly();
    this.#options.reads.rejectLeaderOnly();
    this.#options.onLeaderChange(lead, isLeader);
    for (const listener of [...this.#leaderListeners]) listener();
    if (lead === NONE) return;
    this.#proposeBuffered();
    // Proposals that were forwarded to the previous leader may be lost.
    this.#options.proposals.releaseWindow(Infinity);
    // The previous leader will not respond to pending ReadIndex requests, and proposals may be waiting for a leader.
    this.#retryReads(true);
    this.wake();
  }

  #retryReads(force: boolean): void {
    const { reads, clock, node } = this.#options;
    const context = reads.retry(clock.monotonicMs(), force);
    if (context !== undefined && this.#leader !== NONE) node.readIndex(context);
  }

  #dispatch(messages: readonly Message[]): void {
    // Followers are told of a commit before any client is, because that client's next request may go to one of them.
    this.#send(messages.filter(isForTransport));
    for (const message of messages) {
      if (message.to === LOCAL_APPEND_THREAD) this.#writer.append(message);
      else if (message.to === LOCAL_APPLY_THREAD) this.#apply(message);
      else if (message.type === "MsgSnap") this.#options.sendSnapshot(message);
    }
  }

  /** Proposals for an unreachable leader are requeued and forwarded again on the next tick. */
  #send(messages: Message[]): void {
    if (this.#isStopped || messages.length === 0) return;
    const { peers, proposals } = this.#options;
    for (const unsent of peers.send(coalesceMessages(messages, MESSAGE_BYTES_MAX))) {
      if (unsent.type === "MsgAppResp") this.#acks.reset();
      if (unsent.type !== "MsgProp") continue;
      proposals.requeueUnsent(unsent.entries);
      this.#isLeaderUnreachable = true;
    }
  }

  #apply(message: Message): void {
    const { applyEntries, stableLog } = this.#options;
    applyEntries(message.entries, () => {
      this.#runOrFail(() => {
        stableLog.pack(message.entries);
        this.#deliver(message.responses);
      });
    });
  }

  /** Delivers the responses of completed storage work to the local core and to peers. */
  #deliver(responses: readonly Message[]): void {
    if (this.#isStopped) return;
    const outgoing: Message[] = [];
    for (const response of responses) {
      if (response.to === this.#options.id) this.step(response);
      else if (this.#acks.admit(response)) outgoing.push(response);
    }
    this.#send(outgoing);
    this.#wakeIfReady();
  }

  #scheduleTick(): void {
    const { clock, tickMs } = this.#options;
    const delay = Math.max(0, this.#nextTickMs - clock.monotonicMs());
    const tick = (): void => {
      if (this.#isStopped) return;
      this.#runOrFail(() => this.#tick());
      // Do not replay ticks missed during a process pause, because that would trigger an election.
      this.#nextTickMs = Math.max(this.#nextTickMs, clock.monotonicMs()) + tickMs;
      this.#scheduleTick();
    };
    clock.setTimer(delay, () => {
      // Timers run before I/O. After a stall, read what the peers have sent before concluding that they are gone.
      if (clock.monotonicMs() > this.#nextTickMs + tickMs) clock.defer(tick);
      else tick();
    });
  }

  #tick(): void {
    const { node, clock, proposals, stableLog, onTick, tickMs } = this.#options;
    const now = clock.monotonicMs();
    if (this.#isLeader && now > this.#nextTickMs + tickMs) {
      this.#lateHeartbeats += node.status().progress.size - 1;
    }
    this.#isLeaderUnreachable = false;
    this.#acks.reset();
    node.tick();
    if (now > this.#nextTickMs + PAUSE_MS) this.#graceUntilMs = now + PAUSE_MS;
    if (now >= this.#graceUntilMs) proposals.expire(now);
    if (node.basicStatus().applied >= stableLog.lastIndex()) proposals.onLogApplied(now);
    this.#proposeBuffered();
    this.#retryReads(false);
    onTick(now);
    if (!this.#isScheduled) this.#processReady();
  }

  #runOrFail(action: () => void): void {
    try {
      action();
    } catch (error) {
      this.#fail(error);
    }
  }

  #fail(error: unknown): void {
    if (this.#isStopped) return;
    this.#isStopped = true;
    this.#options.onFatal(error);
  }
}
