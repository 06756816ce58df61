import {
  type Bytes,
  compare,
  type Compare,
  deleteOp,
  EtcdError,
  EtcdErrors,
  keyMissing,
  keyRange,
  type KeyValue,
  prefixRange,
  putOp,
  RangeRequest_SortOrder,
  toText,
  type TxnRequest,
  WatchCreateRequest_FilterType,
} from "@kvorum/proto";
import type { KeyspaceClient } from "../../rpc/keyspace-client.ts";
import type { WatchOptions } from "../../rpc/watcher.ts";
import { CallScope } from "../../transport/call-scope.ts";
import { joinKey } from "../keys.ts";
import { LocalMutex } from "../local-mutex.ts";
import { retryTransient } from "../retry.ts";
import type { Session } from "../session.ts";
import { waitForChange, type WaitOptions } from "../wait.ts";
import { IdempotencyKey } from "./idempotency-key.ts";
import { QueueHead } from "./queue-head.ts";
import { PRIORITY_MAX, QueueKeys } from "./queue-keys.ts";

export interface AddOptions extends WaitOptions {
  /** 0 to 65535; lower numbers are dequeued first. Set it for all items of a queue or for none. */
  readonly priority?: number | undefined;
}

export type Work = (item: KeyValue, signal: AbortSignal) => Promise<void>;

/** Tries to claim an item. Resolves to undefined if another consumer claimed it first. */
type Claim<Claimed> = (item: KeyValue) => Promise<Claimed | undefined>;

/**
 * A distributed queue with multiple producers and consumers. Each item goes to one consumer, in FIFO or
 * priority order. It uses the same keys as Go's `recipe.Queue` and `recipe.PriorityQueue` (see queue-keys.ts).
 *
 * `take` is at-most-once: it removes the item before returning, so the item is lost if the consumer then
 * crashes. `process` is at-least-once: it removes the item after the work. Go clients ignore the claims of
 * `process` and may also take a claimed item.
 */
export class Queue {
  readonly #session: Session;
  readonly #keys: QueueKeys;
  readonly #head: QueueHead;
  readonly #mutex = new LocalMutex();

  constructor(session: Session, name: Bytes) {
    this.#session = session;
    this.#keys = new QueueKeys(name);
    this.#head = new QueueHead(session.client, this.#keys);
  }

  /**
   * Adds an item exactly once, even if a member fails during the call, and resolves to its key. After an error
   * it is unknown whether the item was added. The default timeout is the client's; with 0, the call retries
   * until the outcome is known.
   */
  async add(value: Bytes, { priority, ...waitOptions }: AddOptions = {}): Promise<Uint8Array> {
    checkPriority(priority);
    const timeoutMs = waitOptions.timeoutMs ?? this.#session.client.commandTimeoutMs;
    return withSessionScope(this.#session, { ...waitOptions, timeoutMs }, (scope) =>
      enqueue(this.#session, this.#keys, { value, priority }, scope),
    );
  }

  /**
   * Waits for an item, removes it and resolves to it. The timeout and the signal apply to the wait; an item
   * whose removal is in flight is still returned.
   */
  take(options: WaitOptions = {}): Promise<KeyValue> {
    return this.#waitAndClaim((item) => this.#remove(item), options);
  }

  /** Like `take`, but resolves to undefined when there is no item. */
  tryTake(options: WaitOptions = {}): Promise<KeyValue | undefined> {
    return this.#tryClaim((item) => this.#remove(item), options);
  }

  /**
   * Waits for an item, runs `work` with it, and then removes it. If `work` fails or the session expires, the
   * item keeps its position for the next consumer. `work` must stop when its signal aborts, which means that
   * the session has expired.
   */
  async process(work: Work, options: WaitOptions = {}): Promise<void> {
    const held = await this.#waitAndClaim((item) => this.#hold(item), options);
    await held.finish(work);
  }

  /** Like `process`, but resolves to false when there is no item. */
  async tryProcess(work: Work, options: WaitOptions = {}): Promise<boolean> {
    const held = await this.#tryClaim((item) => this.#hold(item), options);
    await held?.finish(work);
    return held !== undefined;
  }

  /** Local callers are serialized, because they would all compete for the same item. */
  #waitAndClaim<Claimed>(claim: Claim<Claimed>, options: WaitOptions): Promise<Claimed> {
    return withSessionScope(this.#session, options, (scope) =>
      this.#mutex.run(scope, async () => {
        for (;;) {
          const { claimed, revision } = await this.#claim(claim, scope);
          if (claimed !== undefined) return claimed;
          await waitForChange(this.#session.client, this.#watchesAfter(revision), scope);
        }
      }),
    );
  }

  /** Watches for new items and for released claims, which may make an item available again. */
  #watchesAfter(revision: number): WatchOptions[] {
    const startRevision = revision + 1;
    const { NODELETE, NOPUT } = WatchCreateRequest_FilterType;
    return [
      { ...prefixRange(this.#keys.itemPrefix), startRevision, filters: [NODELETE] },
      { ...prefixRange(this.#keys.claimPrefix), startRevision, filters: [NOPUT] },
    ];
  }

  #tryClaim<Claimed>(claim: Claim<Claimed>, options: WaitOptions): Promise<Claimed | undefined> {
    return withSessionScope(this.#session, options, async (scope) => {
      return (await this.#claim(claim, scope)).claimed;
    });
  }

  /** Claims the next item. If there is none, resolves to only the revision at which the queue was read. */
  async #claim<Claimed>(
    claim: Claim<Claimed>,
    scope: CallScope,
  ): Promise<{ readonly claimed?: Claimed; readonly revision: number }> {
    for (;;) {
      scope.throwIfDone();
      const { item, revision } = await this.#head.find(scope);
      if (item === undefined) return { revision };
      const claimed = await claim(item);
      if (claimed !== undefined) return { claimed, revision };
    }
  }

  /** Ignores the caller's timeout and signal, because an item that is removed after a timeout would be lost. */
  async #remove(item: KeyValue): Promise<KeyValue | undefined> {
    const idempotencyKey = new IdempotencyKey(this.#session, this.#keys.newIdempotencyKey());
    const removal = {
      compare: [unchangedGuard(item), keyMissing(this.#keys.claimKey(item.key))],
      success: [deleteOp(item.key)],
    };
    const isClaimed = await idempotencyKey.applyOnce(
      removal,
      new CallScope(undefined, this.#session.signal),
    );
    if (isClaimed) idempotencyKey.discard();
    return isClaimed ? item : undefined;
  }

  #hold(item: KeyValue): Promise<ClaimedItem | undefined> {
    return ClaimedItem.hold(this.#session, this.#keys, item);
  }
}

function checkPriority(priority: number | undefined): void {
  if (priority === undefined) return;
  if (!Number.isInteger(priority) || priority < 0 || priority > PRIORITY_MAX) {
    throw new RangeError(`priority must be an integer from 0 to ${PRIORITY_MAX}, got ${priority}`);
  }
}

/** An item that remains in the queue while a consumer processes it. If the consumer crashes, the next one gets it. */
class ClaimedItem {
  readonly #session: Session;
  readonly #item: KeyValue;
  readonly #idempotencyKey: IdempotencyKey;

  private constructor(session: Session, item: KeyValue, idempotencyKey: IdempotencyKey) {
    this.#session = session;
    this.#item = item;
    this.#idempotencyKey = idempotencyKey;
  }

  /** Resolves to undefined if another consumer claimed the item first. */
  static async hold(
    session: Session,
    keys: QueueKeys,
    item: KeyValue,
  ): Promise<ClaimedItem | undefined> {
    const idempotencyKey = new IdempotencyKey(session, keys.claimKey(item.key));
    const scope = new CallScope(undefined, session.signal);
    const isClaimed = await idempotencyKey.applyOnce({ compare: [unchangedGuard(item)] }, scope);
    return isClaimed ? new ClaimedItem(session, item, idempotencyKey) : undefined;
  }

  /** Runs `work` and then removes the item. If `work` fails, the item is released to other consumers. */
  async finish(work: Work): Promise<void> {
    const removal = { compare: [unchangedGuard(this.#item)], success: [deleteOp(this.#item.key)] };
    const claim = this.#idempotencyKey.toHeldKey();
    try {
      await work(this.#item, claim.signal);
      if (!claim.isHeld) throw EtcdError.from(EtcdErrors.sessionExpired);
      await withSessionScope(this.#session, {}, (scope) =>
        retryTransient(scope, (options) => this.#session.client.kv.txn(removal, options)),
      );
    } finally {
      claim.release();
      this.#idempotencyKey.release();
    }
  }
}

/**
 * Runs `work` in a scope with the caller's timeout and signal that also aborts when the session expires. Throws
 * `sessionExpired` in that case.
 */
async function withSessionScope<Result>(
  session: Session,
  { timeoutMs, signal }: WaitOptions,
  work: (scope: CallScope) => Promise<Result>,
): Promise<Result> {
  const scope = new CallScope(timeoutMs, signal, session.signal);
  try {
    scope.throwIfDone();
    return await work(scope);
  } catch (error) {
    if (!session.isAlive) throw EtcdError.from(EtcdErrors.sessionExpired, { cause: error });
    throw error;
  }
}

/** A condition that holds while the key has been neither deleted nor modified since it was read. */
function unchangedGuard({ key, modRevision }: KeyValue): Compare {
  return compare(key, "modRevision", "=", modRevision);
}

/** The key for a new item, with the conditions and extra operations of its transaction. */
interface Slot extends Pick<TxnRequest, "compare" | "success"> {
  readonly key: Uint8Array;
}

/** Adds an item exactly once. Resolves to its key. */
async function enqueue(
  session: Session,
  keys: QueueKeys,
  { value, priority }: { readonly value: Bytes; readonly priority: number | undefined },
  scope: CallScope,
): Promise<Uint8Array> {
  const idempotencyKey = new IdempotencyKey(session, keys.newIdempotencyKey());
  for (;;) {
    scope.throwIfDone();
    const slot: Slot =
      priority === undefined
        ? { key: keys.newItemKey(), compare: [], success: [] }
        : await nextPrioritySlot(session.client, keys, priority, scope);
    const request = {
      compare: [keyMissing(slot.key), ...slot.compare],
      success: [putOp(slot.key, value), ...slot.success],
    };
    // This fails if another client has already used the key or the sequence number.
    if (await idempotencyKey.applyOnce(request, scope)) {
      idempotencyKey.discard();
      return slot.key;
    }
  }
}

/** Returns the slot after the highest existing sequence number. */
async function nextPrioritySlot(
  client: KeyspaceClient,
  keys: QueueKeys,
  priority: number,
  scope: CallScope,
): Promise<Slot> {
  const prefix = keys.priorityPrefix(priority);
  const last = {
    ...keyRange(joinKey(prefix, "0"), joinKey(prefix, ":")), // ":" follows "9".
    sortOrder: RangeRequest_SortOrder.DESCEND,
    limit: 1,
    keysOnly: true,
  };
  const { kvs, header } = await retryTransient(scope, (options) => client.kv.range(last, options));
  const number = /^\d+/.exec(toText(kvs[0]?.key.subarray(prefix.length)))?.[0];
  const counter = keys.counterKey(priority);
  return {
    key: keys.priorityItemKey(priority, number === undefined ? 0n : BigInt(number) + 1n),
    compare: [compare(counter, "modRevision", "<", (header?.revision ?? 0) + 1)],
    success: [putOp(counter, "")],
  };
}
