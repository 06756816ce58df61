/**
 * Keepalive pings in both directions. Client pings are policed as in gRPC proposal A8: a ping that arrives
 * too early is a strike, and more than two strikes with nothing sent in between close the connection. Server
 * pings detect dead clients on idle connections.
 */
import type { Clock, Timer } from "../../env/env.ts";
import { enhanceYourCalm } from "./error-codes.ts";
import { IDLE_PING_INTERVAL_MS, PING_STRIKES_MAX } from "./limits.ts";

/**
 * The interval is measured in timer ticks, which is cheaper than reading the clock on every receive. A ping
 * is sent after an idle period of between 7/8 of the interval and the full interval.
 */
const TICKS = 8;

export interface KeepaliveOptions {
  readonly clock: Clock;
  /** Minimum interval between pings from a client with an open stream. */
  readonly minIntervalMs: number;
  /** Idle time after which the server pings; 0 disables pings. */
  readonly intervalMs: number;
  /** How long the client has to send anything after a ping; 0 means no limit. */
  readonly timeoutMs: number;
}

export class Keepalive {
  readonly #options: KeepaliveOptions;
  readonly #ping: () => void;
  readonly #onDead: () => void;
  #strikes = 0;
  #lastPingMs = -Infinity;
  #sentAtLastPing = 0;
  #isActive = false;
  /** Consecutive ticks in which nothing was received. */
  #idleTicks = 0;
  #timer: Timer | undefined;
  /** Runs from a ping until something is received. */
  #deadline: Timer | undefined;

  /** `ping` sends a ping; `onDead` is called if nothing is received in time. */
  constructor(options: KeepaliveOptions, ping: () => void, onDead: () => void) {
    this.#options = options;
    this.#ping = ping;
    this.#onDead = onDead;
    if (options.intervalMs > 0) this.#scheduleTick();
  }

  recordActivity(): void {
    this.#isActive = true;
  }

  /**
   * Called for each client ping. `sent` is the number of HEADERS and DATA frames sent so far. Throws if the
   * client pings too often.
   */
  onPing(hasStreams: boolean, sent: number): void {
    const nowMs = this.#options.clock.monotonicMs();
    const interval = hasStreams ? this.#options.minIntervalMs : IDLE_PING_INTERVAL_MS;
    if (sent !== this.#sentAtLastPing) this.#strikes = 0;
    else if (nowMs - this.#lastPingMs < interval) this.#strikes += 1;
    this.#sentAtLastPing = sent;
    this.#lastPingMs = nowMs;
    if (this.#strikes > PING_STRIKES_MAX) throw enhanceYourCalm("too_many_pings");
  }

  stop(): void {
    this.#timer?.cancel();
    this.#deadline?.cancel();
  }

  #scheduleTick(): void {
    const { clock, intervalMs } = this.#options;
    this.#timer = clock.setTimer(intervalMs / TICKS, () => this.#tick());
  }

  #tick(): void {
    this.#scheduleTick();
    this.#idleTicks += 1;
    if (this.#isActive) {
      this.#isActive = false;
      this.#idleTicks = 0;
      this.#deadline?.cancel();
      this.#deadline = undefined;
    }
    if (this.#idleTicks >= TICKS - 1 && this.#deadline === undefined) this.#sendPing();
  }

  #sendPing(): void {
    this.#idleTicks = 0;
    this.#ping();
    const { clock, timeoutMs } = this.#options;
    if (timeoutMs <= 0) return;
    this.#deadline = clock.setTimer(timeoutMs, () => {
      this.#deadline = undefined;
      if (!this.#isActive) this.#onDead();
    });
  }
}
