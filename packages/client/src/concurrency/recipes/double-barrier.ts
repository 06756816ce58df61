import {
  type Bytes,
  compare,
  deleteOp,
  EtcdError,
  EtcdErrors,
  getOp,
  GrpcCode,
  type KeyValue,
  prefixRange,
  putOp,
  queuePrefix,
  RangeRequest_SortOrder,
  RangeRequest_SortTarget,
  toText,
  type TxnRequest,
} from "@kvorum/proto";
import type { KeyspaceClient } from "../../rpc/keyspace-client.ts";
import type { CallScope } from "../../transport/call-scope.ts";
import { joinKey } from "../keys.ts";
import { QueueWaiter } from "../queue-waiter.ts";
import { retryTransient } from "../retry.ts";
import type { Session } from "../session.ts";
import { waitForChange, waitForDeletes, type WaitOptions } from "../wait.ts";

/** The barrier at one revision, as a process that enters finds it. */
interface BarrierState {
  /** The keys of those who have entered and not left, the oldest first. */
  readonly entered: readonly KeyValue[];
  /** When the barrier was last complete; 0: never, or all have left since. */
  readonly completeAt: number;
  /** When the last one of those came who were complete then. Whoever came later was too late. */
  readonly lastArrival: number;
  readonly revision: number;
}

/**
 * Lets `count` sessions begin together, and end together: `enter` waits until all have entered, `leave` until
 * all have left. Go's `recipe.DoubleBarrier` takes part by the same keys: `<name>/waiters/…` for each session,
 * and `<name>/ready`, which the last one to enter writes. Its value, which Go leaves empty, is the revision at which
 * that one came.
 *
 * A session that ends counts as one that has left, so nobody waits for a dead process for longer than its
 * lease. The name can be used again when all have left.
 */
export class DoubleBarrier {
  readonly #client: KeyspaceClient;
  readonly #waiter: QueueWaiter;
  readonly #ready: Uint8Array;
  readonly #name: Bytes;
  readonly #count: number;
  /** Set while this session is inside: since when its key exists, and since when the barrier is complete. */
  #entry: { readonly createRevision: number; readonly completeAt: number } | undefined;

  constructor(session: Session, name: Bytes, count: number) {
    if (!Number.isSafeInteger(count) || count < 1) {
      throw new RangeError(`double barrier count must be a positive integer, got ${count}`);
    }
    this.#client = session.client;
    this.#waiter = new QueueWaiter(session, joinKey(queuePrefix(name), "waiters"));
    this.#ready = joinKey(queuePrefix(name), "ready");
    this.#name = name;
    this.#count = count;
  }

  /**
   * Resolves when `count` sessions have entered. Throws when that many are inside already, and like
   * `Mutex.lock`. After an error the session is not inside.
   */
  enter(options: WaitOptions = {}): Promise<void> {
    return this.#waiter.attempt(options, async (scope) => {
      const { createRevision } = await this.#waiter.enter(new Uint8Array(), scope);
      const completeAt = await this.#waitUntilComplete(createRevision, scope);
      this.#entry = { createRevision, completeAt };
    });
  }

  /**
   * Leaves, and resolves when all others have left too. Does nothing when the session is not inside. If the
   * caller's limits end the wait, the session has left nevertheless.
   */
  async leave(options: WaitOptions = {}): Promise<void> {
    if (this.#entry === undefined) return;
    const { createRevision, completeAt } = this.#entry;
    this.#entry = undefined;
    await this.#waiter.attempt(options, async (scope) => {
      await retryTransient(scope, () => this.#waiter.leave(createRevision, scope));
      // Whoever enters again meanwhile has a younger key, and is not waited for.
      await waitForDeletes(this.#client, this.#waiter.prefix, completeAt, scope);
      await retryTransient(scope, (call) => this.#client.kv.txn(this.#cleanUp(completeAt), call));
    });
  }

  /** Resolves to the revision at which the barrier was complete. */
  async #waitUntilComplete(createRevision: number, scope: CallScope): Promise<number> {
    for (;;) {
      scope.throwIfDone();
      const { entered, completeAt, lastArrival, revision } = await this.#readState(scope);
      const before = entered.findIndex((kv) => kv.createRevision === createRevision);
      if (before < 0) throw EtcdError.from(EtcdErrors.sessionExpired);
      if (createRevision <= lastArrival) return completeAt;
      // The others are complete without this session, and have not all left.
      if ((entered[0]?.createRevision ?? 0) <= lastArrival) throw this.#tooMany();
      if (before === this.#count - 1) {
        // The next look finds it complete.
        await this.#complete(createRevision, completeAt, scope);
        continue;
      }
      // If there are too many, but not complete, one of them has died. This session then takes its place.
      const isFull = before >= this.#count;
      const range = isFull ? prefixRange(queuePrefix(this.#name)) : { key: this.#ready };
      await waitForChange(this.#client, [{ ...range, startRevision: revision + 1 }], scope);
    }
  }

  async #readState(scope: CallScope): Promise<BarrierState> {
    const oldestFirst = {
      sortTarget: RangeRequest_SortTarget.CREATE,
      sortOrder: RangeRequest_SortOrder.ASCEND,
    };
    const waiters = getOp(prefixRange(this.#waiter.prefix), { keysOnly: true, ...oldestFirst });
    const request = { success: [waiters, getOp(this.#ready)] };
    const { responses, header } = await retryTransient(scope, (options) =>
      this.#client.kv.txn(request, options),
    );
    const [entered = [], [ready] = []] = responses.map(
      ({ responseRange }) => responseRange?.kvs ?? [],
    );
    const completeAt = ready?.modRevision ?? 0;
    const lastArrival =
      Number(toText(ready?.value)) || this.#estimateLastArrival(entered, completeAt);
    return { entered, completeAt, lastArrival, revision: header?.revision ?? 0 };
  }

  /** Go's processes do not say who was the last one. Once somebody has left, this takes a later one for it. */
  #estimateLastArrival(entered: readonly KeyValue[], completeAt: number): number {
    const early = entered.filter(({ createRevision }) => createRevision < completeAt);
    return early.slice(0, this.#count).at(-1)?.createRevision ?? 0;
  }

  /**
   * Tells the others that all have entered, unless somebody has done so since `completeAt`. A member that processes
   * this late changes nothing, because this session has left by then.
   */
  async #complete(createRevision: number, completeAt: number, scope: CallScope): Promise<void> {
    const request = {
      compare: [
        this.#waiter.isHeld(createRevision),
        compare(this.#ready, "modRevision", "=", completeAt),
      ],
      success: [putOp(this.#ready, String(createRevision))],
    };
    await retryTransient(scope, (call) => this.#client.kv.txn(request, call));
  }

  /** Deletes what told that all had entered, unless it tells so of the next ones. */
  #cleanUp(completeAt: number): Partial<TxnRequest> {
    return {
      compare: [compare(this.#ready, "modRevision", "=", completeAt)],
      success: [deleteOp(this.#ready)],
    };
  }

  #tooMany(): EtcdError {
    const text = `the double barrier is in use: ${this.#count} have entered and not all have left`;
    return new EtcdError(GrpcCode.FailedPrecondition, text);
  }
}
