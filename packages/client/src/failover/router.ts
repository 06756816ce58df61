/**
 * Chooses the endpoint for each attempt of a call or stream. A client's first call goes to its first endpoint without
 * a probe. Every other endpoint, and one that has failed, is used only after a probe has shown that it serves the same
 * cluster.
 */
import { EtcdError, EtcdErrors, GrpcCode, isTransient } from "@kvorum/proto";
import type { CallScope } from "../transport/call-scope.ts";
import type { Connection, RequestMetadata } from "../transport/connection.ts";
import { ConnectionPool } from "../transport/connection-pool.ts";
import type { CallOptions, TransportOptions } from "../transport/options.ts";
import { isProxyFailure, isRefusal, isUnavailable } from "./classify-failure.ts";
import { type EndpointHealth, Rank } from "./endpoint-health.ts";
import { EndpointSet } from "./endpoint-set.ts";
import type { EndpointSlot } from "./endpoint-slot.ts";
import { HealthMonitor } from "./health-monitor.ts";
import { NO_TOKEN, type Token, TokenCache } from "./token-cache.ts";
import type { Path } from "./write-attempts.ts";

/** Restricts the endpoints that an attempt may use. */
export interface Demand {
  readonly isWrite?: boolean;
  /** If no endpoint is healthy, any that responds will do: the request needs no quorum, or can move on later. */
  readonly canFallBack: boolean;
  /** Otherwise, whether one will do that is slow, but has not reported a missing leader. */
  readonly acceptsSlow?: boolean;
  /** Otherwise, how long to wait for a healthy endpoint once all have failed. */
  readonly waitMs: number;
  /** When an earlier attempt failed. The fault may affect other members, so older probes do not count. */
  readonly failedAt?: number | undefined;
  /** The connections on which the request has failed, which are chosen last. */
  readonly tried?: ReadonlySet<Connection>;
  /** The connection on which it is in flight, which is not chosen unless a proxy balances its requests. */
  readonly busy?: Connection | undefined;
  /** The connections that cannot take it. */
  readonly excluded?: ReadonlySet<Connection>;
}

export interface Route {
  readonly connection: Connection;
  /** Undefined if the caller has named the endpoint. */
  readonly health: EndpointHealth | undefined;
  readonly path: Path;
  readonly token: Token;
  readonly metadata: RequestMetadata;
  /** False if the client knows that another attempt would reach the same member. */
  readonly mayHaveAlternative: boolean;
}

/** How long a request without a deadline waits for an election, before it fails with "no leader". */
export const ELECTION_WAIT_MS = 10_000;

const PROBE_INTERVAL_MS = 2500;
/** A write that cannot be repeated does not rely on a probe that is more than this many intervals old. */
const PROBE_VALID_INTERVALS = 4;
/** The first endpoint's head start, as in Happy Eyeballs (RFC 8305). A client that makes one call opens one connection. */
const HEAD_START_MS = 200;
/** How long an endpoint may take to connect before a worse one is used. TLS takes three round trips. */
const CONNECT_WAIT_MS = 2000;
/** A client stops looking for a second member behind its only endpoint after this many calls have failed in a row. */
const FAILURES_MAX = 4;
/** A caller that names an endpoint means the member there. */
const NAMED_PATH: Path = { isDirect: true, balancesRequests: false };

/** Waiting does not help with a learner, as it does with a proxy that has no backend. */
function rejectsForGood({ rank, fault }: EndpointHealth): boolean {
  if (rank !== Rank.rejecting || fault === undefined) return false;
  return isRefusal(fault.error, 0) && !isUnavailable(fault.error);
}

function lacksBackend(health: EndpointHealth): boolean {
  const { rank, fault } = health;
  return rank === Rank.rejecting && fault?.confirmedAt !== undefined && !rejectsForGood(health);
}

function isOnlySlow({ rank, fault }: EndpointHealth): boolean {
  return rank === Rank.noQuorum && fault?.error.is(EtcdErrors.noLeader) === false;
}

/** grpc-proxy accepts a write even without a backend, and drops the ID with which the client could resend it. */
function needsProbe(health: EndpointHealth, { isWrite = false }: Demand): boolean {
  return (
    isWrite && health.isPresumedHealthy && (health.connection.isProxy || health.hasProxyResponse)
  );
}

export class Router {
  readonly endpoints: EndpointSet;
  readonly monitor: HealthMonitor;
  readonly tokens: TokenCache = new TokenCache();
  readonly options: TransportOptions;
  readonly closed: AbortSignal;
  readonly #pool: ConnectionPool;
  readonly #intervalMs: number;

  constructor(options: TransportOptions, closed: AbortSignal, pool?: ConnectionPool) {
    this.options = options;
    this.closed = closed;
    this.#intervalMs = options.probeIntervalMs ?? PROBE_INTERVAL_MS;
    if (!(this.#intervalMs > 0)) throw new RangeError("probeIntervalMs must be positive");
    this.#pool = pool ?? new ConnectionPool(options);
    this.endpoints = new EndpointSet(options, this.#pool, this.tokens, closed);
    this.monitor = new HealthMonitor(this.endpoints, this.#intervalMs, closed);
  }

  /** Reports whether a request with these options is known to have more than one member to go to. */
  hasChoice({ endpoint }: CallOptions): boolean {
    return endpoint === undefined && this.endpoints.hasChoice;
  }

  /** Reports whether a request that was refused on this route may reach another member next time. */
  canMove({ mayHaveAlternative, health }: Route, options: CallOptions): boolean {
    return mayHaveAlternative || health?.isRetired === true || this.hasChoice(options);
  }

  /** Waits for an endpoint and a token. */
  async route(scope: CallScope, options: CallOptions, demand: Demand): Promise<Route> {
    await this.#pool.load();
    let { connection, health } = await this.#acquire(scope, options, demand);
    let token = options.withoutToken === true ? NO_TOKEN : this.tokens.current;
    while (token === undefined) {
      token = await this.#logIn(scope);
      // The login may have found a fault in that endpoint.
      ({ connection, health } = await this.#acquire(scope, options, demand));
    }
    const hasChoice = this.hasChoice(options);
    const mayHaveAlternative = hasChoice || (health !== undefined && this.#mayBeBalanced(health));
    // Reads and streams can move after they were sent, so they need no refusal from what may be the only member.
    const needsRefusal = demand.isWrite === true || !(demand.canFallBack || demand.acceptsSlow);
    const isServing = health?.fault === undefined || this.#isPartlyServing(health);
    const isHealthy = hasChoice ? isServing : mayHaveAlternative && needsRefusal;
    const checksCluster = hasChoice || (health !== undefined && this.endpoints.isPinned);
    const metadata: RequestMetadata = {
      token: token.value,
      hasLeader: isHealthy || options.hasLeader === true,
      canFailOver: isHealthy && demand.failedAt === undefined,
      clusterId: checksCluster ? this.endpoints.clusterId : undefined,
    };
    const path = health?.backends ?? NAMED_PATH;
    return { connection, health, path, token, metadata, mayHaveAlternative };
  }

  /** Takes the route's endpoint out of use until it passes a probe. */
  fail({ connection }: Route, error: EtcdError): void {
    const name = connection.endpoint.text;
    if (connection.isClosed || !this.endpoints.names.includes(name)) return;
    this.endpoints.get(name).fail(error);
  }

  /**
   * Reports whether a response with an unexpected cluster ID came from the client's cluster after all, because that was
   * restored. etcd cannot refuse a request that is meant for another cluster.
   */
  async wasRestored(health: EndpointHealth, scope: CallScope): Promise<boolean> {
    await this.#acquire(scope, {}, { canFallBack: true, waitMs: Infinity });
    return !this.endpoints.isForeign(health);
  }

  /** Closes the matching connections that only calls with `endpoint` use, once these have ended. */
  drainUnlisted(matches: (connection: Connection) => boolean): void {
    for (const connection of this.#pool.connections.filter(matches)) {
      const isListed = this.endpoints.slots.some(
        ({ current }) => current.connection === connection,
      );
      if (!isListed) this.#pool.remove(connection.endpoint.text);
    }
  }

  close(): void {
    this.#pool.close();
  }

  /** Resolves to undefined if another login should follow. The failed one may have been that of a call with less time. */
  async #logIn(scope: CallScope): Promise<Token | undefined> {
    try {
      return await this.tokens.logIn(scope);
    } catch (error) {
      const canWait = scope.remainingMs < Infinity && this.options.failFast !== true;
      if (!canWait || scope.isDone || !isTransient(error)) throw error;
      await scope.sleep(HEAD_START_MS);
      if (scope.isExpired) throw error;
      return undefined;
    }
  }

  #mayBeBalanced({ fault, failures }: EndpointHealth): boolean {
    if (fault?.confirmedAt !== undefined || failures >= FAILURES_MAX) return false;
    return !this.endpoints.isDirect;
  }

  async #acquire(
    scope: CallScope,
    { endpoint }: CallOptions,
    demand: Demand,
  ): Promise<Pick<Route, "connection" | "health">> {
    scope.throwIfDone();
    if (endpoint !== undefined) {
      return { connection: await this.#pool.connect(endpoint, scope), health: undefined };
    }
    const { endpoints } = this;
    const startedAt = performance.now();
    const { dialTimeoutMs = Infinity } = this.options;
    const connectWaitMs = Math.min(CONNECT_WAIT_MS, scope.remainingMs / 2, dialTimeoutMs / 2);
    const backendWaitMs = Math.min(ELECTION_WAIT_MS, scope.remainingMs / 2);
    const pick = (): EndpointHealth | undefined => {
      const now = performance.now();
      const health = this.#pick(demand, now - startedAt, connectWaitMs, backendWaitMs);
      if (health !== undefined) endpoints.markUsed(health, now, demand.isWrite);
      return health;
    };
    const health =
      pick() ??
      (await this.#pool.waitFor(scope, {
        pick,
        connections: () => [...endpoints.inOrder()].map(({ connection }) => connection),
        subscribe: (listener) => endpoints.onChange(listener),
      }));
    return { connection: health.connection, health };
  }

  #pick(
    demand: Demand,
    waitedMs: number,
    connectWaitMs: number,
    backendWaitMs: number,
  ): EndpointHealth | undefined {
    const { endpoints } = this;
    this.monitor.start();
    if (!endpoints.hasChoice) {
      const slot = endpoints.slot(endpoints.names[0] ?? "");
      const health = this.#pickOnly(slot, demand, waitedMs < connectWaitMs);
      // A proxy without a backend would leave the outcome unknown. It gets the write in the end, since it may block probes.
      const isFutile =
        health && demand.isWrite === true && !demand.canFallBack && lacksBackend(health);
      return isFutile && waitedMs < backendWaitMs ? undefined : health;
    }
    const all: EndpointHealth[] = [];
    for (const health of endpoints.inOrder()) {
      const { connection } = health;
      if (this.#isUsable(health, demand) && demand.tried?.has(connection) !== true) {
        for (const skipped of all) skipped.probe(this.#intervalMs);
        return health;
      }
      if (health.isPresumedHealthy && !connection.isReady) {
        connection.connect();
        if (connection.connectingMs < HEAD_START_MS) return undefined;
      }
      if (needsProbe(health, demand)) {
        health.probe(0);
        if (waitedMs < HEAD_START_MS) return undefined;
      }
      all.push(health);
    }
    return this.#search(all, demand, waitedMs, connectWaitMs);
  }

  /** Uses the only member known whatever its health, after a short search for another behind the same endpoint. */
  #pickOnly(slot: EndpointSlot, demand: Demand, mayWait: boolean): EndpointHealth | undefined {
    const health = slot.current;
    const { connection, fault } = health;
    const isUnverified = this.endpoints.isPinned && !this.endpoints.belongs(health);
    const isRetry = demand.failedAt !== undefined;
    const isConfirmed = fault?.confirmedAt !== undefined;
    const wasRejected =
      isRetry && fault && (isRefusal(fault.error, 0) || isProxyFailure(fault.error));
    const isSuspect = isConfirmed || wasRejected === true;
    if (!connection.isReady || isSuspect || isUnverified) health.probe(0);
    // A lagging etcd member passes a probe that has no token, so no fault would start the search for a hedge.
    slot.redial(demand.busy === connection);
    if (!connection.isReady || isUnverified || demand.busy === connection) return undefined;
    if (!isSuspect || !mayWait || slot.backends.isDirect) return health;
    if (!isConfirmed) return undefined;
    const canMoveLater = demand.canFallBack && demand.isWrite !== true && !isRetry;
    return slot.isSearching && !canMoveLater ? undefined : health;
  }

  /** Asks for a new connection to each endpoint whose current one cannot take the request. */
  #redial(demand: Demand): void {
    for (const slot of this.endpoints.slots) {
      slot.redial(this.#isBusy(slot.current, demand) && slot.backends.isShared);
    }
  }

  /** Probes all endpoints, and settles for less than a healthy, untried one once every result is in. */
  #search(
    all: readonly EndpointHealth[],
    demand: Demand,
    waitedMs: number,
    connectWaitMs: number,
  ): EndpointHealth | undefined {
    const { endpoints } = this;
    this.#redial(demand);
    const isDown = ({ connection, isDown: hasNoMember }: EndpointHealth): boolean =>
      connection.isReady
        ? hasNoMember
        : connection.hasFailed || connection.connectingMs > connectWaitMs;
    const isIdentified = all.every((health) => health.clusterId !== undefined || isDown(health));
    if (isIdentified || waitedMs >= HEAD_START_MS) endpoints.vote(isIdentified);
    const usable = all.filter((health) => this.#isUsable(health, demand));
    const untried = usable.find(({ connection }) => demand.tried?.has(connection) !== true);
    if (untried !== undefined) return untried;
    const isProbed = (health: EndpointHealth): boolean =>
      health.clusterId !== undefined && health.probedAt > this.#validAfter(demand);
    for (const health of all) {
      health.probe(isProbed(health) && health.fault === undefined ? this.#intervalMs : 0);
    }
    const partial = all.find(
      (health) => this.#isPartlyServing(health) && this.#isEligible(health, demand),
    );
    if (partial && (all.length === 1 || waitedMs >= HEAD_START_MS)) return partial;
    const isSettled = all.every((health) => isDown(health) || isProbed(health));
    if (!isSettled && waitedMs < connectWaitMs) return undefined;
    if (usable.length > 0) return usable[0];
    const isSearching = endpoints.slots.some((slot) => slot.isSearching);
    if (isSearching && waitedMs < connectWaitMs) return undefined;
    const faulty = all.filter((health) => health.fault && this.#isEligible(health, demand));
    const [best] = faulty.toSorted((a, b) => a.rank - b.rank);
    if (demand.canFallBack || best?.fault === undefined) return best;
    const slow = demand.acceptsSlow === true ? faulty.find(isOnlySlow) : undefined;
    if (slow !== undefined) return slow;
    const { error } = best.fault;
    // Until a probe confirms a fault, its error is that of another call.
    if (best.fault.confirmedAt === undefined) return undefined;
    const isFinal = waitedMs >= demand.waitMs || all.every(rejectsForGood);
    if (!isSettled || !isFinal || error.code === GrpcCode.DeadlineExceeded) return undefined;
    throw best.rank === Rank.noQuorum ? EtcdError.from(EtcdErrors.noLeader) : error;
  }

  /** A timeout behind a proxy that balances requests concerns one member, for as long as others respond. */
  #isPartlyServing({ backends, rank }: EndpointHealth): boolean {
    if (rank !== Rank.unresponsive || !backends.balancesRequests) return false;
    return performance.now() - backends.reportedAt < 2 * PROBE_INTERVAL_MS;
  }

  #isBusy({ connection, backends }: EndpointHealth, { busy }: Demand): boolean {
    return busy === connection && !backends.balancesRequests;
  }

  #isEligible(health: EndpointHealth, demand: Demand): boolean {
    const { connection } = health;
    if (this.#isBusy(health, demand) || demand.excluded?.has(connection) === true) return false;
    return connection.isReady && this.endpoints.belongs(health);
  }

  #isUsable(health: EndpointHealth, demand: Demand): boolean {
    if (health.fault !== undefined || !this.#isEligible(health, demand)) return false;
    if (health.isPresumedHealthy)
      return demand.failedAt === undefined && !needsProbe(health, demand);
    return health.probedAt > this.#validAfter(demand);
  }

  /** The time after which a probe must have ended. */
  #validAfter({ canFallBack, failedAt = -Infinity }: Demand): number {
    if (canFallBack) return failedAt;
    return Math.max(failedAt, performance.now() - PROBE_VALID_INTERVALS * this.#intervalMs);
  }
}
