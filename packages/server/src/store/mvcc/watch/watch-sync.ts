import type { Clock, Log } from "../../../base/env/env.ts";
import { yieldToEventLoop } from "../../../base/env/sleep.ts";
import { getShare } from "../../../base/lib/client-share.ts";
import { toError } from "../../../base/lib/error-code.ts";
import { FairLimiter } from "../../../base/lib/fair-limiter.ts";
import { FairQueue } from "../../../base/lib/fair-queue.ts";
import type { Change } from "../change.ts";
import type { Scheduler } from "../../../base/scheduler/scheduler.ts";
import type { Store } from "../store.ts";
import type { Slicer } from "../../../base/lib/steps.ts";
import { TimeSlicer } from "../../../base/scheduler/time-slicer.ts";
import { CorruptRecordError } from "../records/corrupt-records.ts";
import { RangeMap } from "./watcher-group.ts";
import type { ChangeWindow } from "./change-window.ts";
import { type HistoryBatch, type HistoryOptions, readHistory } from "./history.ts";
import { HistoryReads, isReading } from "./history-reads.ts";
import { ChunkCache } from "./chunk-cache.ts";
import type { ChangeSource } from "./find-changes.ts";
import { LargeRevision } from "./large-revision.ts";
import { getFanOutShare, getScanShare, type WatchLimits } from "./watch-limits.ts";
import { findResponseEnd, RESPONSE_OVERHEAD_BYTES } from "./watch-response.ts";
import type { WatchThrottle } from "./watch-throttle.ts";
import type { Watcher } from "./watcher.ts";

const WATCHERS_PER_ROUND = 256;
/** The responses to one connection in a round share a write, which costs more than all the rest of a small response. */
const WATCHERS_PER_TURN = 32;
const CHUNK_LOADS_MAX = 4;
const SPAN_MARGIN = 2;
/** Changes read from the window between clock checks. */
const WINDOW_STEP = 64;
/** Maximum changes collected from the window per event-loop iteration, across all groups. */
const WINDOW_CHANGES_MAX = 20_000;

export interface WatchSyncOptions {
  readonly store: Store;
  readonly window: ChangeWindow;
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly fragmentBytes: number;
  readonly messageBytesMax: number;
  readonly limits: WatchLimits;
  readonly changeSource: ChangeSource | undefined;
  readonly log: Log | undefined;
  readonly throttle: WatchThrottle;
  readonly onFatal: (error: Error) => void;
  /** Called when a watcher has caught up to the store's revision and has left the sync loop. */
  readonly onSynced: (watcher: Watcher) => void;
}

/**
 * Catches up unsynced watchers, within the invariants of `WatchableStore`.
 *
 * The loop serves a few hundred watchers per round, taking them from each client in turn:
 *
 * - Within the `ChangeWindow`, a buffer of recent changes, it needs no I/O, so no write can interleave. Watchers with the same
 *   range, position and options form a `FanOutGroup`, whose changes are collected and encoded once.
 * - Before the window, it reads the store's history beside the loop, in its client's slices, so that it delays no other watcher.
 *   A user's watchers of one range share that read.
 *
 * Anything can happen while a read is awaited: the watcher may be canceled or blocked, or the store replaced. Each change of
 * state clears `Watcher.readers`, so `isReading` tells whether a read still owns the watcher. One that has missed a part of a
 * batch leaves the read, because later batches would leave a gap.
 *
 * A client resumes after the revision of its last event or header. A response therefore ends at a revision's end, and its header
 * has the revision up to which the watcher was served, not the store's. A revision that is too large for memory is read while it
 * is sent (`LargeRevision`).
 */
export class WatchSync {
  readonly cache: ChunkCache;
  oversizedTotal = 0;
  readonly #options: WatchSyncOptions;
  readonly #unsynced = new FairQueue<Watcher>(0);
  readonly #historyReads = new HistoryReads({
    read: (readers, requester) =>
      this.#catchUpFromHistory(readers, this.#options.scheduler.slicerFor(requester)),
    requeue: (watcher) => this.add(watcher),
    onError: (error) => this.#fail(error),
  });
  readonly #chunkLoads = new FairLimiter(CHUNK_LOADS_MAX, Infinity);
  #isRunning = false;

  constructor(options: WatchSyncOptions) {
    this.#options = options;
    this.cache = new ChunkCache(options.limits.cacheBytes);
  }

  add(watcher: Watcher): void {
    watcher.setState("unsynced");
    if (watcher.isQueued) return;
    watcher.isQueued = true;
    this.#unsynced.push(getShare(watcher.stream.requester), watcher, 1);
    if (!this.#isRunning) {
      this.#isRunning = true;
      this.#options.clock.defer(() => {
        void this.#run();
      });
    }
  }

  async #run(): Promise<void> {
    try {
      while (this.#unsynced.size > 0 && !this.#options.store.isClosed) {
        this.#runRound();
        await yieldToEventLoop(this.#options.clock);
      }
    } catch (error) {
      this.#fail(error);
    } finally {
      this.#isRunning = false;
    }
  }

  #fail(error: unknown): void {
    if (!this.#options.store.isClosed) this.#options.onFatal(toError(error));
  }

  #runRound(): void {
    this.#options.throttle.updateTime();
    const inWindow: Watcher[] = [];
    for (const watcher of this.#unsynced.take(WATCHERS_PER_ROUND, WATCHERS_PER_TURN)) {
      watcher.isQueued = false;
      if (!this.#prepareCatchUp(watcher)) continue;
      if (watcher.nextRevision >= this.#options.window.firstRevision) inWindow.push(watcher);
      else this.#historyReads.add(watcher);
    }
    if (inWindow.length > 0) this.#catchUpFromWindow(inWindow);
    for (const watcher of inWindow) {
      if (watcher.isUnsynced && watcher.readers === undefined) this.add(watcher);
    }
  }

  /** Returns true if there is history to send. Otherwise blocks the watcher, cancels it or marks it as synced. */
  #prepareCatchUp(watcher: Watcher): boolean {
    const { store } = this.#options;
    if (!watcher.isUnsynced) return false;
    if (watcher.stream.isPaused) {
      this.#block(watcher);
      return false;
    }
    if (watcher.nextRevision < watcher.compactRevision) {
      watcher.stream.sendCompacted(watcher, store.compactRevision);
      return false;
    }
    if (watcher.nextRevision > store.currentRevision) {
      this.#options.onSynced(watcher);
      return false;
    }
    return true;
  }

  /** Catches up as far as one time slice allows. It is synchronous, so no writes can interleave. */
  #catchUpFromWindow(watchers: readonly Watcher[]): void {
    const slicer = new TimeSlicer(this.#options.clock);
    const groups = new FanOutGroups();
    // Sort by watch ID: watchers on different streams often have the same ID, and then share an encoded response.
    for (const watcher of watchers.toSorted((a, b) => Number(a.id) - Number(b.id))) {
      groups.add(watcher);
    }
    const throughRevision = this.#collect(groups, slicer);
    const previous = new PreviousVersions(this.#options.store);
    const bytesMax = getFanOutShare(this.#options.limits, watchers.length);
    for (const group of groups.all) {
      const changes = this.#selectSendable(group, { previous, bytesMax, slicer });
      const next = group.changes[changes.length];
      if (next !== undefined && changes.length === 0) {
        for (const watcher of group.watchers) this.#historyReads.add(watcher);
      } else {
        this.#deliver(group.watchers, changes, next ? next.main - 1 : throughRevision, slicer);
      }
    }
  }

  /**
   * Returns the group's first revisions, with previous versions if it needs them. It stops at a revision that exceeds
   * `bytesMax`, and when the round has read enough from the store.
   */
  #selectSendable(
    { watchers, changes }: FanOutGroup,
    {
      previous,
      bytesMax,
      slicer,
    }: { previous: PreviousVersions; bytesMax: number; slicer: TimeSlicer },
  ): Change[] {
    const { limits } = this.#options;
    const { withPrevious } = watchers[0]!;
    const compactRevision = this.#getCompactRevision(watchers);
    const selected: Change[] = [];
    let [revisionStart, bytes] = [0, 0];
    for (const change of changes) {
      if (change.main !== selected.at(-1)?.main) [revisionStart, bytes] = [selected.length, 0];
      if (withPrevious && change.lacksPrevious) {
        const isLate = revisionStart >= WINDOW_STEP && slicer.shouldYield;
        if (isLate || previous.bytes > limits.batchBytes) return selected.slice(0, revisionStart);
      }
      const complete = withPrevious ? previous.addTo(change, compactRevision) : change;
      bytes += withPrevious ? complete.retainedBytes : complete.recordBytes;
      if (bytes > bytesMax) return selected.slice(0, revisionStart);
      selected.push(complete);
    }
    return selected;
  }

  #getCompactRevision(watchers: readonly Watcher[]): number {
    return Math.min(...watchers.map((watcher) => watcher.compactRevision));
  }

  /** Collects changes from the window and returns the revision up to which they are complete. */
  #collect(groups: FanOutGroups, slicer: TimeSlicer): number {
    const { window, store } = this.#options;
    let collected = 0;
    let steps = 0;
    let revision = groups.nextRevision;
    for (; revision <= store.currentRevision; revision++) {
      const changes = window.changesAt(revision)!;
      for (const change of changes) {
        collected += groups.collect(change);
      }
      steps += changes.length;
      if (collected >= WINDOW_CHANGES_MAX || (steps >= WINDOW_STEP && slicer.shouldYield)) {
        return revision;
      }
      steps %= WINDOW_STEP;
    }
    return store.currentRevision;
  }

  async #catchUpFromHistory(readers: readonly Watcher[], slicer: Slicer): Promise<void> {
    const { store, limits } = this.#options;
    slicer.count(readers.length);
    await slicer.pause();
    if (store.isClosed) return;
    // The watchers may have changed state while they waited.
    let remaining = readers.filter(
      (watcher) => isReading(watcher, readers) && this.#prepareCatchUp(watcher),
    );
    const first = remaining[0];
    if (first === undefined) return;
    const from = Math.min(...remaining.map(({ nextRevision }) => nextRevision));
    const withPrevious = remaining.some((watcher) => watcher.withPrevious);
    const { state } = store;
    const options = {
      slicer,
      previousAbove: withPrevious ? this.#getCompactRevision(remaining) : Infinity,
      scanBytes: getScanShare(limits, this.#historyReads.pending),
      batchBytes: Math.min(limits.batchBytes, getFanOutShare(limits, remaining.length)),
      // A search beyond the revisions that fill the streams would be repeated when they resume.
      span: Math.max(...remaining.map(({ lastSpan }) => lastSpan || Infinity)) * SPAN_MARGIN,
      source: this.#options.changeSource,
      isWanted: (revision: number): boolean =>
        state === store.state && this.#requeueFull(remaining, readers, revision),
    };
    const started = remaining;
    for await (const batch of readHistory(state, first, from, options)) {
      const { throughRevision } = batch;
      // After a restore, the header would come from the new store.
      const isServed = (watcher: Watcher): boolean =>
        state === store.state &&
        isReading(watcher, readers) &&
        watcher.nextRevision <= throughRevision;
      await this.#deliverBatch(batch, remaining, isServed, options);
      // Drop watchers that missed part of this batch, since later batches would leave a gap. They resume next round.
      remaining = remaining.filter(
        (watcher) => isReading(watcher, readers) && watcher.nextRevision > throughRevision,
      );
      if (remaining.length === 0) break;
    }
    for (const watcher of started) {
      const isInterrupted = watcher.state !== "synced" && !isReading(watcher, readers);
      if (!isInterrupted) watcher.lastSpan = 0;
      else if (watcher.nextRevision > from) watcher.lastSpan = watcher.nextRevision - from;
    }
  }

  /**
   * Requeues the watchers whose next change is at `revision` and whose streams are full, before its records are read in
   * vain. Returns true if any watcher is left.
   */
  #requeueFull(
    watchers: readonly Watcher[],
    readers: readonly Watcher[],
    revision: number,
  ): boolean {
    for (const watcher of watchers) {
      const isDue = watcher.filters === undefined && watcher.nextRevision <= revision;
      if (!isDue || !watcher.stream.isPaused || !isReading(watcher, readers)) continue;
      watcher.advanceTo(revision);
      this.#historyReads.leave(watcher);
    }
    return watchers.some((watcher) => isReading(watcher, readers));
  }

  async #deliverBatch(
    { changes, runs, throughRevision: revision }: HistoryBatch,
    watchers: readonly Watcher[],
    isServed: (watcher: Watcher) => boolean,
    { slicer, previousAbove }: HistoryOptions,
  ): Promise<void> {
    const { store, throttle, scheduler, fragmentBytes, limits } = this.#options;
    const bytes = changes.reduce((sum, change) => sum + change.retainedBytes, 0);
    /** Watchers that get the same events share a large revision. */
    const measured = new Map<string, LargeRevision>();
    try {
      for (const watcher of watchers) {
        if (!isServed(watcher)) continue;
        throttle.updateTime();
        if (runs === undefined) {
          this.#deliver(
            [watcher],
            changes.filter((change) => watcher.accepts(change)),
            revision,
          );
        } else if (this.#advanceToLarge(watcher, revision)) {
          const withPrevious = watcher.withPrevious && revision > previousAbove;
          const kind = { withPrevious, noPut: false, noDelete: false, ...watcher.filters };
          let large = measured.get(JSON.stringify(kind));
          if (large === undefined) {
            large = new LargeRevision({
              ...kind,
              state: store.state,
              revision,
              requester: watcher.stream.requester,
              scheduler,
              cache: this.cache,
              loads: this.#chunkLoads,
              chunkBytes: limits.chunkBytes,
              fragmentBytes,
            });
            measured.set(JSON.stringify(kind), large);
            await large.measure(runs, slicer);
          }
          if (isServed(watcher)) this.#deliverLarge(watcher, large, revision);
        }
        slicer.count(changes.length + 1, bytes);
        await slicer.pause();
      }
    } finally {
      for (const large of measured.values()) large.release(0);
    }
  }

  /** Returns false, and requeues the watcher, if its stream is full. */
  #advanceToLarge(watcher: Watcher, revision: number): boolean {
    watcher.advanceTo(revision);
    if (watcher.stream.isPaused) this.#historyReads.leave(watcher);
    return !watcher.stream.isPaused;
  }

  #deliverLarge(watcher: Watcher, large: LargeRevision, revision: number): void {
    const { messageBytesMax } = this.#options;
    if (!this.#advanceToLarge(watcher, revision)) return;
    if (large.corrupt !== undefined) return this.#cancelAt(watcher, large.corrupt, revision);
    if (!watcher.fragment && large.bytes + RESPONSE_OVERHEAD_BYTES > messageBytesMax) {
      return this.#cancelOversized(watcher, revision, large.bytes);
    }
    watcher.advanceTo(revision + 1);
    watcher.stream.sendLarge(watcher, revision, large);
    this.#advance(watcher, revision, revision);
  }

  /** Clients list again after a compaction, whereas after any other error they would ask for the same revision. */
  #cancelOversized(watcher: Watcher, revision: number, bytes: number): void {
    this.oversizedTotal++;
    this.#options.log?.warn("canceled a watcher whose events do not fit in one message", {
      revision,
      bytes,
      user: watcher.stream.requester.user,
    });
    const reason = `kvorum: the events of revision ${revision} take ${bytes} bytes, which is too much for one message; list the keys again, or watch with fragments`;
    watcher.stream.sendCompacted(watcher, revision + 1, reason);
  }

  /**
   * Delivers `changes`, which are all of the group's changes up to `throughRevision`. Each watcher gets as
   * much as its stream accepts before the slice expires, and at least one watcher makes progress. A corrupt
   * change cancels the watchers that reach it.
   */
  #deliver(
    watchers: readonly Watcher[],
    changes: readonly Change[],
    throughRevision: number,
    slicer?: TimeSlicer,
  ): void {
    const { withPrevious } = watchers[0]!;
    const corrupt = changes.find((change) => change.corruptionFor(withPrevious) !== undefined);
    const intactEnd =
      corrupt === undefined
        ? changes.length
        : changes.findIndex(({ main }) => main === corrupt.main);
    let sentBelow = 0;
    for (let start = 0; start < intactEnd;) {
      const end = Math.min(intactEnd, findResponseEnd(changes, start, withPrevious));
      const response = changes.slice(start, end);
      const revision = end === changes.length ? throughRevision : changes[end]!.main - 1;
      for (const watcher of watchers) {
        this.#send(watcher, response, sentBelow, revision);
        if (slicer?.shouldYield === true) return;
      }
      sentBelow = changes[end - 1]!.main + 1;
      start = end;
    }
    for (const watcher of watchers) {
      if (corrupt === undefined) this.#advance(watcher, sentBelow, throughRevision);
      else this.#cancelAt(watcher, corrupt, sentBelow);
    }
  }

  /** Cancels the watcher at the corrupt change if it has received everything below `sentBelow`. */
  #cancelAt(watcher: Watcher, corrupt: Change, sentBelow: number): void {
    const isNext = watcher.isUnsynced && watcher.nextRevision >= sentBelow;
    // A watcher whose stream is full will reach the corrupt change again later.
    if (isNext && !watcher.stream.isPaused) {
      watcher.stream.sendCorrupt(watcher, corrupt.corruptionFor(watcher.withPrevious)!);
    }
  }

  /**
   * Sends one response, unless the watcher missed an earlier one. Earlier responses cover the revisions below
   * `sentBelow`, and this one those up to `revision`. Its header must not be ahead of that, because many clients resume
   * after the revision of the last header.
   */
  #send(watcher: Watcher, changes: readonly Change[], sentBelow: number, revision: number): void {
    if (!watcher.isUnsynced || watcher.nextRevision < sentBelow) return;
    if (watcher.stream.isPaused) {
      watcher.advanceTo(changes[0]!.main);
      if (watcher.readers === undefined) this.#block(watcher);
      else this.#historyReads.leave(watcher);
      return;
    }
    watcher.advanceTo(changes.at(-1)!.main + 1);
    watcher.stream.sendEvents(watcher, revision, changes);
  }

  /** Advances the watcher past `throughRevision` if it has received everything below `sentBelow`. */
  #advance(watcher: Watcher, sentBelow: number, throughRevision: number): void {
    if (!watcher.isUnsynced || watcher.nextRevision < sentBelow) return;
    watcher.advanceTo(throughRevision + 1);
    if (watcher.nextRevision > this.#options.store.currentRevision) this.#options.onSynced(watcher);
  }

  #block(watcher: Watcher): void {
    watcher.setState("blocked");
    watcher.stream.blocked.push(watcher);
  }
}

/**
 * Adds previous versions to changes from the window, for one round of the sync loop. It returns copies, because the
 * window would otherwise retain records that it has not counted.
 */
class PreviousVersions {
  /** The size of the records that were read from the store. */
  bytes = 0;
  readonly #store: Store;
  readonly #loaded = new Map<Change, Change>();

  constructor(store: Store) {
    this.#store = store;
  }

  /** A compacted version is omitted even if the window has it, as it is by a read of the history. */
  addTo(change: Change, compactRevision: number): Change {
    if (change.main <= compactRevision) return change.withoutPrevious();
    if (!change.lacksPrevious) return change;
    let copy = this.#loaded.get(change);
    if (copy !== undefined) return copy;
    copy = change.withoutPrevious();
    this.#loaded.set(change, copy);
    try {
      copy.previous = this.#store.recordAt(change.key, change.main - 1);
      this.bytes += copy.previous?.length ?? 0;
    } catch (error) {
      if (!(error instanceof CorruptRecordError)) throw error;
      copy.previousCorruption = error;
    }
    return copy;
  }
}

/** Watchers that receive the same events, so that their responses differ only in the watch ID. */
interface FanOutGroup {
  readonly watchers: Watcher[];
  readonly changes: Change[];
}

/** Collects changes for many watchers. Watchers with the same range, next revision and options share one list. */
class FanOutGroups {
  readonly all: FanOutGroup[] = [];
  readonly #byRange = new RangeMap<FanOutGroup[]>();
  /** The lowest next revision of any watcher. */
  nextRevision: number = Infinity;

  add(watcher: Watcher): void {
    this.nextRevision = Math.min(this.nextRevision, watcher.nextRevision);
    const rangeGroups = this.#byRange.get(watcher);
    const group = rangeGroups?.find(({ watchers }) => isSameGroup(watchers[0]!, watcher));
    if (group !== undefined) {
      group.watchers.push(watcher);
      return;
    }
    const added: FanOutGroup = { watchers: [watcher], changes: [] };
    this.all.push(added);
    if (rangeGroups === undefined) {
      this.#byRange.set(watcher, [added]);
    } else {
      rangeGroups.push(added);
    }
  }

  /** Adds a change to the groups that accept it. Returns the number of those groups. */
  collect(change: Change): number {
    let added = 0;
    this.#byRange.visit(change.key, (groups) => {
      for (const { watchers, changes } of groups) {
        if (watchers[0]!.accepts(change)) {
          changes.push(change);
          added++;
        }
      }
    });
    return added;
  }
}

function isSameGroup(a: Watcher, b: Watcher): boolean {
  return (
    a.nextRevision === b.nextRevision &&
    a.withPrevious === b.withPrevious &&
    a.filters?.noPut === b.filters?.noPut &&
    a.filters?.noDelete === b.filters?.noDelete
  );
}
