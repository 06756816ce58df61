/**
 * Runs the attempts of one call. A write is sent again only if it certainly was not applied, if the cluster deduplicates
 * it, or if the caller has declared it repeatable. Such a call is also hedged: its first attempt stays in flight, and the
 * first response wins.
 */
import {
  Backoff,
  canonicalCode,
  classifyError,
  EtcdError,
  EtcdErrors,
  GrpcCode,
  isPromise,
  KV,
  quorumSize,
  type ResponseHeader,
  WRITE_APPLIED,
  WRITE_HAD_NO_EFFECT,
} from "@kvorum/proto";
import { CallError, type EndpointFault } from "../diagnostics/errors.ts";
import { type CallScope, Canceler } from "../transport/call-scope.ts";
import type { CallTrace } from "../transport/call-trace.ts";
import type { Connection, RequestMetadata } from "../transport/connection.ts";
import type { EndpointCheck, WriteOptions } from "../transport/options.ts";
import { isRecorded, toEtcdError } from "../transport/to-etcd-error.ts";
import {
  describeFailure,
  isEndpointFailure,
  isNotSent,
  isProxyFailure,
  isProxyRejection,
  isRefusal,
  isStaleToken,
  isUnavailable,
  lacksQuorum,
  mayBeApplied,
} from "./classify-failure.ts";
import { toFault } from "./endpoint-set.ts";
import { queryPosition } from "./query-position.ts";
import { type Demand, ELECTION_WAIT_MS, type Route, type Router } from "./router.ts";
import { isIdRefused, type WriteAttempt, WriteAttempts } from "./write-attempts.ts";
import { AttemptTimer, HEDGED_BYTES_MAX, type WriteMonitor } from "./write-monitor.ts";
import { WriteRouter } from "./write-router.ts";
import { findTarget } from "./write-target.ts";

export type Send<Result> = (
  connection: Connection,
  metadata: RequestMetadata,
  scope: CallScope,
) => Promise<Result>;

export interface CallSpec<Result> {
  readonly path: string;
  readonly isWrite: boolean;
  /** Set for a write that takes an ID. */
  readonly writes?: WriteMonitor | undefined;
  readonly isRepeatable: boolean;
  /** It may run for long. A member would abort it halfway for lack of a leader, so it does not require one. */
  readonly isOpenEnded: boolean;
  readonly options: WriteOptions;
  readonly check?: EndpointCheck | undefined;
  readonly request?: object;
  readonly requestBytes?: () => number;
  readonly send: Send<Result>;
  readonly onResult?: ((result: Result, endpoint: string) => void) | undefined;
}

const ATTEMPTS_MAX = 100;
const BACKOFF_MS = 25;
const BACKOFF_JITTER = 0.1;
const RESEND_BACKOFF = new Backoff(BACKOFF_MS, 500);
/** A compaction, or the hashing of a password, takes longer than these. */
const TIMED_WRITE = /\/(Put|DeleteRange|Txn|LeaseGrant|LeaseRevoke)$/;
/** The writes that a member can serve without a quorum. */
const LOCAL_WRITE = /^\/kvorumpb\.Certificates\/|\/(ClientKill|Defragment|Greet|Cleanup)$/;

export class RetryingCall<Result> {
  readonly #router: Router;
  readonly #spec: CallSpec<Result>;
  readonly #write: WriteAttempts | undefined;
  readonly #writeRouter: WriteRouter | undefined;
  readonly #timers = new Set<AttemptTimer>();
  readonly #tried = new Set<Connection>();
  readonly #busy = new Set<Connection>();
  readonly #faults = new Map<string, EndpointFault>();
  /** One for the first series of attempts and one for each hedge. Only the last series retries. */
  #series: Canceler[] = [];
  #trace: CallTrace | undefined;
  #failedAt: number | undefined;
  #attempts = 0;
  #hedges = 0;

  constructor(router: Router, spec: CallSpec<Result>) {
    this.#router = router;
    this.#spec = spec;
    const { isWrite, writes, options, isRepeatable } = spec;
    if (!isWrite) return;
    this.#write = new WriteAttempts(options.onOutcomeUnknown);
    this.#writeRouter =
      writes &&
      new WriteRouter(router, {
        attempts: this.#write,
        options,
        isRepeatable,
        closed: writes.closed,
        demand: (scope) => this.#demand(scope),
        expectsResponse: () => [...this.#timers].some((timer) => timer.expectsResponse),
        avoid: (route, error) => this.#avoid(route, error),
      });
  }

  async run(scope: CallScope, trace?: CallTrace): Promise<Result> {
    this.#trace = trace;
    try {
      const { isWrite, options } = this.#spec;
      const canHedge = (this.#isRepeatable || !isWrite) && options.endpoint === undefined;
      return await (canHedge || this.#writeRouter ? this.#hedged(scope) : this.#retry(scope));
    } catch (error) {
      if (this.#isOutcomeUnknown) this.#write?.reportUnknown();
      throw error instanceof EtcdError
        ? this.#explain(this.#writeRouter?.toReported(error) ?? error)
        : error;
    }
  }

  /** A client can find a second member behind its only endpoint during the call. */
  get #isRepeatable(): boolean {
    const { isRepeatable, isWrite, options } = this.#spec;
    return isRepeatable || (!isWrite && this.#router.hasChoice(options));
  }

  get #isOutcomeUnknown(): boolean {
    return this.#write?.isOutcomeUnknown === true;
  }

  #hedged(scope: CallScope): Promise<Result> {
    return new Promise((resolve, reject) => {
      const start = (parent: CallScope): void => {
        const own = new Canceler();
        this.#series.push(own);
        const child = scope.fork(own, parent);
        const cancelOthers = (): void => {
          for (const other of this.#series) if (other !== own) other.abort();
          this.#series = [own];
        };
        const isLast = (): boolean => own === this.#series.at(-1);
        const abandon = (error: EtcdError): void => {
          reject(error);
          for (const series of this.#series) series.abort();
        };
        this.#retry(child, {
          start: () => start(child),
          isLast,
          isCanceled: () => own.aborted,
          cancelOthers,
          abandon,
        }).then(
          (result) => {
            if (own.aborted) return;
            resolve(result);
            cancelOthers();
          },
          (error: unknown) => {
            if (own.aborted || (!isLast() && this.#canSucceedElsewhere(error))) return;
            reject(error);
            cancelOthers();
          },
        );
      };
      start(scope);
    });
  }

  #canSucceedElsewhere(error: unknown): boolean {
    if (!(error instanceof EtcdError) || isRecorded(error)) return false;
    if (isEndpointFailure(error) || isStaleToken(error)) return true;
    return this.#writeRouter !== undefined && this.#write?.isDeduplicated === true;
  }

  async #retry(scope: CallScope, hedging?: Hedging): Promise<Result> {
    const { check } = this.#spec;
    for (let count = 1; ; count++) {
      const route = await (this.#writeRouter?.route(scope) ?? this.#route(scope));
      const position = this.#writeRouter && route.connection.position;
      const passed = check && (await this.#passes(check, route, scope, count));
      if (passed === false) continue;
      scope.throwIfDone();
      // No `await` may separate these checks from the send, because the connection can be replaced.
      if (position && position !== route.connection.position) continue;
      if (position && !this.#isRepeatable && this.#write?.isSafe(position) === false) continue;
      // Without an ID, the attempt names its cluster, and another cluster refuses it.
      const isOwn =
        position?.epoch === this.#write?.epoch || position?.belongsTo(route.metadata.clusterId);
      const write = this.#write?.start(isOwn ? position : undefined);
      const sent = { route, sentAt: performance.now(), write };
      let isChecking = false;
      try {
        const attempt = this.#attempt(sent, scope, hedging);
        if (passed) {
          // The check's error explains a failed attempt, so it takes precedence.
          await Promise.allSettled([attempt]);
          isChecking = true;
          await scope.race(passed.pending);
          isChecking = false;
        }
        const result = await attempt;
        this.#spec.onResult?.(result, route.connection.endpoint.text);
        return result;
      } catch (thrown) {
        const isRefusal = isChecking && !(thrown instanceof EtcdError);
        if (isRefusal || thrown instanceof CallError || hedging?.isCanceled() === true)
          throw thrown;
        const error = toEtcdError(thrown);
        const canRetry = this.#onFailure(sent, error, scope, hedging);
        const isExhausted = count >= ATTEMPTS_MAX && this.#busy.size === 0;
        if (hedging?.isLast() === false) throw error;
        if (!canRetry && !isRecorded(error)) await this.#writeRouter?.waitForResponses(scope);
        if (!canRetry || isExhausted) throw error;
        // A backoff with jitter would reorder the concurrent writes whose position has expired.
        if (write?.id && isIdRefused(write, error)) continue;
      }
      // As in clientv3, there is a backoff only after a quorum of the endpoints has been tried.
      const rounds = count / quorumSize(this.#router.endpoints.names.length);
      if (Number.isInteger(rounds)) {
        const delayMs = write?.id ? RESEND_BACKOFF.delayMs(rounds - 1) : BACKOFF_MS;
        await scope.sleep(delayMs * (1 + BACKOFF_JITTER * (Math.random() * 2 - 1)));
      }
    }
  }

  /** A write without an ID cannot be resent, so it does not go to a first endpoint that has yet to respond. */
  async #route(scope: CallScope): Promise<Route> {
    const { options, isWrite } = this.#spec;
    const router = this.#router;
    const route = await router.route(scope, options, this.#demand(scope));
    const isUnproven = route.health?.isPresumedHealthy === true && router.hasChoice(options);
    if (!isWrite || !isUnproven) return route;
    const demand = { after: -Infinity, others: router.endpoints, closed: router.closed };
    const error = await queryPosition(route.connection, scope, demand);
    if (error !== undefined) this.#avoid(route, error);
    return router.route(scope, options, this.#demand(scope));
  }

  /** Resolves to false if the call should try another endpoint. Nothing has been sent yet. */
  async #passes(
    check: EndpointCheck,
    route: Route,
    scope: CallScope,
    count: number,
  ): Promise<false | Awaited<ReturnType<EndpointCheck>>> {
    const { connection } = route;
    const hasChoice = this.#router.hasChoice(this.#spec.options);
    try {
      const passed = await scope.pauseDeadlineDuring(() =>
        this.#router.monitor.race(route.health, check(connection.endpoint.text, hasChoice)),
      );
      // A check in JavaScript may resolve to anything.
      return passed && isPromise(passed.pending) ? passed : undefined;
    } catch (error) {
      const canMove = (hasChoice || route.health?.isRetired === true) && count < ATTEMPTS_MAX;
      if (!canMove || !(error instanceof EtcdError && isEndpointFailure(error))) throw error;
      this.#avoid(route, error);
      return false;
    }
  }

  #demand(scope: CallScope): Demand {
    const { path, options } = this.#spec;
    const needsLeader = options.hasLeader === true && this.#busy.size === 0;
    const waitMs = scope.remainingMs === Infinity ? ELECTION_WAIT_MS : Infinity;
    return {
      isWrite: this.#spec.isWrite,
      canFallBack: !needsLeader && (this.#isRepeatable || LOCAL_WRITE.test(path)),
      waitMs: needsLeader ? 0 : waitMs,
      failedAt: this.#failedAt,
      tried: this.#tried,
      busy: this.#busy,
    };
  }

  async #attempt(attempt: Attempt, scope: CallScope, hedging?: Hedging): Promise<Result> {
    const { route, sentAt, write } = attempt;
    const { connection, health, metadata } = route;
    const { send, isWrite, isOpenEnded, options } = this.#spec;
    const { endpoints, monitor } = this.#router;
    const timer = hedging && health && this.#startTimer(route, scope, hedging);
    const move = (): void => {
      if (timer !== undefined) return timer.onFault();
      if (isWrite && !this.#isRepeatable) return;
      if ((this.#spec.requestBytes?.() ?? 0) > HEDGED_BYTES_MAX) return;
      this.#faults.set(connection.endpoint.text, toFault(connection, "no response"));
      if (hedging) this.#hedge(connection, hedging);
    };
    // A member can pass its probes and still stall on one read.
    const hedgesOnTime = !isWrite && this.#series.length === 1;
    const untrack =
      health &&
      monitor.track(health, {
        isStream: false,
        waitingSince: () => (isOpenEnded && isWrite ? Infinity : sentAt),
        hedgeAt: hedgesOnTime ? sentAt + scope.remainingMs / 2 : undefined,
        moves:
          timer || (isWrite && !this.#isRepeatable) || !hedging?.isLast()
            ? undefined
            : this.#hedges,
        move: hedging && move,
      });
    this.#busy.add(connection);
    this.#writeRouter?.onSend(connection);
    if (timer) this.#timers.add(timer);
    let result: Result;
    try {
      const { hasLeader } = isOpenEnded ? options : metadata;
      // A spread that adds a property is slow enough to show in a profile.
      const { token, canFailOver, clusterId } = metadata;
      const sent = send(connection, { token, hasLeader, canFailOver, clusterId, write }, scope);
      result = await (this.#trace?.attempt(connection.endpoint.text, sent) ?? sent);
    } finally {
      this.#busy.delete(connection);
      untrack?.();
      timer?.stop();
      if (timer) this.#timers.delete(timer);
    }
    if (write) this.#write?.settle(write);
    timer?.onSuccess(this.#timers);
    if (health === undefined) return result;
    endpoints.observe(health, (result as { header?: ResponseHeader }).header);
    const isRemoved = connection.isClosed && !health.isRetired;
    if (isRemoved || !endpoints.isForeign(health)) return result;
    if (await this.#router.wasRestored(health, scope).catch(() => false)) return result;
    const mismatch = EtcdError.from(EtcdErrors.clusterIdMismatch);
    if (!isWrite) throw mismatch;
    const text = `applied the write, but belongs to another cluster, ${health.clusterId?.toString(16)}`;
    throw this.#toCallError(mismatch, [toFault(connection, text)]);
  }

  /** A round-robin proxy can give every single hedge to the failed member, but not two consecutive requests. */
  #hedge(connection: Connection, hedging: Hedging): void {
    if (!hedging.isLast()) return;
    this.#hedges++;
    hedging.start();
    if (this.#router.endpoints.balancesRequests(connection)) hedging.start();
  }

  #startTimer(
    route: Route,
    { remainingMs }: CallScope,
    hedging: Hedging,
  ): AttemptTimer | undefined {
    const { writes, path, requestBytes } = this.#spec;
    const hasId = this.#write?.isDeduplicated === true;
    if (writes === undefined || requestBytes === undefined) return undefined;
    if (!hasId && (this.#isRepeatable || path === KV.compact.path)) return undefined;
    const onStall = (): void => {
      this.#faults.set(route.connection.endpoint.text, toFault(route.connection, "no response"));
      if (!hasId) hedging.abandon(EtcdError.from(EtcdErrors.contextDeadlineExceeded));
      else this.#hedge(route.connection, hedging);
    };
    const [isTimed, hedges] = [TIMED_WRITE.test(path) && hedging.isLast(), this.#hedges];
    return new AttemptTimer(writes, {
      route,
      hasId,
      isTimed,
      hedges,
      remainingMs,
      requestBytes,
      onStall,
    });
  }

  #canRetry(route: Route, error: EtcdError, elapsedMs: number): boolean {
    const { options, isWrite, isOpenEnded } = this.#spec;
    if (isStaleToken(error) && this.#router.tokens.discard(route.token, options.endpoint)) {
      return true;
    }
    // A certificate needs no renewal: users or roles changed while the request was in the log, and it had no effect.
    if (error.is(EtcdErrors.authOldRevision) || isNotSent(error)) return true;
    if (this.#isRepeatable && isUnavailable(error)) return true;
    if (this.#canRepeatRead(error)) return true;
    const canTryAnother = this.#router.hasChoice(options) && !this.#tried.has(route.connection);
    // Another member may have an intact copy.
    if (canonicalCode(error) === GrpcCode.DataLoss) return !isWrite && canTryAnother;
    if (isProxyRejection(error)) return canTryAnother;
    if (!this.#router.canMove(route, options)) return false;
    return (
      isRefusal(error, isOpenEnded ? Infinity : elapsedMs) || (!isWrite && isProxyFailure(error))
    );
  }

  /** The only endpoint may be a balancer. A member's report that it cannot serve is a result, which a retry would hide. */
  #canRepeatRead(error: EtcdError): boolean {
    const { isWrite, options } = this.#spec;
    if (isWrite || options.endpoint !== undefined || options.retry === "nonRepeatable")
      return false;
    if (lacksQuorum(error)) return error.is(EtcdErrors.leaderChanged);
    return isUnavailable(error) && isEndpointFailure(error) && !isRefusal(error, 0);
  }

  /** Reports whether a write with an ID may succeed later. */
  #canResend(error: EtcdError, isUncertain: boolean): boolean {
    if (error.is(EtcdErrors.noLeader)) return this.#spec.options.hasLeader !== true;
    // The same response would exceed the size limit again.
    if (isUncertain) return error.code !== GrpcCode.ResourceExhausted;
    const isTransient = isEndpointFailure(error) || classifyError(error) === "overloaded";
    return isTransient && this.#write?.isUnsent === false;
  }

  /** Records a failed attempt, and reports whether another should follow. */
  #onFailure(attempt: Attempt, error: EtcdError, scope: CallScope, hedging?: Hedging): boolean {
    const { route, sentAt, write } = attempt;
    const { connection } = route;
    this.#router.options.log?.("warn", "retrying of unary invoker failed", {
      target: connection.endpoint.text,
      method: this.#spec.path,
      attempt: this.#attempts++,
      error: error.toRpcString(),
    });
    // The attempt stays open, so that the application does not take the write to have had no effect.
    if (write && error.message.startsWith(WRITE_APPLIED)) {
      if (!this.#spec.isRepeatable || !isRecorded(error) || !write.isResend) return false;
      this.#write?.reportUnknown();
      return this.#onRecorded(write, error, hedging) || true;
    }
    if (write?.id && isIdRefused(write, error)) {
      this.#writeRouter?.onFailure(connection, error, false);
      this.#write?.expire(write);
      connection.position.invalidate(sentAt);
      return true;
    }
    const elapsedMs = performance.now() - sentAt;
    const canRetry = this.#canRetry(route, error, elapsedMs);
    if (write?.id && isRecorded(error))
      return this.#onRecorded(write, error, hedging) || (canRetry && isStaleToken(error));
    if (canonicalCode(error) === GrpcCode.DataLoss || isProxyRejection(error))
      this.#tried.add(connection);
    if (isEndpointFailure(error)) this.#avoid(route, error);
    if (write === undefined) return canRetry;
    const isUncertain = mayBeApplied(error, this.#spec.isOpenEnded ? Infinity : elapsedMs);
    this.#writeRouter?.onFailure(connection, error, isUncertain);
    if (!isUncertain) this.#write?.reject(write);
    if (canRetry || write.id === undefined) return canRetry;
    return this.#canResend(error, isUncertain) && this.#writeRouter?.isOverdue(scope) === false;
  }

  /** Reports whether the write should be repeated with a new ID. */
  #onRecorded(write: WriteAttempt, error: EtcdError, hedging?: Hedging): boolean {
    // The response to another attempt would describe the old ID.
    hedging?.cancelOthers();
    this.#write?.discard(write);
    return error.is(EtcdErrors.authOldRevision) || error.message === WRITE_HAD_NO_EFFECT.message;
  }

  #avoid(route: Route, error: EtcdError): void {
    const { connection } = route;
    this.#tried.add(connection);
    this.#failedAt = performance.now();
    this.#faults.set(connection.endpoint.text, toFault(connection, describeFailure(error)));
    this.#router.fail(route, error);
  }

  /** Adds the endpoints and the outcome to an error that is not simply the cluster's response. */
  #explain(error: EtcdError): EtcdError {
    if (error instanceof CallError) return this.#toCallError(error, error.faults);
    if (!isEndpointFailure(error)) {
      return this.#isOutcomeUnknown ? this.#toCallError(error, []) : error;
    }
    const faults = new Map(this.#faults);
    if (this.#router.hasChoice(this.#spec.options)) {
      for (const fault of this.#router.endpoints.describeFaults()) {
        faults.set(fault.endpoint, fault);
      }
    }
    return this.#toCallError(error, [...faults.values()]);
  }

  #toCallError(error: EtcdError, faults: readonly EndpointFault[]): CallError {
    const { path: method, request = {} } = this.#spec;
    const isOutcomeUnknown = this.#isOutcomeUnknown;
    const target = isOutcomeUnknown ? findTarget(request) : undefined;
    const hasEpochChanged = isOutcomeUnknown && this.#writeRouter?.hasEpochChanged;
    const details = { method, faults, isOutcomeUnknown, target, hasEpochChanged };
    return new CallError(error, details, error.cause);
  }
}

interface Hedging {
  /** Starts another series of attempts. */
  readonly start: () => void;
  readonly isLast: () => boolean;
  /** Reports whether another series has ended this one. */
  readonly isCanceled: () => boolean;
  /** Makes this series the only one. */
  readonly cancelOthers: () => void;
  /** Fails the call, and cancels its attempts. */
  readonly abandon: (error: EtcdError) => void;
}

interface Attempt {
  readonly route: Route;
  readonly sentAt: number;
  readonly write: WriteAttempt | undefined;
}
