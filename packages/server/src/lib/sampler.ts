/** Samples events as etcd's logger does: the first `FIRST` events of each second, then every `THEREAFTER`-th. */
const FIRST = 100;
const THEREAFTER = 100;
const SECOND_MS = 1000;

export class Sampler {
  #second = 0;
  #count = 0;

  /** Counts an event at this time, and reports whether it is sampled. */
  sample(nowMs: number): boolean {
    const second = Math.floor(nowMs / SECOND_MS);
    if (second !== this.#second) {
      this.#second = second;
      this.#count = 0;
    }
    this.#count++;
    return this.#count <= FIRST || (this.#count - FIRST) % THEREAFTER === 0;
  }
}
