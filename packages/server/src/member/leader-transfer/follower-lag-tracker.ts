/**
 * Tracks which followers keep up with the leader, meaning that they sync the leader's log within one interval (an
 * election timeout). A follower can lag because of its disk, CPU or network.
 *
 * Time is measured in leader ticks. After a process pause, pending acknowledgments are therefore processed before the
 * interval ends.
 */
export interface FollowerLagTrackerOptions {
  readonly intervalTicks: number;
  readonly isLeader: () => boolean;
  /** The leader's last log index, whether or not it is synced locally. */
  readonly lastIndex: () => number;
  /** Each member's match index on the leader. */
  readonly matches: () => ReadonlyMap<bigint, number>;
}

export class FollowerLagTracker {
  readonly #options: FollowerLagTrackerOptions;
  /** The index that every member should have synced by the end of the interval. */
  #targetIndex = 0;
  #ticks = 0;
  #caughtUpIntervals = new Map<bigint, number>();

  constructor(options: FollowerLagTrackerOptions) {
    this.#options = options;
  }

  /** Call on every tick. */
  tick(): void {
    const { intervalTicks, isLeader, lastIndex, matches } = this.#options;
    if (!isLeader()) {
      this.#caughtUpIntervals.clear();
      this.#ticks = 0;
      return;
    }
    if (this.#ticks === 0) this.#targetIndex = lastIndex();
    this.#ticks += 1;
    if (this.#ticks <= intervalTicks) return;
    const counts = new Map<bigint, number>();
    for (const [id, match] of matches()) {
      counts.set(id, match >= this.#targetIndex ? this.caughtUpIntervals(id) + 1 : 0);
    }
    this.#caughtUpIntervals = counts;
    this.#ticks = 0;
  }

  /**
   * Returns the number of consecutive intervals in which the given member kept up. Returns 0 if the local member is not
   * the leader.
   */
  caughtUpIntervals(id: bigint): number {
    return this.#caughtUpIntervals.get(id) ?? 0;
  }
}
