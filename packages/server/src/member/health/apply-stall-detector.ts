/** Detects committed entries that wait while applying makes no progress. It counts ticks, which a paused process lacks. */
export class ApplyStallDetector {
  readonly #ticksMax: number;
  #progress = 0;
  #ticks = 0;

  constructor(ticksMax: number) {
    this.#ticksMax = ticksMax;
  }

  get isStalled(): boolean {
    return this.#ticks >= this.#ticksMax;
  }

  /** `progress` changes with each entry, and with each step of a long one. */
  tick(hasUnapplied: boolean, progress: number): void {
    this.#ticks = hasUnapplied && progress === this.#progress ? this.#ticks + 1 : 0;
    this.#progress = progress;
  }
}
