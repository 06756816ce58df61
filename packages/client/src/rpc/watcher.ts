import type { ClientDuplexStream } from "@grpc/grpc-js";
import {
  Backoff,
  EtcdError,
  EtcdErrors,
  type Event,
  GrpcCode,
  type KeyRange,
  toRangeFields,
  Watch,
  WatchCreateRequest,
  type WatchInput,
  WatchRequest,
  type WatchResponse,
} from "@kvorum/proto";
import type { CallScope } from "../transport/call-scope.ts";
import type { Invoker } from "../transport/invoker.ts";
import type { CallOptions } from "../transport/options.ts";
import { isStaleToken } from "../transport/retry.ts";
import { parseCancelReason, toEtcdError } from "../transport/to-etcd-error.ts";
import type { KeyPrefix } from "./key-prefix.ts";

const REOPEN_INITIAL_MS = 50;
const REOPEN_MS_MAX = 1000;
const TOKEN_RETRIES_MAX = 3;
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
  #stream: ClientDuplexStream<WatchRequest, WatchResponse> | undefined;
  #isProgressPending = false;
  #wasOpen = false;
  #tokenRetries = 0;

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
    if (this.#stream === undefined) {
      this.#isProgressPending = true;
    } else {
      this.#stream.write(WatchRequest.create({ progressRequest: {} }));
    }
  }

  cancel(): void {
    this.#canceled.abort();
  }

  async *#run(): AsyncGenerator<WatchResponse, void, void> {
    const backoff = new Backoff(REOPEN_INITIAL_MS, REOPEN_MS_MAX);
    while (!this.#scope.isAborted) {
      try {
        for await (const response of this.#runStream()) {
          backoff.reset();
          this.#prefix.stripEvents(response.events);
          yield response;
        }
      } catch (error) {
        if (this.#scope.isAborted) break;
        this.#throwIfFatal(error);
        this.#invoker.logStreamFailure(Watch.watch.path, error);
      }
      await this.#scope.sleep(backoff.nextMs());
    }
    if (this.#invoker.isClosed && !this.#canceled.signal.aborted) {
      throw EtcdError.from(EtcdErrors.contextCanceled);
    }
  }

  /** Opens one stream and yields its responses until it closes. */
  async *#runStream(): AsyncGenerator<WatchResponse, void, void> {
    const opened = await this.#invoker.bidiStream(Watch.watch, this.#scope, this.#options);
    this.#sendCreate(opened.stream);
    try {
      for await (const response of opened.responses) {
        const delivered = this.#accept(response, opened.stream);
        if (delivered !== undefined) yield delivered;
      }
      opened.avoidEndpoint();
    } catch (error) {
      if (!this.#scope.isAborted && !(error instanceof WatchCanceledError)) opened.avoidEndpoint();
      throw error;
    } finally {
      this.#stream = undefined;
    }
  }

  #sendCreate(stream: ClientDuplexStream<WatchRequest, WatchResponse>): void {
    const startRevision = this.#position.resume();
    const createRequest = WatchCreateRequest.create({
      ...this.#options,
      ...this.#range,
      startRevision,
    });
    stream.write(WatchRequest.create({ createRequest }));
  }

  #accept(
    response: WatchResponse,
    stream: ClientDuplexStream<WatchRequest, WatchResponse>,
  ): WatchResponse | undefined {
    if (response.canceled) throw canceledError(response);
    if (response.created) {
      this.#wasOpen = true;
      this.#tokenRetries = 0;
      this.#stream = stream;
      if (this.#isProgressPending) {
        this.#isProgressPending = false;
        this.requestProgress();
      }
    }
    return this.#position.accept(response);
  }

  #throwIfFatal(thrown: unknown): void {
    if (thrown instanceof WatchCanceledError) {
      this.#handleStaleToken(thrown.reason);
      return;
    }
    const error = toEtcdError(thrown);
    const isDialTimeout = error.is(EtcdErrors.contextDeadlineExceeded) && this.#wasOpen;
    if (isDialTimeout || isBrokenStream(error)) return;
    this.#handleStaleToken(error);
  }

  #handleStaleToken(error: EtcdError): void {
    const isStale = isStaleToken(error) && this.#invoker.hasTokenSource;
    if (!isStale || ++this.#tokenRetries > TOKEN_RETRIES_MAX) throw error;
    this.#invoker.discardToken();
  }
}

/** The server canceled the watch rather than the stream, so reconnecting would not help. */
class WatchCanceledError extends Error {
  readonly reason: EtcdError;

  constructor(reason: EtcdError) {
    super(reason.message);
    this.reason = reason;
  }
}

function canceledError(response: WatchResponse): WatchCanceledError {
  const reason =
    response.compactRevision > 0
      ? new WatchCompactedError(response.compactRevision)
      : parseCancelReason(response.cancelReason);
  return new WatchCanceledError(reason);
}

// A server that crashes or shuts down ends its streams with one of these errors. Only a watch with
// `hasLeader` receives "no leader", which must reach its consumer.
function isBrokenStream(error: EtcdError): boolean {
  if (error.is(EtcdErrors.noLeader)) return false;
  return (
    error.code === GrpcCode.Unavailable ||
    error.code === GrpcCode.Internal ||
    (error.code === GrpcCode.Canceled && !error.is(EtcdErrors.watchCanceled))
  );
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

  /** Returns the part of a response that is new to the consumer, if any. */
  accept(response: WatchResponse): WatchResponse | undefined {
    if (response.created) return this.#onCreated(response);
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
