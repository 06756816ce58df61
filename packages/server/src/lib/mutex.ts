/** Runs asynchronous work one piece at a time, in the order of the calls. */
export class Mutex {
  #last: Promise<void> = Promise.resolve();

  /** Resolves when all work so far has ended. Never rejects. */
  get idle(): Promise<void> {
    return this.#last;
  }

  /** A failure goes to the caller alone; later work runs all the same. */
  run<T>(work: () => Promise<T>): Promise<T> {
    const done = this.#last.then(work);
    this.#last = done.then(ignore, ignore);
    return done;
  }
}

function ignore(): void {}
