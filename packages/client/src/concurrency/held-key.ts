import {
  Backoff,
  classifyError,
  type Compare,
  EtcdError,
  EtcdErrors,
  type Event,
  Event_EventType,
  isError,
  isInQueue,
  type KeyValue,
  type ResponseHeader,
} from "@kvorum/proto";
import { retryThroughOutage } from "../rpc/retry.ts";
import type { CallScope } from "../transport/call-scope.ts";
import type { CallOptions } from "../transport/options.ts";
import { Lifetime } from "./lifetime.ts";
import type { Session } from "./session.ts";
import { waitForChange } from "./wait.ts";
import { recipeError } from "./recipe-error.ts";

/** A key that is held for less than this needs no watch. A later watch misses nothing, because it starts at a revision. */
const WATCH_DELAY_MS = 20;
const RETRY_INITIAL_MS = 500;
const RETRY_MS_MAX = 5000;

/** No key has this create revision, so a condition on it is false. */
export const NOT_HELD = -1;

/** Protects a resource from a holder that has lost its lock or leadership without knowing it yet. */
export interface Fence {
  /**
   * The fencing token, which is the create revision of the holder's key. It is higher than that of every earlier exclusive
   * holder, so a resource can reject a token below the highest that it has seen.
   */
  readonly token: number;
  /** Returns the transaction conditions that are true for as long as the key is held. */
  readonly isOwner: () => Compare[];
}

/** The errors that work has thrown after it lost its key. They reach the application unchanged. */
const thrownAfterLoss = new WeakSet<Error>();

/**
 * Reports whether a recipe has failed because it lost its session or its key. That includes any error that the work has
 * thrown after the loss, such as the `AbortError` of a call that got its signal.
 */
export function isSessionLost(error: unknown): boolean {
  return classifyError(error) === "sessionLost" || (isError(error) && thrownAfterLoss.has(error));
}

export interface HeldKeyOptions {
  readonly key: Uint8Array;
  readonly createRevision: number;
  /** The header of a response that has shown the key to be held. */
  readonly header?: ResponseHeader | undefined;
  /** Counts the key as lost if a put detaches it from the session's lease. */
  readonly needsLease?: boolean;
  readonly isMutex?: boolean;
  /** A restore can bring back older keys, and so put the holder back in the wait queue. */
  readonly isAtHead?: (options: CallOptions) => Promise<boolean>;
  /** The same as a transaction condition, if one can express it. */
  readonly headCondition?: Compare | undefined;
  /** Called if the key is lost while the session is alive. */
  readonly onLost?: () => void;
}

/**
 * The key through which a session holds a lock, a leadership, a membership or a claim. The session alone would notice a
 * revoked lease only at its next renewal, and a deleted key never.
 */
export class HeldKey {
  readonly createRevision: number;
  readonly fence: Fence;
  readonly lifetime: Lifetime;
  /** True if the cluster has shown the key to be lost, as opposed to a lease that may have expired. */
  wasDeleted = false;
  readonly #session: Session;
  readonly #options: HeldKeyOptions;
  readonly #scope: CallScope;
  #modRevision = 0;

  constructor(session: Session, options: HeldKeyOptions) {
    const { createRevision } = options;
    this.#session = session;
    this.#options = options;
    this.createRevision = createRevision;
    this.fence = { token: createRevision, isOwner: () => this.#conditions() };
    this.lifetime = new Lifetime(() => session.lifetime.reason);
    this.#scope = session.scope().fork(this.lifetime.ended);
    this.#scope.onEnd(() =>
      this.lifetime.end(this.lifetime.reason ?? EtcdError.from(EtcdErrors.contextCanceled)),
    );
    void this.#watch();
  }

  /** Returns the signal of `held`, or an aborted one if nothing is held. */
  static signalOf(held: HeldKey | undefined, isMutex = false): AbortSignal {
    if (held !== undefined) return held.lifetime.signal;
    return AbortSignal.abort(recipeError(EtcdErrors.lockReleased, undefined, isMutex));
  }

  get isHeld(): boolean {
    return this.lifetime.reason === undefined;
  }

  /** Throws `sessionExpired` if the key was lost rather than released. */
  throwIfLost(): void {
    const cause = this.lifetime.reason;
    if (cause === undefined || cause.is(EtcdErrors.lockReleased)) return;
    if (cause.is(EtcdErrors.sessionExpired)) throw cause;
    throw recipeError(EtcdErrors.sessionExpired, cause, this.#options.isMutex);
  }

  /** Returns an error of the holder's work, and lets `isSessionLost` recognize it if the key was lost. */
  attribute(error: unknown): unknown {
    if (isError(error) && classifyError(this.lifetime.reason) === "sessionLost")
      thrownAfterLoss.add(error);
    return error;
  }

  /** Stops holding the key, but does not delete it. */
  release(): void {
    this.lifetime.end(
      this.lifetime.reason ??
        recipeError(EtcdErrors.lockReleased, undefined, this.#options.isMutex),
    );
  }

  lose(): void {
    if (!this.isHeld) return;
    const cause = new Error(
      "the key was deleted, its lease was revoked, or the cluster was restored",
    );
    this.wasDeleted = true;
    this.#options.onLost?.();
    this.lifetime.end(recipeError(EtcdErrors.sessionExpired, cause, this.#options.isMutex));
  }

  /** Reads the key, because the watch may not have reported its deletion yet. Resolves to the header of the read. */
  async verify(): Promise<ResponseHeader | undefined> {
    const modRevision = this.#modRevision;
    const { kvs, header } = await retryThroughOutage(this.#scope, (options) =>
      this.#session.client.kv.range({ key: this.#options.key }, options),
    );
    // A restore may have kept the key, but with a value that the holder has replaced since.
    if ((kvs[0]?.modRevision ?? 0) < modRevision) this.lose();
    else this.#accept(kvs[0]);
    return header;
  }

  /** A restore can bring back a key that is not held. */
  #conditions(): Compare[] {
    const { key, headCondition } = this.#options;
    const exists = isInQueue(key, this.lifetime.ended.aborted ? NOT_HELD : this.createRevision);
    return headCondition === undefined ? [exists] : [exists, headCondition];
  }

  #accept(kv: KeyValue | undefined): void {
    const isDetached = this.#options.needsLease === true && kv?.lease !== this.#session.leaseId;
    if (kv?.createRevision !== this.createRevision || isDetached) this.lose();
    else this.#modRevision = Math.max(this.#modRevision, kv.modRevision);
  }

  /** Never rejects: if the key cannot be read, the session still detects a lost lease. */
  async #watch(): Promise<void> {
    const scope = this.#scope;
    const { key, isAtHead } = this.#options;
    const backoff = new Backoff(RETRY_INITIAL_MS, RETRY_MS_MAX);
    const isRelevant = ({ type, kv }: Event): boolean => {
      this.#accept(type === Event_EventType.PUT ? kv : undefined);
      return false;
    };
    await scope.sleep(WATCH_DELAY_MS);
    for (let after = this.#options.header; !scope.isAborted; after = undefined) {
      try {
        if (after === undefined) {
          after = await this.verify();
          if (isAtHead !== undefined && !(await retryThroughOutage(scope, isAtHead))) this.lose();
        }
        await waitForChange(this.#session.client, { after, watches: [{ key }], isRelevant }, scope);
        backoff.reset();
      } catch {
        await scope.sleep(backoff.nextMs());
      }
    }
  }
}
