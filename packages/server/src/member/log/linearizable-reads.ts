import { EtcdError, EtcdErrors, type EtcdStatus } from "@kvorum/proto";
import { orRejection } from "../../base/lib/status-errors.ts";
import type { GetCaller } from "../../store/auth/caller.ts";
import type { Clock } from "../../base/env/env.ts";
import { FairQueue, type Share } from "../../base/lib/fair-queue.ts";
import {
  isAsyncResult,
  type AsyncResult,
  listenTo,
  Reply,
  type ReplyListener,
} from "../../base/lib/reply.ts";
import { TurnBudget } from "../../base/lib/turn-budget.ts";
import { getShare } from "../../base/lib/client-share.ts";
import { assert } from "../../base/lib/assert.ts";
import type { Amounts, SelfChecking } from "../../base/lib/invariants.ts";
import { ReadRounds } from "./read-rounds.ts";
import type { RequestIds } from "./request-ids.ts";

/** A read waiting for a ReadIndex round. */
class PendingRead<T> extends Reply<T> implements ReplyListener<T> {
  /** True if only the leader can serve it. */
  readonly isLeaderOnly: boolean;
  /** Undefined for a read that runs as soon as it is released. */
  readonly getCaller: GetCaller | undefined;
  readonly #read: () => T | AsyncResult<T>;

  constructor(read: () => T | AsyncResult<T>, servedBy: "any" | "leader", getCaller?: GetCaller) {
    super();
    this.#read = read;
    this.isLeaderOnly = servedBy === "leader";
    this.getCaller = getCaller;
  }

  run(): void {
    if (this.isSettled) return;
    let value: T | AsyncResult<T>;
    try {
      value = this.#read();
    } catch (error) {
      this.reject(error);
      return;
    }
    // Outside the `try`, so that an error thrown by a listener does not count as a failed read.
    if (isAsyncResult(value)) listenTo(value, this);
    else this.resolve(value);
  }

  onReply(value: T): void {
    this.resolve(value);
  }

  onFailure(error: unknown): void {
    this.reject(error);
  }
}

/** A request for a read index, which does not wait for the index to be applied. */
interface IndexRequest {
  readonly reply: Reply<number>;
  readonly isLeaderOnly: boolean;
}

class ReadBatch {
  readonly reads: PendingRead<unknown>[] = [];
  readonly indexRequests: IndexRequest[] = [];
  readonly deadlineMs: number;

  constructor(deadlineMs: number) {
    this.deadlineMs = deadlineMs;
  }

  reject(error: EtcdError): void {
    for (const read of this.reads) read.reject(error);
    for (const { reply } of this.indexRequests) reply.reject(error);
  }

  rejectLeaderOnly(): void {
    for (const read of this.reads) {
      if (read.isLeaderOnly) read.reject(EtcdError.from(EtcdErrors.notLeader));
    }
    for (const { reply, isLeaderOnly } of this.indexRequests) {
      if (isLeaderOnly) reply.reject(EtcdError.from(EtcdErrors.notLeader));
    }
  }
}

/** A batch whose index is confirmed, waiting for it to be applied. */
interface ConfirmedBatch {
  readonly index: number;
  readonly batch: ReadBatch;
}

export interface LinearizableReadsOptions {
  readonly clock: Clock;
  readonly ids: RequestIds;
  readonly timeoutMs: number;
  /** Called when a read is waiting for `nextRound`. */
  readonly onQueued: () => void;
  readonly appliedIndex: () => number;
}

/** The budget of one turn. */
const TURN_READS = 512;
const TURN_MS = 2;
const CREDIT_READS = 16;

function getShareOf(getCaller: GetCaller): Share {
  const caller = orRejection(getCaller);
  // The read reports invalid credentials itself.
  return caller instanceof EtcdError
    ? { user: undefined, connection: undefined }
    : getShare(caller);
}

/**
 * Linearizable reads by ReadIndex (Raft thesis §6.4).
 *
 * A read must see every write that was acknowledged before the read arrived, but a member cannot tell whether its state is
 * current. It therefore asks the leader for its commit index, which the leader confirms with a quorum, and waits until it has
 * applied that index. The reads that arrive together share a batch, which passes these stages:
 *
 *     queued ──nextRound──→ in a round ──confirm──→ confirmed ──onApplied──→ released
 *
 * Invariants:
 *
 * 1. Only the queued batch takes reads, and `nextRound` ends that stage before Raft sends anything. So each read is older than
 *    its round, and the round's index covers every write that was committed before the read.
 * 2. A response confirms its own round and the earlier ones, never a later one (`ReadRounds`). Contexts are not reused.
 * 3. A batch is released only once its index is applied. The state only moves forward, so a read may run at any later time,
 *    which lets those of clients queue fairly for a budget per event-loop iteration.
 * 4. A batch is in exactly one stage, and `#expire` and `stop` visit every stage. So each read is answered.
 *
 * Clocks decide only when rounds start. A leader's lease would save the round trip, but a paused leader would then serve stale
 * data. Joining a round that is already in flight would be wrong too, because its index may predate a write that the reader has seen.
 */
export class LinearizableReads implements SelfChecking {
  readonly #options: LinearizableReadsOptions;
  #queued: ReadBatch | undefined;
  readonly #rounds: ReadRounds<ReadBatch>;
  #confirmed: ConfirmedBatch[] = [];
  /** Reads that are linearizable already, and wait for the budget. */
  readonly #released = new FairQueue<PendingRead<unknown>>(CREDIT_READS);
  readonly #budget: TurnBudget;
  #slowTotal = 0;
  #lostTotal = 0;
  #stopReason: EtcdStatus | undefined;
  #refusal: EtcdError | undefined;

  constructor(options: LinearizableReadsOptions) {
    this.#options = options;
    this.#rounds = new ReadRounds(options.clock, options.ids, () => {
      if (this.#queued !== undefined) options.onQueued();
    });
    this.#budget = new TurnBudget({ clock: options.clock, onRefill: () => this.#runReleased() });
  }

  get isStopped(): boolean {
    return this.#stopReason !== undefined;
  }

  /** Set while reads that would wait for apply are refused. */
  get refusal(): EtcdError | undefined {
    return this.#refusal;
  }

  /** The number of rounds retried because the response timed out. */
  get slowTotal(): number {
    return this.#slowTotal;
  }

  /** The number of rounds retried because the leader changed. */
  get lostTotal(): number {
    return this.#lostTotal;
  }

  /** Resolves when a local read would be linearizable. Rejects on timeout. */
  wait(getCaller?: GetCaller): Reply<void> {
    return this.runLinearizable(() => undefined, getCaller);
  }

  /**
   * Calls `read` synchronously as soon as a local read would be linearizable, and resolves with its result. Rejects on
   * timeout. `read` must not call into Raft. With `getCaller`, the read may wait longer, for that client's share.
   */
  runLinearizable<T>(read: () => T | AsyncResult<T>, getCaller?: GetCaller): Reply<T> {
    if (this.#refusal !== undefined && getCaller !== undefined)
      return Reply.rejected(this.#refusal);
    return this.#enqueue(new PendingRead(read, "any", getCaller));
  }

  /**
   * Like `runLinearizable`, for state that only the leader has. Rejects with `not leader` as soon as this member loses
   * leadership, so that the caller can retry with the next leader even if this member's disk is stalled.
   */
  runAsLeader<T>(read: () => T | AsyncResult<T>): Reply<T> {
    return this.#enqueue(new PendingRead(read, "leader"));
  }

  /** Resolves to an index that covers everything committed before this call, as soon as a quorum has confirmed it. */
  readIndex(isLeaderOnly: boolean): Reply<number> {
    if (this.#stopReason !== undefined) return Reply.rejected(EtcdError.from(this.#stopReason));
    const reply = new Reply<number>();
    this.#openBatch().indexRequests.push({ reply, isLeaderOnly });
    return reply;
  }

  /** Rejects leader-only reads. Call when this member loses or regains leadership. */
  rejectLeaderOnly(): void {
    for (const batch of this.#listBatches()) batch.rejectLeaderOnly();
  }

  #enqueue<T>(pending: PendingRead<T>): Reply<T> {
    if (this.#stopReason !== undefined) return Reply.rejected(EtcdError.from(this.#stopReason));
    this.#openBatch().reads.push(pending as PendingRead<unknown>);
    return pending;
  }

  /** Starts the next round and returns its context, or returns undefined if no round is due. */
  nextRound(): Uint8Array | undefined {
    const batch = this.#queued;
    if (batch === undefined || !this.#rounds.mayStart()) return undefined;
    this.#queued = undefined;
    return this.#rounds.start(batch);
  }

  /** Called when Raft confirms the round with this context. Its reads can run once `index` is applied. */
  confirm(context: Uint8Array, index: number): void {
    for (const batch of this.#rounds.takeConfirmed(context)) {
      for (const { reply } of batch.indexRequests.splice(0)) reply.resolve(index);
      if (index <= this.#options.appliedIndex()) this.#release(batch);
      else this.#confirmed.push({ index, batch });
    }
    if (this.#queued !== undefined) this.#options.onQueued();
  }

  /** Runs the confirmed reads whose read index is at most `index`. */
  onApplied(index: number): void {
    if (this.#confirmed.length === 0) return;
    const waiting: ConfirmedBatch[] = [];
    for (const confirmed of this.#confirmed) {
      if (confirmed.index <= index) this.#release(confirmed.batch);
      else waiting.push(confirmed);
    }
    this.#confirmed = waiting;
  }

  /**
   * Rejects expired reads. Then, if the newest round is overdue or `force` is set (after a leader change), starts one
   * that stands in for all rounds in flight, and returns its context.
   */
  retry(nowMs: number, force: boolean): Uint8Array | undefined {
    this.#expire(nowMs);
    if (force) this.#rounds.resetLatency();
    if (this.#rounds.isEmpty || (!force && !this.#rounds.isOverdue(nowMs))) return undefined;
    if (force) this.#lostTotal += 1;
    else this.#slowTotal += 1;
    return this.#rounds.repeat();
  }

  /**
   * Rejects the reads that wait for apply or for a leader, and new ones of clients until it is called with undefined. Call it
   * on every tick. The member's own reads fail only then, so that their retries are paced.
   */
  refuse(error: EtcdError | undefined, hasLeader: boolean): void {
    this.#refusal = error;
    if (error === undefined) return;
    for (const { batch } of this.#confirmed.splice(0)) batch.reject(error);
    if (!hasLeader) this.#rejectAll(() => true, error);
  }

  /** Rejects all pending and future reads. */
  stop(reason: EtcdStatus = EtcdErrors.stopped): void {
    this.#stopReason = reason;
    const error = EtcdError.from(reason);
    this.#rejectAll(() => true, error);
    for (const read of this.#released.removeWhile(() => true)) read.reject(error);
  }

  checkInvariants(): void {
    const batches = this.#listBatches();
    assert(new Set(batches).size === batches.length, "LinearizableReads: a batch is in two stages");
    const isAnswered = this.#confirmed.every(({ batch }) => batch.indexRequests.length === 0);
    assert(isAnswered, "LinearizableReads: a confirmed batch has not reported its index");
  }

  outstanding(): Amounts {
    return { "linearizable reads": this.#listBatches().length + this.#released.size };
  }

  #listBatches(): ReadBatch[] {
    const confirmed = this.#confirmed.map(({ batch }) => batch);
    return [...confirmed, ...this.#rounds.batches, ...(this.#queued ? [this.#queued] : [])];
  }

  #release({ reads }: ReadBatch): void {
    const { clock } = this.#options;
    const { left } = this.#budget;
    const startMs = clock.monotonicMs();
    let count = 0;
    let spent = 0;
    for (const read of reads) {
      const { getCaller } = read;
      if (getCaller === undefined) read.run();
      else if (spent >= left || this.#released.size > 0) {
        this.#released.push(getShareOf(getCaller), read, 1);
      } else {
        read.run();
        spent = this.#measure(++count, startMs);
      }
    }
    if (count > 0) this.#budget.spend(spent);
  }

  #runReleased(): void {
    if (this.#released.size === 0) return;
    const startMs = this.#options.clock.monotonicMs();
    let spent = 0;
    for (let count = 1; spent < 1 && this.#released.size > 0; count++) {
      this.#released.shift()!.run();
      spent = this.#measure(count, startMs);
    }
    this.#budget.spend(spent);
  }

  /** Returns the fraction of the budget that `count` reads have taken since `startMs`. */
  #measure(count: number, startMs: number): number {
    return Math.max(count / TURN_READS, (this.#options.clock.monotonicMs() - startMs) / TURN_MS);
  }

  /** Returns the batch for the next round, creating it if needed. */
  #openBatch(): ReadBatch {
    if (this.#queued === undefined) {
      const { clock, timeoutMs, onQueued } = this.#options;
      this.#queued = new ReadBatch(clock.monotonicMs() + timeoutMs);
      onQueued();
    }
    return this.#queued;
  }

  #expire(nowMs: number): void {
    const isExpired = (batch: ReadBatch): boolean => batch.deadlineMs <= nowMs;
    this.#confirmed = this.#confirmed.filter(({ batch }) => {
      if (!isExpired(batch)) return true;
      batch.reject(EtcdError.from(EtcdErrors.timeoutWaitAppliedIndex));
      return false;
    });
    this.#rejectAll(isExpired, EtcdErrors.timeout);
  }

  #rejectAll(predicate: (batch: ReadBatch) => boolean, reason: EtcdStatus | EtcdError): void {
    const reject = (batch: ReadBatch): void =>
      batch.reject(reason instanceof EtcdError ? reason : EtcdError.from(reason));
    for (const batch of this.#rounds.remove(predicate)) reject(batch);
    if (this.#queued !== undefined && predicate(this.#queued)) {
      reject(this.#queued);
      this.#queued = undefined;
    }
    this.#confirmed = this.#confirmed.filter(({ batch }) => {
      if (!predicate(batch)) return true;
      reject(batch);
      return false;
    });
  }
}
