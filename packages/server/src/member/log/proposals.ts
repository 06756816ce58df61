/**
 * Tracks pending proposals. Each is queued until Raft accepts it, then awaited until its entry is applied locally or it
 * times out. After a timeout the outcome is unknown, as the error indicates, because the entry may still be applied.
 *
 * Pending proposals are limited by count and bytes. Beyond that, new ones are rejected with `too many requests`.
 */
import { EtcdError, EtcdErrors, type EtcdStatus } from "@kvorum/proto";
import type { Caller } from "../../auth/caller.ts";
import type { Clock } from "../../env/env.ts";
import { Reply } from "../../lib/reply.ts";
import { RingBuffer } from "../../lib/ring-buffer.ts";
import type { Scheduler } from "../../mvcc/scheduler.ts";
import type { Entry } from "../../raft/messages.ts";
import {
  type ApplyResponse,
  encodeRaftRequest,
  type RaftRequest,
  type RaftRequestKind,
  type RaftRequestKinds,
} from "../raft-request.ts";
import type { RequestIds } from "./request-ids.ts";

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
}

export interface ProposalsOptions {
  readonly clock: Clock;
  /** Tracks pending proposals, so that background tasks can yield to them. */
  readonly scheduler: Scheduler;
  readonly ids: RequestIds;
  readonly timeoutMs: number;
  /** Larger encoded requests are rejected. */
  readonly requestBytesMax: number;
  readonly onQueued: () => void;
  /** Creates the error for a request that was made at `startMs` (monotonic) and has timed out. */
  readonly timeoutError: (startMs: number) => EtcdError;
}

export interface SubmitOptions {
  /** See `PendingProposal`. */
  readonly asLeader?: boolean;
  /** The estimated number of keys that applying the entry visits. */
  readonly cost?: number;
}

const NO_DATA = new Uint8Array(0);
const DEFAULT_SUBMIT_OPTIONS: SubmitOptions = {};
const PENDING_BYTES_MAX = 256 * 1024 * 1024;
const PENDING_MAX = 65_536;
/** Slots reserved for lease revocations, so that an overloaded cluster can still delete expired keys. */
const PENDING_RESERVE = 4_096;
/** `findByData` searches this many of the oldest proposals. */
const LOOK_AHEAD = 8;

export class Proposals {
  readonly #options: ProposalsOptions;
  #queue: PendingProposal[] = [];
  /** Total size and count of pending proposals, whether queued or already passed to Raft. */
  #bytes = 0;
  #count = 0;
  #failedTotal = 0;
  /**
   * Sorted by ID, and therefore by deadline, since all proposals have the same timeout. Entries are usually
   * applied in this order too. Settled proposals are removed when they reach the head.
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
    const id = this.#options.ids.next();
    const timeMs = Math.floor(this.#options.clock.wallMs());
    const request = { kind, message, caller, timeMs } as RaftRequest;
    const data = encodeRaftRequest(id, request);
    const isTooLarge = data.length > this.#options.requestBytesMax;
    const rejection = isTooLarge
      ? EtcdErrors.requestTooLarge
      : this.#admissionError(data.length, kind === "leaseRevoke");
    if (rejection !== undefined) return Reply.rejected(EtcdError.from(rejection));
    const reply = new Reply<ApplyResponse | undefined>();
    const deadlineMs = this.#deadlineMs();
    this.#enqueue({ id, data, request, deadlineMs, asLeader: options.asLeader === true, reply });
    return reply as Reply<RaftRequestKinds[K]["response"]>;
  }

  /** Registers a pending request for an entry that the caller proposes itself. */
  register(id: bigint): Reply<ApplyResponse | undefined> {
    const rejection = this.#admissionError(0);
    if (rejection !== undefined) return Reply.rejected(EtcdError.from(rejection));
    const reply = new Reply<ApplyResponse | undefined>();
    const parts = { data: NO_DATA, request: undefined, asLeader: false, reply };
    this.#count += 1;
    this.#options.scheduler.begin();
    this.#outOfOrder.set(id, { id, ...parts, deadlineMs: this.#deadlineMs() });
    return reply;
  }

  #deadlineMs(): number {
    return this.#options.clock.monotonicMs() + this.#options.timeoutMs;
  }

  #enqueue(pending: PendingProposal): void {
    this.#count += 1;
    this.#options.scheduler.begin();
    this.#bytes += pending.data.length;
    if (this.#inOrder.isFull) this.#advance(1);
    this.#inOrder.push(pending);
    this.#queue.push(pending);
    this.#options.onQueued();
  }

  /** Removes and returns the queued proposals in order. The caller must pass them to Raft or `requeue` them. */
  takeQueued(): PendingProposal[] {
    const taken = this.#queue;
    this.#queue = [];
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
    this.#queue = [...waiting, ...this.#queue];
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
    return this.#queue.length > 0;
  }

  get pendingCount(): number {
    return this.#count;
  }

  /** Number of requests that timed out. */
  get failedTotal(): number {
    return this.#failedTotal;
  }

  /**
   * Finds the proposal with this exact data object, which avoids decoding the entry. Searches only near the
   * head; `findById` finds the rest.
   */
  findByData(data: Uint8Array): PendingProposal | undefined {
    const ring = this.#inOrder;
    while (ring.at(0)?.reply.isSettled === true) ring.shift();
    const end = Math.min(ring.size, LOOK_AHEAD);
    for (let position = 0; position < end; position++) {
      if (ring.at(position)!.data === data) return this.#advanceTo(position);
    }
    return undefined;
  }

  /**
   * Finds the local proposal for this entry. Also compares the data, because IDs are not strictly unique:
   * they contain only 16 bits of the member ID, plus the member's start time.
   */
  findById(id: bigint, data: Uint8Array): PendingProposal | undefined {
    const pending = this.#outOfOrder.get(id) ?? this.#advanceTo(this.#findPosition(id));
    return pending !== undefined && Buffer.compare(pending.data, data) === 0 ? pending : undefined;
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
    this.#count -= 1;
    this.#options.scheduler.end();
    this.#bytes -= pending.data.length;
    if (this.#outOfOrder.size > 0) this.#outOfOrder.delete(pending.id);
    if (error === undefined) pending.reply.resolve(response);
    else pending.reply.reject(error);
  }

  expire(nowMs: number): void {
    const ring = this.#inOrder;
    for (let head = ring.at(0); head !== undefined; head = ring.at(0)) {
      if (!head.reply.isSettled && head.deadlineMs > nowMs) break;
      ring.shift();
      this.#timeOut(head);
    }
    for (const pending of this.#outOfOrder.values()) {
      if (pending.deadlineMs <= nowMs) this.#timeOut(pending);
    }
    // Filter the queue in one pass, because without a leader it may hold tens of thousands of proposals.
    if (this.#queue.some(({ reply }) => reply.isSettled)) {
      this.#queue = this.#queue.filter(({ reply }) => !reply.isSettled);
    }
  }

  /** Rejects all pending proposals, whose outcome is unknown, and rejects future ones with `reason`. */
  stop(reason: EtcdStatus = EtcdErrors.stopped): void {
    this.#stopReason = reason;
    const all = this.#listPending();
    this.#inOrder.clear();
    this.takeQueued();
    for (const pending of all) this.settle(pending, undefined, EtcdError.from(EtcdErrors.stopped));
  }

  #admissionError(bytes: number, mayUseReserve = false): EtcdStatus | undefined {
    if (this.#stopReason !== undefined) return this.#stopReason;
    const countMax = mayUseReserve ? PENDING_MAX : PENDING_MAX - PENDING_RESERVE;
    const full = this.#count >= countMax || this.#bytes + bytes > PENDING_BYTES_MAX;
    return full ? EtcdErrors.tooManyRequests : undefined;
  }

  #listPending(): PendingProposal[] {
    const ring = Array.from(
      { length: this.#inOrder.size },
      (_none, position) => this.#inOrder.at(position)!,
    );
    return [...this.#outOfOrder.values(), ...ring.filter(({ reply }) => !reply.isSettled)];
  }

  /** Returns the position in `#inOrder` of the proposal with this ID, or -1. */
  #findPosition(id: bigint): number {
    const ring = this.#inOrder;
    let low = 0;
    let high = ring.size;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (ring.at(middle)!.id < id) low = middle + 1;
      else high = middle;
    }
    return ring.at(low)?.id === id ? low : -1;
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
      if (!pending.reply.isSettled) this.#outOfOrder.set(pending.id, pending);
    }
  }

  #timeOut(pending: PendingProposal): void {
    if (pending.reply.isSettled) return;
    this.#failedTotal += 1;
    const startMs = pending.deadlineMs - this.#options.timeoutMs;
    this.settle(pending, undefined, this.#options.timeoutError(startMs));
  }
}
