/**
 * Limits the rate of watch responses. Each response adds its cost in milliseconds to a debt that decreases in
 * real time. While there is debt, a recently served stream is throttled and does not receive changes as they
 * happen. Once the debt is paid off, each of its watchers receives the missed changes in one response. An
 * isolated change is therefore delivered immediately, and under load responses get larger instead of more
 * frequent. This matters because a response costs the client and the server several times as much as an event
 * in it.
 */
import type { Clock } from "../../env/env.ts";

const RESPONSE_MS = 0.05;
/** A smaller debt is not worth a timer. */
const OWED_MS_MIN = 1;
/** The maximum throttling delay. */
const OWED_MS_MAX = 100;

export interface Resting {
  /** Called when throttling ends. */
  wake(): void;
}

export class Pace {
  readonly #clock: Clock;
  readonly #responseMs: number;
  #resting: Resting[] = [];
  #isTimed = false;
  #owedMs = 0;
  #nowMs: number;

  constructor(clock: Clock, responseMs: number = RESPONSE_MS) {
    this.#clock = clock;
    this.#responseMs = responseMs;
    this.#nowMs = clock.monotonicMs();
  }

  /** The time of the last `updateTime` call. */
  get nowMs(): number {
    return this.#nowMs;
  }

  /** Reads the clock and reduces the debt. Call this before delivering changes. */
  look(): void {
    const nowMs = this.#clock.monotonicMs();
    this.#owedMs = Math.max(0, this.#owedMs - (nowMs - this.#nowMs));
    this.#nowMs = nowMs;
  }

  /** Call this for each response sent. */
  charge(): void {
    this.#owedMs = Math.min(this.#owedMs + this.#responseMs, OWED_MS_MAX);
  }

  /** True if a stream that was last served at `servedAtMs` must be throttled. */
  mustRest(servedAtMs: number): boolean {
    return this.#owedMs > OWED_MS_MIN && this.#nowMs - servedAtMs < OWED_MS_MAX;
  }

  /**
   * Call this once each time a stream becomes throttled. All streams wake together, so that their watchers
   * are at the same revision and share encoded events.
   */
  rest(stream: Resting): void {
    this.#resting.push(stream);
    if (!this.#isTimed) {
      this.#isTimed = true;
      this.#clock.setTimer(this.#owedMs, () => {
        this.#wake();
      });
    }
  }

  #wake(): void {
    this.#isTimed = false;
    const woken = this.#resting;
    this.#resting = [];
    for (const stream of woken) {
      stream.wake();
    }
  }
}
