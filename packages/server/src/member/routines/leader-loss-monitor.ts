/** Notifies listeners when this member has been without a leader, or stuck, for three election timeouts. */
export interface LeaderLossMonitorOptions {
  readonly electionTimeoutMs: number;
  readonly hasLeader: () => boolean;
  /** See `ReplicationMonitor.isStuck`. */
  readonly isStuck: () => boolean;
}

const ELECTION_TIMEOUTS = 3;

export class LeaderLossMonitor {
  readonly #options: LeaderLossMonitorOptions;
  readonly #listeners = new Set<() => void>();
  /** Undefined before the first tick. */
  #leaderSeenMs: number | undefined;
  #isLost = false;
  /** When to report that the member is stuck. Undefined while it is not, and infinite once reported. */
  #stuckDeadlineMs: number | undefined;

  constructor(options: LeaderLossMonitorOptions) {
    this.#options = options;
  }

  /** True if there has been no leader for three election timeouts. */
  get isLost(): boolean {
    return this.#isLost;
  }

  /** Calls `listener` on each leader loss. The returned function removes it. */
  onLost(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  /** Call on every tick. */
  tick(nowMs: number): void {
    const { electionTimeoutMs, hasLeader } = this.#options;
    this.#leaderSeenMs ??= nowMs;
    if (hasLeader()) {
      this.#leaderSeenMs = nowMs;
      this.#isLost = false;
    } else if (nowMs - this.#leaderSeenMs >= ELECTION_TIMEOUTS * electionTimeoutMs) {
      this.declareLost();
    }
    this.#checkStuck(nowMs);
  }

  #checkStuck(nowMs: number): void {
    const { electionTimeoutMs, isStuck } = this.#options;
    if (!isStuck()) {
      this.#stuckDeadlineMs = undefined;
      return;
    }
    this.#stuckDeadlineMs ??= nowMs + ELECTION_TIMEOUTS * electionTimeoutMs;
    if (nowMs < this.#stuckDeadlineMs) return;
    this.#stuckDeadlineMs = Infinity;
    this.#notify();
  }

  /** Notifies the listeners without waiting for the timeout. */
  declareLost(): void {
    if (this.#isLost) return;
    this.#isLost = true;
    this.#notify();
  }

  #notify(): void {
    for (const listener of [...this.#listeners]) listener();
  }
}
