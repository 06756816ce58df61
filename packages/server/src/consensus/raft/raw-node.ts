import { assert } from "../../base/lib/assert.ts";
import { encodeConfChange } from "./codec.ts";
import { type Config, resolveConfig } from "./config.ts";
import { applyConfChange } from "./confchange/apply.ts";
import { type AnyConfChange, asConfChangeV2 } from "./confchange/conf-change.ts";
import { poll, suspectLeader } from "./election/failover.ts";
import { RaftError } from "./errors.ts";
import { entriesSize } from "./log/entry-size.ts";
import {
  type ConfState,
  createMessage,
  type Entry,
  type HardState,
  isLocalMessage,
  isLocalMessageTarget,
  isResponseMessage,
  type Message,
  type NodeId,
} from "./messages.ts";
import { Raft, type RaftState } from "./raft.ts";
import {
  type Ready,
  storageAppendMessage,
  storageAppendResponse,
  storageApplyMessage,
  storageApplyResponse,
} from "./ready.ts";
import { type BasicStatus, getBasicStatus, type Status, getStatus } from "./status.ts";

/** The outcome of sending a snapshot to a follower. */
export type SnapshotStatus = "SnapshotFinish" | "SnapshotFailure";

/**
 * One Raft member, driven by its owner. Feed it with `tick`, `step` and requests, and while `hasReady` is
 * true, process the result of `ready` (see Ready). All methods are synchronous, and none may be called from
 * within a storage callback.
 *
 * Methods throw RaftError for rejected operations, and InvariantError if this member's state or storage is
 * too corrupt to continue safely. After an InvariantError the node must not be used again.
 */
export class RawNode {
  /** The core, exposed for the tests in this directory. All other code uses the methods below. */
  readonly raft: Raft;
  readonly #async: boolean;
  #prevLead: NodeId;
  #prevState: RaftState;
  #prevHardState: HardState;
  /** In synchronous mode, the messages to step when `advance` reports the last Ready as processed. */
  #stepsOnAdvance: Message[] = [];

  /** Restores the member from `config.storage`. Throws ErrInvalidConfig. */
  constructor(config: Config) {
    const resolved = resolveConfig(config);
    this.raft = new Raft(resolved);
    this.#async = resolved.asyncStorageWrites;
    this.#prevLead = this.raft.lead;
    this.#prevState = this.raft.state;
    this.#prevHardState = this.raft.hardState();
  }

  tick(): void {
    this.raft.tick();
  }

  /** Starts an election immediately, with a pre-vote if configured. Ignored by leaders and learners. */
  campaign(): void {
    this.raft.step(createMessage("MsgHup"));
  }

  /**
   * Atomically proposes one entry per payload, at consecutive indexes. The payloads must not be modified
   * afterward. Throws ErrProposalDropped if there is no leader or it is not accepting proposals. A proposal
   * can still be lost silently if it is forwarded or the leader changes.
   *
   * With `scope`, a leader of a later term ignores the proposal. It is therefore safe to propose it again
   * if an entry of a later term is committed without it.
   */
  propose(payloads: readonly Uint8Array[], scope?: "this-term"): void {
    const entries: Entry[] = new Array(payloads.length);
    for (let i = 0; i < payloads.length; i++) {
      entries[i] = { term: 0, index: 0, type: "EntryNormal", data: payloads[i]! };
    }
    this.#proposeEntries(entries, scope === "this-term" ? this.raft.term : 0);
  }

  /**
   * Proposes a membership change. The leader replaces a disallowed change with an empty entry, so the outcome
   * is known only when the entry is applied. Throws ErrProposalDropped.
   */
  proposeConfChange(change: AnyConfChange): void {
    const { type, data } = encodeConfChange(change);
    this.#proposeEntries([{ term: 0, index: 0, type, data }], 0);
  }

  #proposeEntries(entries: Entry[], term: number): void {
    const message = createMessage("MsgProp");
    message.term = term;
    message.from = this.raft.id;
    message.entries = entries;
    this.raft.step(message);
  }

  /**
   * Applies a committed membership change. Call this when its entry is applied. To reject the change, set
   * every `nodeId` to zero or skip the call. Returns the configuration to persist as of this entry.
   */
  applyConfChange(change: AnyConfChange): ConfState {
    return applyConfChange(this.raft, asConfChangeV2(change));
  }

  /**
   * Processes a message from a peer or a response from the local storage, and takes ownership of it. The
   * caller must have verified `from`. Throws ErrStepLocalMsg, ErrStepPeerNotFound or ErrProposalDropped; a
   * rejected message can safely be dropped.
   */
  step(message: Message): void {
    if (!isLocalMessageTarget(message.from)) {
      if (isLocalMessage(message.type)) throw new RaftError("ErrStepLocalMsg");
      const isKnown = this.raft.tracker.get(message.from) !== undefined;
      if (isResponseMessage(message.type) && !isKnown) throw new RaftError("ErrStepPeerNotFound");
    }
    if (message.type === "MsgProp" && message.entries.length === 0) {
      throw new RaftError("ErrProposalDropped");
    }
    this.raft.step(message);
  }

  /**
   * Requests a read index: state applied up to that index reflects everything committed before this call. The result
   * arrives in a Ready, tagged with `context`. The request may be lost, so retry after a timeout with a new context.
   */
  readIndex(context: Uint8Array): void {
    const message = createMessage("MsgReadIndex");
    message.logTerm = this.raft.term;
    message.context = context;
    this.raft.step(message);
  }

  /** Asks the leader to transfer leadership to `transferee`. The transfer may fail silently. */
  transferLeader(transferee: NodeId): void {
    const message = createMessage("MsgTransferLeader");
    message.from = transferee;
    this.raft.step(message);
  }

  /** Makes a follower forget its leader, so that it can vote for another candidate immediately. */
  forgetLeader(): void {
    this.raft.step(createMessage("MsgForgetLeader"));
  }

  /**
   * Reports that `id` seems to be down. If it is the leader, this member may vote for another until it hears from `id`
   * again. Returns its position among the voters that could succeed `id`, or undefined if it is not one of them.
   */
  suspectLeader(id: NodeId): number | undefined {
    return suspectLeader(this.raft, id);
  }

  /** While the leader is suspected, asks the voters for pre-votes, and campaigns if a quorum grants them. */
  pollVoters(): void {
    poll(this.raft);
  }

  /** Reports that the last messages to `id` were probably lost. */
  reportUnreachable(id: NodeId): void {
    const message = createMessage("MsgUnreachable");
    message.from = id;
    this.raft.step(message);
  }

  /** Must be called for every MsgSnap sent. `id` gets no appends until this call or until it responds. */
  reportSnapshot(id: NodeId, status: SnapshotStatus): void {
    const message = createMessage("MsgSnapStatus");
    message.from = id;
    message.reject = status === "SnapshotFailure";
    this.raft.step(message);
  }

  hasReady(): boolean {
    const raft = this.raft;
    return (
      raft.messages.length > 0 ||
      raft.messagesAfterAppend.length > 0 ||
      raft.log.unstable.hasNextEntries() ||
      raft.log.hasNextCommittedEntries(!this.#async) ||
      raft.readStates.length > 0 ||
      this.#softStateChanged() ||
      this.#hardStateChanged() ||
      raft.log.unstable.nextSnapshot() !== undefined
    );
  }

  /**
   * Returns the outstanding work. In synchronous mode, `advance` must be called before the next call. With
   * AsyncStorageWrites, the responses to the storage messages replace `advance`, and Readies may overlap.
   */
  ready(): Ready {
    assert(this.#stepsOnAdvance.length === 0, "two accepted Ready structs without call to Advance");
    const ready = this.#collect();
    if (this.#async) {
      this.#addStorageMessages(ready);
    } else {
      this.#deferToAdvance(ready);
    }
    this.#accept(ready);
    return ready;
  }

  #collect(): Ready {
    const raft = this.raft;
    const entries = raft.log.unstable.nextEntries();
    const { term, vote } = this.#prevHardState;
    return {
      softState: this.#softStateChanged() ? { lead: raft.lead, raftState: raft.state } : undefined,
      hardState: this.#hardStateChanged() ? raft.hardState() : undefined,
      readStates: raft.readStates,
      entries,
      snapshot: raft.log.unstable.nextSnapshot(),
      committedEntries: raft.log.nextCommittedEntries(!this.#async),
      messages: raft.messages,
      mustSync: entries.length > 0 || raft.vote !== vote || raft.term !== term,
    };
  }

  #addStorageMessages(ready: Ready): void {
    const append = storageAppendMessage(this.raft, ready);
    if (append !== undefined) ready.messages.push(append);
    const apply = storageApplyMessage(this.raft, ready);
    if (apply !== undefined) ready.messages.push(apply);
  }

  #deferToAdvance(ready: Ready): void {
    const steps = this.#stepsOnAdvance;
    for (const message of this.raft.messagesAfterAppend) {
      if (message.to === this.raft.id) {
        steps.push(message);
      } else {
        ready.messages.push(message);
      }
    }
    const appended = storageAppendResponse(this.raft, ready);
    if (appended !== undefined) steps.push(appended);
    const applied = storageApplyResponse(this.raft, ready);
    if (applied !== undefined) steps.push(applied);
  }

  #accept(ready: Ready): void {
    const raft = this.raft;
    this.#prevLead = raft.lead;
    this.#prevState = raft.state;
    this.#prevHardState = ready.hardState ?? this.#prevHardState;
    raft.readStates = [];
    raft.messages = [];
    raft.messagesAfterAppend = [];
    raft.log.unstable.acceptInProgress();
    const last = ready.committedEntries.at(-1);
    if (last !== undefined) {
      raft.log.acceptApplying(last.index, entriesSize(ready.committedEntries), !this.#async);
    }
  }

  /** Reports that the last Ready has been fully processed. Synchronous mode only. */
  advance(): void {
    assert(!this.#async, "Advance must not be called when using AsyncStorageWrites");
    const steps = this.#stepsOnAdvance;
    this.#stepsOnAdvance = [];
    for (const message of steps) {
      this.raft.step(message);
    }
  }

  get term(): number {
    return this.raft.term;
  }

  /** Includes entries that are not durable yet. */
  get lastIndex(): number {
    return this.raft.log.lastIndex();
  }

  /** Returns undefined if the entry is compacted or beyond the end of the log. */
  termAt(index: number): number | undefined {
    return this.raft.log.maybeTerm(index);
  }

  basicStatus(): BasicStatus {
    return getBasicStatus(this.raft);
  }

  status(): Status {
    return getStatus(this.raft);
  }

  #softStateChanged(): boolean {
    return this.raft.lead !== this.#prevLead || this.raft.state !== this.#prevState;
  }

  #hardStateChanged(): boolean {
    const { term, vote, commit } = this.#prevHardState;
    const raft = this.raft;
    return raft.term !== term || raft.vote !== vote || raft.log.committed !== commit;
  }
}
