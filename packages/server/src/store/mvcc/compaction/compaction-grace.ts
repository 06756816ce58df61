import type { Clock, Timer } from "../../../base/env/env.ts";
import { assert } from "../../../base/lib/assert.ts";
import type { StoreState } from "../store-state.ts";

const CHECK_MS = 50;
/** Old versions take memory and disk space, so a grace period ends after this long even if nothing waits. */
const GRACE_MS = 60_000;
/** A compaction that is delayed by this much still meets etcdctl's default timeout. */
const EXPEDITED_GRACE_MS = 2_000;

interface GracePeriod {
  readonly revision: number;
  /** The compact revision before this compaction, which stays pinned. */
  readonly previousRevision: number;
  deadlineMs: number;
}

/**
 * Delays the removal of compacted versions for the readers that lag behind the compaction.
 *
 * A watcher often lags only because the member has throttled, queued or suspended it, and canceling it at once would make a healthy
 * client list its keys again. But a reader that moves at its client's pace must not pin a revision: the removal would wait for
 * the slowest client, and defragmentation, the quota and every later compaction would wait for the removal.
 *
 * Such a reader therefore only joins `state.laggingReaders`, and each compaction that one of them needs gets a grace period.
 * The period ends when no reader needs it, after `GRACE_MS`, or `EXPEDITED_GRACE_MS` after anything has started to wait for
 * the removal. New reads and watchers below the compaction are rejected at once, except a watcher that may be resuming.
 *
 * Invariants:
 *
 * 1. No version that is visible at `state.retainedRevision` or later has been removed, because the oldest period pins that
 *    revision. A lagging reader compares its position with it before each step, and holds a real pin only during the step.
 * 2. Deadlines only move closer, and no period's deadline is after a later one's, so periods end in order.
 * 3. A deadline does not depend on the number or the progress of the readers. No client can extend it.
 *
 * One period for all compactions would be simpler. Under frequent compactions, however, some healthy watcher is always behind
 * the latest one, so that period would always expire, and cancel it.
 */
export class CompactionGrace {
  readonly #state: StoreState;
  readonly #clock: Clock;
  /** Oldest first. */
  readonly #periods: GracePeriod[] = [];
  /** Set while there is a period. */
  #timer: Timer | undefined;

  constructor(state: StoreState, clock: Clock) {
    this.#state = state;
    this.#clock = clock;
  }

  /** Call this once the compact revision has risen, and before anything is removed. */
  begin(previousRevision: number): void {
    const { compactRevision: revision, pins } = this.#state;
    // This compaction queues behind the earlier ones.
    this.expedite();
    pins.pin(previousRevision);
    this.#state.graceRevision ??= previousRevision;
    const deadlineMs = this.#clock.monotonicMs() + GRACE_MS;
    this.#periods.push({ revision, previousRevision, deadlineMs });
    this.#check();
  }

  /** Call this when something starts to wait for the compactions so far. */
  expedite(): void {
    for (const period of this.#periods) {
      const deadlineMs = this.#clock.monotonicMs() + EXPEDITED_GRACE_MS;
      period.deadlineMs = Math.min(period.deadlineMs, deadlineMs);
    }
  }

  endAll(): void {
    for (const period of this.#periods) period.deadlineMs = -Infinity;
    this.#check();
  }

  checkInvariants(): void {
    const { pins, graceRevision } = this.#state;
    const [oldest] = this.#periods;
    const arePinned = this.#periods.every(({ previousRevision }) => pins.has(previousRevision));
    assert(arePinned, "CompactionGrace: a period's revision is not pinned");
    assert(graceRevision === oldest?.previousRevision, "CompactionGrace: graceRevision is stale");
    assert(!oldest || this.#timer !== undefined, "CompactionGrace: nothing will end a period");
  }

  #check(): void {
    const periods = this.#periods;
    while (periods[0] !== undefined && !this.#isNeeded(periods[0])) {
      this.#state.pins.unpin(periods.shift()!.previousRevision);
      this.#state.graceRevision = periods[0]?.previousRevision;
    }
    this.#timer?.cancel();
    this.#timer = periods[0] && this.#clock.setTimer(CHECK_MS, () => this.#check());
  }

  #isNeeded({ revision, deadlineMs }: GracePeriod): boolean {
    if (this.#clock.monotonicMs() >= deadlineMs) return false;
    return [...this.#state.laggingReaders].some((reader) => reader.needsHistoryBelow(revision));
  }
}
