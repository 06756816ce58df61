/** Detects committed entries that wait while the applied index stands still. It counts ticks, which a paused process lacks. */
export class ApplyStallDetector {
  readonly #ticksMax: number;
  #applied = 0;
  #ticks = 0;

  constructor(ticksMax: number) {
    this.#ticksMax = ticksMax;
  }

  get isStalled(): boolean {
    return this.#ticks >= this.#ticksMax;
  }

  tick(commit: number, applied: number): void {
    this.#ticks = commit > applied && applied === this.#applied ? this.#ticks + 1 : 0;
    this.#applied = applied;
  }
}
