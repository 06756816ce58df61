/**
 * Linearizable reads using ReadIndex (Raft thesis §6.4). A read can be served once the leader has confirmed
 * its leadership and this member has applied everything that was committed when the read was requested.
 *
 * All reads that arrive while a round is in flight share the next round. Every round and every retry has its
 * own ID, so a late response never confirms a different round. Correctness does not depend on clocks.
 */
import { EtcdError, EtcdErrors, type EtcdStatus } from "@kvorum/proto";
import type { Clock } from "../../env/env.ts";
import {
  isAsyncResult,
  type AsyncResult,
  listenTo,
  Reply,
  type ReplyListener,
} from "../../lib/reply.ts";
import type { RequestIds } from "./request-ids.ts";

/** A read waiting for a ReadIndex round. */
class PendingRead<T> extends Reply<T> implements ReplyListener<T> {
  /** True if only the leader can serve it. */
  readonly isLeaderOnly: boolean;
  readonly #read: () => T | AsyncResult<T>;

  constructor(read: () => T | AsyncResult<T>, isLeaderOnly: boolean) {
    super();
    this.#read = read;
    this.isLeaderOnly = isLeaderOnly;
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

class ReadBatch {
  readonly reads: PendingRead<unknown>[] = [];
  readonly deadlineMs: number;

  constructor(deadlineMs: number) {
    this.deadlineMs = deadlineMs;
  }

  run(): void {
    for (const read of this.reads) read.run();
  }

  reject(error: EtcdError): void {
    for (const read of this.reads) read.reject(error);
  }

  rejectLeaderOnly(): void {
    for (const read of this.reads) {
      if (read.isLeaderOnly) read.reject(EtcdError.from(EtcdErrors.notLeader));
    }
  }
}

interface Round {
  readonly id: bigint;
  readonly batch: ReadBatch;
  readonly retryAtMs: number;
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

const RETRY_MS = 500;

export class LinearizableReads {
  readonly #options: LinearizableReadsOptions;
  #queued: ReadBatch | undefined;
  #round: Round | undefined;
  #confirmed: ConfirmedBatch[] = [];
  #slowTotal = 0;
  #lostTotal = 0;
  #stopReason: EtcdStatus | undefined;

  constructor(options: LinearizableReadsOptions) {
    this.#options = options;
  }

  get isStopped(): boolean {
    return this.#stopReason !== undefined;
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
  wait(): Reply<void> {
    return this.runLinearizable(() => undefined);
  }

  /**
   * Calls `read` synchronously as soon as a local read would be linearizable, and resolves with its result. Rejects on
   * timeout. `read` must not call into Raft.
   */
  runLinearizable<T>(read: () => T | AsyncResult<T>): Reply<T> {
    return this.#enqueue(read, false);
  }

  /**
   * Like `runLinearizable`, for state that only the leader has. Rejects with `not leader` as soon as this member loses
   * leadership, so that the caller can retry with the next leader even if this member's disk is stalled.
   */
  runAsLeader<T>(read: () => T | AsyncResult<T>): Reply<T> {
    return this.#enqueue(read, true);
  }

  /** Rejects leader-only reads. Call when this member loses or regains leadership. */
  rejectLeaderOnly(): void {
    for (const { batch } of this.#confirmed) batch.rejectLeaderOnly();
    this.#round?.batch.rejectLeaderOnly();
    this.#queued?.rejectLeaderOnly();
  }

  #enqueue<T>(read: () => T | AsyncResult<T>, isLeaderOnly: boolean): Reply<T> {
    if (this.#stopReason !== undefined) return Reply.rejected(EtcdError.from(this.#stopReason));
    const pending = new PendingRead(read, isLeaderOnly);
    this.#openBatch().reads.push(pending as PendingRead<unknown>);
    return pending;
  }

  /** Starts the next round and returns its context, or returns undefined if no round is due. */
  nextRound(): Uint8Array | undefined {
    if (this.#round !== undefined || this.#queued === undefined) return undefined;
    const batch = this.#queued;
    this.#queued = undefined;
    return this.#start(batch);
  }

  /** Called when Raft confirms the round with this context. Its reads can run once `index` is applied. */
  confirm(context: Uint8Array, index: number): void {
    const round = this.#round;
    if (round === undefined || encodeContext(round.id).compare(context) !== 0) return;
    this.#round = undefined;
    if (index <= this.#options.appliedIndex()) round.batch.run();
    else this.#confirmed.push({ index, batch: round.batch });
    if (this.#queued !== undefined) this.#options.onQueued();
  }

  /** Runs the confirmed reads whose read index is at most `index`. */
  onApplied(index: number): void {
    if (this.#confirmed.length === 0) return;
    const waiting: ConfirmedBatch[] = [];
    for (const confirmed of this.#confirmed) {
      if (confirmed.index <= index) confirmed.batch.run();
      else waiting.push(confirmed);
    }
    this.#confirmed = waiting;
  }

  /**
   * Rejects expired reads. Then, if the current round has timed out or `force` is set (after a leader
   * change), restarts it under a new ID and returns its context.
   */
  retry(nowMs: number, force: boolean): Uint8Array | undefined {
    this.#expire(nowMs);
    const round = this.#round;
    if (round === undefined || (!force && nowMs < round.retryAtMs)) return undefined;
    if (force) this.#lostTotal += 1;
    else this.#slowTotal += 1;
    return this.#start(round.batch);
  }

  /** Rejects all pending and future reads. */
  stop(reason: EtcdStatus = EtcdErrors.stopped): void {
    this.#stopReason = reason;
    this.#rejectAll(() => true, EtcdError.from(reason));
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

  #start(batch: ReadBatch): Uint8Array {
    const { clock, ids } = this.#options;
    this.#round = { id: ids.next(), batch, retryAtMs: clock.monotonicMs() + RETRY_MS };
    return encodeContext(this.#round.id);
  }

  #expire(nowMs: number): void {
    const isExpired = (batch: ReadBatch): boolean => batch.deadlineMs <= nowMs;
    this.#confirmed = this.#confirmed.filter(({ batch }) => {
      if (!isExpired(batch)) return true;
      batch.reject(EtcdError.from(EtcdErrors.timeoutWaitAppliedIndex));
      return false;
    });
    this.#rejectAll(isExpired, EtcdError.from(EtcdErrors.timeout));
  }

  #rejectAll(predicate: (batch: ReadBatch) => boolean, error: EtcdError): void {
    if (this.#round !== undefined && predicate(this.#round.batch)) {
      this.#round.batch.reject(error);
      this.#round = undefined;
    }
    if (this.#queued !== undefined && predicate(this.#queued)) {
      this.#queued.reject(error);
      this.#queued = undefined;
    }
    this.#confirmed = this.#confirmed.filter(({ batch }) => {
      if (!predicate(batch)) return true;
      batch.reject(error);
      return false;
    });
  }
}

function encodeContext(id: bigint): Buffer {
  const context = Buffer.allocUnsafe(8);
  context.writeBigUInt64BE(id);
  return context;
}
