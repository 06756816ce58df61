/** Waits for the endpoint that an `EndpointChoice` picks, and for a token, and sets the metadata of the attempt. */
import { type EtcdError, isTransient } from "@kvorum/proto";
import type { CallScope } from "../transport/call-scope.ts";
import type { Connection, RequestMetadata } from "../transport/connection.ts";
import { ConnectionPool } from "../transport/connection-pool.ts";
import type { CallOptions, TransportOptions } from "../transport/options.ts";
import { type Demand, EndpointChoice, HEAD_START_MS, isPartlyServing } from "./endpoint-choice.ts";
import type { EndpointHealth } from "./endpoint-health.ts";
import type { EndpointSet } from "./endpoint-set.ts";
import { hasOldCertificates, HealthMonitor } from "./health-monitor.ts";
import { NO_TOKEN, type Token, TokenCache } from "./token-cache.ts";
import type { Path } from "./write-attempts.ts";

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

/** A client stops looking for a second member behind its only endpoint after this many calls have failed in a row. */
const FAILURES_MAX = 4;
/** A caller that names an endpoint means the member there. */
const NAMED_PATH: Path = { isDirect: true, balancesRequests: false };

export class Router {
  readonly endpoints: EndpointSet;
  readonly monitor: HealthMonitor;
  readonly tokens: TokenCache = new TokenCache();
  readonly options: TransportOptions;
  readonly closed: AbortSignal;
  readonly #pool: ConnectionPool;

  constructor(options: TransportOptions, closed: AbortSignal, pool?: ConnectionPool) {
    this.options = options;
    this.closed = closed;
    this.#pool = pool ?? new ConnectionPool(options);
    this.monitor = new HealthMonitor(options, this.#pool, this.tokens, closed);
    this.endpoints = this.monitor.endpoints;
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
    const isServing = health?.fault === undefined || isPartlyServing(health, performance.now());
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
    this.endpoints.get(name).onFailure(error);
  }

  /**
   * Reports whether a response with an unexpected cluster ID came from the client's cluster after all, because that was
   * restored. etcd cannot refuse a request that is meant for another cluster.
   */
  async wasRestored(health: EndpointHealth, scope: CallScope): Promise<boolean> {
    await this.#acquire(scope, {}, { canFallBack: true, waitMs: Infinity });
    return !this.endpoints.isForeign(health);
  }

  /** The slots replace their own connections. Those that only calls with `endpoint` use are closed once these have ended. */
  onNewCertificates(): void {
    const listed = this.endpoints.known.map(({ connection }) => connection);
    for (const connection of this.#pool.connections) {
      if (listed.includes(connection) || !hasOldCertificates(connection, this.options)) continue;
      this.#pool.remove(connection.endpoint.text);
    }
    this.monitor.start();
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
    const { endpoints, monitor } = this;
    const { dialTimeoutMs = Infinity } = this.options;
    const choice = new EndpointChoice(endpoints, demand, scope.remainingMs, dialTimeoutMs);
    const pick = (): EndpointHealth | undefined => {
      monitor.start();
      return choice.pick(performance.now());
    };
    const health =
      pick() ??
      (await this.#pool.waitFor(scope, {
        pick,
        connections: () => [...endpoints.inOrder()].map(({ connection }) => connection),
        subscribe: (listener) => monitor.subscribe(listener),
      }));
    return { connection: health.connection, health };
  }
}
