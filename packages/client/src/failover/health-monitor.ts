/** Drives an `EndpointSet`: it has the clock, the connections, and the one timer that ticks every endpoint and attempt. */
import type { ResponseHeader } from "@kvorum/proto";
import { ACTIVE_TICK_MS, activeNow } from "../transport/active-time.ts";
import type { Connection } from "../transport/connection.ts";
import type { ConnectionPool } from "../transport/connection-pool.ts";
import type { TransportOptions } from "../transport/options.ts";
import type { EndpointHealth } from "./endpoint-health.ts";
import { EndpointProber, type ProberOptions } from "./endpoint-prober.ts";
import { EndpointSet } from "./endpoint-set.ts";
import { SLOW_RESPONSE_MS } from "./hedge-timer.ts";
import { type Tick, tickAttempts } from "./tick-attempts.ts";
import type { TokenCache } from "./token-cache.ts";

export class HealthMonitor {
  readonly endpoints: EndpointSet;
  readonly #closed: AbortSignal;
  readonly #attempts = new Map<EndpointHealth, Set<Tick>>();
  readonly #listeners = new Set<() => void>();
  #timer: NodeJS.Timeout | undefined;
  #startedAt = 0;
  /** In active time. */
  #tickedAt = 0;

  constructor(
    options: TransportOptions,
    pool: ConnectionPool,
    tokens: TokenCache,
    closed: AbortSignal,
  ) {
    const prober: ProberOptions = {
      pool,
      tokens,
      guard: options.guard,
      closed,
      probeLimitMs: () => this.endpoints.probeLimitMs,
      expectedId: () => this.endpoints.clusterId,
      onChange: () => this.#onChange(),
    };
    this.#closed = closed;
    this.endpoints = new EndpointSet(options, {
      random: () => Math.random(),
      defer: (run) => setImmediate(run),
      open: (name, backends, spare) => {
        const connection = spare ? pool.open(name, spare.rotation) : pool.get(name);
        return new EndpointProber(connection, backends, spare !== undefined, prober).health;
      },
      remove: (name) => pool.remove(name),
      addressOf: (name) => pool.addressOf(name),
      hasOldCertificates: (connection) => hasOldCertificates(connection, options),
    });
    closed.addEventListener("abort", () => clearInterval(this.#timer));
  }

  /** Calls `listener` after each probe and each change of a connection. Returns a function that removes it. */
  subscribe(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Records the header of a response to the application. */
  observe(health: EndpointHealth, header: ResponseHeader | undefined, now: number): void {
    if (this.endpoints.onHeader(health, header, now)) this.#onChange();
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

  /** Runs the timer until no endpoint is in use. */
  start(): void {
    if (this.#timer !== undefined || this.#closed.aborted) return;
    this.#startedAt = performance.now();
    this.#tickedAt = activeNow();
    // Timers run before I/O, so after a pause of this process the responses may be waiting in the sockets.
    this.#timer = setInterval(() => setImmediate(() => this.#tick()), ACTIVE_TICK_MS).unref();
  }

  #tick(): void {
    if (this.#closed.aborted) return;
    const { endpoints } = this;
    const [now, lastTickAt] = [performance.now(), this.#tickedAt];
    this.#tickedAt = activeNow();
    const activeMs = this.#tickedAt - lastTickAt;
    const isNeeded = endpoints.onTick({
      now,
      activeMs,
      runningMs: now - this.#startedAt,
      hasAttempts: (health) => this.#attempts.has(health),
    });
    this.#onChange();
    for (const [health, attempts] of this.#attempts) {
      // A download may continue on a connection that has left its slot.
      if (health.isRetired) health.onTick(activeMs, now);
      if (attempts.size === 0) this.#attempts.delete(health);
      else tickAttempts(endpoints, health, attempts, now);
    }
    if (isNeeded || this.#attempts.size > 0) return;
    clearInterval(this.#timer);
    this.#timer = undefined;
  }

  #onChange(): void {
    if (this.#closed.aborted) return;
    this.endpoints.onChange(performance.now());
    for (const listener of [...this.#listeners]) listener();
  }
}

export function hasOldCertificates(
  { position, hasFailed }: Connection,
  { certificates }: TransportOptions,
): boolean {
  return !hasFailed && certificates?.isOutdated(position) === true;
}
