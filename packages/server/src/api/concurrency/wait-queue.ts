/**
 * The wait queue behind the Lock and Election services, shared with clients that implement the same recipe
 * themselves. Each waiter has a key in the queue and watches its predecessor. The queue order lives only in
 * the store; this process tracks only the pending calls.
 *
 * A call that fails (client disconnect, deadline, server shutdown) deletes its key so that it does not block
 * other waiters.
 */
import {
  compare,
  enterQueue,
  EtcdError,
  EtcdErrors,
  type EtcdStatus,
  LeaseGrantRequest,
  leaveQueue,
  prefixRange,
  queueBefore,
  type QueueEntry,
  queueKey,
  queuePrefix,
  RangeRequest,
  RequestOp,
  type ResponseHeader,
  toQueueEntry,
  txnOp,
  TxnRequest,
  unpooled,
  updateInQueue,
  WatchCreateRequest_FilterType,
} from "@kvorum/proto";
import { CALL_CANCELED } from "../../base/lib/call-state.ts";
import type { AsyncResult } from "../../base/lib/reply.ts";
import type { MemberInterface } from "../../member/interfaces.ts";
import { watchKeys } from "./watch-keys.ts";

/** TTL of the lease granted for a call that has none. Only the client can keep it alive. */
const LEASE_TTL_SECONDS = 60;
/** A forgotten acquisition costs only one write if its call is repeated. */
const ACQUIRED_MAX = 4096;

export interface AcquireRequest {
  readonly name: Uint8Array;
  /** 0 to have the server grant a lease. */
  readonly lease: bigint;
  /** The key's value, or undefined if the value is irrelevant. */
  readonly value?: Uint8Array | undefined;
}

/** A key at the head of its queue. */
export interface HeldKey {
  readonly name: Uint8Array;
  readonly key: Uint8Array;
  readonly lease: bigint;
  readonly entry: QueueEntry;
  /** The header of the response that showed the key at the head. */
  readonly header: ResponseHeader | undefined;
}

interface Waiter {
  readonly prefix: Uint8Array;
  readonly key: Uint8Array;
  readonly lease: bigint;
  /** True once another call is known to have used the key, whose cleanup may delete it. */
  isShared: boolean;
}

const CLEANUP = { isCanceled: false, isCleanup: true };

export class WaitQueue {
  readonly #member: MemberInterface;
  readonly #lostError: EtcdStatus;
  readonly #acquired: Set<number>;

  /**
   * `lostError` is thrown if a call's key is deleted before it reaches the head, for example on lease expiry.
   * `acquired`, which all calls of a service share, has the create revisions of the keys that it recently returned.
   */
  constructor(member: MemberInterface, lostError: EtcdStatus, acquired: Set<number> = new Set()) {
    this.#member = member;
    this.#lostError = lostError;
    this.#acquired = acquired;
  }

  /**
   * Resolves when the lease's key is the oldest in the queue. An existing key keeps its position. Rejects
   * with an `EtcdError`, including on abort. The key is then removed from the queue, unless another call may
   * hold the lock with it or the deletion fails.
   */
  acquire({ name, lease, value }: AcquireRequest, signal: AbortSignal): Promise<HeldKey> {
    // Copy the bytes, because they would pin the whole request buffer during a potentially long wait.
    const current = { name: unpooled(name), lease, value: value && unpooled(value) };
    return lease === 0n
      ? this.#acquireWithNewLease(current, signal)
      : this.#acquire(current, signal);
  }

  async #acquireWithNewLease(params: AcquireRequest, signal: AbortSignal): Promise<HeldKey> {
    const request = LeaseGrantRequest.create({ TTL: LEASE_TTL_SECONDS });
    const { ID: lease } = await this.#member.leaseGrant(request);
    try {
      return await this.#acquire({ ...params, lease }, signal);
    } catch (error) {
      await ignoreFailure(this.#member.withCall(CLEANUP).leaseRevoke({ ID: lease }));
      throw error;
    }
  }

  async #acquire(params: AcquireRequest, signal: AbortSignal): Promise<HeldKey> {
    const { name, lease, value } = params;
    const prefix = queuePrefix(name);
    const key = queueKey(prefix, lease);
    const request = enterQueue(prefix, key, { value: value ?? "", lease });
    const entry = toQueueEntry(await this.#member.txn(request));
    const waiter = { prefix, key, lease, isShared: entry.existing !== undefined };
    let isWaiting = false;
    try {
      await this.#shareKey(waiter, entry, value);
      isWaiting = true;
      const header = await this.#waitForHead(waiter, entry, signal);
      if (this.#acquired.size >= ACQUIRED_MAX) this.#acquired.clear();
      this.#acquired.add(entry.createRevision);
      return { name, key, lease, entry, header };
    } catch (error) {
      // A call that could not mark the key as shared leaves it to its creator, which would take its deletion for an expiry.
      if (isWaiting) await ignoreFailure(this.#leave(waiter, entry));
      // A client that cancels a call and repeats it has two calls with one key. A stalled member can deliver the canceled
      // one last, so either may have created the key. Its cleanup has deleted the key, so enqueue this call again.
      const wasSharedKey = waiter.isShared && this.#isLostError(error);
      if (!wasSharedKey || signal.aborted) throw error;
      return this.#acquire(params, signal).catch((next: unknown) => {
        // The key has expired with its lease after all.
        throw next instanceof EtcdError && next.is(EtcdErrors.leaseNotFound) ? error : next;
      });
    }
  }

  /**
   * Deletes the key of a failed call. This member may be late, and the client may have repeated its call on another
   * one and acquired the lock with the same key. The head of the queue is therefore deleted only if this call created
   * it and no other has shared it. etcd members share a key without rewriting it, so a deletion that has to wait
   * for a leader always spares the head.
   */
  async #leave({ prefix, key }: Waiter, { createRevision, existing }: QueueEntry): Promise<void> {
    const member = this.#member;
    const isHead = compare(prefixRange(prefix), "createRevision", ">", createRevision - 1);
    const isShared = compare(key, "version", ">", 1);
    const failure = [txnOp(leaveQueue(key, createRevision))];
    const mayBeHeld = existing === undefined ? [isShared, isHead] : [isHead];
    const { raftTerm } = member.headerFields();
    const untilLeaderChange = {
      isCleanup: true,
      get isCanceled(): boolean {
        return member.leaderId === 0n || member.headerFields().raftTerm !== raftTerm;
      },
    };
    try {
      await member
        .withCall(untilLeaderChange)
        .txn(TxnRequest.create({ compare: mayBeHeld, failure }));
    } catch (error) {
      if (error !== CALL_CANCELED) throw error;
      await member.withCall(CLEANUP).txn(TxnRequest.create({ compare: [isHead], failure }));
    }
  }

  #isLostError(error: unknown): boolean {
    return error instanceof EtcdError && error.is(this.#lostError);
  }

  /** Rewrites a preexisting key if its value differs, or if its version does not yet show `#leave` that it is shared. */
  async #shareKey(
    { key, lease }: Waiter,
    { existing, createRevision }: QueueEntry,
    newValue: Uint8Array | undefined,
  ): Promise<void> {
    if (existing === undefined) return;
    const value = newValue ?? existing.value;
    // No cleanup can delete a key that was already returned, so a holder repeats its call without a write, as in etcd.
    const isSafe = existing.version > 1 || this.#acquired.has(createRevision);
    if (isSafe && Buffer.compare(existing.value, value) === 0) return;
    const request = updateInQueue(key, createRevision, { value, lease });
    const { succeeded } = await this.#member.txn(request);
    if (!succeeded) throw EtcdError.from(this.#lostError);
  }

  async #waitForHead(
    waiter: Waiter,
    entry: QueueEntry,
    signal: AbortSignal,
  ): Promise<ResponseHeader | undefined> {
    // The key was already at the head before this call, so it stays even if the call is aborted.
    if (entry.isHead && entry.existing !== undefined) return entry.header;
    const header = entry.isHead ? entry.header : await this.#watchForHead(waiter, entry, signal);
    if (signal.aborted) throw EtcdError.from(EtcdErrors.contextCanceled);
    return header;
  }

  /**
   * Reads are linearizable. Otherwise a partitioned member could see its key at the head of the queue long
   * after the rest of the cluster had deleted it.
   */
  async #watchForHead(
    waiter: Waiter,
    { createRevision }: QueueEntry,
    signal: AbortSignal,
  ): Promise<ResponseHeader | undefined> {
    const { prefix, key } = waiter;
    const ranges = [RangeRequest.create({ key }), queueBefore(prefix, createRevision)];
    const success = ranges.map((requestRange) => RequestOp.create({ requestRange }));
    while (!signal.aborted) {
      const { header, responses } = await this.#member.txn(TxnRequest.create({ success }));
      const [current, before] = responses.map(({ responseRange }) => responseRange?.kvs[0]);
      // A restore gives the key a new position, which the call takes over like that of a shared key.
      const restoredAt = this.#member.headerFields().restorePoint?.revision ?? 0;
      waiter.isShared ||=
        createRevision < restoredAt && (current?.createRevision ?? 0) > restoredAt;
      if (current?.createRevision !== createRevision) throw EtcdError.from(this.#lostError);
      if (before === undefined) return header;
      waiter.isShared ||= current.version > 1;
      await this.#waitForDeletion(waiter, before.key, (header?.revision ?? 0) + 1, signal);
    }
    return undefined;
  }

  /** Resolves when the waiter's key or its predecessor is deleted, `startRevision` is compacted, or the call is aborted. */
  async #waitForDeletion(
    waiter: Waiter,
    predecessor: Uint8Array,
    startRevision: number,
    signal: AbortSignal,
  ): Promise<void> {
    const filters = [WatchCreateRequest_FilterType.NOPUT];
    const watchers = [
      { key: waiter.key, startRevision, filters, prevKv: true },
      { key: predecessor, startRevision, filters },
    ];
    for await (const { events } of watchKeys(this.#member, watchers, signal)) {
      waiter.isShared ||= events.some(({ prevKv }) => (prevKv?.version ?? 0) > 1);
      return;
    }
  }
}

/** Ignores cleanup failures, because the keys are deleted anyway when their lease expires. */
async function ignoreFailure(cleanup: AsyncResult<unknown>): Promise<void> {
  try {
    await cleanup;
  } catch {
    return;
  }
}
