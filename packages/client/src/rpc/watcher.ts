import {
  EtcdError,
  EtcdErrors,
  type Event,
  type KeyRange,
  toRangeFields,
  Watch,
  WatchCreateRequest,
  type WatchInput,
  WatchRequest,
  type WatchResponse,
} from "@kvorum/proto";
import type { CallScope } from "../transport/call-scope.ts";
import type { Invoker } from "../failover/invoker.ts";
import type { OpenStream } from "../failover/resuming-stream.ts";
import type { CallOptions } from "../transport/options.ts";
import { parseCancelReason } from "../transport/to-etcd-error.ts";
import type { KeyPrefix } from "./key-prefix.ts";

/** How often an idle watch asks for its progress, so that it can resume on another member after a compaction. */
const PROGRESS_INTERVAL_MS = 5000;
/** The watch ID of the response to a progress request. */
const NO_WATCH_ID = -1;
/** The key that servers watch when a request's key is empty. */
const FIRST_KEY: Uint8Array = Uint8Array.of(0);

/** Options of a watch. Key, range and most other fields are those of the protocol. */
export type WatchOptions = WatchInput & Pick<CallOptions, "endpoint" | "hasLeader" | "signal">;

/** The revision that the watch needs has been compacted. Only events from `compactRevision` onward can be watched. */
export class WatchCompactedError extends EtcdError {
  override readonly name: string = "WatchCompactedError";
  readonly compactRevision: number;

  constructor(compactRevision: number) {
    super(EtcdErrors.compacted.code, EtcdErrors.compacted.message);
    this.compactRevision = compactRevision;
  }
}

/**
 * A watch that survives broken streams. It resumes after the last delivered revision, on any endpoint, so that every
 * event is seen once and in order.
 *
 * The watch starts on the first `next()`. The first response has `created` set. Later responses carry events, always
 * for complete revisions, even with `fragment`. Progress notifications have no events. Iteration stops after `cancel()`
 * or an abort. It throws WatchCompactedError if the required revision is compacted, and EtcdError on any other failure.
 * A slow consumer applies backpressure to the server, so responses do not accumulate in the client.
 */
export class Watcher implements AsyncIterable<WatchResponse> {
  readonly #invoker: Invoker;
  readonly #prefix: KeyPrefix;
  readonly #options: WatchOptions;
  readonly #range: KeyRange;
  readonly #position: WatchPosition;
  readonly #canceled = new AbortController();
  readonly #scope: CallScope;
  readonly #responses: AsyncGenerator<WatchResponse, void, void>;
  #stream: OpenStream<WatchRequest> | undefined;
  /** When the create request was sent, or Infinity once it has its response. */
  #creatingSince = Infinity;
  /** The consumer's progress requests that have had no response. */
  #progressRequests = 0;
  #idleIntervals = 0;

  constructor(invoker: Invoker, prefix: KeyPrefix, options: WatchOptions) {
    this.#invoker = invoker;
    this.#prefix = prefix;
    this.#options = options;
    const { key, rangeEnd } = toRangeFields(options);
    this.#range = prefix.add({ key: key.length === 0 ? FIRST_KEY : key, rangeEnd });
    this.#position = new WatchPosition(options.startRevision ?? 0);
    this.#scope = invoker.scope({ signal: anySignal(this.#canceled, options.signal) });
    this.#responses = this.#run();
  }

  [Symbol.asyncIterator](): AsyncGenerator<WatchResponse, void, void> {
    return this.#responses;
  }

  /** Resolves to the next response, or to `done` once the watch has ended. */
  next(): Promise<IteratorResult<WatchResponse, void>> {
    return this.#responses.next();
  }

  /** Yields individual events. Stops and throws like the watcher. */
  async *events(): AsyncGenerator<Event, void, void> {
    for await (const { events } of this) {
      yield* events;
    }
  }

  /** Requests a progress notification, which reports the revision that the watch has reached. */
  requestProgress(): void {
    this.#progressRequests++;
    this.#sendProgressRequest();
  }

  cancel(): void {
    this.#canceled.abort();
  }

  async *#run(): AsyncGenerator<WatchResponse, void, void> {
    const resuming = this.#invoker.bidiStream(Watch.watch, this.#options, {
      onOpen: (stream) => this.#sendCreate(stream),
      onClose: () => (this.#stream = undefined),
      errorOf: canceledError,
      waitingSince: () => this.#creatingSince,
    });
    const timer = setInterval(() => this.#requestProgressIfIdle(), PROGRESS_INTERVAL_MS).unref();
    const unsubscribe = this.#scope.onAbort(() => clearInterval(timer));
    try {
      while (!this.#scope.isAborted) yield* this.#deliver(resuming.responses(this.#scope));
    } finally {
      clearInterval(timer);
      unsubscribe();
    }
    if (this.#invoker.isClosed && !this.#canceled.signal.aborted) {
      throw EtcdError.from(EtcdErrors.contextCanceled);
    }
  }

  async *#deliver(
    responses: AsyncIterable<WatchResponse>,
  ): AsyncGenerator<WatchResponse, void, void> {
    try {
      for await (const response of responses) {
        const delivered = this.#accept(response);
        if (delivered === undefined) continue;
        this.#prefix.stripEvents(delivered.events);
        yield delivered;
      }
    } catch (error) {
      if (!(error instanceof WatchCompactedError) || !this.#position.skipIdle()) throw error;
    }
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
    if (response.created) {
      this.#creatingSince = Infinity;
      this.#progressRequests = Math.min(1, this.#progressRequests);
      if (this.#progressRequests > 0) this.#sendProgressRequest();
    } else if (isProgress && this.#progressRequests === 0) {
      this.#position.markIdle(response.header?.revision ?? 0);
      return undefined;
    } else if (isProgress) {
      this.#progressRequests--;
    }
    return this.#position.accept(response);
  }
}

function canceledError(response: WatchResponse): EtcdError | undefined {
  if (!response.canceled) return undefined;
  return response.compactRevision > 0
    ? new WatchCompactedError(response.compactRevision)
    : parseCancelReason(response.cancelReason);
}

function anySignal(
  controller: AbortController,
  callerSignal: AbortSignal | undefined,
): AbortSignal {
  return callerSignal === undefined
    ? controller.signal
    : AbortSignal.any([controller.signal, callerSignal]);
}

/**
 * Tracks the progress of a watch, so that it resumes after a broken stream without missing or repeating events.
 *
 * The server splits the events of one revision over several responses only if it marks them as fragments.
 * Fragments are held back until they are complete. Delivered events therefore always end with a whole
 * revision, and the watch resumes at the next one.
 */
export class WatchPosition {
  #nextRevision: number;
  #idleRevision = 0;
  #isCreated = false;
  #fragments: Event[] = [];

  /** With `startRevision` 0, the watch starts after the revision at which it is created. */
  constructor(startRevision: number) {
    this.#nextRevision = startRevision;
  }

  /** Returns the `startRevision` for the next create request, and discards the fragments of the previous stream. */
  resume(): number {
    this.#fragments = [];
    return this.#nextRevision;
  }

  /**
   * Records that the server has reported no further events up to `revision`. Older releases of etcd can report that
   * ahead of events, so it is used only after a compaction, and any event voids it.
   */
  markIdle(revision: number): void {
    this.#idleRevision = revision;
  }

  /** Advances past the revisions without events. Returns false if there are none. */
  skipIdle(): boolean {
    if (this.#idleRevision === 0 || this.#idleRevision < this.#nextRevision) return false;
    this.#nextRevision = this.#idleRevision + 1;
    return true;
  }

  /** Returns the part of a response that is new to the consumer, if any. */
  accept(response: WatchResponse): WatchResponse | undefined {
    if (response.created) return this.#onCreated(response);
    if (response.events.length > 0) this.#idleRevision = 0;
    if (response.fragment) {
      this.#fragments.push(...response.events);
      return undefined;
    }
    if (response.events.length === 0 && this.#fragments.length === 0) {
      this.#nextRevision = Math.max(this.#nextRevision, (response.header?.revision ?? 0) + 1);
      return response;
    }
    return this.#onEvents(response);
  }

  #onCreated(response: WatchResponse): WatchResponse | undefined {
    if (this.#nextRevision <= 0) this.#nextRevision = (response.header?.revision ?? 0) + 1;
    const isFirst = !this.#isCreated;
    this.#isCreated = true;
    return isFirst ? response : undefined;
  }

  #onEvents(response: WatchResponse): WatchResponse | undefined {
    const all = [...this.#fragments, ...response.events];
    this.#fragments = [];
    const events = all.filter((event) => (event.kv?.modRevision ?? 0) >= this.#nextRevision);
    const last = events.at(-1)?.kv?.modRevision;
    if (last === undefined) return undefined;
    this.#nextRevision = last + 1;
    return events.length === response.events.length ? response : { ...response, events };
  }
}
