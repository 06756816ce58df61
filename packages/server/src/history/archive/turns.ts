import { Gate } from "./gate.ts";

/**
 * An upgradable readers-writer lock. Writers run one at a time, and a writer blocks readers only while it is
 * upgraded to exclusive access.
 */
export class Turns {
  readonly #queue = new Gate();
  readonly #gate = new Gate();

  /** Runs `work` with the read lock held. Not reentrant. */
  read<T>(work: () => Promise<T>): Promise<T> {
    return this.#gate.read(work);
  }

  /** Runs `work` with exclusive access, after all earlier writers. */
  async change<T>(work: () => Promise<T>): Promise<T> {
    const turn = await this.take();
    try {
      return await turn.alone(work);
    } finally {
      turn.end();
    }
  }

  /** Waits for earlier writers and acquires the lock without blocking readers. */
  async take(): Promise<Turn> {
    return new Turn(this.#gate, await this.#queue.enterAlone());
  }
}

export class Turn {
  readonly #gate: Gate;
  readonly #end: () => void;
  #admit: (() => void) | undefined;

  constructor(gate: Gate, end: () => void) {
    this.#gate = gate;
    this.#end = end;
  }

  /** Runs `work` with exclusive access. */
  async alone<T>(work: () => Promise<T>): Promise<T> {
    return this.#admit === undefined ? this.#gate.write(work) : work();
  }

  /** Waits for active readers and blocks new ones until `downgrade` or `release`. */
  async stayAlone(): Promise<void> {
    this.#admit ??= await this.#gate.enterAlone();
  }

  admitReaders(): void {
    this.#admit?.();
    this.#admit = undefined;
  }

  /** Must be called exactly once, even after an error. */
  end(): void {
    this.admitReaders();
    this.#end();
  }
}
