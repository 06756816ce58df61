/** Measures how fast a counter has grown in the last few seconds. */
export class RateMeter {
  readonly #windowMs: number;
  readonly #samples: { readonly atMs: number; readonly total: number }[] = [];

  constructor(windowMs: number) {
    this.#windowMs = windowMs;
  }

  /** True once the samples span the whole window. */
  get isSettled(): boolean {
    return this.#spanMs >= this.#windowMs;
  }

  get perSecond(): number {
    if (this.#spanMs === 0) return 0;
    return Math.round(
      ((this.#samples.at(-1)!.total - this.#samples[0]!.total) * 1000) / this.#spanMs,
    );
  }

  record(atMs: number, total: number): void {
    this.#samples.push({ atMs, total });
    while (atMs - (this.#samples[1]?.atMs ?? atMs) >= this.#windowMs) this.#samples.shift();
  }

  get #spanMs(): number {
    return (this.#samples.at(-1)?.atMs ?? 0) - (this.#samples[0]?.atMs ?? 0);
  }
}
