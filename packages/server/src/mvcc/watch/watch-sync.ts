/**
 * Catches up unsynced watchers. Changes come from the in-memory window if it goes back far enough, and from the store's
 * history otherwise. The loop serves a few hundred watchers per round, taking them from each client in turn. Reads of
 * the history run beside the loop, in their clients' slices, so that they delay no watcher within the window.
 */
import type { Clock } from "../../env/env.ts";
import { yieldToEventLoop } from "../../env/sleep.ts";
import { getShare } from "../../lib/client-share.ts";
import { toError } from "../../lib/error-code.ts";
import { FairLimiter } from "../../lib/fair-limiter.ts";
import { FairQueue } from "../../lib/fair-queue.ts";
import type { Change } from "../change.ts";
import { CorruptRecordError } from "../records/corrupt-records.ts";
import { StoreReplacedError } from "../replaceable-backend.ts";
import type { Scheduler } from "../scheduler.ts";
import type { Store } from "../store.ts";
import { runSliced, type Slicer } from "../../lib/steps.ts";
import { TimeSlicer } from "../time-slicer.ts";
import type { ChangeWindow } from "./change-window.ts";
import { type HistoryBatch, readHistory } from "./history.ts";
import { type EncodedRevision, encodeRevision, getEncodingKey } from "./large-revision.ts";
import { RangeMap } from "./watcher-group.ts";
import { eventBytes } from "./watch-response.ts";
import type { WatchThrottle } from "./watch-throttle.ts";
import type { Watcher } from "./watcher.ts";

const WATCHERS_PER_ROUND = 256;
/** The responses to one connection in a round share a write, which costs more than all the rest of a small response. */
const WATCHERS_PER_TURN = 32;
/** Concurrent reads of the history. Each holds the positions of many changes, and one batch of records. */
const HISTORY_READS_MAX = 8;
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
  readonly scheduler: Scheduler;
  readonly fragmentBytes: number;
  readonly throttle: WatchThrottle;
  readonly onFatal: (error: Error) => void;
  /** Called when a watcher has caught up to the store's revision and has left the sync loop. */
  readonly onSynced: (watcher: Watcher) => void;
}

export class WatchSync {
  readonly #options: WatchSyncOptions;
  readonly #unsynced = new FairQueue<Watcher>(0);
  /** Watchers that will share a read of the history that has not started yet, by user and range. */
  readonly #waitingReaders = new Map<string, Watcher[]>();
  readonly #historyReads = new FairLimiter(HISTORY_READS_MAX, Infinity);
  #isRunning = false;

  constructor(options: WatchSyncOptions) {
    this.#options = options;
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
      else this.#queueForHistory(watcher);
    }
    if (inWindow.length > 0) this.#catchUpFromWindow(inWindow);
    for (const watcher of inWindow) if (watcher.isUnsynced) this.add(watcher);
  }

  #queueForHistory(watcher: Watcher): void {
    const { requester } = watcher.stream;
    const share = getShare(requester);
    const key = JSON.stringify([share.user, watcher.start, watcher.isPoint, watcher.end]);
    const waiting = this.#waitingReaders.get(key);
    const readers = waiting !== undefined && waiting.length < WATCHERS_PER_ROUND ? waiting : [];
    readers.push(watcher);
    watcher.readers = readers;
    if (readers === waiting) return;
    this.#waitingReaders.set(key, readers);
    const read = async (): Promise<void> => {
      // The rest of the round may add watchers.
      await Promise.resolve();
      if (this.#waitingReaders.get(key) === readers) this.#waitingReaders.delete(key);
      try {
        await this.#catchUpFromHistory(readers, this.#options.scheduler.slicerFor(requester));
      } catch (error) {
        // The watchers have kept their positions, from which the next round reads the new store.
        if (!(error instanceof StoreReplacedError)) throw error;
      }
      for (const reader of readers) if (isReading(reader, readers)) this.add(reader);
    };
    this.#historyReads.run(share, read).catch((error: unknown) => this.#fail(error));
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
      this.#options.onSynced(watcher);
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
      // This may read the disk, so it happens here, where the slice can end.
      if (cohorts.needPrevious.length > 0) this.findPrevious(cohorts.needPrevious.splice(0));
      steps += changes.length;
      if (collected >= WINDOW_CHANGES_MAX || (steps >= WINDOW_STEP && slicer.shouldYield)) {
        return revision;
      }
      steps %= WINDOW_STEP;
    }
    return store.currentRevision;
  }

  async #catchUpFromHistory(readers: readonly Watcher[], slicer: Slicer): Promise<void> {
    const { store, throttle } = this.#options;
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
    for await (const batch of readHistory(state, first, from, { slicer, withPrevious })) {
      const { changes, throughRevision } = batch;
      const encoded = await this.#encodeIfLarge(batch, remaining, slicer);
      for (const watcher of remaining) {
        // The header and the previous versions would come from the new store.
        if (state !== store.state) return;
        if (!isReading(watcher, readers)) continue;
        throttle.updateTime();
        if (encoded === undefined) {
          const accepted = changes.filter((change) => watcher.accepts(change));
          this.#deliver([watcher], accepted, throughRevision);
          slicer.count(changes.length, batch.bytes);
        } else {
          this.#deliverEncoded(watcher, encoded.get(getEncodingKey(watcher))!, throughRevision);
        }
        await slicer.pause();
      }
      // Drop watchers that missed part of this batch, since later batches would leave a gap. They resume next round.
      remaining = remaining.filter(
        (watcher) => isReading(watcher, readers) && watcher.nextRevision > throughRevision,
      );
      if (remaining.length === 0) return;
    }
  }

  /** Encodes a large revision once for each kind of watcher. */
  async #encodeIfLarge(
    { changes, isLarge }: HistoryBatch,
    watchers: readonly Watcher[],
    meter: Slicer,
  ): Promise<Map<string, EncodedRevision> | undefined> {
    if (!isLarge) return undefined;
    const options = { fragmentBytes: this.#options.fragmentBytes, meter };
    const encoded = new Map<string, EncodedRevision>();
    for (const watcher of watchers) {
      const key = getEncodingKey(watcher);
      if (encoded.has(key)) continue;
      encoded.set(key, await runSliced(encodeRevision(changes, watcher, options), meter));
    }
    return encoded;
  }

  #deliverEncoded(watcher: Watcher, encoded: EncodedRevision, revision: number): void {
    if (watcher.nextRevision > revision) return;
    watcher.advanceTo(revision);
    if (watcher.stream.isPaused) return this.#block(watcher);
    if (encoded.corrupt !== undefined) return this.#cancelAt(watcher, encoded.corrupt, revision);
    watcher.advanceTo(revision + 1);
    watcher.stream.sendEncoded(watcher, this.#options.store.currentRevision, encoded.fragments);
    this.#advance(watcher, revision, revision);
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
    if (watcher.nextRevision > this.#options.store.currentRevision) this.#options.onSynced(watcher);
  }

  #block(watcher: Watcher): void {
    watcher.setState("blocked");
    watcher.stream.blocked.push(watcher);
  }
}

/** False once the watcher has changed state, after which another read may be serving it. */
function isReading(watcher: Watcher, readers: readonly Watcher[]): boolean {
  return watcher.readers === readers && watcher.isUnsynced;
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
  /** The collected changes that a prevKv watcher will receive. */
  readonly needPrevious: Change[] = [];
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
          const isNew = watchers[0]!.withPrevious && this.needPrevious.at(-1) !== change;
          if (isNew) this.needPrevious.push(change);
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
