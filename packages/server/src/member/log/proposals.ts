import { EtcdError, EtcdErrors, type EtcdStatus } from "@kvorum/proto";
import { ANONYMOUS, type Caller } from "../../store/auth/caller.ts";
import type { Clock } from "../../base/env/env.ts";
import { CALL_CANCELED } from "../../base/lib/call-state.ts";
import { Reply } from "../../base/lib/reply.ts";
import { RingBuffer } from "../../base/lib/ring-buffer.ts";
import type { Scheduler } from "../../base/scheduler/scheduler.ts";
import { assert } from "../../base/lib/assert.ts";
import { type Amounts, checkCounter, type SelfChecking, sumOf } from "../../base/lib/invariants.ts";
import type { Entry } from "../../consensus/raft/messages.ts";
import {
  type ApplyResponse,
  encodeRaftRequest,
  type RaftRequest,
  type RaftRequestKind,
  type RaftRequestKinds,
  sizeInEtcd,
} from "../../store/state/raft-request.ts";
import { encodeMarkedRequest } from "../../store/state/write-results/marked-request.ts";
import { clearEpoch, isSameWrite } from "../../store/state/write-results/write-mark.ts";
import type { LinearizableReads } from "./linearizable-reads.ts";
import { isUrgent, AdmissionControl, Admission } from "./admission-control.ts";
import type { RequestIds } from "./request-ids.ts";
import type { ClusterRules } from "../cluster-rules.ts";

export interface PendingProposal {
  readonly id: bigint;
  /** The entry's data. If this member is the leader, the log entry references this same object. */
  readonly data: Uint8Array;
  /** Undefined if the caller proposes the entry itself. */
  readonly request: RaftRequest | undefined;
  readonly deadlineMs: number;
  /** True if this member made the proposal as the leader. It is invalid once the member loses leadership. */
  readonly asLeader: boolean;
  readonly reply: Reply<ApplyResponse | undefined>;
  /** Undefined if the proposal bypasses admission control. */
  readonly admission: Admission | undefined;
  /** The only term in which the entry can be appended, or 0 while Raft does not have the proposal. */
  term: number;
}

export interface ProposalsOptions {
  readonly clock: Clock;
  /** Tracks pending proposals, so that background tasks can yield to them. */
  readonly scheduler: Scheduler;
  readonly ids: RequestIds;
  readonly timeoutMs: number;
  /** Larger encoded requests are rejected. Kvorum's own fields do not count, so that every request that etcd accepts fits. */
  readonly requestBytesMax: number;
  readonly onQueued: () => void;
  /**
   * Throws the `EtcdError` with which apply would deny the request in the current state. Otherwise returns the number
   * of keys that apply visits besides those in `SubmitOptions.cost`.
   */
  readonly authorize: (request: RaftRequest) => number;
  readonly reads: Pick<LinearizableReads, "runLinearizable">;
  /** Creates the error for a request that was made at `startMs` (monotonic) and has timed out. */
  readonly timeoutError: (startMs: number) => EtcdError;
  readonly rules: ClusterRules;
}

export interface SubmitOptions {
  /** See `PendingProposal`. */
  readonly asLeader?: boolean;
  /** The estimated number of keys that applying the entry visits. */
  readonly cost?: number;
  /** Only fetches the result of an earlier attempt with the same write ID. The leader never appends the request. */
  readonly isRepeat?: boolean;
}

const NO_DATA = new Uint8Array(0);
const DEFAULT_SUBMIT_OPTIONS: SubmitOptions = {};
const PENDING_BYTES_MAX = 256 * 1024 * 1024;
const PENDING_MAX = 65_536;
/** Reserved for the members' own requests, so that an overloaded cluster can still delete expired keys. */
const PENDING_RESERVE = 4_096;
const PENDING_RESERVE_BYTES = 8 * 1024 * 1024;
/**
 * A proposal that has waited for admission for this fraction of its timeout is rejected. Otherwise sustained overload
 * would propose each one just before it times out, and leave its outcome unknown.
 */
const WAIT_FRACTION_MAX = 0.75;
/** A proposal that has not reached this member's log after this long is probably lost. */
const LOST_MS = 1_000;
/** `findByData` searches this many of the oldest proposals. */
const LOOK_AHEAD = 8;

function isRepeatableElsewhere({ client, call }: Caller): boolean {
  return client !== undefined && call?.isCleanup !== true;
}

function isAbandoned({ request }: PendingProposal): boolean {
  return request?.caller.call?.isCanceled === true;
}

/**
 * The other members apply what they decode, and encoding may round a number or replace a character. Only the frequent
 * kinds skip that step, because `test/schema/log-round-trip.slow.test.ts` shows that it leaves them unchanged.
 */
function isAppliedFromMemory({ request }: PendingProposal): boolean {
  const kind = request?.kind;
  return kind === "put" || kind === "txn" || kind === "deleteRange";
}

/**
 * Tracks each write of this member from its arrival until its client has a response.
 *
 * The log does not report what becomes of a proposal. It may be dropped, overwritten by a new leader, or committed long after
 * its client has given up. A client that hears "not applied" sends the write again, so that answer must never be a guess.
 *
 *     waiting ──→ queued ──takeQueued──→ proposed ──its entry is applied──→ settled
 *                    ↑                       │
 *                    └──requeue: certainly in no log──┘
 *
 * A proposal is *waiting* in `AdmissionControl`, *queued* in `#queue` with `term` 0, and *proposed* once Raft has it for
 * `term`. A timeout or `stop` settles it in any state.
 *
 * Invariants:
 *
 * 1. An unsettled proposal is in exactly one of `#control`, `#inOrder` and `#outOfOrder`. `expire` visits all three, so each
 *    proposal is settled by its deadline. Settled ones may linger in `#inOrder` and `#queue`, and are skipped.
 * 2. Only `settle` ends a proposal, and only once. `#count`, `#bytes`, the admission window and the scheduler's count of writes
 *    therefore describe exactly the unsettled proposals. A leak in any of them would reject or stall all later writes.
 * 3. A proposal is in `#queue` at most once, and only while no log can hold its entry. So it is applied at most once.
 * 4. Only a proposal with `term` 0 fails with an error that means "not applied": `no leader`, `too many requests` or a
 *    cancellation. Any other times out, which leaves the outcome unknown. `LostProposals` has the one proof to the contrary.
 * 5. A canceled proposal is dropped before Raft gets it, or it could overwrite what its client has since written elsewhere.
 *
 * A map from request IDs to proposals, as in etcd, would be simpler. But entries nearly always arrive in the order of their
 * proposals, so a ring finds one by comparing a pointer, without decoding the entry or hashing a bigint.
 */
export class Proposals implements SelfChecking {
  /** While this is set, it rejects the proposals of clients. */
  refusal: EtcdError | undefined = undefined;
  readonly #options: ProposalsOptions;
  readonly #control = new AdmissionControl<PendingProposal>();
  /** Proposals that have been admitted, and that Raft has not taken yet. */
  #queue: PendingProposal[] = [];
  /** Total size and count of pending proposals, whether queued or already passed to Raft. */
  #bytes = 0;
  #count = 0;
  #failedTotal = 0;
  /**
   * In the order in which they were admitted. Entries are usually applied in this order too. Settled proposals are
   * removed when they reach the head.
   */
  readonly #inOrder = new RingBuffer<PendingProposal>(PENDING_MAX);
  /**
   * Pending proposals that are not in `#inOrder`: either the caller proposes the entry itself, or the entry
   * was lost or delayed and a later one was applied first.
   */
  readonly #outOfOrder = new Map<bigint, PendingProposal>();
  /** The error for new proposals, once stopped. */
  #stopReason: EtcdStatus | undefined;

  constructor(options: ProposalsOptions) {
    this.#options = options;
  }

  /** Resolves with the response of the applied request; rejects with an EtcdError. */
  submit<K extends RaftRequestKind>(
    kind: K,
    message: RaftRequestKinds[K]["message"],
    caller: Caller,
    options: SubmitOptions = DEFAULT_SUBMIT_OPTIONS,
  ): Reply<RaftRequestKinds[K]["response"]> {
    if (this.refusal !== undefined && isRepeatableElsewhere(caller)) {
      return Reply.rejected(this.refusal);
    }
    const { ids, clock, requestBytesMax, reads, rules } = this.#options;
    const id = ids.next();
    const timeMs = Math.floor(clock.wallMs());
    const request = rules.prepareRequest({ kind, message, caller, timeMs } as RaftRequest);
    const write = caller.call?.writeAttempt;
    const data = write
      ? encodeMarkedRequest(id, request, write.id)
      : encodeRaftRequest(id, request);
    if (write && options.isRepeat === true) clearEpoch(data);
    const isTooLarge = data.length > requestBytesMax && sizeInEtcd(id, request) > requestBytesMax;
    const rejection = isTooLarge ? EtcdErrors.requestTooLarge : this.#stopReason;
    if (rejection !== undefined) return Reply.rejected(EtcdError.from(rejection));
    let reply: Reply<ApplyResponse | undefined>;
    try {
      reply = this.#add(id, request, data, options);
    } catch (error) {
      if (!(error instanceof EtcdError)) throw error;
      // This member may not have applied a change that permits the request, so only a linearizable denial is final.
      reply = reads.runLinearizable(
        () => this.#add(id, request, data, options),
        () => caller,
      );
    }
    return reply as Reply<RaftRequestKinds[K]["response"]>;
  }

  /** Throws an `EtcdError` if the request is not authorized. */
  #add(
    id: bigint,
    request: RaftRequest,
    data: Uint8Array,
    { asLeader = false, cost = 0 }: SubmitOptions,
  ): Reply<ApplyResponse | undefined> {
    const { authorize, clock, scheduler, onQueued, timeoutMs } = this.#options;
    const { kind, caller } = request;
    this.#options.rules.checkRequest(request);
    const admission = isUrgent(kind, caller)
      ? undefined
      : new Admission(kind, caller, data.length, cost + authorize(request));
    const rejection = this.#makeRoom(data.length, admission);
    if (rejection !== undefined) return Reply.rejected(EtcdError.from(rejection));
    const nowMs = clock.monotonicMs();
    const reply = new Reply<ApplyResponse | undefined>();
    const deadlineMs = nowMs + timeoutMs;
    const pending = { id, data, request, deadlineMs, asLeader, reply, admission, term: 0 };
    this.#count += 1;
    scheduler.begin();
    this.#bytes += data.length;
    if (admission === undefined || this.#control.enter(pending, nowMs)) this.#enqueue(pending);
    onQueued();
    return reply;
  }

  /** Registers a pending request for an entry that the caller proposes itself. */
  register(id: bigint): Reply<ApplyResponse | undefined> {
    if (this.refusal !== undefined) return Reply.rejected(this.refusal);
    const rejection = this.#makeRoom(0, undefined);
    if (rejection !== undefined) return Reply.rejected(EtcdError.from(rejection));
    const reply = new Reply<ApplyResponse | undefined>();
    const parts = {
      data: NO_DATA,
      request: undefined,
      asLeader: false,
      reply,
      admission: undefined,
    };
    this.#count += 1;
    this.#options.scheduler.begin();
    this.#outOfOrder.set(id, { id, ...parts, deadlineMs: this.#deadlineMs(), term: 0 });
    return reply;
  }

  #deadlineMs(): number {
    return this.#options.clock.monotonicMs() + this.#options.timeoutMs;
  }

  #enqueue(pending: PendingProposal): void {
    if (this.#inOrder.isFull) this.#advance(1);
    this.#inOrder.push(pending);
    this.#queue.push(pending);
  }

  /**
   * Removes and returns the proposals that may go to Raft, in order. The caller must propose them for `term` only, or
   * `requeue` them.
   */
  takeQueued(term = 0): PendingProposal[] {
    const { clock, timeoutMs } = this.#options;
    const nowMs = clock.monotonicMs();
    while (this.#control.hasNext) {
      const pending = this.#control.next(nowMs);
      const isLate = pending.deadlineMs - nowMs < timeoutMs * (1 - WAIT_FRACTION_MAX);
      if (isAbandoned(pending)) this.#drop(pending);
      else if (isLate) this.#rejectAsOverload(pending);
      else this.#enqueue(pending);
    }
    this.#pruneQueue();
    const taken = this.#queue;
    this.#queue = [];
    for (const pending of taken) pending.term = term;
    return taken;
  }

  /**
   * Call when this member loses or regains leadership. Rejects queued proposals that it made during its
   * previous leadership, which must not reach the log even through another member.
   */
  rejectLeaderOnly(): void {
    const leaderOnly = this.#queue.filter(({ asLeader }) => asLeader);
    if (leaderOnly.length === 0) return;
    this.#queue = this.#queue.filter(({ asLeader }) => !asLeader);
    for (const pending of leaderOnly) {
      this.settle(pending, undefined, EtcdError.from(EtcdErrors.notLeader));
    }
  }

  /**
   * Returns proposals to the head of the queue after Raft dropped them, because there is no leader or it is
   * not accepting proposals.
   */
  requeue(dropped: PendingProposal[]): void {
    const waiting = dropped.filter((pending) => !pending.reply.isSettled);
    for (const pending of waiting) pending.term = 0;
    this.#queue = [...waiting, ...this.#queue];
  }

  /** Proposes again what can no longer be applied. */
  retry(lost: PendingProposal[]): void {
    this.requeue(lost);
    this.#options.onQueued();
  }

  /** Lists the pending proposals that Raft took in a term before `term`. */
  listProposedBefore(term: number): PendingProposal[] {
    return this.#listPending().filter((pending) => pending.term > 0 && pending.term < term);
  }

  /**
   * Returns the proposals for these entries to the head of the queue. The entries must not have been sent to
   * the leader.
   */
  requeueUnsent(entries: readonly Entry[]): void {
    const byData = new Map(this.#listPending().map((pending) => [pending.data, pending]));
    const unsent = entries.flatMap(({ data }) => byData.get(data) ?? []);
    this.requeue(unsent);
  }

  get hasQueued(): boolean {
    return this.#queue.length > 0 || this.#control.hasNext;
  }

  get pendingCount(): number {
    return this.#count;
  }

  /** Number of requests that timed out, here or in their client. */
  get failedTotal(): number {
    return this.#failedTotal;
  }

  /**
   * Finds the proposal with this exact data object, if its request may be applied without decoding the entry. Searches
   * only near the head; `findById` finds the rest.
   */
  findByData(data: Uint8Array): PendingProposal | undefined {
    const ring = this.#inOrder;
    while (ring.at(0)?.reply.isSettled === true) ring.shift();
    const end = Math.min(ring.size, LOOK_AHEAD);
    for (let position = 0; position < end; position++) {
      const pending = ring.at(position)!;
      if (pending.data !== data) continue;
      return isAppliedFromMemory(pending) ? this.#advanceTo(position) : undefined;
    }
    return undefined;
  }

  /**
   * Finds the local proposal for this entry. Also compares the data, because IDs are not strictly unique:
   * they contain only 16 bits of the member ID, plus the member's start time. Another member's entry counts as
   * traffic of `caller`.
   */
  findById(id: bigint, data: Uint8Array, caller: Caller = ANONYMOUS): PendingProposal | undefined {
    if (!this.#options.ids.isOwn(id)) {
      this.#control.onRemoteEntry(caller, data.length);
      return undefined;
    }
    const pending = this.#outOfOrder.get(id) ?? this.#advanceTo(this.#findPosition(id));
    if (pending === undefined) return undefined;
    // The leader may have replaced the proposal with a no-op.
    if (isSameWrite(pending.data, data)) return pending;
    return this.#options.rules.isSameEntry(pending.data, data) ? pending : undefined;
  }

  /** Finds the request that `register` added under this ID. */
  findRegistered(id: bigint): PendingProposal | undefined {
    return this.#outOfOrder.get(id);
  }

  /** Settles the request that `register` added under this ID. */
  complete(id: bigint, error: unknown): void {
    const pending = this.findRegistered(id);
    if (pending !== undefined) this.settle(pending, undefined, error);
  }

  /** Settles a proposal if it is still pending. */
  settle(pending: PendingProposal, response: ApplyResponse | undefined, error: unknown): void {
    if (pending.reply.isSettled) return;
    const { admission } = pending;
    if (admission !== undefined) {
      if (error === undefined)
        this.#control.onApplied(admission, this.#options.clock.monotonicMs());
      this.#leaveWindow(pending);
    }
    this.#count -= 1;
    this.#options.scheduler.end();
    this.#bytes -= pending.data.length;
    if (this.#outOfOrder.size > 0) this.#outOfOrder.delete(pending.id);
    if (error === undefined) pending.reply.resolve(response);
    else pending.reply.reject(error);
  }

  /** Frees the window of the proposals that were admitted before `beforeMs`. They can still be applied. */
  releaseWindow(beforeMs: number): void {
    for (let position = 0; position < this.#inOrder.size; position++) {
      const pending = this.#inOrder.at(position)!;
      if ((pending.admission?.admittedMs ?? -Infinity) >= beforeMs) return;
      this.#leaveWindow(pending);
    }
  }

  /** Call periodically while this member has applied its whole log, so that lost proposals do not block the others. */
  onLogApplied(nowMs: number): void {
    if (this.#queue.length === 0) this.releaseWindow(nowMs - LOST_MS);
  }

  #leaveWindow({ admission }: PendingProposal): void {
    if (admission === undefined) return;
    this.#control.leave(admission);
    if (this.#control.hasNext) this.#options.onQueued();
  }

  /** Call on every tick. */
  expire(nowMs: number): void {
    this.#control.tick(nowMs);
    const isDue = ({ deadlineMs }: PendingProposal): boolean => deadlineMs <= nowMs;
    for (const pending of this.#control.removeWhile(isAbandoned)) this.#drop(pending);
    const admitted = this.#inOrder.size === 0 ? [] : this.#listInOrder().filter(isDue);
    for (const pending of admitted.concat(this.#control.removeWhile(isDue))) this.#timeOut(pending);
    while (this.#inOrder.at(0)?.reply.isSettled === true) this.#inOrder.shift();
    for (const pending of this.#outOfOrder.values()) {
      if (pending.deadlineMs <= nowMs) this.#timeOut(pending);
    }
    this.#pruneQueue();
  }

  /** Removes abandoned and settled proposals in one pass, because without a leader there may be tens of thousands. */
  #pruneQueue(): void {
    let hasSettled = false;
    for (const pending of this.#queue) {
      if (isAbandoned(pending)) this.#drop(pending);
      hasSettled ||= pending.reply.isSettled;
    }
    if (hasSettled) this.#queue = this.#queue.filter(({ reply }) => !reply.isSettled);
  }

  #drop(pending: PendingProposal): void {
    if (pending.reply.isSettled) return;
    const { clock, timeoutMs } = this.#options;
    // A client that cancels at once is no sign of trouble in the cluster.
    const waitedMs = clock.monotonicMs() - (pending.deadlineMs - timeoutMs);
    if (waitedMs >= LOST_MS) this.#failedTotal += 1;
    this.settle(pending, undefined, CALL_CANCELED);
  }

  /** Rejects all pending proposals, whose outcome is unknown, and rejects future ones with `reason`. */
  stop(reason: EtcdStatus = EtcdErrors.stopped): void {
    this.#stopReason = reason;
    const all = [...this.#listPending(), ...this.#control.removeWhile(() => true)];
    this.#inOrder.clear();
    this.#queue = [];
    for (const pending of all) this.settle(pending, undefined, EtcdError.from(EtcdErrors.stopped));
  }

  checkInvariants(): void {
    const passed = this.#listPending();
    const all = [...passed, ...this.#control.waiting];
    assert(new Set(all).size === all.length, "Proposals: a proposal is in two collections");
    assert(!all.some(({ reply }) => reply.isSettled), "Proposals: a settled proposal is kept");
    checkCounter("Proposals.count", this.#count, all.length);
    checkCounter(
      "Proposals.bytes",
      this.#bytes,
      sumOf(all, ({ data }) => data.length),
    );
    const queued = this.#queue.filter(({ reply }) => !reply.isSettled);
    assert(new Set(queued).size === queued.length, "Proposals: a proposal is queued twice");
    assert(
      queued.every(({ term }) => term === 0),
      "Proposals: a queued proposal is in a log",
    );
    this.#control.checkWindow(passed.flatMap(({ admission }) => admission ?? []));
  }

  outstanding(): Amounts {
    const { isBusy } = this.#options.scheduler;
    return { proposals: this.#count + this.#inOrder.size, "writes in flight": Number(isBusy) };
  }

  /** Returns the error for a proposal that does not fit, even after evicting those of a heavier client. */
  #makeRoom(bytes: number, admission: Admission | undefined): EtcdStatus | undefined {
    const countMax = PENDING_MAX - (admission === undefined ? 0 : PENDING_RESERVE);
    const bytesMax = PENDING_BYTES_MAX + (admission === undefined ? PENDING_RESERVE_BYTES : 0);
    while (this.#count >= countMax || this.#bytes + bytes > bytesMax) {
      const evicted = admission === undefined ? undefined : this.#control.evictFor(admission);
      if (evicted === undefined) return EtcdErrors.tooManyRequests;
      this.#rejectAsOverload(evicted);
    }
    return this.#stopReason;
  }

  #rejectAsOverload(pending: PendingProposal): void {
    this.settle(pending, undefined, EtcdError.from(EtcdErrors.tooManyRequests));
  }

  /** Lists the pending proposals that are not waiting for admission. */
  #listPending(): PendingProposal[] {
    return [...this.#outOfOrder.values(), ...this.#listInOrder()];
  }

  #listInOrder(): PendingProposal[] {
    const ring = this.#inOrder;
    const unsettled: PendingProposal[] = [];
    for (let position = 0; position < ring.size; position++) {
      const pending = ring.at(position)!;
      if (!pending.reply.isSettled) unsettled.push(pending);
    }
    return unsettled;
  }

  /** Returns the position in `#inOrder` of the proposal with this ID, or -1. It is usually near the head. */
  #findPosition(id: bigint): number {
    const ring = this.#inOrder;
    for (let position = 0; position < ring.size; position++) {
      if (ring.at(position)!.id === id) return position;
    }
    return -1;
  }

  /** Returns the proposal at this position if it is still pending, and advances the head to it. */
  #advanceTo(position: number): PendingProposal | undefined {
    const pending = this.#inOrder.at(position);
    if (pending === undefined || pending.reply.isSettled) return undefined;
    this.#advance(position);
    return pending;
  }

  /** Removes the first `count` proposals from `#inOrder`, moving any still pending to `#outOfOrder`. */
  #advance(count: number): void {
    for (let removed = 0; removed < count; removed++) {
      const pending = this.#inOrder.shift()!;
      if (pending.reply.isSettled) continue;
      this.#outOfOrder.set(pending.id, pending);
      this.#leaveWindow(pending);
    }
  }

  #timeOut(pending: PendingProposal): void {
    if (pending.reply.isSettled) return;
    this.#failedTotal += 1;
    const startMs = pending.deadlineMs - this.#options.timeoutMs;
    let error = this.#options.timeoutError(startMs);
    const mayBeApplied = pending.term > 0 || pending.request === undefined;
    if (mayBeApplied && error.is(EtcdErrors.noLeader)) {
      error = EtcdError.from(EtcdErrors.timeoutDueToLeaderFail);
    }
    this.settle(pending, undefined, error);
  }
}
