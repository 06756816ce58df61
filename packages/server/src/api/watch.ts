/**
 * The Watch service, which multiplexes watchers on one stream. This file handles create and cancel requests.
 * The member manages the watchers, event ordering and backpressure.
 */
import {
  EtcdError,
  GrpcCode,
  isError,
  MEMORY_REFUSAL,
  Watch,
  type WatchCancelRequest,
  type WatchCreateRequest,
  type WatchRequest,
  WatchResponse,
} from "@kvorum/proto";
import type { Clock, Timer } from "../env/env.ts";
import { createDeferred, type Deferred } from "../lib/deferred.ts";
import { WATCH_STREAM_BYTES } from "../lib/memory-sizes.ts";
import type { MemberInterface, WatchStreamInterface } from "../member/interfaces.ts";
import type { Charge } from "../rpc/client-account.ts";
import {
  bidi,
  type Call,
  type MethodRegistration,
  type RequestReceiver,
  type ResponseSink,
} from "../rpc/service.ts";
import { RpcError } from "../rpc/status.ts";
import { STREAM_EVICTED } from "./call-memory.ts";
import { ResponseHeaders } from "./response-headers.ts";
import { getCredentials } from "./caller-scope.ts";

/** The watch ID of responses that are not tied to a particular watcher. */
const NO_WATCH_ID = -1;
/** kube-apiserver and Patroni retry a refused watch without a pause. */
const REFUSAL_DELAY_MS = 1_000;
/** A stream reads no further requests while this many refusals are delayed. */
const REFUSALS_MAX = 1024;
const TOO_MANY_WATCHERS = new EtcdError(
  GrpcCode.ResourceExhausted,
  `${MEMORY_REFUSAL}this connection holds too many watchers; close unused watchers, or use another member`,
);

interface DelayedRefusals {
  count: number;
  readonly timer: Timer;
  readonly sent: Deferred<void>;
}

export function watchMethods(member: MemberInterface, clock: Clock): MethodRegistration[] {
  const shared = {
    member,
    clock,
    headers: new ResponseHeaders(member),
    budget: new TimeBudget(clock),
  };
  return [bidi(Watch.watch, (call, sink) => new WatchSession(shared, { call, sink }))];
}

interface SharedState {
  readonly member: MemberInterface;
  readonly clock: Clock;
  readonly headers: ResponseHeaders;
  readonly budget: TimeBudget;
}

interface Stream {
  readonly call: Call;
  readonly sink: ResponseSink<WatchResponse>;
}

/** Returns the cancel reason for a watcher that could not be created. Rethrows unexpected errors. */
function toCancelReason(error: unknown): string {
  if (error instanceof EtcdError) return error.toRpcString();
  if (isError(error) && error.name === "WatchCreateError") return error.message;
  throw error;
}

class WatchSession implements RequestReceiver<WatchRequest> {
  readonly #member: MemberInterface;
  readonly #headers: ResponseHeaders;
  readonly #budget: TimeBudget;
  readonly #call: Call;
  readonly #sink: ResponseSink<WatchResponse>;
  readonly #watchers: WatchStreamInterface;
  readonly #clock: Clock;
  readonly #charge: Charge | undefined;
  #refusals: DelayedRefusals | undefined;
  #drained: Deferred<void> | undefined;
  #watcherCount = 0;
  #isHalfClosed = false;

  constructor({ member, clock, headers, budget }: SharedState, { call, sink }: Stream) {
    this.#member = member.withCredentials(getCredentials(call), call.client);
    this.#headers = headers;
    this.#clock = clock;
    this.#budget = budget;
    this.#call = call;
    this.#sink = sink;
    this.#watchers = this.#member.openWatchStream({
      send: (response, encoded) => {
        if (response.canceled) {
          this.#watcherCount -= 1;
          // The store is still removing the watcher.
          clock.defer(() => this.#onWatcherCanceled());
        }
        return encoded === undefined ? sink.write(response) : sink.writeEncoded(encoded, response);
      },
    });
    this.#charge = call.client.account?.charge(WATCH_STREAM_BYTES, (bytes) => this.#shed(bytes));
    sink.onDrain(() => this.#resume());
    call.onCancel(() => this.#close());
    // Clients wait for the headers before they send their first request.
    call.sendInitialMetadata();
  }

  /**
   * The response to a request is written even if the sink is full. Further requests are then blocked until the sink
   * drains.
   */
  onMessage(request: WatchRequest): void | Promise<void> {
    const verified = this.#member.verifyCredentials();
    if (verified === undefined) return this.#process(request);
    return verified.then(() => this.#process(request));
  }

  #process(request: WatchRequest): void | Promise<void> {
    this.#handle(request);
    this.#updateCharge();
    if (this.#refusals?.count === REFUSALS_MAX) return this.#refusals.sent.promise;
    if (this.#sink.isWritable || this.#call.isCanceled) return this.#budget.spend();
    this.#drained ??= createDeferred<void>();
    return this.#drained.promise;
  }

  /** The client may half-close the stream and keep receiving events. */
  onEnd(): void {
    this.#isHalfClosed = true;
    this.#endIfExhausted();
  }

  #onWatcherCanceled(): void {
    this.#updateCharge();
    this.#endIfExhausted();
  }

  /** jetcd opens a stream for each watcher and never resets it, so such streams would fill its connection. */
  #endIfExhausted(): void {
    if (!this.#isHalfClosed || this.#watcherCount > 0 || this.#refusals !== undefined) return;
    this.#close();
    this.#sink.end();
  }

  /** A request of an unknown kind is ignored. */
  #handle(request: WatchRequest): void {
    if (request.createRequest !== undefined) this.#create(request.createRequest);
    else if (request.cancelRequest !== undefined) this.#cancel(request.cancelRequest);
    else if (request.progressRequest !== undefined) this.#watchers.requestProgress();
  }

  #create(request: WatchCreateRequest): void {
    const isRefused =
      this.#charge !== undefined &&
      this.#call.client.account!.refusesWatcher(this.#charge, this.#watcherCount === 0);
    // Clients match the responses to their requests by order, so none may overtake a delayed one.
    if (isRefused || this.#refusals !== undefined) return this.#refuseLater();
    try {
      this.#watchers.create(request, (watchId) => {
        this.#watcherCount += 1;
        this.#respond({ watchId, created: true });
      });
    } catch (error) {
      const cancelReason = toCancelReason(error);
      this.#respond({ watchId: NO_WATCH_ID, created: true, canceled: true, cancelReason });
    }
  }

  #refuseLater(): void {
    this.#refusals ??= {
      count: 0,
      timer: this.#clock.setTimer(REFUSAL_DELAY_MS, () => this.#sendRefusals()),
      sent: createDeferred<void>(),
    };
    this.#refusals.count++;
  }

  #sendRefusals(): void {
    const { count, timer, sent } = this.#refusals!;
    this.#refusals = undefined;
    timer.cancel();
    sent.resolve();
    const cancelReason = TOO_MANY_WATCHERS.toRpcString();
    for (let index = 0; index < count; index++) {
      this.#respond({ watchId: NO_WATCH_ID, created: true, canceled: true, cancelReason });
    }
    // The client would leak the empty stream too.
    if (this.#watcherCount > 0) return;
    this.#close();
    this.#sink.end(new RpcError(TOO_MANY_WATCHERS.code, TOO_MANY_WATCHERS.message));
  }

  #updateCharge(): void {
    const bytes = WATCH_STREAM_BYTES + this.#watchers.watcherBytes;
    if (this.#charge !== undefined) this.#call.client.account!.resize(this.#charge, bytes);
  }

  #shed(bytes: number): void {
    if (bytes < this.#watchers.watcherBytes && this.#watcherCount > 1) {
      this.#watchers.evict(bytes, TOO_MANY_WATCHERS.toRpcString());
      return this.#updateCharge();
    }
    if (this.#refusals !== undefined) this.#sendRefusals();
    this.#call.abort(STREAM_EVICTED);
  }

  /** Unknown IDs are ignored, because the member may have just canceled the watcher. */
  #cancel({ watchId }: WatchCancelRequest): void {
    if (!this.#watchers.cancel(watchId)) return;
    this.#watcherCount -= 1;
    this.#respond({ watchId, canceled: true });
  }

  #respond(response: Partial<WatchResponse>): void {
    const header = this.#headers.create(this.#member.currentRevision);
    this.#sink.write(WatchResponse.create({ header, ...response }));
  }

  #resume(): void {
    this.#drained?.resolve();
    this.#drained = undefined;
    this.#watchers.resume();
  }

  #close(): void {
    this.#watchers.close();
    if (this.#charge !== undefined) this.#call.client.account!.release(this.#charge);
    this.#refusals?.timer.cancel();
    this.#refusals?.sent.resolve();
    this.#drained?.resolve();
  }
}

const BUDGET_MS = 1;

/**
 * Limits how long one kind of request may run per event-loop iteration, across all streams. Each request is
 * cheap, but a client may send a hundred thousand at once.
 */
export class TimeBudget {
  readonly #clock: Clock;
  #isOpen = false;
  #endMs = 0;
  #nextIteration: Deferred<void> | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Call after each request. If it returns a promise, await it before handling the next request. */
  spend(): Promise<void> | undefined {
    const nowMs = this.#clock.monotonicMs();
    if (!this.#isOpen) {
      this.#isOpen = true;
      this.#endMs = nowMs + BUDGET_MS;
      this.#clock.defer(() => this.#close());
    }
    if (nowMs < this.#endMs) return undefined;
    this.#nextIteration ??= createDeferred<void>();
    return this.#nextIteration.promise;
  }

  #close(): void {
    this.#isOpen = false;
    this.#nextIteration?.resolve();
    this.#nextIteration = undefined;
  }
}
