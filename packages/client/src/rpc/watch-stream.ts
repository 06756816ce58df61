/**
 * The stream of one watch. A stream is the unit of ordering, flow control, identity and a proxy's limits, so watches that
 * shared one would share their fate. It reads a response only when the consumer asks for one, and flow control holds the rest.
 *
 * A server ignores a progress request while the watcher lags or starts at a future revision, and etcd's grpc-proxy ignores
 * them all. Silence therefore proves nothing. A probe does: it is a create request for an empty range, which every server
 * refuses, with its current revision.
 */
import {
  type EtcdError,
  type ResponseHeader,
  Watch,
  WatchCreateRequest,
  WatchRequest,
  type WatchResponse,
} from "@kvorum/proto";
import type { Invoker } from "../failover/invoker.ts";
import type { OpenStream, ResumingStream } from "../failover/resuming-stream.ts";
import type { CallScope } from "../transport/call-scope.ts";
import type { CallOptions } from "../transport/options.ts";

/** How often an idle watch asks for its progress, so that it can resume on another member after a compaction. */
const PROGRESS_INTERVAL_MS = 5000;
/** A stream that has been silent for longer is probed, because proxies end a stream after a minute without a response. */
const SILENT_INTERVALS_MAX = 6;
/** The delay before an unanswered progress request is repeated. It doubles with each repetition. */
const REPEAT_MS = 1000;
const REPEAT_MS_MAX = 60_000;
/** The watch ID of a refusal, and of the response to a progress request. */
const NO_WATCH_ID = -1;

/** Reports that the watch has no further events up to the header's revision. The consumer has not asked for that. */
interface IdleUpdate {
  readonly idleHeader: ResponseHeader | undefined;
}

export interface WatchHandler {
  /** Returns the request of each new stream. */
  readonly resume: () => WatchCreateRequest;
  /** Returns the error for a response that cancels the watcher. */
  readonly errorOf: (response: WatchResponse) => EtcdError;
}

export class WatchStream {
  /** True from the response to the create request until the stream breaks. */
  isOpen = false;
  readonly #invoker: Invoker;
  readonly #resuming: ResumingStream<WatchRequest, WatchResponse>;
  #stream: OpenStream<WatchRequest> | undefined;
  #request!: WatchCreateRequest;
  /** The member's revision in its last response. */
  #revision = 0;
  /** False while the consumer holds a response. The member's next one may then be waiting in the stream. */
  #isReading = false;
  /** Since when a create request or a probe has been followed by no response of any kind. */
  #waitingSince = Infinity;
  /** The consumer's progress requests that have had no response. */
  #progressRequests = 0;
  /** The periodic requests that were sent while nobody was reading. Their responses are too old for the consumer's. */
  #unreadRequests = 0;
  #awaitedRevision = 0;
  #idleIntervals = 0;
  #repeatTimer: NodeJS.Timeout | undefined;

  constructor(invoker: Invoker, options: CallOptions, { resume, errorOf }: WatchHandler) {
    this.#invoker = invoker;
    this.#resuming = invoker.bidiStream(Watch.watch, options, {
      onOpen: (stream) => {
        this.#stream = stream;
        this.#request = resume();
        this.#create(this.#request);
      },
      onClose: () => (this.isOpen = false),
      errorOf: (response) =>
        response.canceled && !this.#isProbeResponse(response) ? errorOf(response) : undefined,
      waitingSince: () => this.#waitingSince,
    });
  }

  requestProgress(): void {
    this.#progressRequests++;
    this.#askForProgress();
  }

  /** Asks the member for its progress until it reports `revision`. 0 stops that. */
  awaitRevision(revision: number): void {
    this.#awaitedRevision = revision;
    if (revision > 0) this.#askForProgress();
  }

  /** Yields until the scope is aborted. Throws an error that another stream would not resolve. */
  async *updates(scope: CallScope): AsyncGenerator<WatchResponse | IdleUpdate, void, void> {
    const timer = setInterval(() => this.#onInterval(), PROGRESS_INTERVAL_MS).unref();
    const stop = (): void => {
      unsubscribe();
      clearInterval(timer);
      this.isOpen = false;
    };
    // A consumer that has stopped reading never gets to the `finally` block.
    const unsubscribe = scope.onAbort(stop);
    try {
      this.#isReading = true;
      for await (const response of this.#resuming.responses(scope)) {
        const update = this.#accept(response);
        if (update === undefined) continue;
        this.#isReading = false;
        yield update;
        this.#isReading = true;
      }
    } finally {
      stop();
    }
  }

  get #wantsProgress(): boolean {
    return this.#progressRequests > 0 || this.#awaitedRevision > 0;
  }

  #isProbeResponse({ created }: WatchResponse): boolean {
    return created && this.isOpen;
  }

  #accept(response: WatchResponse): WatchResponse | IdleUpdate | undefined {
    const { created, watchId, header } = response;
    this.#waitingSince = Infinity;
    this.#revision = header?.revision ?? 0;
    this.#idleIntervals = created || watchId === NO_WATCH_ID ? 1 : 0;
    if (this.#isProbeResponse(response)) {
      // A watcher that starts at the member's next revision has missed nothing.
      if (this.#revision !== this.#request.startRevision - 1) return undefined;
      return this.#onProgress({ ...response, created: false, canceled: false, cancelReason: "" });
    }
    if (!created && watchId === NO_WATCH_ID) return this.#onProgress(response);
    if (!created) {
      // A member reports a watcher's progress unasked before it ends the stream.
      const isUnasked = response.events.length === 0 && !this.#request.progressNotify;
      return isUnasked ? { idleHeader: header } : response;
    }
    this.isOpen = true;
    this.#unreadRequests = 0;
    this.#progressRequests = Math.min(1, this.#progressRequests);
    if (this.#wantsProgress) this.#askForProgress();
    return response;
  }

  #onProgress(response: WatchResponse): WatchResponse | IdleUpdate {
    if (this.#unreadRequests > 0) {
      this.#unreadRequests--;
    } else if (this.#progressRequests > 0) {
      this.#progressRequests--;
      return response;
    }
    return { idleHeader: response.header };
  }

  #onInterval(): void {
    const intervals = this.#idleIntervals++;
    // A watch with one member needs its progress only if that member ends the stream without reporting it, as in a crash.
    if (!this.isOpen || intervals < (this.#invoker.mayMove ? 1 : SILENT_INTERVALS_MAX)) return;
    // Behind a proxy that balances requests, only the stream itself can show that its member is alive.
    const silentMax = this.#stream!.path.balancesRequests ? 1 : SILENT_INTERVALS_MAX;
    if (this.#isReading) return intervals > silentMax ? this.#probe() : this.#sendProgressRequest();
    // The responses accumulate while nobody reads them, so the requests back off.
    if (!Number.isInteger(Math.log2(intervals))) return;
    this.#unreadRequests++;
    this.#sendProgressRequest();
  }

  #askForProgress(): void {
    if (!this.isOpen) return;
    this.#sendProgressRequest();
    if (this.#revision < this.#request.startRevision) this.#probe();
    this.#repeatAfter(REPEAT_MS);
  }

  #repeatAfter(delayMs: number): void {
    clearTimeout(this.#repeatTimer);
    this.#repeatTimer = setTimeout(() => {
      if (!this.isOpen || !this.#wantsProgress) return;
      if (!this.#isReading) return this.#repeatAfter(delayMs);
      this.#sendProgressRequest();
      this.#probe();
      this.#repeatAfter(Math.min(2 * delayMs, REPEAT_MS_MAX));
    }, delayMs).unref();
  }

  #sendProgressRequest(): void {
    this.#stream!.write(WatchRequest.create({ progressRequest: {} }));
  }

  /** The range starts at the watch's own key, which its user may read. A range that ends at "\0" would not be empty. */
  #probe(): void {
    const { key } = this.#request;
    const start = key.length === 1 && key[0] === 0 ? Uint8Array.of(0, 0) : key;
    this.#create(WatchCreateRequest.create({ key: start, rangeEnd: start }));
  }

  #create(createRequest: WatchCreateRequest): void {
    const since = this.isOpen ? this.#waitingSince : Infinity;
    if (this.#isReading) this.#waitingSince = Math.min(since, performance.now());
    this.#stream!.write(WatchRequest.create({ createRequest }));
  }
}
