/**
 * The queue in which calls of the Lock and Election services wait for each other, and for clients that
 * queue on their own. Each waiter has a key in the queue and watches the key before it. The order of the
 * queue is kept in the store alone; this process keeps nothing but the calls.
 *
 * A call that fails (its client went away, its time was up, the server stops) deletes its key, so that
 * nobody waits for it.
 */
import {
  enterQueue,
  EtcdError,
  EtcdErrors,
  type EtcdStatus,
  LeaseGrantRequest,
  leaveQueue,
  queueBefore,
  type QueueEntry,
  queueKey,
  queuePrefix,
  RangeRequest,
  RequestOp,
  type ResponseHeader,
  updateInQueue,
  toQueueEntry,
  TxnRequest,
  WatchCreateRequest_FilterType,
} from "@kvorum/proto";
import type { Later } from "../../lib/reply.ts";
import type { MemberPort } from "../../member/ports.ts";
import { watchKeys } from "./watch-keys.ts";

/** TTL of a lease that the server grants for a call without one. Only the client can keep it alive. */
const LEASE_TTL_SECONDS = 60;

export interface PlaceRequest {
  readonly name: Uint8Array;
  /** 0 if the server is to grant one. */
  readonly lease: bigint;
  /** The value of the key; undefined if it does not matter. */
  readonly value?: Uint8Array | undefined;
}

/** A key at the head of its queue. */
export interface Held {
  readonly name: Uint8Array;
  readonly key: Uint8Array;
  readonly lease: bigint;
  readonly entry: QueueEntry;
  /** Header of the response that showed the key at the head. */
  readonly header: ResponseHeader | undefined;
}

interface Place {
  readonly prefix: Uint8Array;
  readonly key: Uint8Array;
  readonly lease: bigint;
}

export class Queue {
  readonly #member: MemberPort;
  readonly #lost: EtcdStatus;

  /**
   * `lost` is the error for a call whose key is deleted before its turn, for example because its lease has
   * expired.
   */
  constructor(member: MemberPort, lost: EtcdStatus) {
    this.#member = member;
    this.#lost = lost;
  }

  /**
   * Resolves when the lease's key is the oldest of the queue. A key that is already there keeps its place.
   * Rejects with an `EtcdError`, also after an abort. The lease then has no key in the queue, unless the
   * key was at the head before or could not be deleted.
   */
  hold({ name, lease, value }: PlaceRequest, signal: AbortSignal): Promise<Held> {
    // Copy the bytes: they refer to the memory of the whole request, and the wait may be long.
    const own = { name: Buffer.from(name), lease, value: value && Buffer.from(value) };
    return lease === 0n ? this.#takeWithLease(own, signal) : this.#take(own, signal);
  }

  async #takeWithLease(wanted: PlaceRequest, signal: AbortSignal): Promise<Held> {
    const request = LeaseGrantRequest.create({ TTL: LEASE_TTL_SECONDS });
    const { ID: lease } = await this.#member.leaseGrant(request);
    try {
      return await this.#take({ ...wanted, lease }, signal);
    } catch (error) {
      await settled(this.#member.leaseRevoke({ ID: lease }));
      throw error;
    }
  }

  async #take(wanted: PlaceRequest, signal: AbortSignal): Promise<Held> {
    const { name, lease, value } = wanted;
    const prefix = queuePrefix(name);
    const key = queueKey(prefix, lease);
    const place = { prefix, key, lease };
    const request = enterQueue(prefix, key, { value: value ?? "", lease });
    const entry = toQueueEntry(await this.#member.txn(request));
    try {
      if (value !== undefined) await this.#correct(place, entry, value);
      const header = await this.#waitForHead(place, entry, signal);
      return { name, key, lease, entry, header };
    } catch (error) {
      await settled(this.#member.txn(leaveQueue(key, entry.createRevision)));
      // The key belonged to an earlier call, which has deleted it. Clients that give up may call again at
      // once, so this call enters the queue anew.
      const wasOthers = entry.before !== undefined && this.#isLost(error);
      if (wasOthers && !signal.aborted) return this.#take(wanted, signal);
      throw error;
    }
  }

  #isLost(error: unknown): boolean {
    return error instanceof EtcdError && error.is(this.#lost);
  }

  /** Corrects the value of a key that was already there with another one. */
  async #correct({ key, lease }: Place, entry: QueueEntry, value: Uint8Array): Promise<void> {
    if (entry.before === undefined || Buffer.compare(entry.before.value, value) === 0) return;
    const request = updateInQueue(key, entry.createRevision, { value, lease });
    const { succeeded } = await this.#member.txn(request);
    if (!succeeded) throw EtcdError.from(this.#lost);
  }

  async #waitForHead(
    place: Place,
    entry: QueueEntry,
    signal: AbortSignal,
  ): Promise<ResponseHeader | undefined> {
    // The key was at the head before this call, and stays there even if the call is aborted.
    if (entry.isHead && entry.before !== undefined) return entry.header;
    const header = entry.isHead ? entry.header : await this.#untilHead(place, entry, signal);
    if (signal.aborted) throw EtcdError.from(EtcdErrors.contextCanceled);
    return header;
  }

  /**
   * Each read is linearizable. Otherwise a member that is cut off could see its key at the head of the
   * queue long after the others have deleted it.
   */
  async #untilHead(
    { prefix, key }: Place,
    { createRevision }: QueueEntry,
    signal: AbortSignal,
  ): Promise<ResponseHeader | undefined> {
    const ranges = [RangeRequest.create({ key }), queueBefore(prefix, createRevision)];
    const success = ranges.map((requestRange) => RequestOp.create({ requestRange }));
    while (!signal.aborted) {
      const { header, responses } = await this.#member.txn(TxnRequest.create({ success }));
      const [own, before] = responses.map(({ responseRange }) => responseRange?.kvs[0]);
      if (own?.createRevision !== createRevision) throw EtcdError.from(this.#lost);
      if (before === undefined) return header;
      await this.#untilOneIsDeleted([key, before.key], (header?.revision ?? 0) + 1, signal);
    }
    return undefined;
  }

  /** Resolves when the queue must be read again. */
  async #untilOneIsDeleted(
    keys: readonly Uint8Array[],
    startRevision: number,
    signal: AbortSignal,
  ): Promise<void> {
    const filters = [WatchCreateRequest_FilterType.NOPUT];
    const watchers = keys.map((key) => ({ key, startRevision, filters }));
    const events = watchKeys(this.#member, watchers, signal);
    await events.next();
    await events.return();
  }
}

/** Ignores a failure, because the keys are deleted when their lease expires. */
async function settled(cleaning: Later<unknown>): Promise<void> {
  try {
    await cleaning;
  } catch {
    return;
  }
}
