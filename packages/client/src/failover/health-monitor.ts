/**
 * Probes the endpoints in use, and shows each attempt in flight the state of its endpoint. An endpoint is superseded only
 * by one that has done better since the fault began, so a cluster that is slow as a whole causes no moves.
 */
import { ACTIVE_TICK_MS } from "../transport/active-time.ts";
import { type EndpointHealth, Rank } from "./endpoint-health.ts";
import type { EndpointSet } from "./endpoint-set.ts";
import { type EndpointView, SLOW_RESPONSE_MS } from "./hedge-timer.ts";

/** Ticks the timer of an attempt. The monitor carries out the actions "probe" and "confirm". */
export type Tick = (view: EndpointView) => string;

/** For how long after its last call an endpoint is still probed. */
const IN_USE_MS = 60_000;
/** A client whose only endpoint is a member's own URL is unlikely to find another member, so it probes less often. */
const DIRECT_INTERVAL_FACTOR = 12;

export class HealthMonitor {
  readonly #endpoints: EndpointSet;
  readonly #intervalMs: number;
  readonly #closed: AbortSignal;
  readonly #attempts = new Map<EndpointHealth, Set<Tick>>();
  #timer: NodeJS.Timeout | undefined;
  #startedAt = 0;

  constructor(endpoints: EndpointSet, intervalMs: number, closed: AbortSignal) {
    this.#endpoints = endpoints;
    this.#intervalMs = intervalMs;
    this.#closed = closed;
    endpoints.onChange(() => this.#onChange());
    closed.addEventListener("abort", () => clearInterval(this.#timer));
  }

  /** Returns a function to call when the attempt has ended. */
  track(health: EndpointHealth, tick: Tick): () => void {
    const attempts = this.#attempts.get(health) ?? new Set();
    this.#attempts.set(health, attempts.add(tick));
    return () => attempts.delete(tick);
  }

  /** Waits for a step that depends on the endpoint. Rejects with the endpoint's fault once a better one is known. */
  race<T>(health: EndpointHealth | undefined, step: Promise<T>): Promise<T> {
    if (health === undefined) return step;
    const slowAt = performance.now() + SLOW_RESPONSE_MS;
    return new Promise((resolve, reject) => {
      const untrack = this.track(health, ({ isSuperseded, now }) => {
        // The step reports another cluster by itself, with more detail.
        if (isSuperseded && health.fault !== undefined) {
          untrack();
          reject(health.fault.error);
        }
        return now >= slowAt ? "probe" : "wait";
      });
      Promise.resolve(step).finally(untrack).then(resolve, reject);
    });
  }

  /** Runs the monitor until no endpoint is in use. */
  start(): void {
    if (this.#timer !== undefined || this.#closed.aborted) return;
    this.#startedAt = performance.now();
    // Timers run before I/O, so after a pause of this process the responses may be waiting in the sockets.
    this.#timer = setInterval(() => setImmediate(() => this.#tick()), ACTIVE_TICK_MS).unref();
  }

  #tick(): void {
    if (this.#closed.aborted) return;
    const now = performance.now();
    const { isDirect, slots } = this.#endpoints;
    let isNeeded = false;
    for (const slot of slots) {
      isNeeded = slot.tick() || isNeeded;
      const health = slot.current;
      const isInUse = now - health.usedAt < IN_USE_MS || this.#attempts.has(health);
      isNeeded = health.tick() || isInUse || isNeeded;
      if (isInUse && now - this.#startedAt >= this.#intervalMs) {
        // Each member behind an HTTP/2 proxy gets about as many probes as it would in a list.
        const members = slot.backends.balancesRequests ? slot.backends.memberCount + 1 : 1;
        health.probe((this.#intervalMs * (isDirect ? DIRECT_INTERVAL_FACTOR : 1)) / members);
      }
    }
    for (const [health, attempts] of this.#attempts) {
      if (attempts.size === 0) this.#attempts.delete(health);
      else this.#inspect(health, attempts);
    }
    if (isNeeded || this.#attempts.size > 0) return;
    clearInterval(this.#timer);
    this.#timer = undefined;
  }

  /** The result of a probe need not wait for the next tick. */
  #onChange(): void {
    for (const [health, attempts] of this.#attempts) {
      const isSuspect = health.fault?.confirmedAt !== undefined || health.isRetired;
      if (attempts.size === 0 || !isSuspect) continue;
      if (this.#describe(health).isSuperseded) this.#inspect(health, attempts);
      else this.#endpoints.redial();
    }
  }

  #inspect(health: EndpointHealth, attempts: ReadonlySet<Tick>): void {
    const endpoints = this.#endpoints;
    const view = this.#describe(health);
    if (!health.isRetired && (health.fault !== undefined || health.connection.isClosed)) {
      for (const other of endpoints.inOrder()) other.probe(SLOW_RESPONSE_MS);
      if (!view.isSuperseded && health.fault !== undefined) endpoints.redial();
    }
    const actions = new Set([...attempts].map((tick) => tick(view)));
    if (actions.has("confirm")) endpoints.confirmFault(health);
    if (!actions.has("probe")) return;
    if (!endpoints.hasChoice && view.mayReachAnother && !view.isTransferring) {
      health.sampleMembers();
    }
    health.probe(SLOW_RESPONSE_MS);
  }

  #describe(health: EndpointHealth): EndpointView {
    const endpoints = this.#endpoints;
    const { connection, isRetired, calls, writes, readAt, confirmation } = health;
    // A client whose first endpoint never responded has no cluster yet. The router then holds a vote.
    const hasBetter = [...endpoints.known].some(
      (other) =>
        (endpoints.belongs(other) || endpoints.clusterId === undefined) &&
        this.#isBetter(other, health),
    );
    return {
      now: performance.now(),
      isSuperseded: isRetired || (hasBetter && !connection.isClosed),
      isReplaced: hasBetter && connection.isClosed,
      mayReachAnother: !endpoints.isDirect,
      balancesRequests: health.backends.balancesRequests,
      isTransferring: health.sinceTransferMs < SLOW_RESPONSE_MS,
      handshakeMs: connection.handshakeMs,
      calls,
      writes,
      readAt,
      confirmation,
    };
  }

  #isBetter(other: EndpointHealth, current: EndpointHealth): boolean {
    const isHealthy = other.rank === Rank.healthy && other.probedAt > -Infinity;
    // An endpoint that was removed from the client cannot be probed any longer.
    if (current.connection.isClosed) return isHealthy && other.clusterId === current.clusterId;
    if (this.#endpoints.isForeign(current)) return isHealthy;
    if (current.rank === Rank.unresponsive && current.mayStillPass) return false;
    const isFresh = other.probedAt >= (current.fault?.confirmedAt ?? Infinity);
    return isFresh && other.rank < Math.min(current.rank, Rank.rejecting);
  }
}
