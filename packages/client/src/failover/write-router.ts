/** Finds the endpoint for an attempt of a write: one that responds, and that deduplicates the write if it is a resend. */
import { EtcdError, EtcdErrors, WRITE_ID_EXPIRED } from "@kvorum/proto";
import type { CallScope } from "../transport/call-scope.ts";
import type { Connection } from "../transport/connection.ts";
import type { CallOptions } from "../transport/options.ts";
import type { Attempt, CallPolicy } from "./call-policy.ts";
import { type Demand, ELECTION_WAIT_MS } from "./endpoint-choice.ts";
import { queryPosition } from "./query-position.ts";
import type { Route, Router } from "./router.ts";

const POLL_MS = 100;

export interface RoutedWrite {
  readonly policy: CallPolicy;
  readonly options: CallOptions;
  readonly takesId: boolean;
  readonly demand: (scope: CallScope) => Demand;
  readonly avoid: (route: Route, error: EtcdError) => void;
}

export class WriteRouter {
  /** True if an endpoint that was considered for the last resend has left the ID's epoch. */
  hasEpochChanged = false;
  readonly #router: Router;
  readonly #write: RoutedWrite;
  /** An endpoint that has had the epoch of the write's ID. */
  #provenEndpoint: string | undefined;
  /** A resend needs a later position, because a proxy may lead to another server after a failure. */
  #failedAt = -Infinity;

  constructor(router: Router, write: RoutedWrite) {
    this.#router = router;
    this.#write = write;
  }

  /** Returns true if the failure concerns the attempt's ID, and not its endpoint. */
  onFailure(connection: Connection, { group, sentAt }: Attempt, error: EtcdError): boolean {
    if (group?.id === undefined) return false;
    this.#provenEndpoint = connection.endpoint.text;
    this.#failedAt = performance.now();
    const { epoch } = connection.position;
    this.hasEpochChanged = epoch !== undefined && epoch !== group.epoch;
    const isIdFailure =
      error.message === WRITE_ID_EXPIRED.message || error.is(EtcdErrors.clusterIdMismatch);
    if (isIdFailure) connection.position.invalidate(sentAt);
    return isIdFailure;
  }

  /** Throws if a write that is not repeatable has no safe route. */
  async route(scope: CallScope): Promise<Route> {
    const { policy, options, demand } = this.#write;
    if (policy.write?.requiredEpoch !== undefined) {
      const isLimited = scope.remainingMs < Infinity;
      const route = await this.#routeResend(isLimited ? scope : scope.limit(ELECTION_WAIT_MS));
      if (route !== undefined) return route;
    }
    if (!policy.canStartOver) throw EtcdError.from(EtcdErrors.contextDeadlineExceeded);
    for (let left = this.#router.endpoints.names.length; ; left--) {
      const route = await this.#router.route(scope, options, demand(scope));
      if (left === 0 || !this.#needsQuery(route)) return route;
      const { position, isProxy } = route.connection;
      const isUsable = await this.#query(route, scope, position.updatedAt);
      // The router probes a proxy before its first write.
      if (isUsable && isProxy === route.connection.isProxy) return route;
    }
  }

  get #hasOthers(): boolean {
    return this.#write.options.endpoint === undefined && this.#router.endpoints.names.length > 1;
  }

  /** A write without an ID cannot be resent, so it does not go to a first endpoint that has yet to respond. */
  #needsQuery({ connection: { position }, health, metadata }: Route): boolean {
    if (this.#write.takesId) return position.needsQuery(metadata.clusterId);
    const isUnproven = health?.isPresumedHealthy === true && position.updatedAt === -Infinity;
    return isUnproven && this.#router.hasChoice(this.#write.options);
  }

  /** Resolves to undefined if no connection has the ID's epoch, or none is needed any longer. */
  async #routeResend(scope: CallScope): Promise<Route | undefined> {
    const { policy, options, demand } = this.#write;
    const write = policy.write!;
    const excluded = new Set<Connection>();
    while (write.requiredEpoch !== undefined && this.#hasCandidate(excluded)) {
      const usual = demand(scope);
      const route = await this.#router.route(scope, options, {
        ...usual,
        canFallBack: false,
        excluded,
      });
      const { position } = route.connection;
      const after = write.canResend(position) ? this.#failedAt : performance.now();
      if (!(await this.#query(route, scope, after))) continue;
      // Without a response to the query, the connection's earlier proof holds.
      if (write.canResend(position)) return route;
      const { endpoint, isProxy } = route.connection;
      const isCurrent = position.updatedAt > after;
      // A cluster that was rolled back has no epoch, but neither has an endpoint that never passed the metadata.
      const hadEpoch = endpoint.text === this.#provenEndpoint && !isProxy;
      this.hasEpochChanged ||= isCurrent && (position.epoch !== undefined || hadEpoch);
      // The only endpoint has had the epoch, so a proxy that has no route for the query is reloading.
      const mayRecover = isProxy && position.epoch === undefined && !this.#hasOthers;
      if ((isCurrent && !mayRecover) || policy.canStartOver) excluded.add(route.connection);
      else await scope.sleep(POLL_MS);
    }
    return undefined;
  }

  /** Reports whether an endpoint may have the ID's epoch, at present or after a restart. */
  #hasCandidate(excluded: ReadonlySet<Connection>): boolean {
    const { policy, options } = this.#write;
    if (excluded.size === 0) return true;
    if (!this.#router.hasChoice(options)) return false;
    // Another epoch on a healthy member means that the ID's has ended.
    const canReturn = !policy.canStartOver && [...excluded].every((each) => !each.position.epoch);
    return [...this.#router.endpoints.inOrder()].some(
      ({ connection, fault }) =>
        !excluded.has(connection) &&
        (canReturn || (fault === undefined && policy.write!.canResend(connection.position))),
    );
  }

  /** Resolves to false if the write needs another route. */
  async #query(route: Route, scope: CallScope, after: number): Promise<boolean> {
    const { avoid } = this.#write;
    const { connection } = route;
    const { position } = connection;
    const demand = { after, hasOthers: this.#hasOthers, closed: this.#router.closed };
    const error = await queryPosition(connection, scope, demand);
    if (error !== undefined) avoid(route, error);
    return error === undefined && connection.position === position;
  }
}
