/**
 * Tracks, per directory, the sequence numbers that this member's in-flight requests are about to use. Without it,
 * concurrent requests would see the same last node and pick the same number, and all but one would have to retry. It is
 * only an optimization: other members can still race, so each transaction verifies that its number is the highest.
 */
interface Directory {
  requests: number;
  last: number;
}

export class SequenceNumbers {
  readonly #directories = new Map<string, Directory>();

  /** Runs a request that may allocate numbers in the directory. */
  async withDirectory<T>(path: string, request: () => Promise<T>): Promise<T> {
    const directory = this.#directories.get(path) ?? { requests: 0, last: 0 };
    this.#directories.set(path, directory);
    directory.requests++;
    try {
      return await request();
    } finally {
      directory.requests--;
      if (directory.requests === 0) this.#directories.delete(path);
    }
  }

  /** Returns the first number at or above `lowest` that no concurrent request has taken. */
  allocate(path: string, lowest: number): number {
    const directory = this.#directories.get(path);
    if (directory === undefined) return lowest;
    const isAlone = directory.requests === 1;
    directory.last = isAlone ? lowest : Math.max(lowest, directory.last + 1);
    return directory.last;
  }
}
