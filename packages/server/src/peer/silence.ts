/** Detects a dead peer on a stream, which TCP alone can take minutes to do. */
import type { Clock } from "../env/env.ts";
import { LINK_HEARTBEAT_INTERVAL_MS } from "./protocol.ts";

/** Both sides send something every second, so a long gap means that the peer is not receiving our data either. */
export class Silence {
  readonly #clock: Pick<Clock, "monotonicMs">;
  readonly #limitMs: number;
  #heardMs: number;
  #lookedMs: number;

  constructor(clock: Pick<Clock, "monotonicMs">, limitMs: number) {
    this.#clock = clock;
    this.#limitMs = limitMs;
    this.#heardMs = clock.monotonicMs();
    this.#lookedMs = this.#heardMs;
  }

  /** Call whenever data arrives. */
  end(): void {
    this.#heardMs = this.#clock.monotonicMs();
  }

  /** Reports whether nothing has arrived within the timeout. Call on every heartbeat. */
  isTooLong(): boolean {
    const nowMs = this.#clock.monotonicMs();
    const wasPaused = nowMs - this.#lookedMs > 2 * LINK_HEARTBEAT_INTERVAL_MS;
    this.#lookedMs = nowMs;
    // After this process was paused, the peer's data may have arrived but not been read yet.
    return !wasPaused && nowMs - this.#heardMs > this.#limitMs;
  }
}
