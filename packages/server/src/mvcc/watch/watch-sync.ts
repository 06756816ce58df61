/**
 * Catches up unsynced watchers. Changes come from the in-memory window if it goes back far enough, and from the store's
 * history otherwise. The loop runs in time slices and serves a few hundred watchers per round.
 */
import type { Clock } from "../../env/env.ts";
import { toError } from "../../lib/error-code.ts";
import { FifoQueue } from "../../lib/fifo-queue.ts";
import type { Change } from "../change.ts";
import { CorruptRecordError } from "../records/corrupt-records.ts";
import { StoreReplacedError } from "../replaceable-backend.ts";
import type { Store } from "../store.ts";
import { TimeSlicer, yieldToEventLoop } from "../time-slicer.ts";
import type { ChangeWindow } from "./change-window.ts";
import { readHistory } from "./history.ts";
import { RangeMap } from "./watcher-group.ts";
import { eventBytes } from "./watch-response.ts";
import type { WatchThrottle } from "./watch-throttle.ts";
import type { Watcher } from "./watcher.ts";

const WATCHERS_PER_ROUND = 256;
/** A response that spans several revisions ends when it reaches either limit. */
const RESPONSE_REVISIONS_MAX = 1000;
const RESPONSE_BYTES_MAX = 1024 * 1024;
/** Changes read from the window between clock checks. */
const WINDOW_STEP = 64;
/** Maximum changes collected from the window per event-loop iteration, across all cohorts. */
const WINDOW_CHANGES_MAX = 20_000;

export interface WatchSyncOptions {
  readonly store: Store;
  readonly window: ChangeWindow;
  readonly clock: Clock;
  readonly throttle: WatchThrottle;
  readonly onFatal: (error: Error) => void;
  /** Called when a watcher has caught up to the store's revision and has left the sync loop. */
  readonly onSynced: (watcher: Watcher) => void;
}

export class WatchSync {
  readonly #options: WatchSyncOptions;
  readonly #unsynced = new FifoQueue<Watcher>();
  #isRunning = false;

  constructor(options: WatchSyncOptions) {
    this.#options = options;
  }

  add(watcher: Watcher): void {
    watcher.setState("unsynced");
    this.#unsynced.push(watcher);
    if (!this.#isRunning) {
      this.#isRunning = true;
      this.#options.clock.defer(() => {
        void this.#run();
      });
    }
  }

  delete(watcher: Watcher): void {
    this.#unsynced.delete(watcher);
  }

  /**
   * Looks up the previous versions of changes for prevKv watchers. A compacted version is omitted even if an
   * earlier lookup found it, so that a response does not depend on other watchers.
   */
  findPrevious(changes: readonly Change[]): void {
    const { store } = this.#options;
    for (const change of changes) {
      if (change.isCreate || change.main - 1 < store.compactRevision) {
        change.setPrevious(undefined);
        change.previousCorruption = undefined;
      } else if (!change.isPreviousLoaded) {
        this.#findPrevious(change);
      }
    }
  }

  #findPrevious(change: Change): void {
    try {
      change.setPrevious(this.#options.store.recordAt(change.key, change.main - 1));
    } catch (error) {
      if (!(error instanceof CorruptRecordError)) throw error;
      change.setPrevious(undefined);
      change.previousCorruption = error;
    }
  }

  async #run(): Promise<void> {
    try {
      while (this.#unsynced.size > 0 && !this.#options.store.isClosed) {
        await this.#runRound().catch((error: unknown) => {
          // The watchers have kept their positions, from which the next round reads the new store.
          if (!(error instanceof StoreReplacedError)) throw error;
        });
        await yieldToEventLoop(this.#options.clock);
      }
    } catch (error) {
      if (!this.#options.store.isClosed) this.#options.onFatal(toError(error));
    } finally {
      this.#isRunning = false;
    }
  }

  async #runRound(): Promise<void> {
    this.#options.throttle.updateTime();
    const inWindow: Watcher[] = [];
    const beforeWindow = new Map<string, Watcher[]>();
    for (const watcher of this.#nextRoundWatchers()) {
      if (this.#prepareCatchUp(watcher)) {
        if (watcher.nextRevision >= this.#options.window.firstRevision) {
          inWindow.push(watcher);
        } else {
          const range = JSON.stringify([watcher.start, watcher.isPoint, watcher.end]);
          beforeWindow.set(range, [...(beforeWindow.get(range) ?? []), watcher]);
        }
      }
    }
    if (inWindow.length > 0) this.#catchUpFromWindow(inWindow);
    for (const watchers of beforeWindow.values()) {
      await this.#catchUpFromHistory(watchers);
    }
  }

  /** Returns the longest-waiting watchers and moves them to the back of the queue. */
  #nextRoundWatchers(): Watcher[] {
    const watchers: Watcher[] = [];
    const count = Math.min(WATCHERS_PER_ROUND, this.#unsynced.size);
    while (watchers.length < count) {
      const watcher = this.#unsynced.shift()!;
      this.#unsynced.push(watcher);
      watchers.push(watcher);
    }
    return watchers;
  }

  /** Returns true if there is history to send. Otherwise blocks the watcher, cancels it or marks it as synced. */
  #prepareCatchUp(watcher: Watcher): boolean {
    const { store } = this.#options;
    if (!watcher.isUnsynced) return false;
    if (watcher.stream.isPaused) {
      this.#block(watcher);
      return false;
    }
    if (watcher.nextRevision < store.compactRevision) {
      watcher.stream.sendCompacted(watcher, store.compactRevision);
      return false;
    }
    if (watcher.nextRevision > store.currentRevision) {
      this.#markSynced(watcher);
      return false;
    }
    return true;
  }

  /** Catches up as far as one time slice allows. It is synchronous, so no writes can interleave. */
  #catchUpFromWindow(watchers: readonly Watcher[]): void {
    const slicer = new TimeSlicer(this.#options.clock);
    const cohorts = new Cohorts();
    // Sort by watch ID: watchers on different streams often have the same ID, and then share an encoded response.
    for (const watcher of watchers.toSorted((a, b) => a.id - b.id)) {
      cohorts.add(watcher);
    }
    const throughRevision = this.#collect(cohorts, slicer);
    for (const { watchers: cohortWatchers, changes } of cohorts.all) {
      this.#deliver(cohortWatchers, changes, throughRevision, slicer);
    }
  }

  /** Collects changes from the window and returns the revision up to which they are complete. */
  #collect(cohorts: Cohorts, slicer: TimeSlicer): number {
    const { window, store } = this.#options;
    let collected = 0;
    let steps = 0;
    let revision = cohorts.nextRevision;
    for (; revision <= store.currentRevision; revision++) {
      const changes = window.changesAt(revision)!;
      for (const change of changes) {
        collected += cohorts.collect(change);
      }
      steps += changes.length;
      if (collected >= WINDOW_CHANGES_MAX || (steps >= WINDOW_STEP && slicer.shouldYield)) {
        return revision;
      }
      steps %= WINDOW_STEP;
    }
    return store.currentRevision;
  }

  async #catchUpFromHistory(watchers: readonly Watcher[]): Promise<void> {
    const { store, clock } = this.#options;
    // Earlier reads in this round took time, so these watchers may have changed state.
    const ready = watchers.filter((watcher) => this.#prepareCatchUp(watcher));
    const first = ready[0];
    if (first === undefined) return;
    const from = Math.min(...ready.map(({ nextRevision }) => nextRevision));
    const withPrevious = ready.some((watcher) => watcher.withPrevious);
    const { state } = store;
    const batches = readHistory(state, first, from, { clock, withPrevious });
    const slicer = new TimeSlicer(clock);
    let remaining = ready;
    for await (const { changes, throughRevision } of batches) {
      for (const watcher of remaining) {
        // The header and the previous versions would come from the new store.
        if (state !== store.state) return;
        const accepted = changes.filter((change) => watcher.accepts(change));
        this.#deliver([watcher], accepted, throughRevision);
        await slicer.pause();
      }
      // Drop watchers that missed part of this batch, since later batches would leave a gap. They resume next round.
      remaining = remaining.filter((watcher) => watcher.nextRevision > throughRevision);
      if (remaining.length === 0) return;
    }
  }

  /**
   * Delivers `changes`, which are all of the cohort's changes up to `throughRevision`. Each watcher gets as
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
    if (withPrevious) this.findPrevious(changes);
    const corrupt = changes.find((change) => change.corruptionFor(withPrevious) !== undefined);
    const intactEnd =
      corrupt === undefined
        ? changes.length
        : changes.findIndex(({ main }) => main === corrupt.main);
    let sentBelow = 0;
    for (let start = 0; start < intactEnd; ) {
      const end = Math.min(intactEnd, findResponseEnd(changes, start, withPrevious));
      const response = changes.slice(start, end);
      for (const watcher of watchers) {
        this.#send(watcher, response, sentBelow);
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
   * `sentBelow`.
   */
  #send(watcher: Watcher, changes: readonly Change[], sentBelow: number): void {
    if (!watcher.isUnsynced || watcher.nextRevision < sentBelow) return;
    if (watcher.stream.isPaused) {
      watcher.advanceTo(changes[0]!.main);
      this.#block(watcher);
      return;
    }
    watcher.advanceTo(changes.at(-1)!.main + 1);
    watcher.stream.sendEvents(watcher, this.#options.store.currentRevision, changes);
  }

  /** Advances the watcher past `throughRevision` if it has received everything below `sentBelow`. */
  #advance(watcher: Watcher, sentBelow: number, throughRevision: number): void {
    if (!watcher.isUnsynced || watcher.nextRevision < sentBelow) return;
    watcher.advanceTo(throughRevision + 1);
    if (watcher.nextRevision > this.#options.store.currentRevision) this.#markSynced(watcher);
  }

  #block(watcher: Watcher): void {
    this.#unsynced.delete(watcher);
    watcher.setState("blocked");
    watcher.stream.blocked.push(watcher);
  }

  #markSynced(watcher: Watcher): void {
    this.#unsynced.delete(watcher);
    this.#options.onSynced(watcher);
  }
}

/** Returns the end of the response that starts at `start`. A response has one or more whole revisions. */
function findResponseEnd(changes: readonly Change[], start: number, withPrevious: boolean): number {
  let revisions = 0;
  let bytes = 0;
  let end = start;
  while (end < changes.length) {
    const isNewRevision = end === start || changes[end]!.main !== changes[end - 1]!.main;
    if (isNewRevision) {
      if (revisions === RESPONSE_REVISIONS_MAX || bytes >= RESPONSE_BYTES_MAX) break;
      revisions++;
    }
    bytes += eventBytes(changes[end]!, withPrevious);
    end++;
  }
  return end;
}

/** Watchers that receive the same events, so that their responses differ only in the watch ID. */
interface Cohort {
  readonly watchers: Watcher[];
  readonly changes: Change[];
}

/** Collects changes for many watchers. Watchers with the same range, next revision and options share one list. */
class Cohorts {
  readonly all: Cohort[] = [];
  readonly #byRange = new RangeMap<Cohort[]>();
  /** The lowest next revision of any watcher. */
  nextRevision: number = Infinity;

  add(watcher: Watcher): void {
    this.nextRevision = Math.min(this.nextRevision, watcher.nextRevision);
    const rangeCohorts = this.#byRange.get(watcher);
    const cohort = rangeCohorts?.find(({ watchers }) => isSameCohort(watchers[0]!, watcher));
    if (cohort !== undefined) {
      cohort.watchers.push(watcher);
      return;
    }
    const added: Cohort = { watchers: [watcher], changes: [] };
    this.all.push(added);
    if (rangeCohorts === undefined) {
      this.#byRange.set(watcher, [added]);
    } else {
      rangeCohorts.push(added);
    }
  }

  /** Adds a change to the cohorts that accept it. Returns the number of those cohorts. */
  collect(change: Change): number {
    let added = 0;
    this.#byRange.visit(change.key, (cohorts) => {
      for (const { watchers, changes } of cohorts) {
        if (watchers[0]!.accepts(change)) {
          changes.push(change);
          added++;
        }
      }
    });
    return added;
  }
}

function isSameCohort(a: Watcher, b: Watcher): boolean {
  return (
    a.nextRevision === b.nextRevision &&
    a.withPrevious === b.withPrevious &&
    a.filters?.noPut === b.filters?.noPut &&
    a.filters?.noDelete === b.filters?.noDelete
  );
}
