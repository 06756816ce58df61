import {
  type Bytes,
  compare,
  deleteOp,
  EtcdError,
  EtcdErrors,
  getOp,
  GrpcCode,
  isInQueue,
  type KeyValue,
  prefixRange,
  putOp,
  queuePrefix,
  RangeRequest_SortOrder,
  RangeRequest_SortTarget,
  type ResponseHeader,
  toText,
  type TxnRequest,
} from "@kvorum/proto";
import type { KeyspaceClient } from "../../rpc/keyspace-client.ts";
import type { CallScope } from "../../transport/call-scope.ts";
import { checkName, checkWaitOptions } from "../check-recipe.ts";
import { HeldKey } from "../held-key.ts";
import { joinKey } from "../keys.ts";
import { QueueWaiter } from "../queue-waiter.ts";
import { retryThroughOutage } from "../../rpc/retry.ts";
import { checkSession, type Session } from "../session.ts";
import { type Change, type WaitOptions, waitUntil } from "../wait.ts";
import { recipeError } from "../recipe-error.ts";

/** The state of the barrier at one revision. */
interface BarrierState {
  /** The keys of the sessions that have entered and not left, oldest first. */
  readonly entered: readonly KeyValue[];
  /** The revision at which the barrier last filled up; 0 if it never has, or if all participants have left since. */
  readonly filledRevision: number;
  /** The create revision of the participant that filled the barrier. Later arrivals are not part of this round. */
  readonly lastArrivalRevision: number;
  readonly header: ResponseHeader | undefined;
}

/**
 * Synchronizes the start and the end of a computation among `count` sessions: `enter` waits until all have
 * entered, and `leave` until all have left. It uses the same keys as Go's `recipe.DoubleBarrier`:
 * `<name>/waiters/…` for each session, and `<name>/ready`, which the last session to enter writes. The value of
 * `ready`, which Go leaves empty, is the create revision of that session's key.
 *
 * An expired session counts as having left, so a crashed process blocks the others for at most its TTL. The
 * name can be reused after all sessions have left.
 */
export class DoubleBarrier {
  readonly #session: Session;
  readonly #client: KeyspaceClient;
  readonly #waiter: QueueWaiter;
  readonly #ready: Uint8Array;
  readonly #name: Bytes;
  readonly #count: number;
  /** The revision at which the barrier filled up. Set from `enter` until `leave` has succeeded. */
  #filledRevision: number | undefined;

  constructor(session: Session, name: Bytes, count: number) {
    if (!Number.isSafeInteger(count) || count < 1) {
      throw new RangeError(`double barrier count must be a positive integer, got ${count}`);
    }
    checkName(name);
    this.#session = checkSession(session);
    this.#client = session.client;
    this.#waiter = new QueueWaiter(session, joinKey(queuePrefix(name), "waiters"));
    this.#ready = joinKey(queuePrefix(name), "ready");
    this.#name = name;
    this.#count = count;
  }

  /** Aborts when the session, which has entered, leaves or loses its key. */
  get signal(): AbortSignal {
    return HeldKey.signalOf(this.#waiter.acquired);
  }

  /**
   * Resolves when `count` sessions have entered. Throws if the barrier is already full; other errors are those of
   * `Mutex.lock`. After an error the session has not entered.
   */
  enter(options: WaitOptions = {}): Promise<void> {
    return this.#waiter.attempt(options, async (scope) => {
      const { createRevision } = await this.#waiter.enter(new Uint8Array(), scope);
      const { filledRevision, header } = await this.#waitUntilFull(createRevision, scope);
      this.#filledRevision = filledRevision;
      this.#waiter.hold(createRevision, header, false);
    });
  }

  /**
   * Leaves, and resolves when all others have left too. Does nothing if the session has not entered. The session has
   * left even if the wait times out or is aborted, and another `leave` waits again.
   */
  async leave(options: WaitOptions = {}): Promise<void> {
    checkWaitOptions(options);
    const filledRevision = this.#filledRevision;
    if (filledRevision === undefined) return;
    const { timeoutMs = 0 } = options;
    const deadline = this.#client.scope(options);
    await this.#waiter.release({ ...options, timeoutMs });
    await this.#session.run(deadline.callOptions(), async (scope) => {
      // A session that re-enters meanwhile has a newer key, so it does not block this wait.
      await waitUntil(
        this.#client,
        scope,
        async (callOptions) =>
          (await this.#waiter.findBlockers(filledRevision, callOptions)) ?? { result: undefined },
      );
      await retryThroughOutage(scope, (callOptions) =>
        this.#client.kv.txn(this.#cleanupTxn(filledRevision), callOptions),
      );
    });
    if (this.#filledRevision === filledRevision) this.#filledRevision = undefined;
  }

  /** Leaves without waiting for the others. Waits only a few seconds for the cluster, and never rejects. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.#waiter.dispose();
  }

  #waitUntilFull(createRevision: number, scope: CallScope): Promise<BarrierState> {
    const check = async (): Promise<{ result: BarrierState } | Change> => {
      const state = await this.#readState(scope);
      const { entered, filledRevision, lastArrivalRevision } = state;
      const position = entered.findIndex((kv) => kv.createRevision === createRevision);
      if (position < 0) throw recipeError(EtcdErrors.sessionExpired);
      if (createRevision <= lastArrivalRevision) return { result: state };
      // The barrier filled up without this session, and that round has not finished.
      if ((entered[0]?.createRevision ?? 0) <= lastArrivalRevision) throw this.#barrierFullError();
      if (position === this.#count - 1) {
        // The next read finds the barrier full.
        await this.#markFull(createRevision, filledRevision, scope);
        return check();
      }
      // If at least `count` waiters are ahead but the barrier has not filled up, one of them may have crashed. Watch
      // all keys, so that this session can take its place.
      const isFull = position >= this.#count;
      const range = isFull ? prefixRange(queuePrefix(this.#name)) : { key: this.#ready };
      return { after: state.header, watches: [range] };
    };
    return waitUntil(this.#client, scope, check);
  }

  async #readState(scope: CallScope): Promise<BarrierState> {
    const oldestFirst = {
      sortTarget: RangeRequest_SortTarget.CREATE,
      sortOrder: RangeRequest_SortOrder.ASCEND,
    };
    const waiters = getOp(prefixRange(this.#waiter.prefix), { keysOnly: true, ...oldestFirst });
    const request = { success: [waiters, getOp(this.#ready)] };
    const { responses, header } = await retryThroughOutage(scope, (options) =>
      this.#client.kv.txn(request, options),
    );
    this.#waiter.checkHistory(header);
    const [entered = [], [ready] = []] = responses.map(
      ({ responseRange }) => responseRange?.kvs ?? [],
    );
    const filledRevision = ready?.modRevision ?? 0;
    const lastArrivalRevision =
      Number(toText(ready?.value)) || this.#estimateLastArrival(entered, filledRevision);
    return { entered, filledRevision, lastArrivalRevision, header };
  }

  /**
   * Go clients do not record the last arrival, so it is estimated. The estimate can be too late once a participant has
   * left.
   */
  #estimateLastArrival(entered: readonly KeyValue[], filledRevision: number): number {
    const early = entered.filter(({ createRevision }) => createRevision < filledRevision);
    return early.slice(0, this.#count).at(-1)?.createRevision ?? 0;
  }

  /**
   * Writes the `ready` key, unless it has changed since `filledRevision`. A request that is applied late has no effect,
   * because this session's key is gone by then.
   */
  async #markFull(createRevision: number, filledRevision: number, scope: CallScope): Promise<void> {
    const request = {
      compare: [
        isInQueue(this.#waiter.key, createRevision),
        compare(this.#ready, "modRevision", "=", filledRevision),
      ],
      success: [putOp(this.#ready, String(createRevision))],
    };
    await retryThroughOutage(scope, (callOptions) => this.#client.kv.txn(request, callOptions));
  }

  /** Returns a transaction that deletes the `ready` key, unless it already belongs to the next round. */
  #cleanupTxn(filledRevision: number): Partial<TxnRequest> {
    return {
      compare: [compare(this.#ready, "modRevision", "=", filledRevision)],
      success: [deleteOp(this.#ready)],
    };
  }

  #barrierFullError(): EtcdError {
    const text = `the double barrier is in use: ${this.#count} have entered and not all have left`;
    return new EtcdError(GrpcCode.FailedPrecondition, text);
  }
}
