/** Decides when a write in flight is hedged, or is abandoned because it cannot be resent. */
import { Cluster, EtcdError, EtcdErrors, Health, PROBE_SERVICE } from "@kvorum/proto";
import { CallScope } from "../transport/call-scope.ts";
import type { Connection } from "../transport/connection.ts";
import { ConnectionPool } from "../transport/connection-pool.ts";
import { toEtcdError } from "../transport/to-etcd-error.ts";
import { isEndpointFailure } from "./classify-failure.ts";
import { HedgeBudget, WriteLatency } from "./hedge-policy.ts";
import type { Route, Router } from "./router.ts";

/** A larger request may itself be what delays the probes, and a second copy would halve its bandwidth. */
export const HEDGED_BYTES_MAX: number = 32 * 1024;
/** An upload that is slower than 128 kbit/s counts as stalled. */
const UPLOAD_BYTES_PER_MS_MIN = 16;
/** A write that cannot be resent waits at least this long, since its member may only have paused. */
const ABANDON_MS_MIN = 5000;
const CHECK_TIMEOUT_MS_MIN = 1000;
/** A check takes at most as long as three handshakes. One that takes this much more has waited in the queue of a full link. */
const QUEUE_DELAY_MS_MIN = 100;
const POLL_MS = 100;

export interface MonitoredWrite {
  readonly route: Route;
  readonly hasId: boolean;
  /** False for a method whose usual duration is not that of a put. */
  readonly isTimed: boolean;
  /** The number of earlier hedges, each of which doubles the delay. */
  readonly hedges: number;
  /** The time from the start of the attempt to the deadline. */
  readonly remainingMs: number;
  readonly requestBytes: () => number;
  /** Hedges a write that has an ID, and abandons any other. Called at most once. */
  readonly onStall: () => void;
}

/** The state that all writes of a client share. */
export class WriteMonitor {
  readonly budget: HedgeBudget = new HedgeBudget();
  readonly router: Router;
  readonly closed: AbortSignal;
  readonly #latencies = new WeakMap<Connection, WriteLatency>();
  readonly #uncongested = new WeakSet<Connection>();
  readonly #checks = new WeakMap<Connection, Promise<boolean>>();

  constructor(router: Router, closed: AbortSignal) {
    this.router = router;
    this.closed = closed;
  }

  latencyOf(connection: Connection): WriteLatency {
    let latency = this.#latencies.get(connection);
    if (latency === undefined) this.#latencies.set(connection, (latency = new WriteLatency()));
    return latency;
  }

  /**
   * Confirms a fault on a new connection, with a request that needs no storage. A probe also fails if it is queued
   * behind an upload, or while etcd defragments.
   */
  isDown(route: Route): Promise<boolean> {
    const { connection } = route;
    // A new connection to a balancer says nothing about the member that the client has left.
    if (route.health?.isRetired === true && this.router.endpoints.isShared(connection)) {
      return Promise.resolve(true);
    }
    let check = this.#checks.get(connection);
    if (check === undefined) {
      const forget = (): boolean => this.#checks.delete(connection);
      check = this.#check(route).finally(() => setTimeout(forget, CHECK_TIMEOUT_MS_MIN).unref());
      this.#checks.set(connection, check);
    }
    return check;
  }

  /** Reports whether the last check of `isDown` ran at the usual speed, so that no upload fills the link. */
  hasIdleLink({ connection }: Route): boolean {
    return this.#uncongested.has(connection);
  }

  async #check({ connection, metadata }: Route): Promise<boolean> {
    const { options, endpoints } = this.router;
    // An upload fills the link's queues, which the probes of the other endpoints measure.
    const probesMs = [...endpoints.known].map(({ latencyMs }) => latencyMs).filter(Number.isFinite);
    const roundTripMs = Math.max(connection.handshakeMs, ...probesMs);
    const scope = new CallScope(CHECK_TIMEOUT_MS_MIN + 6 * roundTripMs, this.closed).unref();
    const pool = new ConnectionPool(options);
    const expectedAt = performance.now() + 3 * connection.handshakeMs;
    try {
      await pool.load();
      const fresh = pool.get(connection.endpoint.text);
      // The new connection may lead to another cluster, so it gets no token. grpc-proxy answers health checks itself.
      const { token, ...anonymous } = metadata;
      if (token) await fresh.unary(Health.check, { service: PROBE_SERVICE }, anonymous, { scope });
      else await fresh.unary(Cluster.memberList, { linearizable: false }, anonymous, { scope });
      return false;
    } catch (error) {
      return isEndpointFailure(toEtcdError(error));
    } finally {
      if (performance.now() < expectedAt + QUEUE_DELAY_MS_MIN) this.#uncongested.add(connection);
      else this.#uncongested.delete(connection);
      pool.close();
    }
  }
}

/** Times one attempt. */
export class AttemptTimer {
  readonly #monitor: WriteMonitor;
  readonly #write: MonitoredWrite;
  readonly #latency: WriteLatency;
  readonly #sentAt = performance.now();
  readonly #delayMs: number;
  #timer: NodeJS.Timeout | undefined;
  #bytes: number | undefined;
  #bytesRead: number;
  #readAt = this.#sentAt;
  #hasMoved = false;
  #hasToken = false;
  #isStopped = false;

  constructor(monitor: WriteMonitor, write: MonitoredWrite) {
    const { connection } = write.route;
    this.#monitor = monitor;
    this.#write = write;
    this.#bytesRead = connection.bytesRead;
    this.#latency = monitor.latencyOf(connection);
    this.#delayMs = this.#latency.hedgeDelayMs(connection.handshakeMs);
    if (write.hasId) this.#schedule(this.#delayMs);
  }

  /** False once the attempt has waited for as long as one without an ID would. */
  get expectsResponse(): boolean {
    return !this.#hasFault() || this.#silentMs() < ABANDON_MS_MIN;
  }

  /** Records that the endpoint has failed its probe while another has passed. */
  onFault(): void {
    this.#hasMoved = true;
    if (this.#timer === undefined) this.#schedule(POLL_MS);
  }

  /** `slower` are the write's other attempts in flight. */
  onSuccess(slower: Iterable<AttemptTimer>): void {
    const now = performance.now();
    const elapsedMs = now - this.#sentAt;
    if (this.#write.isTimed) this.#latency.add(elapsedMs, now);
    this.#monitor.budget.onWrite();
    // A hedge that was slow too has only waited for the same cluster.
    if (elapsedMs >= this.#delayMs) return;
    for (const other of slower) if (other.#sentAt < this.#sentAt) other.#onOvertaken(now);
  }

  stop(): void {
    this.#isStopped = true;
    clearTimeout(this.#timer);
  }

  #onOvertaken(now: number): void {
    const { budget, router } = this.#monitor;
    if (this.#hasToken) budget.refund();
    if (this.#silentMs() < this.#delayMs / 2) return;
    this.#latency.stalledAt = now;
    router.fail(this.#write.route, EtcdError.from(EtcdErrors.contextDeadlineExceeded));
  }

  /** Timers run before I/O, so after a pause of this process the response may be waiting in the socket. */
  #schedule(delayMs: number): void {
    this.#timer = setTimeout(() => setImmediate(() => void this.#poll()), delayMs).unref();
  }

  async #poll(): Promise<void> {
    const isStalled = !this.#isStopped && (await this.#isStalled());
    if (this.#isStopped) return;
    if (isStalled) this.#write.onStall();
    else this.#schedule(POLL_MS);
  }

  #isStalled(): boolean | Promise<boolean> {
    const { route, hasId, isTimed, hedges, requestBytes } = this.#write;
    const monitor = this.#monitor;
    if (!hasId) return !this.expectsResponse && monitor.isDown(route);
    const silentMs = this.#silentMs();
    const isSilent = silentMs >= this.#delayMs;
    this.#bytes ??= requestBytes();
    if (this.#bytes > HEDGED_BYTES_MAX) {
      const isUrgent = this.#isUrgent() && monitor.hasIdleLink(route);
      if (!isSilent || !this.#hasFault()) return false;
      return isUrgent || silentMs > this.#bytes / UPLOAD_BYTES_PER_MS_MIN || monitor.isDown(route);
    }
    if (isSilent && (this.#hasFault() || this.#latency.stalledAt > this.#sentAt)) return true;
    // The same member would only do the work of an expensive request twice.
    if (monitor.router.endpoints.isDirect) return false;
    const now = performance.now();
    // A proxy that balances requests may give a hedge to the same failed member.
    const isBalanced = monitor.router.endpoints.balancesRequests(route.connection);
    const doublings = isBalanced ? Math.max(0, hedges - 3) : hedges;
    const isDue = isTimed && now - this.#sentAt >= this.#delayMs * 2 ** doublings - 1;
    return (this.#hasToken = isDue && monitor.budget.take(now));
  }

  /**
   * Reports whether a large write needs its first hedge to meet the deadline. Received data shows that the connection
   * works, and a second copy would only slow the upload.
   */
  #isUrgent(): boolean {
    const { route, hedges, remainingMs } = this.#write;
    const { bytesRead } = route.connection;
    const now = performance.now();
    if (bytesRead !== this.#bytesRead) [this.#bytesRead, this.#readAt] = [bytesRead, now];
    return hedges === 0 && now - this.#readAt >= remainingMs / 2;
  }

  #hasFault(): boolean {
    return this.#hasMoved && this.#write.route.health?.fault !== undefined;
  }

  /** An endpoint that completes other writes is busy rather than stalled. */
  #silentMs(): number {
    return performance.now() - Math.max(this.#sentAt, this.#latency.completedAt);
  }
}
