/** Keeps a bidirectional stream open on a healthy endpoint, with a valid token. Watches and keep-alives build on it. */
import {
  ACCESS_CHANGED,
  Backoff,
  canonicalCode,
  EtcdError,
  EtcdErrors,
  GrpcCode,
  MEMORY_REFUSAL,
  type MethodDefinition,
  type ResponseHeader,
  Watch,
  WATCHER_REFUSAL,
} from "@kvorum/proto";
import { isTracing } from "../diagnostics/channels.ts";
import { CallError } from "../diagnostics/errors.ts";
import type { CallScope } from "../transport/call-scope.ts";
import { CallTrace } from "../transport/call-trace.ts";
import type { Connection } from "../transport/connection.ts";
import type { CallOptions } from "../transport/options.ts";
import { readStream } from "../transport/read-stream.ts";
import { toEtcdError } from "../transport/to-etcd-error.ts";
import {
  describeFailure,
  isEndpointFailure,
  isNotSent,
  isProxyFailure,
  isProxyRefusal,
  isProxyRejection,
  isRefusal,
  isStaleToken,
  isStreamRefused,
  isUnavailable,
} from "./classify-failure.ts";
import { ELECTION_WAIT_MS } from "./endpoint-choice.ts";
import { toFault } from "./endpoint-set.ts";
import { checkTimer } from "./hedge-timer.ts";
import type { Route, Router } from "./router.ts";
import type { Tick } from "./tick-attempts.ts";

/** The number of refusals after which an endpoint with several members is taken to lead only to learners. */
const SHARED_OPENS_MAX = 8;

export interface OpenStream<Request> {
  readonly write: (request: Request) => void;
  /** Treats the member as unresponsive, and reopens the stream. */
  readonly abandon: () => void;
  readonly path: Route["path"];
}

export interface StreamHandler<Request, Response> {
  /** Sends the requests that restore the stream's state. */
  readonly onOpen: (stream: OpenStream<Request>) => void;
  readonly onClose: () => void;
  /** Returns the error that a response carries, if any. */
  readonly errorOf?: (response: Response) => EtcdError | undefined;
  /** Since when a response has been outstanding, or Infinity. */
  readonly waitingSince: () => number;
}

const REOPEN_INITIAL_MS = 50;
const REOPEN_MS_MAX = 1000;
const TOKEN_RETRIES_MAX = 3;
const STOPPING_OPENS_MAX = 2;
const STREAM_WAIT = {
  halfTimeoutMs: Infinity,
  isWrite: false,
  canRepeat: true,
  isHarmless: true,
  isLong: false,
  requestBytes: 0,
} as const;

export class ResumingStream<Request, Response extends { header?: ResponseHeader | undefined }> {
  readonly #router: Router;
  readonly #method: MethodDefinition<Request, Response>;
  readonly #options: CallOptions;
  readonly #handler: StreamHandler<Request, Response>;
  readonly #tried = new Set<Connection>();
  #connection: Connection | undefined;
  #failure: EtcdError | undefined;
  #failedAt: number | undefined;
  #wasOpen = false;
  #tokenRetries = 0;
  #silentOpens = 0;

  constructor(
    router: Router,
    method: MethodDefinition<Request, Response>,
    options: CallOptions,
    handler: StreamHandler<Request, Response>,
  ) {
    this.#router = router;
    this.#method = method;
    this.#options = options;
    this.#handler = handler;
  }

  /** Yields the responses until the scope is aborted. Throws an error that reopening would not resolve. */
  responses(scope: CallScope): AsyncGenerator<Response, void, void> {
    if (!isTracing()) return this.#resume(scope);
    const trace = new CallTrace(this.#method.path, "stream");
    return trace.stream(this.#resume(scope, trace), scope);
  }

  async *#resume(scope: CallScope, trace?: CallTrace): AsyncGenerator<Response, void, void> {
    const backoff = new Backoff(REOPEN_INITIAL_MS, REOPEN_MS_MAX);
    while (!scope.isAborted) {
      let route: Route | undefined;
      let endAttempt: ((error: EtcdError) => void) | undefined;
      try {
        route = await this.#route(scope);
        endAttempt = trace?.startAttempt(route.connection.endpoint.text);
        for await (const response of this.#read(route, scope)) {
          backoff.reset();
          yield response;
        }
      } catch (thrown) {
        if (scope.isAborted) return;
        const error = toEtcdError(thrown);
        this.#failure = error;
        endAttempt?.(error);
        if (!this.#canResume(route, error)) {
          if (route !== undefined && lacksRoom(route, error))
            throw describeLackOfRoom(route, error);
          throw isEndpointFailure(error) ? this.explain(error) : error;
        }
        const fields = { method: this.#method.path, error: error.toRpcString() };
        const target = route && { target: route.connection.endpoint.text };
        this.#router.options.log?.("warn", "stream failed; reconnecting", { ...target, ...fields });
      }
      await scope.sleep(backoff.nextMs());
    }
  }

  /** Adds to `error` why the stream has had no response. */
  explain(error: EtcdError): CallError {
    const faults =
      this.#options.endpoint === undefined ? this.#router.endpoints.describeFaults() : [];
    const last = this.#connection;
    if (last !== undefined && !faults.some(({ endpoint }) => endpoint === last.endpoint.text)) {
      faults.push(toFault(last, this.#failure ? describeFailure(this.#failure) : "no response"));
    }
    const details = { method: this.#method.path, faults, isOutcomeUnknown: false };
    return new CallError(error, details, error.cause);
  }

  #route(scope: CallScope): Promise<Route> {
    return this.#router.route(scope, this.#options, {
      canFallBack: this.#options.hasLeader !== true,
      acceptsSlow: true,
      waitMs: this.#wasOpen ? ELECTION_WAIT_MS : 0,
      failedAt: this.#failedAt,
      tried: this.#tried,
    });
  }

  /** Opens one stream, and yields its responses until it fails. */
  async *#read(route: Route, scope: CallScope): AsyncGenerator<Response, never, void> {
    const { connection, health, metadata } = route;
    const { endpoints, monitor } = this.#router;
    const { onOpen, onClose, errorOf } = this.#handler;
    this.#connection = connection;
    const stream = connection.bidiStream(
      this.#method,
      { ...metadata, isResumed: this.#wasOpen },
      scope,
    );
    const responses = readStream(stream, scope);
    let reason: EtcdError | undefined;
    const abandon = (): void => {
      reason ??= health?.fault?.error ?? EtcdError.from(EtcdErrors.contextDeadlineExceeded);
      stream.cancel();
    };
    const untrack = health && monitor.track(health, this.#startTimer(route, abandon));
    // A consumer that has stopped reading never gets to the `finally` block.
    const unsubscribe = scope.onAbort(() => {
      untrack?.();
      unsubscribe();
    });
    try {
      const write = (request: Request): void => {
        if (!stream.writableEnded) stream.write(request);
      };
      onOpen({ write, abandon, path: route.path });
      for await (const response of responses) {
        if (health !== undefined && !connection.isClosed) {
          let { header } = response;
          // A TCP balancer may lead a further connection to another member, which says nothing about the first.
          if (header && connection.hasManyWatches)
            header = { ...header, memberId: health.memberId ?? 0n };
          monitor.observe(health, header, performance.now());
          if (endpoints.isForeign(health)) throw EtcdError.from(EtcdErrors.clusterIdMismatch);
        }
        const error = errorOf?.(response);
        if (error !== undefined) throw error;
        this.#onProgress();
        yield response;
      }
      throw new EtcdError(GrpcCode.Unavailable, "the server ended the stream");
    } catch (error) {
      throw reason ?? error;
    } finally {
      untrack?.();
      unsubscribe();
      onClose();
    }
  }

  /** A stream is not hedged, because both copies would deliver responses. It is abandoned and opened again. */
  #startTimer({ health, metadata }: Route, abandon: () => void): Tick {
    const openedAt = performance.now();
    const wait = { ...STREAM_WAIT, since: Infinity, hedges: this.#silentOpens++ };
    return (view) => {
      wait.since = this.#handler.waitingSince();
      const action = checkTimer(wait, view);
      // A stream that does not require a leader stays open on a member that is cut off, which no probe can single out.
      const hasRecovered = health?.fault === undefined && (health?.probeFailedAt ?? 0) > openedAt;
      const mayBeCutOff = view.balancesRequests && metadata.hasLeader !== true && hasRecovered;
      if (action === "leave" || view.isReplaced || mayBeCutOff) abandon();
      return action;
    };
  }

  #onProgress(): void {
    this.#wasOpen = true;
    this.#tokenRetries = 0;
    this.#silentOpens = 0;
    this.#failure = undefined;
    if (this.#failedAt !== undefined) this.#tried.clear();
    this.#failedAt = undefined;
  }

  /** `route` is undefined if the stream found no endpoint, or could not log in. */
  #canResume(route: Route | undefined, error: EtcdError): boolean {
    const { endpoint, hasLeader } = this.#options;
    const isFinalNoLeader = hasLeader === true && error.is(EtcdErrors.noLeader);
    if (route === undefined) {
      const isTemporary =
        error.code === GrpcCode.DeadlineExceeded || error.is(EtcdErrors.tooManyRequests);
      return isTemporary ? this.#wasOpen : isBrokenStream(error) && !isFinalNoLeader;
    }
    if (isStaleToken(error)) {
      const canRenew = this.#router.tokens.discard(route.token, endpoint);
      return canRenew && ++this.#tokenRetries <= TOKEN_RETRIES_MAX;
    }
    if (error.message === ACCESS_CHANGED) {
      // After `auth enable`, a client that has no token yet would be taken for its certificate's name.
      this.#router.tokens.discard(route.token, endpoint);
      return true;
    }
    const isFull =
      error.code === GrpcCode.ResourceExhausted && error.message.startsWith(MEMORY_REFUSAL);
    const isRestrained =
      error.code === GrpcCode.Unavailable &&
      [WATCHER_REFUSAL, EtcdErrors.tooManyRequests.message].includes(error.message);
    const isCrowded = this.#method.path === Watch.watch.path && lacksRoom(route, error);
    if (
      isFull ||
      isRestrained ||
      isCrowded ||
      (isProxyRejection(error) && !isBrokenStream(error))
    ) {
      // The member still serves this client's other calls, so it stays in use.
      const hasOther = !this.#tried.has(route.connection) && this.#router.hasChoice(this.#options);
      this.#tried.add(route.connection);
      this.#failedAt = performance.now();
      // A server that shuts down refuses new connections before it ends the old ones.
      const mayBeStopping =
        isCrowded && isUnavailable(error) && this.#silentOpens < STOPPING_OPENS_MAX;
      const canWait = (isRestrained || isCrowded) && this.#wasOpen;
      return hasOther || isProxyRefusal(error) || mayBeStopping || canWait;
    }
    const isMadeUp = isProxyFailure(error) && !route.path.isDirect;
    if (!isBrokenStream(error) && !isEndpointFailure(error) && !isMadeUp) return false;
    this.#tried.add(route.connection);
    this.#failedAt = performance.now();
    this.#router.fail(route, error);
    if (!this.#router.hasChoice(this.#options)) {
      if (this.#router.canMove(route, this.#options)) return true;
      return !isFinalNoLeader && (isBrokenStream(error) || !isRefusal(error));
    }
    const { names, slots } = this.#router.endpoints;
    const mayReachOthers =
      this.#silentOpens < SHARED_OPENS_MAX && slots.some(({ backends }) => backends.isShared);
    const hasTriedAll = this.#tried.size >= names.length && !mayReachOthers;
    const isLastResort = hasTriedAll && route.metadata.canFailOver !== true;
    return this.#wasOpen || !isLastResort || !error.is(EtcdErrors.notSupportedForLearner);
  }
}

/** Reports whether a proxy may be out of connections. nginx needs one for each stream, and responds with 500 if it has none. */
function lacksRoom({ connection }: Route, error: EtcdError): boolean {
  const isRefused =
    isNotSent(error) || isStreamRefused(error) || error.message === "Received HTTP status code 500";
  return isRefused && connection.hasManyWatches;
}

function describeLackOfRoom({ connection }: Route, cause: EtcdError): EtcdError {
  const remedy =
    "raise its limit on connections (worker_connections in nginx), or watch fewer ranges";
  const message = `${connection.endpoint.text} accepts no further watch (${describeFailure(cause)}); ${remedy}`;
  return new EtcdError(GrpcCode.ResourceExhausted, message, { cause });
}

/** A server that crashes or shuts down ends its streams with one of these errors. */
function isBrokenStream(error: EtcdError): boolean {
  return (
    isUnavailable(error) ||
    error.code === GrpcCode.Internal ||
    (canonicalCode(error) === GrpcCode.Canceled && !error.is(EtcdErrors.watchCanceled))
  );
}
