/** Notifies listeners when this member has been without a leader for three election timeouts. */
export interface LeaderLossMonitorOptions {
  readonly electionTicks: number;
  readonly hasLeader: () => boolean;
}

const ELECTION_TIMEOUTS = 3;

/** Counts ticks rather than time, because a paused process has had no chance to hear from a leader. */
export class LeaderLossMonitor {
  readonly #options: LeaderLossMonitorOptions;
  readonly #listeners = new Set<() => void>();
  #leaderlessTicks = 0;
  #isLost = false;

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
  tick(): void {
    const { electionTicks, hasLeader } = this.#options;
    if (hasLeader()) {
      this.#leaderlessTicks = 0;
      this.#isLost = false;
    } else if (++this.#leaderlessTicks >= ELECTION_TIMEOUTS * electionTicks) {
      this.declareLost();
    }
  }

  /** Notifies the listeners without waiting for the timeout. */
  declareLost(): void {
    if (this.#isLost) return;
    this.#isLost = true;
    for (const listener of [...this.#listeners]) listener();
  }
}
