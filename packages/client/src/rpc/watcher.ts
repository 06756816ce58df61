import {
  EtcdError,
  EtcdErrors,
  type Event,
  isTransient,
  type KeyRange,
  KV,
  type ResponseHeader,
  toRangeFields,
  Watch,
  WatchCreateRequest,
  type WatchInput,
  WatchRequest,
  type WatchResponse,
} from "@kvorum/proto";
import { type CallScope, Canceler } from "../transport/call-scope.ts";
import type { Invoker } from "../failover/invoker.ts";
import type { OpenStream } from "../failover/resuming-stream.ts";
import type { CallOptions } from "../transport/options.ts";
import { parseCancelReason, toEtcdError } from "../transport/to-etcd-error.ts";
import { cancelable, type DisposableGenerator } from "./cancelable.ts";
import type { KeyPrefix } from "./key-prefix.ts";
import { RestoreDetector } from "./restore-detector.ts";
import { OUTAGE_ERRORS, RETRY_DELAY_MS } from "./retry.ts";
import { WatchPosition } from "./watch-position.ts";

/** How often an idle watch asks for its progress, so that it can resume on another member after a compaction. */
const PROGRESS_INTERVAL_MS = 5000;
/** The watch ID of the response to a progress request. */
const NO_WATCH_ID = -1;
/** The key that servers watch when a request's key is empty. */
const FIRST_KEY: Uint8Array = Uint8Array.of(0);

/** Options of a watch. Key, range and most other fields are those of the protocol. */
export type WatchOptions = WatchInput &
  Pick<CallOptions, "endpoint" | "hasLeader" | "signal"> & {
    /** The header of a read. The watch starts after its revision, and throws if the cluster was restored since. */
    readonly after?: ResponseHeader | undefined;
    /** @internal */
    readonly parent?: CallScope | undefined;
    /** Yields the `created` response of each later stream too. @internal */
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
 * A slow consumer applies backpressure to the server, so responses do not accumulate in the client.
 */
export class Watcher implements AsyncIterable<WatchResponse> {
  readonly #invoker: Invoker;
  readonly #prefix: KeyPrefix;
  readonly #options: WatchOptions;
  readonly #range: KeyRange;
  readonly #position: WatchPosition;
  readonly #canceled = new Canceler();
  readonly #restores: RestoreDetector;
  readonly #scope: CallScope;
  readonly #responses: AsyncGenerator<WatchResponse, void, void>;
  #stream: OpenStream<WatchRequest> | undefined;
  /** When the create request was sent, or Infinity once it has its response. */
  #creatingSince = Infinity;
  /** The consumer's progress requests that have had no response. */
  #progressRequests = 0;
  #idleIntervals = 0;
  #isRestored = false;

  /** @internal */
  constructor(invoker: Invoker, prefix: KeyPrefix, options: WatchOptions) {
    this.#invoker = invoker;
    this.#prefix = prefix;
    this.#options = options;
    const { key, rangeEnd } = toRangeFields(options);
    this.#range = prefix.add({ key: key.length === 0 ? FIRST_KEY : key, rangeEnd });
    const { after, startRevision = after ? after.revision + 1 : 0, signal, parent } = options;
    const origin =
      options.endpoint === undefined ? invoker.findOrigin(startRevision - 1) : undefined;
    this.#restores = new RestoreDetector(after ?? (origin && { ...origin, raftTerm: 0 }));
    this.#position = new WatchPosition(startRevision);
    this.#scope = invoker.scope({ signal, parent }).fork(this.#canceled);
    this.#responses = cancelable(this.#run(), () => this.cancel());
  }

  /** True while a member serves the watch. @internal */
  get isOpen(): boolean {
    return this.#stream !== undefined && this.#creatingSince === Infinity;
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
    this.#progressRequests++;
    this.#sendProgressRequest();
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
    const resuming = this.#invoker.bidiStream(Watch.watch, this.#options, {
      onOpen: (stream) => this.#sendCreate(stream),
      onClose: () => (this.#stream = undefined),
      errorOf: (response) => this.#errorOf(response),
      waitingSince: () => this.#creatingSince,
    });
    const timer = setInterval(() => this.#requestProgressIfIdle(), PROGRESS_INTERVAL_MS).unref();
    const unsubscribe = this.#scope.onEnd(() => clearInterval(timer));
    try {
      while (!this.#scope.isAborted) yield* this.#deliver(resuming.responses(this.#scope));
    } finally {
      clearInterval(timer);
      unsubscribe();
    }
    if (this.#invoker.isClosed && !this.#canceled.aborted) {
      throw EtcdError.from(EtcdErrors.contextCanceled);
    }
  }

  async *#deliver(
    responses: AsyncIterable<WatchResponse>,
  ): AsyncGenerator<WatchResponse, void, void> {
    try {
      for await (const response of responses) {
        if (response.created) await this.#checkHistory(response.header);
        if (this.#scope.isAborted) return;
        const delivered = this.#accept(response);
        if (delivered === undefined) continue;
        this.#prefix.stripEvents(delivered.events);
        yield delivered;
      }
    } catch (error) {
      const isCompacted = error instanceof WatchCompactedError && !error.isRestored;
      if (!isCompacted || !this.#position.skipIdle()) throw error;
    }
  }

  #errorOf({
    canceled,
    compactRevision,
    cancelReason,
    header,
  }: WatchResponse): EtcdError | undefined {
    if (!canceled) return undefined;
    if (compactRevision <= 0) return parseCancelReason(cancelReason);
    const isBumped =
      header !== undefined && this.#restores.isBumped({ ...header, revision: compactRevision });
    return new WatchCompactedError(compactRevision, this.#isRestored || isBumped);
  }

  /** Throws if a new stream leads to a restored cluster, which would wait silently for the old revision. */
  async #checkHistory(header: ResponseHeader | undefined): Promise<void> {
    const restores = this.#restores;
    this.#creatingSince = Infinity;
    if (header === undefined || !restores.isRestored(header)) return;
    // The server is about to cancel the watch, with the exact revision.
    this.#isRestored = restores.isBumped(header);
    if (this.#isRestored) return;
    const current = restores.isOtherCluster(header) ? header : await this.#readCurrentHeader();
    if (current === undefined || !restores.isRestored(current)) return;
    throw new WatchCompactedError(current.revision, true);
  }

  /** Resolves to undefined if the watch has ended, or the member serves no linearizable reads. */
  async #readCurrentHeader(): Promise<ResponseHeader | undefined> {
    const { endpoint, hasLeader } = this.#options;
    const request = { key: this.#range.key, countOnly: true };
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

  #sendCreate(stream: OpenStream<WatchRequest>): void {
    const startRevision = this.#position.resume();
    const createRequest = WatchCreateRequest.create({
      ...this.#options,
      ...this.#range,
      startRevision,
    });
    this.#stream = stream;
    this.#creatingSince = performance.now();
    stream.write(WatchRequest.create({ createRequest }));
  }

  #sendProgressRequest(): void {
    if (this.#creatingSince !== Infinity) return;
    this.#stream?.write(WatchRequest.create({ progressRequest: {} }));
  }

  /** Backs off while there is no response, because the consumer may have stopped reading. */
  #requestProgressIfIdle(): void {
    const isDue = Number.isInteger(Math.log2(this.#idleIntervals++));
    if (isDue && this.#invoker.mayMove) this.#sendProgressRequest();
  }

  #accept(response: WatchResponse): WatchResponse | undefined {
    const isProgress = !response.created && response.watchId === NO_WATCH_ID;
    this.#idleIntervals = isProgress || response.created ? 1 : 0;
    if (response.header?.clusterId)
      this.#restores.record(response.header, response.events.length > 0);
    if (response.created) {
      this.#progressRequests = Math.min(1, this.#progressRequests);
      if (this.#progressRequests > 0) this.#sendProgressRequest();
    } else if (isProgress && this.#progressRequests === 0) {
      this.#position.markIdle(response.header?.revision ?? 0);
      return undefined;
    } else if (isProgress) {
      this.#progressRequests--;
    }
    const accepted = this.#position.accept(response);
    return response.created && this.#options.reportsResume === true ? response : accepted;
  }
}
