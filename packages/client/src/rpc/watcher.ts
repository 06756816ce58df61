import {
  EtcdError,
  EtcdErrors,
  type Event,
  isTransient,
  KV,
  MEMORY_REFUSAL,
  type ResponseHeader,
  type WatchCreateRequest,
  type WatchInput,
  type WatchResponse,
} from "@kvorum/proto";
import { type CallScope, Canceler } from "../transport/call-scope.ts";
import type { Invoker } from "../failover/invoker.ts";
import type { CallOptions } from "../transport/options.ts";
import { parseCancelReason, toEtcdError } from "../transport/to-etcd-error.ts";
import { cancelable, type DisposableGenerator } from "./cancelable.ts";
import type { KeyPrefix } from "./key-prefix.ts";
import { RestoreDetector } from "./restore-detector.ts";
import { OUTAGE_ERRORS, RETRY_DELAY_MS } from "./retry.ts";
import { WatchPosition } from "./watch-position.ts";
import { checkWatchOptions, toWatchRequest } from "./watch-request.ts";
import { WatchStream } from "./watch-stream.ts";

/** The delay before a watch returns to a member that has had no room for it. */
const RESTART_DELAY_MS = 1000;
/** On a busy member, a token may expire again before its watch is created. */
const DENIALS_MAX = 8;

/** Options of a watch. Key, range and most other fields are those of the protocol. */
export type WatchOptions = WatchInput &
  Pick<CallOptions, "endpoint" | "hasLeader" | "signal"> & {
    /** The header of a read. The watch starts after its revision, and throws if the cluster was restored since. */
    readonly after?: ResponseHeader | undefined;
    /** @internal */
    readonly parent?: CallScope | undefined;
    /** Yields the `created` response of each resumption too. @internal */
    readonly reportsResume?: boolean | undefined;
  };

/**
 * The revision that the watch needs has been compacted, or was lost in a restore. Read the keys again. Only events from
 * `compactRevision` onward can be watched.
 */
export class WatchCompactedError extends EtcdError {
  override readonly name: string = "WatchCompactedError";
  readonly compactRevision: number;
  /** True if the cluster was restored, so that changes which the watch has delivered may be undone. */
  readonly isRestored: boolean;

  constructor(compactRevision: number, isRestored = false) {
    super(EtcdErrors.compacted.code, EtcdErrors.compacted.message);
    this.compactRevision = compactRevision;
    this.isRestored = isRestored;
  }
}

/**
 * A watch that survives broken streams. It resumes after the last delivered revision, on any endpoint, so that every
 * event is seen once and in order.
 *
 * The watch starts on the first `next()`. The first response has `created` set. Later responses carry events, always
 * for complete revisions, even with `fragment`. Progress notifications have no events. Iteration stops after `cancel()`
 * or an abort. It throws WatchCompactedError after a compaction or a restore, and EtcdError on any other failure.
 * Each watch has its own stream. A slow consumer applies backpressure to the server, and delays no other watch.
 */
export class Watcher implements AsyncIterable<WatchResponse> {
  readonly #invoker: Invoker;
  readonly #prefix: KeyPrefix;
  readonly #options: WatchOptions;
  readonly #position: WatchPosition;
  readonly #canceled = new Canceler();
  readonly #restores: RestoreDetector;
  readonly #scope: CallScope;
  readonly #responses: AsyncGenerator<WatchResponse, void, void>;
  readonly #request: WatchCreateRequest;
  readonly #stream: WatchStream;
  readonly #advanceListeners = new Set<() => void>();
  #isRestored = false;
  #wasCreated = false;
  #denials = 0;
  /** The error of the last cancellation after which the watch can continue. */
  #temporaryError: EtcdError | undefined;

  /** @internal */
  constructor(invoker: Invoker, prefix: KeyPrefix, options: WatchOptions) {
    checkWatchOptions(options);
    this.#invoker = invoker;
    this.#prefix = prefix;
    this.#options = options;
    const { after, startRevision = after ? after.revision + 1 : 0, signal, parent } = options;
    this.#request = toWatchRequest({ ...options, startRevision }, prefix);
    const origin =
      options.endpoint === undefined ? invoker.findOrigin(startRevision - 1) : undefined;
    this.#restores = new RestoreDetector(after ?? (origin && { ...origin, raftTerm: 0 }));
    this.#position = new WatchPosition(this.#request.startRevision);
    this.#scope = invoker.scope({ signal, parent }).fork(this.#canceled);
    this.#stream = new WatchStream(invoker, options, {
      resume: () => ({ ...this.#request, startRevision: this.#position.resume() }),
      errorOf: (response) => this.#errorOf(response),
    });
    this.#responses = cancelable(this.#run(), () => this.cancel());
  }

  /** True while a member serves the watch. @internal */
  get isOpen(): boolean {
    return this.#stream.isOpen;
  }

  /**
   * Resolves to true once the watch's own stream has shown that the consumer has had all events up to `revision`, and to
   * false if the scope ends first.
   * @internal
   */
  async reaches(revision: number, scope: CallScope): Promise<boolean> {
    const hasReached = (): boolean => this.#position.revision >= revision;
    if (hasReached()) return true;
    let listener!: () => void;
    const reached = new Promise<void>((resolve) => (listener = () => hasReached() && resolve()));
    this.#advanceListeners.add(listener);
    this.#stream.awaitRevision(revision);
    await scope.race(reached).catch(() => undefined);
    this.#advanceListeners.delete(listener);
    if (this.#advanceListeners.size === 0) this.#stream.awaitRevision(0);
    return hasReached();
  }

  [Symbol.asyncIterator](): AsyncGenerator<WatchResponse, void, void> {
    return this.#responses;
  }

  /** Resolves to the next response, or to `done` once the watch has ended. */
  next(): Promise<IteratorResult<WatchResponse, void>> {
    return this.#responses.next();
  }

  /** Yields individual events. Stops and throws like the watcher. */
  events(): DisposableGenerator<Event> {
    return cancelable(this.#events(), () => this.cancel());
  }

  /** Requests a progress notification, which reports the revision that the watch has reached. */
  requestProgress(): void {
    this.#stream.requestProgress();
  }

  cancel(): void {
    this.#canceled.abort();
  }

  [Symbol.asyncDispose](): Promise<void> {
    this.cancel();
    return Promise.resolve();
  }

  [Symbol.dispose](): void {
    this.cancel();
  }

  async *#events(): AsyncGenerator<Event, void, void> {
    for await (const { events } of this) yield* events;
  }

  async *#run(): AsyncGenerator<WatchResponse, void, void> {
    while (!this.#scope.isAborted) yield* this.#deliver();
    if (this.#invoker.isClosed && !this.#canceled.aborted) {
      throw EtcdError.from(EtcdErrors.contextCanceled);
    }
  }

  async *#deliver(): AsyncGenerator<WatchResponse, void, void> {
    try {
      for await (const update of this.#stream.updates(this.#scope)) {
        if ("idleHeader" in update) {
          if (update.idleHeader?.clusterId) this.#restores.record(update.idleHeader, false);
          this.#position.markIdle(update.idleHeader?.revision ?? 0);
        } else {
          this.#wasCreated = true;
          this.#denials = 0;
          if (update.created) await this.#checkHistory(update.header);
          if (this.#scope.isAborted) return;
          const delivered = this.#accept(update);
          if (delivered !== undefined) yield delivered;
        }
        for (const listener of this.#advanceListeners) listener();
      }
    } catch (error) {
      if (error === this.#temporaryError) return this.#scope.sleep(RESTART_DELAY_MS);
      if (await this.#wasTokenStale(error)) return;
      const isCompacted = error instanceof WatchCompactedError && !error.isRestored;
      if (!isCompacted || !this.#position.skipIdle()) throw error;
    }
  }

  /** etcd 3.4 denies a watch whose token has expired. A read reports that as such, and so renews the token. */
  async #wasTokenStale(error: unknown): Promise<boolean> {
    const isDenied = error instanceof EtcdError && error.is(EtcdErrors.permissionDenied);
    if (!isDenied || !this.#invoker.usesTokens || ++this.#denials > DENIALS_MAX) return false;
    return (await this.#readCurrentHeader(this.#request.rangeEnd)) !== undefined;
  }

  #errorOf({ compactRevision, cancelReason, header }: WatchResponse): EtcdError {
    if (compactRevision <= 0) {
      const error = parseCancelReason(cancelReason);
      if (this.#wasCreated && isTransient(error, "overloaded")) this.#temporaryError = error;
      return error;
    }
    // A member that is short of memory cancels watchers as compacted, with the first revision that they may lack.
    if (cancelReason.startsWith(MEMORY_REFUSAL)) {
      this.#position.markIdle(compactRevision - 1);
      return (this.#temporaryError = new WatchCompactedError(compactRevision));
    }
    const isBumped =
      header !== undefined && this.#restores.isBumped({ ...header, revision: compactRevision });
    return new WatchCompactedError(compactRevision, this.#isRestored || isBumped);
  }

  /** Throws if a new stream leads to a restored cluster, which would wait silently for the old revision. */
  async #checkHistory(header: ResponseHeader | undefined): Promise<void> {
    const restores = this.#restores;
    if (header === undefined || !restores.isRestored(header)) return;
    // The server is about to cancel the watch, with the exact revision.
    this.#isRestored = restores.isBumped(header);
    if (this.#isRestored) return;
    const current = restores.isOtherCluster(header) ? header : await this.#readCurrentHeader();
    if (current === undefined || !restores.isRestored(current)) return;
    throw new WatchCompactedError(current.revision, true);
  }

  /** Resolves to undefined if the watch has ended, or the member refuses the read. */
  async #readCurrentHeader(rangeEnd?: Uint8Array): Promise<ResponseHeader | undefined> {
    const { endpoint, hasLeader } = this.#options;
    const request = { key: this.#request.key, ...(rangeEnd && { rangeEnd }), countOnly: true };
    while (!this.#scope.isAborted) {
      try {
        const options = { endpoint, hasLeader, parent: this.#scope };
        return (await this.#invoker.unary(KV.range, request, "repeatable", options)).header;
      } catch (thrown) {
        const error = toEtcdError(thrown);
        if (hasLeader === true && error.is(EtcdErrors.noLeader)) throw error;
        if (!isTransient(error, ...OUTAGE_ERRORS)) break;
      }
      await this.#scope.sleep(RETRY_DELAY_MS);
    }
    return undefined;
  }

  #accept(response: WatchResponse): WatchResponse | undefined {
    if (response.header?.clusterId)
      this.#restores.record(response.header, response.events.length > 0);
    const accepted = this.#position.accept(response);
    if (accepted !== undefined) this.#prefix.stripEvents(accepted.events);
    return response.created && this.#options.reportsResume === true ? response : accepted;
  }
}
