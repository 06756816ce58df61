/**
 * Transfers leadership to a member with a higher `--leader-priority` once that member has kept up for a
 * while. If it does not remain the leader, further attempts back off exponentially.
 */
import type { Candidates } from "./candidates.ts";
import type { ExponentialBackoff } from "./exponential-backoff.ts";

export interface PreferredLeaderOptions {
  /** The local member's priority. */
  readonly priority: number;
  readonly candidates: Pick<Candidates, "list">;
  /** True while this member is sending a snapshot, which a new leader would have to restart. */
  readonly isSendingSnapshot: () => boolean;
  readonly backoff: ExponentialBackoff;
  readonly transferTo: (id: bigint) => void;
}

/** How long the transferee must stay caught up with this leader, in election timeouts. */
const CAUGHT_UP_TIMEOUTS_MIN = 10;

export class PreferredLeader {
  readonly #options: PreferredLeaderOptions;

  constructor(options: PreferredLeaderOptions) {
    this.#options = options;
  }

  /** Call on every tick while this member is the leader and no transfer is in progress. */
  tick(nowMs: number): void {
    const { priority, candidates, isSendingSnapshot, backoff, transferTo } = this.#options;
    if (!backoff.hasElapsed(nowMs)) return;
    const preferred = candidates
      .list()
      .find((item) => item.priority > priority && item.caughtUpTimeouts >= CAUGHT_UP_TIMEOUTS_MIN);
    if (preferred === undefined || isSendingSnapshot()) return;
    backoff.start(nowMs);
    transferTo(preferred.id);
  }
}
