import type { Clock } from "../../base/env/env.ts";
import { assert } from "../../base/lib/assert.ts";
import { type Amounts, checkCounter, type SelfChecking } from "../../base/lib/invariants.ts";
import type { Entry } from "../../consensus/raft/messages.ts";

/**
 * An apply that spans multiple event-loop iterations. `run` prepares the change, and `finish` makes it take
 * effect synchronously.
 */
export interface LongApply {
  run(): Promise<void>;
  finish(): void;
  /** Grows as `run` advances. Without it, health checks cannot tell the apply from a stalled one. */
  readonly progress?: (() => number) | undefined;
}

/** Wraps `longApply` so that `after` runs synchronously after `finish`. */
export function afterFinish(longApply: LongApply, after: () => void): LongApply {
  const finish = (): void => {
    longApply.finish();
    after();
  };
  return { run: () => longApply.run(), finish, progress: longApply.progress };
}

interface Batch {
  readonly entries: readonly Entry[];
  readonly done: () => void;
}

export interface ApplyQueueOptions {
  readonly clock: Clock;
  /**
   * Applies one entry, or returns a `LongApply` if that takes multiple event-loop iterations. Must not throw
   * on bad client input, because an error here is fatal to the member.
   */
  readonly apply: (entry: Entry) => LongApply | undefined;
  /** The total work of applied entries, in keys visited. */
  readonly work?: () => number;
  /** Called after each slice with the index of the last entry applied. */
  readonly onApplied: (index: number) => void;
  /** While this returns true, nothing is applied. Call `resume` once it returns false. */
  readonly isPaused: () => boolean;
  /** Stalls longer than this are counted and reported to `onSlow`. */
  readonly slowMs: number;
  readonly onSlow: (tookMs: number) => void;
  /** `index` is that of the entry whose apply has failed. It is undefined if another callback has thrown. */
  readonly onFatal: (error: unknown, index: number | undefined) => void;
}

/** A time slice ends at the first clock check after this many milliseconds. */
const SLICE_MS = 5;
/** The queue checks the clock after this many entries or bytes. */
const ENTRIES_PER_CLOCK_CHECK = 32;
const BYTES_PER_CLOCK_CHECK = 16 * 1024;
const WORK_PER_CLOCK_CHECK = 2048;
/** A slice also ends after this much work, whatever the clock says. */
const SLICE_WORK_MAX = 16_384;

/**
 * Applies committed entries to the state machine, in order.
 *
 * Apply shares the event loop with Raft. A loop over all committed entries, which is what etcd runs on a thread of its own,
 * would withhold heartbeats during a backlog or one expensive entry, and cost the leader its leadership. The queue therefore
 * works in slices of a few milliseconds, and between them is in one of these states:
 *
 *     empty       `push` starts the next slice
 *     scheduled   the slice was used up; the next runs in the next event-loop iteration
 *     long        one entry's `LongApply` is running; its end starts the next slice
 *     paused      checkpoints or compactions must catch up; their owner calls `resume`
 *
 * Invariants:
 *
 * 1. The batches hold consecutive entries, and `#next` passes each once. Every member thus applies the same sequence.
 * 2. No entry starts while a long apply runs, and a long apply takes effect only in `finish`, together with the applied index.
 *    Readers and checkpoints run between slices, and so never see a part of an entry, or a state that its index does not describe.
 * 3. A queue with entries is scheduled, long or paused. Otherwise nothing would continue it until the next commit.
 * 4. A batch is reported as done only after its last entry, because Raft may then release those entries.
 * 5. After an error nothing more is applied. The entry may be half applied, and skipping it would make this member diverge.
 */
export class ApplyQueue implements SelfChecking {
  readonly #options: ApplyQueueOptions;
  readonly #batches: Batch[] = [];
  /** The position of the next entry in the first batch. */
  #next = 0;
  /** The index of the entry that is being applied. */
  #applying: number | undefined;
  #isScheduled = false;
  #longApply: Promise<void> | undefined;
  /** When the current stall began. Applying stalls while `isPaused` is true or a long apply is running. */
  #stalledSinceMs: number | undefined;
  #progress: LongApply["progress"];
  #slowTotal = 0;
  #isStopped = false;

  constructor(options: ApplyQueueOptions) {
    this.#options = options;
  }

  get isEmpty(): boolean {
    return this.#batches.length === 0;
  }

  /** Changes whenever the long apply in progress advances, and is 0 while there is none. */
  get progress(): number {
    return this.#progress?.() ?? 0;
  }

  /** The number of slow stalls, caused by the disk or by a long apply. */
  get slowTotal(): number {
    return this.#slowTotal;
  }

  /** Immediately applies as many entries as fit in a time slice. Calls `done` once all are applied. */
  push(entries: readonly Entry[], done: () => void): void {
    this.#batches.push({ entries, done });
    if (!this.#isBusy) this.#runSlice();
  }

  resume(): void {
    if (!this.#isBusy && !this.isEmpty) this.#runSlice();
  }

  /** True if applying will continue without a call to `resume`. */
  get #isBusy(): boolean {
    return this.#isScheduled || this.#longApply !== undefined;
  }

  /** Resolves when no long apply is in progress. */
  async waitForLongApply(): Promise<void> {
    await this.#longApply;
  }

  /**
   * Drops all queued entries, which a snapshot supersedes, and reports them as applied. A long apply that is
   * already in progress runs to completion.
   */
  skipAll(): void {
    const skipped = this.#batches.splice(0);
    this.#stalledSinceMs = undefined;
    this.#next = 0;
    for (const batch of skipped) batch.done();
  }

  stop(): void {
    this.#isStopped = true;
  }

  checkInvariants(): void {
    if (this.#isStopped || this.isEmpty) return;
    const isPaused = this.#stalledSinceMs !== undefined;
    assert(this.#isBusy || isPaused, "ApplyQueue: nothing will continue with the queued entries");
    const entries = this.#batches.flatMap((batch) => batch.entries);
    const span = entries.length === 0 ? 0 : entries.at(-1)!.index - entries[0]!.index + 1;
    checkCounter("ApplyQueue.indexes", span, entries.length);
  }

  outstanding(): Amounts {
    return { "unapplied entries": this.#batches.length };
  }

  #runSlice(): void {
    try {
      this.#applySlice();
    } catch (error) {
      this.#fail(error);
    }
  }

  #applySlice(): void {
    const { clock, isPaused } = this.#options;
    const startMs = clock.monotonicMs();
    const endMs = startMs + SLICE_MS;
    const workEnd = this.#work + SLICE_WORK_MAX;
    while (!this.#isStopped && !this.isEmpty && this.#longApply === undefined) {
      if (isPaused()) {
        this.#stalledSinceMs ??= startMs;
        return;
      }
      if (this.#stalledSinceMs !== undefined) this.#endStall(startMs);
      this.#applySome();
      if (!this.isEmpty && (this.#work >= workEnd || clock.monotonicMs() >= endMs)) {
        return this.#continueLater();
      }
    }
  }

  get #work(): number {
    return this.#options.work?.() ?? 0;
  }

  #applySome(): void {
    const { entries } = this.#batches[0]!;
    const countEnd = Math.min(entries.length, this.#next + ENTRIES_PER_CLOCK_CHECK);
    const workEnd = this.#work + WORK_PER_CLOCK_CHECK;
    let bytes = 0;
    while (this.#next < countEnd && bytes < BYTES_PER_CLOCK_CHECK && this.#work < workEnd) {
      const entry = entries[this.#next++]!;
      this.#applying = entry.index;
      const longApply = this.#options.apply(entry);
      this.#applying = undefined;
      if (longApply !== undefined) {
        this.#applyLong(longApply, entry.index);
        return;
      }
      bytes += entry.data.length;
    }
    const last = entries[this.#next - 1];
    if (last !== undefined) this.#options.onApplied(last.index);
    this.#endBatch();
  }

  /** Completes the first batch if its last entry has been applied. */
  #endBatch(): void {
    const batch = this.#batches[0];
    if (batch === undefined || this.#next < batch.entries.length) return;
    this.#batches.shift();
    this.#next = 0;
    batch.done();
  }

  #endStall(nowMs: number): void {
    const stalledMs = nowMs - (this.#stalledSinceMs ?? nowMs);
    this.#stalledSinceMs = undefined;
    if (stalledMs <= this.#options.slowMs) return;
    this.#slowTotal += 1;
    this.#options.onSlow(stalledMs);
  }

  /** Reports the preceding entries as applied, and blocks later entries until this one finishes. */
  #applyLong(longApply: LongApply, index: number): void {
    this.#options.onApplied(index - 1);
    const { clock } = this.#options;
    const batch = this.#batches[0];
    this.#stalledSinceMs = clock.monotonicMs();
    this.#progress = longApply.progress;
    this.#applying = index;
    const finish = (): void => {
      this.#longApply = undefined;
      this.#progress = undefined;
      this.#endStall(clock.monotonicMs());
      if (this.#isStopped) return;
      longApply.finish();
      this.#applying = undefined;
      this.#options.onApplied(index);
      if (this.#batches[0] === batch) this.#endBatch();
      this.resume();
    };
    this.#longApply = longApply
      .run()
      .then(finish)
      .catch((error: unknown) => this.#fail(error));
  }

  /** Errors after `stop` are ignored, because closing the store interrupts work that is still running. */
  #fail(error: unknown): void {
    if (this.#isStopped) return;
    this.#isStopped = true;
    this.#options.onFatal(error, this.#applying);
  }

  #continueLater(): void {
    if (this.#longApply !== undefined) return;
    this.#isScheduled = true;
    this.#options.clock.defer(() => {
      this.#isScheduled = false;
      if (!this.#isStopped) this.#runSlice();
    });
  }
}
