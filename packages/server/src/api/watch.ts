/**
 * The Watch service, which multiplexes watchers on one stream. This file handles create and cancel requests.
 * The member manages the watchers, event ordering and backpressure.
 *
 * A watcher is never rejected for a temporary reason, because etcd's grpc-proxy would not tell its client. It is suspended until it
 * can be served, or its stream, if that has no other watcher, ends with Unavailable, which every client retries or reports.
 * Only a client that sets `WATCHER_REFUSAL_METADATA` has a single watcher refused for lack of memory.
 */
import {
  ACCESS_CHANGED,
  EtcdError,
  getExact,
  GrpcCode,
  isError,
  setExact,
  Watch,
  WATCHER_REFUSAL,
  WATCHER_REFUSAL_METADATA,
  type WatchCancelRequest,
  type WatchCreateRequest,
  type WatchRequest,
  WatchResponse,
} from "@kvorum/proto";
import type { Clock, Timer } from "../base/env/env.ts";
import { sleep } from "../base/env/sleep.ts";
import { TurnBudget } from "../base/lib/turn-budget.ts";
import { WATCH_STREAM_BYTES } from "../base/memory/memory-sizes.ts";
import type { MemberInterface, WatchId, WatchStreamInterface } from "../member/interfaces.ts";
import type { Charge } from "../transport/rpc/memory/client-account.ts";
import {
  bidi,
  type Call,
  type MethodRegistration,
  type RequestReceiver,
  type ResponseSink,
} from "../transport/rpc/service.ts";
import { RpcError } from "../transport/rpc/status.ts";
import { STREAM_EVICTED } from "./call-memory.ts";
import { ResponseHeaders } from "./response-headers.ts";
import { getCredentials } from "./caller-scope.ts";

/** The watch ID of responses that are not tied to a particular watcher. */
const NO_WATCH_ID = -1;
/** kube-apiserver and Patroni retry a refused watch without a pause. */
const REFUSAL_DELAY_MS = 1_000;
/** eetcd resets its stream after the last response, and passes trailers that arrive before that to the application. */
const END_DELAY_MS = 1_000;
const TOO_MANY_WATCHERS = new RpcError(GrpcCode.Unavailable, WATCHER_REFUSAL);
/** After this code, clients log in again and resume. The refusal of a new watcher then tells them the cause. */
const REVOKED = new RpcError(GrpcCode.Unavailable, ACCESS_CHANGED);
/** A stream reads no further requests while its delayed ones take this much. */
const DELAYED_BYTES_MAX = 256 * 1024;
const DELAYED_REQUEST_BYTES = 1024;
/** Some clients never cancel a watcher that has ended, so a stream remembers only the latest ones. */
const ENDED_IDS_MAX = 1024;
const ENDED_ID_BYTES = 64;
/** The time per event-loop iteration for the requests of all streams. Each is cheap, but a client may send 100,000 at once. */
const TURN_MS = 1;

/** Clients match the responses to their create requests by order, so none may overtake a delayed one. */
interface DelayedResponse {
  readonly response: WatchResponse;
  readonly bytes: number;
  readonly admitted: Promise<void> | undefined;
  /** The watcher that starts to receive events after this response. */
  watchId: WatchId | undefined;
}

type ResponseFields = Partial<Omit<WatchResponse, "watchId">> & { readonly watchId: WatchId };

export function watchMethods(member: MemberInterface, clock: Clock): MethodRegistration[] {
  const shared = {
    member,
    clock,
    headers: new ResponseHeaders(member),
    budget: new TurnBudget({ clock }),
  };
  return [bidi(Watch.watch, (call, sink) => new WatchSession(shared, { call, sink }))];
}

interface SharedState {
  readonly member: MemberInterface;
  readonly clock: Clock;
  readonly headers: ResponseHeaders;
  readonly budget: TurnBudget;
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
  readonly #budget: TurnBudget;
  readonly #call: Call;
  readonly #sink: ResponseSink<WatchResponse>;
  readonly #watchers: WatchStreamInterface;
  readonly #clock: Clock;
  readonly #charge: Charge | undefined;
  readonly #delayed: DelayedResponse[] = [];
  #delayedBytes = 0;
  /** Resolves when the stream may read its next request. */
  #drained: PromiseWithResolvers<void> | undefined;
  #watcherCount = 0;
  /** The watchers that the member has canceled. As in etcd, the client's cancel request still gets a response. */
  #endedIds: Set<WatchId> | undefined;
  #isHalfClosed = false;
  /** True once the call is being aborted, or has ended. */
  #isEnding = false;
  #endTimer: Timer | undefined;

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
          this.#rememberEnded(getExact(response, "watchId"));
          // The store is still removing the watcher.
          clock.defer(() => this.#onWatcherCanceled());
        }
        return encoded === undefined ? sink.write(response) : sink.writeEncoded(encoded, response);
      },
      onRevoked: () => call.abort(REVOKED),
    });
    this.#charge = call.client.account?.charge(WATCH_STREAM_BYTES, (bytes) => this.#shed(bytes));
    sink.onDrain(() => this.#resume());
    call.beforeAbort = () => {
      this.#stopServing();
      return this.#watchers.end();
    };
    call.onCancel(() => this.#close());
    // Clients wait for the headers before they send their first request.
    call.sendInitialMetadata();
  }

  /**
   * The response to a request is written even if the sink is full. Further requests are then blocked until the sink
   * drains.
   */
  onMessage(request: WatchRequest, admitted?: Promise<void>): void | Promise<void> {
    const verified = this.#member.verifyCredentials();
    if (verified === undefined) return this.#process(request, admitted);
    return verified.then(
      () => this.#process(request, admitted),
      (error: unknown) => {
        if (!(error instanceof EtcdError)) throw error;
        // The message differs from `no leader`, after which etcd's Go client would end all watchers of the stream.
        const message = `kvorum: cannot verify the credentials yet: ${error.message}`;
        return this.#endLater(new RpcError(GrpcCode.Unavailable, message));
      },
    );
  }

  async #endLater(status: RpcError): Promise<void> {
    await sleep(this.#clock, REFUSAL_DELAY_MS);
    this.#call.abort(status);
  }

  /** A request of an unknown kind is ignored. */
  #process(request: WatchRequest, admitted: Promise<void> | undefined): void | Promise<void> {
    if (this.#isEnding) return;
    if (request.createRequest !== undefined) {
      const isFirst = this.#watcherCount === 0;
      const isRefused =
        this.#charge !== undefined &&
        this.#call.client.account!.refusesWatcher(this.#charge, isFirst ? "first" : "further");
      if (isRefused && isFirst) return this.#endLater(TOO_MANY_WATCHERS);
      const wait = admitted ?? (isRefused ? Promise.resolve() : undefined);
      if (isRefused && this.#call.get(WATCHER_REFUSAL_METADATA) === "true") this.#refuse();
      else this.#create(request.createRequest, wait);
    } else if (request.cancelRequest !== undefined) this.#cancel(request.cancelRequest);
    else if (request.progressRequest !== undefined) this.#watchers.requestProgress();
    this.#updateCharge();
    if (this.#hasRoom || this.#isEnding)
      return this.#budget.pace(this.#clock.monotonicMs(), TURN_MS);
    this.#drained ??= Promise.withResolvers<void>();
    return this.#drained.promise;
  }

  get #hasRoom(): boolean {
    return this.#sink.isWritable && this.#delayedBytes < DELAYED_BYTES_MAX;
  }

  /** The client may half-close the stream and keep receiving events. */
  onEnd(): void {
    this.#isHalfClosed = true;
    this.#endIfExhausted();
  }

  #rememberEnded(watchId: WatchId): void {
    const ids = (this.#endedIds ??= new Set());
    ids.add(watchId);
    if (ids.size > ENDED_IDS_MAX) ids.delete(ids.values().next().value!);
  }

  #onWatcherCanceled(): void {
    this.#updateCharge();
    this.#endIfExhausted();
  }

  /** jetcd opens a stream for each watcher and never resets it, so such streams would fill its connection. */
  #endIfExhausted(): void {
    if (!this.#isHalfClosed || this.#watcherCount > 0 || this.#delayed.length > 0) return;
    if (this.#endTimer !== undefined || this.#isEnding) return;
    this.#endTimer = this.#clock.setTimer(END_DELAY_MS, () => {
      this.#close();
      this.#sink.end();
    });
  }

  #create(request: WatchCreateRequest, admitted: Promise<void> | undefined): void {
    const isSuspended = admitted !== undefined || this.#delayed.length > 0;
    const respond = (fields: ResponseFields, watchId?: WatchId): void => {
      if (isSuspended) this.#delay(fields, { admitted, watchId });
      else this.#sink.write(this.#createResponse(fields));
    };
    const onCreated = (watchId: WatchId): void => {
      this.#watcherCount += 1;
      this.#endedIds?.delete(watchId);
      respond({ watchId, created: true }, watchId);
    };
    try {
      this.#watchers.create(request, onCreated, isSuspended);
    } catch (error) {
      const cancelReason = toCancelReason(error);
      respond({ watchId: NO_WATCH_ID, created: true, canceled: true, cancelReason });
    }
  }

  #refuse(): void {
    const cancelReason = new EtcdError(GrpcCode.Unavailable, WATCHER_REFUSAL).toRpcString();
    this.#delay(
      { watchId: NO_WATCH_ID, created: true, canceled: true, cancelReason },
      { admitted: sleep(this.#clock, REFUSAL_DELAY_MS), watchId: undefined },
    );
  }

  /** The header has the current revision, because clients use it as the revision at which the watcher starts. */
  #delay(fields: ResponseFields, until: Pick<DelayedResponse, "admitted" | "watchId">): void {
    const bytes = DELAYED_REQUEST_BYTES + this.#call.requestBytes;
    this.#delayedBytes += bytes;
    this.#delayed.push({ response: this.#createResponse(fields), bytes, ...until });
    if (this.#delayed.length === 1) void this.#sendDelayed();
  }

  async #sendDelayed(): Promise<void> {
    while (this.#delayed.length > 0) {
      const delayed = this.#delayed[0]!;
      await delayed.admitted;
      while (delayed.watchId !== undefined && !this.#isEnding && this.#isStillRefused()) {
        await sleep(this.#clock, REFUSAL_DELAY_MS);
      }
      if (this.#isEnding) return;
      this.#sink.write(delayed.response);
      if (delayed.watchId !== undefined) this.#watchers.release(delayed.watchId);
      this.#delayed.shift();
      this.#delayedBytes -= delayed.bytes;
      this.#readIfRoom();
    }
    this.#updateCharge();
    this.#endIfExhausted();
  }

  #isStillRefused(): boolean {
    const charge = this.#charge;
    return charge !== undefined && this.#call.client.account!.refusesWatcher(charge, "suspended");
  }

  #updateCharge(): void {
    const endedBytes = (this.#endedIds?.size ?? 0) * ENDED_ID_BYTES;
    const bytes =
      WATCH_STREAM_BYTES + this.#watchers.watcherBytes + this.#delayedBytes + endedBytes;
    if (this.#charge !== undefined) this.#call.client.account!.resize(this.#charge, bytes);
  }

  #shed(bytes: number): void {
    const hasOthers = this.#watcherCount - this.#delayed.length > 1;
    if (bytes >= this.#watchers.watcherBytes || !hasOthers) return this.#call.abort(STREAM_EVICTED);
    this.#watchers.evict(bytes, WATCHER_REFUSAL);
    this.#updateCharge();
  }

  /** As in etcd, unknown IDs are ignored. */
  #cancel(request: WatchCancelRequest): void {
    const watchId = getExact(request, "watchId");
    if (this.#watchers.cancel(watchId)) this.#watcherCount -= 1;
    else if (this.#endedIds?.delete(watchId) !== true) return;
    const fields = { watchId, canceled: true };
    const creation = this.#delayed.find((delayed) => delayed.watchId === watchId);
    if (creation === undefined) return void this.#sink.write(this.#createResponse(fields));
    creation.watchId = undefined;
    this.#delay(fields, { admitted: undefined, watchId: undefined });
  }

  #createResponse({ watchId, ...fields }: ResponseFields): WatchResponse {
    const header = this.#headers.create(this.#member.currentRevision);
    return setExact(WatchResponse.create({ header, ...fields }), "watchId", watchId);
  }

  #resume(): void {
    this.#readIfRoom();
    this.#watchers.resume();
  }

  #readIfRoom(): void {
    if (!this.#hasRoom) return;
    this.#drained?.resolve();
    this.#drained = undefined;
  }

  #close(): void {
    this.#stopServing();
    this.#watchers.close();
  }

  /** The charge is released at once, because the member would otherwise evict further streams. */
  #stopServing(): void {
    this.#isEnding = true;
    this.#endTimer?.cancel();
    if (this.#charge !== undefined) this.#call.client.account!.release(this.#charge);
    this.#drained?.resolve();
  }
}
