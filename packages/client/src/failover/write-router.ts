/** Routes the attempts of one write that takes an ID, and decides when to stop resending it. */
import { EtcdError, EtcdErrors, GrpcCode, WRITE_APPLIED } from "@kvorum/proto";
import type { CallScope } from "../transport/call-scope.ts";
import type { Connection } from "../transport/connection.ts";
import type { CallOptions } from "../transport/options.ts";
import { isEndpointFailure, isProxyFailure, mayBeApplied } from "./classify-failure.ts";
import { queryPosition } from "./query-position.ts";
import { type Demand, ELECTION_WAIT_MS, type Route, type Router } from "./router.ts";
import type { WriteAttempts } from "./write-attempts.ts";

/** A write without a deadline is resent for this long, or for `ELECTION_WAIT_MS` if no endpoint accepts a connection. */
const RESEND_MS_MAX = 3 * ELECTION_WAIT_MS;
const POLL_MS = 100;

export interface RoutedWrite {
  readonly attempts: WriteAttempts;
  readonly options: CallOptions;
  readonly isRepeatable: boolean;
  readonly closed: AbortSignal;
  readonly demand: (scope: CallScope) => Demand;
  /** Reports whether an attempt is in flight on an endpoint that may still respond. */
  readonly expectsResponse: () => boolean;
  readonly avoid: (route: Route, error: EtcdError) => void;
}

export class WriteRouter {
  /** True if the last endpoint that was considered for a resend has left the ID's epoch. */
  hasEpochChanged = false;
  readonly #router: Router;
  readonly #write: RoutedWrite;
  /** The connections that lack the ID's epoch, and that of the latest attempt while it is in flight. */
  readonly #excluded = new Set<Connection>();
  #latest: Connection | undefined;
  #firstEndpoint: string | undefined;
  /** The first failure is the one to report if no resend succeeds. */
  #cause: EtcdError | undefined;
  #firstFailedAt = Infinity;
  /** A resend needs a later position, because a proxy may lead to another server after a failure. */
  #validAfter = -Infinity;

  constructor(router: Router, write: RoutedWrite) {
    this.#router = router;
    this.#write = write;
  }

  /**
   * Replaces the error of a resend with the failure that has left the outcome unknown. Programs take a status such as
   * "too many requests" to mean that nothing was written, and would repeat the write.
   */
  toReported(error: EtcdError): EtcdError {
    const { attempts, isRepeatable } = this.#write;
    if (isRepeatable || !attempts.isDeduplicated) return error;
    if (!attempts.isOutcomeUnknown || error === this.#cause) return error;
    const isTimeout = error.code === GrpcCode.DeadlineExceeded;
    if (!isTimeout && (mayBeApplied(error, 0) || error.message.startsWith(WRITE_APPLIED)))
      return error;
    const { code, message } = this.#cause ?? EtcdErrors.contextDeadlineExceeded;
    return new EtcdError(code, message, { cause: isTimeout ? error.cause : error });
  }

  /** The only endpoint also gets the hedge, since it may be a proxy that balances requests. */
  onSend(connection: Connection): void {
    this.#firstEndpoint ??= connection.endpoint.text;
    this.hasEpochChanged = false;
    if (!this.#router.hasChoice(this.#write.options)) return;
    if (this.#router.endpoints.balancesRequests(connection)) return;
    if (this.#latest !== undefined) this.#excluded.delete(this.#latest);
    this.#excluded.add((this.#latest = connection));
  }

  onFailure(connection: Connection, error: EtcdError, isUncertain: boolean): void {
    if (connection.position.epoch !== undefined) this.#compareEpoch(connection);
    this.#excluded.delete(connection);
    if (this.#latest === connection) this.#latest = undefined;
    this.#firstFailedAt = Math.min(this.#firstFailedAt, performance.now());
    if (mayBeApplied(error, 0)) this.#cause ??= error;
    if (isUncertain || isEndpointFailure(error)) this.#validAfter = performance.now();
  }

  isOverdue(scope: CallScope, limitMs: number = RESEND_MS_MAX): boolean {
    return scope.remainingMs === Infinity && performance.now() - this.#firstFailedAt >= limitMs;
  }

  /** Throws if a write that is not repeatable has no safe route. */
  async route(scope: CallScope): Promise<Route> {
    const { attempts, options, isRepeatable, demand, expectsResponse } = this.#write;
    while (!attempts.isUnsent && attempts.isDeduplicated) {
      const route = await this.#routeResend(scope);
      if (route !== undefined) return route;
      // A hedge that has no route must not fail a write that is merely slow.
      if (!expectsResponse()) break;
      await scope.sleep(POLL_MS);
      scope.throwIfDone();
    }
    if (!attempts.isUnsent && !isRepeatable) {
      throw this.#cause ?? EtcdError.from(EtcdErrors.contextDeadlineExceeded);
    }
    for (let left = this.#router.endpoints.names.length; ; left--) {
      const route = await this.#router.route(scope, options, demand(scope));
      const { position } = route.connection;
      if (left === 0 || !position.needsQuery(route.metadata.clusterId)) return route;
      const isUsable = await this.#query(route, scope, position.updatedAt);
      // The router probes a proxy before its first write.
      if (isUsable && !route.connection.isProxy) return route;
    }
  }

  /** Delays the error of a hedge, which says nothing about the attempts that are still in flight. */
  async waitForResponses(scope: CallScope): Promise<void> {
    while (this.#write.expectsResponse() && !scope.isAborted && !scope.isExpired) {
      await scope.sleep(POLL_MS);
    }
  }

  /** Resolves to undefined if no connection has the ID's epoch, or none is needed any longer. */
  async #routeResend(scope: CallScope): Promise<Route | undefined> {
    const { attempts } = this.#write;
    while (attempts.epoch !== undefined && this.#hasCandidate() && !this.isOverdue(scope)) {
      const route = await this.#waitForRoute(scope);
      if (route === undefined) {
        const isConnected = [...this.#router.endpoints.known].some((e) => e.connection.isReady);
        if (!isConnected && this.isOverdue(scope, ELECTION_WAIT_MS)) break;
        continue;
      }
      const { connection } = route;
      const { position } = connection;
      const after = attempts.isSafe(position) ? this.#validAfter : performance.now();
      if (!(await this.#query(route, scope, after))) continue;
      const isCurrent = position.updatedAt > after;
      // Without a response to the query, the connection's earlier proof holds.
      if (attempts.isSafe(position)) return route;
      if (isCurrent) this.#compareEpoch(connection);
      if (isCurrent || this.#write.isRepeatable) this.#excluded.add(connection);
      else await scope.sleep(POLL_MS);
    }
    return undefined;
  }

  /** A cluster that was rolled back has no epoch, but neither has an endpoint that never passed the metadata. */
  #compareEpoch({ position, endpoint, isProxy }: Connection): void {
    const { epoch } = this.#write.attempts;
    if (epoch === undefined || epoch === position.epoch) return;
    const hadEpoch = endpoint.text === this.#firstEndpoint && !isProxy;
    this.hasEpochChanged ||= position.epoch !== undefined || hadEpoch;
  }

  /** Reports whether an endpoint may have the ID's epoch, at present or after a restart. */
  #hasCandidate(): boolean {
    const { attempts, options, isRepeatable } = this.#write;
    const unproven = [...this.#excluded].filter((connection) => connection !== this.#latest);
    if (unproven.length === 0) return true;
    if (!this.#router.hasChoice(options)) return false;
    // Another epoch on a healthy member means that the ID's has ended.
    const canReturn = !isRepeatable && unproven.every(({ position }) => !position.epoch);
    return [...this.#router.endpoints.inOrder()].some(
      ({ connection, fault }) =>
        !this.#excluded.has(connection) &&
        (canReturn || (fault === undefined && attempts.isSafe(connection.position))),
    );
  }

  /** Resolves to undefined at intervals, so that the caller can give up. */
  async #waitForRoute(scope: CallScope): Promise<Route | undefined> {
    const { options, demand, expectsResponse } = this.#write;
    const wait = scope.limit(ELECTION_WAIT_MS);
    const usual = demand(wait);
    try {
      return await this.#router.route(wait, options, {
        ...usual,
        canFallBack: false,
        busy: this.#excluded,
      });
    } catch (error) {
      const isTimeout = error instanceof EtcdError && error.code === GrpcCode.DeadlineExceeded;
      const canWait =
        expectsResponse() ||
        (isTimeout && wait.isExpired) ||
        (error instanceof EtcdError && isProxyFailure(error));
      if (!canWait || scope.isExpired || scope.isAborted) throw error;
      await wait.sleep(POLL_MS);
      return undefined;
    }
  }

  /** Resolves to false if the write needs another route. */
  async #query(route: Route, scope: CallScope, after: number): Promise<boolean> {
    const { options, closed, avoid } = this.#write;
    const { connection } = route;
    const { position } = connection;
    const others = this.#router.hasChoice(options) ? this.#router.endpoints : undefined;
    const error = await queryPosition(connection, scope, { after, others, closed });
    if (error !== undefined) avoid(route, error);
    return error === undefined && connection.position === position;
  }
}
