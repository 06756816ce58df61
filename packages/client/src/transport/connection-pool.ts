/**
 * The connections of a client. The balancer chooses the next endpoint. If that endpoint is not connected, the
 * call goes to a connected one while the chosen one connects in the background.
 *
 * If no endpoint is connected, connection attempts start one by one with a short delay between them, as in
 * Happy Eyeballs (RFC 8305). The first ready connection gets the call. An unresponsive endpoint therefore costs
 * only that delay, and a client that makes one call opens one connection.
 */
import { EtcdError, EtcdErrors } from "@kvorum/proto";
import { type EndpointFailure, UnreachableError } from "../diagnostics/errors.ts";
import { parseEndpoint } from "../net/endpoint.ts";
import { Balancer } from "./balancer.ts";
import { type CallScope, TIMER_MS_MAX } from "./call-scope.ts";
import { Connection } from "./connection.ts";
import { type GrpcJs, loadGrpcJs } from "./grpc-js.ts";
import type { TransportOptions } from "./options.ts";

const ATTEMPT_DELAY_MS = 200;
/** How long another endpoint may take to connect before an avoided one is used. TLS takes three round trips. */
const ALTERNATIVE_CONNECT_MS = 2000;
/** Extra time after a call's timeout for diagnosing why there is no connection. */
const DIAGNOSIS_TIMEOUT_MS = 200;
/** The diagnosis timeout with `failFast`, where a user is waiting for the reason. */
const FAIL_FAST_DIAGNOSIS_TIMEOUT_MS = 1000;

type PickReady = (candidates: readonly Connection[]) => Connection | undefined;

export class ConnectionPool {
  readonly #options: TransportOptions;
  readonly #connections = new Map<string, Connection>();
  readonly #balancer: Balancer;
  #grpc: GrpcJs | undefined;
  #isClosed = false;

  constructor(options: TransportOptions) {
    const { endpoints, balancing = "roundRobin" } = options;
    checkEndpoints(endpoints);
    this.#options = options;
    const start = Math.floor(Math.random() * endpoints.length);
    this.#balancer = new Balancer(endpoints, balancing, start);
  }

  get endpoints(): readonly string[] {
    return this.#balancer.endpoints;
  }

  async grpc(): Promise<GrpcJs> {
    this.#grpc ??= await loadGrpcJs();
    return this.#grpc;
  }

  /**
   * Returns a ready connection to `endpoint`, or to the endpoint that the balancer chooses. The wait is limited
   * by the scope and the dial timeout.
   */
  async acquire(scope: CallScope, endpoint?: string): Promise<Connection> {
    const grpc = await this.grpc();
    if (this.#isClosed) throw EtcdError.from(EtcdErrors.contextCanceled);
    const now = performance.now();
    const { dialTimeoutMs = Infinity } = this.#options;
    const names = endpoint === undefined ? this.#balancer.order(now) : [endpoint];
    const connections = names.map((name) => this.#getConnection(grpc, name));
    const patienceMs = Math.min(ALTERNATIVE_CONNECT_MS, scope.remainingMs / 2, dialTimeoutMs / 2);
    const pick: PickReady = (candidates) => this.#pickReady(candidates, patienceMs);
    const ready = pick(connections) ?? (await this.#waitForReady(connections, scope, pick));
    if (endpoint === undefined) this.#balancer.markUsed(ready.endpoint.text);
    return ready;
  }

  /** Prefers other endpoints for a while, because a call on this connection has failed. */
  avoid(connection: Connection): void {
    this.#balancer.avoid(connection.endpoint.text, performance.now());
  }

  /**
   * Replaces the endpoints, of which there must be at least one. If a new endpoint has the same address as an existing
   * one, the existing string and connection are kept. In-flight calls on removed connections continue.
   */
  setEndpoints(endpoints: readonly string[]): void {
    checkEndpoints(endpoints);
    const known = new Map(this.endpoints.map((text) => [this.#normalizeAddress(text), text]));
    const names = [
      ...new Set(endpoints.map((text) => known.get(this.#normalizeAddress(text)) ?? text)),
    ];
    for (const removed of this.endpoints.filter((text) => !names.includes(text))) {
      this.#connections.get(removed)?.close();
      this.#connections.delete(removed);
    }
    this.#balancer.replace(names);
  }

  close(): void {
    this.#isClosed = true;
    for (const connection of this.#connections.values()) {
      connection.close();
    }
  }

  #normalizeAddress(text: string): string {
    const { target, isSecure } = parseEndpoint(text, this.#options.tls !== undefined);
    return `${isSecure ? "s" : ""}${target}`;
  }

  #getConnection(grpc: GrpcJs, text: string): Connection {
    let connection = this.#connections.get(text);
    if (connection === undefined) {
      const endpoint = parseEndpoint(text, this.#options.tls !== undefined);
      connection = new Connection(grpc, endpoint, this.#options);
      this.#connections.set(text, connection);
    }
    return connection;
  }

  /**
   * Returns the first ready connection and starts connecting the ones before it. Returns an avoided connection
   * only if no alternative has connected within `patienceMs`.
   */
  #pickReady(connections: readonly Connection[], patienceMs: number): Connection | undefined {
    const isAvoided = ({ endpoint }: Connection): boolean =>
      this.#balancer.isAvoided(endpoint.text, performance.now());
    const ready = connections.find((connection) => connection.isReady);
    if (ready === undefined) return undefined;
    const preferred = connections.slice(0, connections.indexOf(ready));
    for (const connection of preferred) {
      connection.connect();
    }
    const hasAlternative = preferred.some(
      (other) => !isAvoided(other) && !other.hasFailed && other.connectingMs < patienceMs,
    );
    return isAvoided(ready) && hasAlternative ? undefined : ready;
  }

  async #waitForReady(
    connections: readonly Connection[],
    scope: CallScope,
    pick: PickReady,
  ): Promise<Connection> {
    const winner = await waitForFirstReady(connections, scope, pick, this.#options);
    if (winner !== undefined) return winner;
    if (scope.isAborted || this.#isClosed) throw EtcdError.from(EtcdErrors.contextCanceled);
    const timeoutMs =
      this.#options.failFast === true ? FAIL_FAST_DIAGNOSIS_TIMEOUT_MS : DIAGNOSIS_TIMEOUT_MS;
    const failures = await diagnoseFailures(connections, timeoutMs);
    const options = failures.length === 0 ? {} : { cause: new UnreachableError(failures) };
    throw EtcdError.from(EtcdErrors.contextDeadlineExceeded, options);
  }
}

/** JavaScript callers may pass a string, whose characters would each be treated as a host. */
function checkEndpoints(endpoints: unknown): void {
  if (!Array.isArray(endpoints)) {
    throw new TypeError('endpoints must be an array, such as ["127.0.0.1:2379"]');
  }
  if (endpoints.length === 0) throw new Error("no endpoints specified");
}

async function diagnoseFailures(
  connections: readonly Connection[],
  timeoutMs: number,
): Promise<EndpointFailure[]> {
  const failures = connections.map((connection) => connection.failure(timeoutMs));
  const found = (await Promise.all(failures)).filter((failure) => failure !== undefined);
  return found.toSorted((a, b) => (a.address < b.address ? -1 : 1));
}

/** Returns why every endpoint is unreachable, or undefined if one is reachable or still connecting. */
async function diagnoseAllFailed(
  connections: readonly Connection[],
): Promise<UnreachableError | undefined> {
  if (!connections.every((connection) => connection.hasFailed)) return undefined;
  const failures = await diagnoseFailures(connections, FAIL_FAST_DIAGNOSIS_TIMEOUT_MS);
  return failures.length < connections.length ? undefined : new UnreachableError(failures);
}

function waitForFirstReady(
  connections: readonly Connection[],
  scope: CallScope,
  pick: PickReady,
  { dialTimeoutMs = Infinity, failFast = false, onWait }: TransportOptions,
): Promise<Connection | undefined> {
  return new Promise((resolve) => {
    let tried = 1;
    let isFinished = false;
    const connect = (): void => {
      while (tried < connections.length && connections[tried - 1]?.hasFailed === true) {
        tried++;
      }
      for (const connection of connections.slice(0, tried)) {
        connection.connect();
      }
    };
    const tryNext = (): void => {
      tried = Math.min(tried + 1, connections.length);
      check();
    };
    const check = (): void => {
      connect();
      const ready = pick(connections.slice(0, tried));
      if (ready !== undefined) {
        finish(ready);
      } else if (failFast) {
        void diagnose();
      }
    };
    const diagnose = async (): Promise<void> => {
      const cause = await diagnoseAllFailed(connections);
      if (cause === undefined || isFinished) return;
      if (cause.isTransient) {
        onWait?.(cause);
      } else {
        abandon();
      }
    };
    const finish = (result: Connection | undefined): void => {
      isFinished = true;
      onWait?.(undefined);
      clearInterval(attemptTimer);
      clearTimeout(timeout);
      for (const unsubscribe of subscriptions) {
        unsubscribe();
      }
      resolve(result);
    };
    const abandon = (): void => finish(undefined);
    const attemptTimer = setInterval(tryNext, ATTEMPT_DELAY_MS);
    const remainingMs = Math.min(scope.remainingMs, dialTimeoutMs);
    const timeout =
      remainingMs === Infinity
        ? undefined
        : setTimeout(abandon, Math.min(remainingMs, TIMER_MS_MAX));
    const subscriptions = connections.map((connection) => connection.onChange(check));
    subscriptions.push(scope.onAbort(abandon));
    if (scope.isAborted) {
      abandon();
    } else {
      check();
    }
  });
}
