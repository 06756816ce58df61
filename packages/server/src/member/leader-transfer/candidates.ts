/** Ranks the other members as targets for a leader transfer. */
import type { Transport } from "../interfaces.ts";

export interface Candidate {
  readonly id: bigint;
  readonly priority: number;
  /** The member's match index: the last entry it is known to have synced. */
  readonly match: number;
  /** The number of consecutive election timeouts for which the member has kept up with the leader. */
  readonly caughtUpTimeouts: number;
}

export interface CandidatesOptions {
  readonly memberId: bigint;
  readonly voters: () => readonly { readonly id: bigint }[];
  readonly transport: Pick<Transport, "activeSince" | "leaderPriority">;
  /** Each member's match index on the leader. */
  readonly matches: () => ReadonlyMap<bigint, number>;
  readonly lagTracker: Pick<FollowerLagTracker, "caughtUpIntervals">;
}

export class Candidates {
  readonly #options: CandidatesOptions;

  constructor(options: CandidatesOptions) {
    this.#options = options;
  }

  /** Returns the other connected voters, best first, whose priority is above `priority`. */
  list(priority: number = -Infinity): Candidate[] {
    const { memberId, voters, transport, matches, lagTracker } = this.#options;
    const eligible = voters().filter(
      ({ id }) =>
        id !== memberId && transport.leaderPriority(id) > priority && this.#isConnected(id),
    );
    if (eligible.length === 0) return [];
    const matchIndexes = matches();
    return eligible
      .map(({ id }) => ({
        id,
        priority: transport.leaderPriority(id),
        match: matchIndexes.get(id) ?? 0,
        caughtUpTimeouts: lagTracker.caughtUpIntervals(id),
      }))
      .sort(bySuitability);
  }

  /** True if this many voters form a quorum. */
  isQuorum(count: number): boolean {
    return count * 2 > this.#options.voters().length;
  }

  /** True if the member is connected and enough voters, including this one, are available to elect it. */
  canLead(id: bigint): boolean {
    const { memberId, voters } = this.#options;
    const available = voters().filter(
      (voter) => voter.id === memberId || this.#isConnected(voter.id),
    );
    return this.#isConnected(id) && this.isQuorum(available.length);
  }

  #isConnected(id: bigint): boolean {
    return this.#options.transport.activeSince(id) !== undefined;
  }
}

/** Ranks lagging members last regardless of priority, because transferring to one would stall the cluster. */
function bySuitability(a: Candidate, b: Candidate): number {
  const caughtUpRank = ({ caughtUpTimeouts }: Candidate): number => Number(caughtUpTimeouts > 0);
  return caughtUpRank(b) - caughtUpRank(a) || b.priority - a.priority || b.match - a.match;
}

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
