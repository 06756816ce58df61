import type { Clock, Log, Random, Timer } from "../../../base/env/env.ts";
import { fail } from "../../../base/lib/assert.ts";
import type { FifoQueue } from "../../../base/lib/fifo-queue.ts";
import { forEachSliced } from "../../../base/lib/for-each-sliced.ts";
import { WATCH_STREAM_BYTES } from "../../../base/memory/memory-sizes.ts";
import type { Change } from "../change.ts";
import { Scheduler } from "../../../base/scheduler/scheduler.ts";
import type { Store } from "../store.ts";
import type { LaggingReader, StoreState } from "../store-state.ts";
import { TimeSlicer } from "../../../base/scheduler/time-slicer.ts";
import {
  type Amounts,
  checkCounter,
  type SelfChecking,
  sumOf,
} from "../../../base/lib/invariants.ts";
import type { ChangeSet } from "../txn/change-set.ts";
import { getWatchLimits, type WatchLimits } from "./watch-limits.ts";
import { ChangeWindow } from "./change-window.ts";
import type { ChangeSource } from "./find-changes.ts";
import { type HeaderFields, ResponseEncoder } from "./watch-response.ts";
import {
  type StreamClient,
  type StreamOwner,
  type WatchSink,
  WatchStream,
} from "./watch-stream.ts";
import { WatchSync } from "./watch-sync.ts";
import { WatchThrottle } from "./watch-throttle.ts";
import { WatcherGroup } from "./watcher-group.ts";
import type { Watcher } from "./watcher.ts";

const WINDOW_BYTES_MAX = 8 * 1024 * 1024;
/** The limit of protobuf, and of etcd's client. */
const MESSAGE_BYTES_MAX = 2 ** 31 - 1;
const PROGRESS_INTERVAL_MS = 10 * 60 * 1000;
/** A revision with more matching watchers is delivered in time slices by the sync loop, as if they were unsynced. */
const LIVE_WATCHERS_MAX = 2000;
/** So is a revision with more events for all watchers together. */
const LIVE_EVENTS_MAX = 16_384;
/** A client that has no other endpoint is back within this time once the member serves again. */
const RETURN_MS = 10_000;

export interface WatchableOptions {
  readonly store: Store;
  /** Shares catching up between clients. */
  readonly scheduler?: Scheduler;
  readonly clock: Clock;
  readonly random: Random;
  readonly headerFields: () => HeaderFields;
  /** Responses to watchers that allow fragmentation are split at this size. */
  readonly fragmentBytes: number;
  /** Called when background work fails. The process must exit. */
  readonly onFatal: (error: Error) => void;
  /** Reports whether the store's history may differ from the cluster's. */
  readonly isSuspect?: () => boolean;
  readonly log?: Log;
  /** The memory for events that are read from the store. */
  readonly budgetBytes?: number | undefined;
  /** The size of the largest response that clients can receive. */
  readonly messageBytesMax?: number | undefined;
  readonly progressIntervalMs?: number;
  /** Bytes of recent changes kept in memory for slightly lagging watchers. */
  readonly windowBytesMax?: number;
  /** Overrides the choice of the cheaper source, which a small store would always make alike. */
  readonly changeSource?: ChangeSource | undefined;
  /** Cost of a response in milliseconds; see `WatchThrottle`. */
  readonly responseMs?: number;
}

export interface WatchCounts {
  readonly streams: number;
  readonly watchers: number;
  /** Number of watchers that are not synced. */
  readonly slowWatchers: number;
}

/**
 * Delivers the store's changes to watchers: each revision once, in order and complete.
 *
 * Clients read at their own pace. A queue of events for each watcher would let one slow client fill the member's memory, and
 * waiting for that client would stall apply. But the store has the events anyway. A watcher's only progress is therefore its
 * `nextRevision`, and one that cannot take a change stops there, and reads the history later. `WatcherState` has the states.
 *
 * Invariants:
 *
 * 1. All events below `nextRevision` have been sent, none from it on, and it never decreases. Both ways of delivery filter by
 *    it, so no event is repeated. For a synced watcher it may be lower than the revision, because a write visits only the watchers
 *    that match it; `#leaveSynced` raises it.
 * 2. A watcher becomes synced only in the event-loop task in which its `nextRevision` is seen to exceed the store's revision, and
 *    writes notify synchronously. So no write falls between catching up and live delivery.
 * 3. A synced watcher leaves that state at the first change that it cannot be sent, before any later one. So no event is skipped.
 * 4. Every lagging watcher has something that will continue it: the sync loop's queue or a read of the history if it is
 *    unsynced, its stream's `resume` or `wake` if it is blocked, and `release` if it is suspended.
 * 5. A lagging watcher pins no history. It compares its position with the retained revision before each step, and is
 *    canceled as compacted if it is behind (`CompactionGrace`).
 * 6. A progress notification promises that all earlier events were sent, so it waits until the stream's `unsyncedCount` is 0.
 * 7. Both ways of delivery ask the stream's `isPaused` in the task in which they send, and that checks the client's access against
 *    the applied users and roles. So no change that follows a revocation in the log is sent, however late `recheckAccess` runs.
 */
export class WatchableStore implements StreamOwner, LaggingReader, SelfChecking {
  readonly encoder: ResponseEncoder;
  readonly fragmentBytes: number;
  readonly throttle: WatchThrottle;
  eventsTotal = 0;
  readonly #options: WatchableOptions;
  readonly #store: Store;
  readonly #synced = new WatcherGroup();
  readonly #limits: WatchLimits;
  readonly #window: ChangeWindow;
  readonly #sync: WatchSync;
  readonly #reaper: Reaper;
  readonly #streams = new Set<WatchStream>();
  #watcherCount = 0;
  #prevKvWatchers = 0;
  /** Synced watchers have been sent all events up to this revision. */
  #notifiedRevision: number;
  /** The revision at which the member began to send its watchers away, and the time until which they may return. */
  #sentAway = { revision: 0, untilMs: -Infinity };

  constructor(options: WatchableOptions) {
    this.#options = options;
    this.#store = options.store;
    this.fragmentBytes = options.fragmentBytes;
    this.encoder = new ResponseEncoder(options.headerFields);
    this.throttle = new WatchThrottle(options.clock, options.responseMs);
    this.#reaper = new Reaper(options.clock, (watcher) => {
      this.removeWatcher(watcher);
    });
    this.#notifiedRevision = this.#store.currentRevision;
    const windowBytesMax = options.windowBytesMax ?? WINDOW_BYTES_MAX;
    this.#window = new ChangeWindow(windowBytesMax, this.#notifiedRevision);
    this.#limits = getWatchLimits(options.budgetBytes);
    this.#sync = new WatchSync({
      limits: this.#limits,
      changeSource: options.changeSource,
      log: options.log,
      messageBytesMax: options.messageBytesMax ?? MESSAGE_BYTES_MAX,
      store: this.#store,
      window: this.#window,
      clock: options.clock,
      scheduler: options.scheduler ?? new Scheduler(options.clock),
      fragmentBytes: options.fragmentBytes,
      throttle: this.throttle,
      onFatal: options.onFatal,
      onSynced: (watcher) => {
        this.#enterSynced(watcher);
      },
    });
    this.#store.setChangeListener((revision, changes) => {
      this.#notify(revision, changes);
    });
    this.#store.setRestoreListener(() => {
      this.#onRestore();
    });
    this.state.laggingReaders.add(this);
  }

  get state(): StoreState {
    return this.#store.state;
  }

  get currentRevision(): number {
    return this.#store.currentRevision;
  }

  get isSuspect(): boolean {
    return this.#options.isSuspect?.() === true;
  }

  /** The memory of the cached events of large revisions. */
  get cachedBytes(): number {
    return this.#sync.cache.bytes;
  }

  /** The number of watchers that were canceled because a revision did not fit in one message. */
  get oversizedTotal(): number {
    return this.#sync.oversizedTotal;
  }

  get counts(): WatchCounts {
    return {
      streams: this.#streams.size,
      watchers: this.#watcherCount,
      slowWatchers: this.#watcherCount - this.#synced.size,
    };
  }

  /** An estimate of the memory that watchers and their streams take. */
  get watcherBytes(): number {
    let bytes = 0;
    for (const { watcherBytes } of this.#streams) bytes += WATCH_STREAM_BYTES + watcherBytes;
    return bytes;
  }

  /**
   * Call this repeatedly while the member sends its watchers away. It will apply the compactions that it has missed before they
   * can return, so they count as lagging readers.
   */
  awaitReturn(): void {
    const nowMs = this.#options.clock.monotonicMs();
    if (nowMs >= this.#sentAway.untilMs) {
      if (this.#watcherCount === 0) return;
      this.#sentAway.revision = this.currentRevision;
    }
    this.#sentAway.untilMs = nowMs + RETURN_MS;
  }

  expectsWatcher(startRevision: number): boolean {
    const { revision, untilMs } = this.#sentAway;
    return startRevision > revision && this.#options.clock.monotonicMs() < untilMs;
  }

  needsHistoryBelow(revision: number): boolean {
    if (this.expectsWatcher(revision)) return true;
    for (const stream of this.#streams) if (stream.needsHistoryBelow(revision)) return true;
    return false;
  }

  openStream(sink: WatchSink, client?: StreamClient): WatchStream {
    const { random, progressIntervalMs = PROGRESS_INTERVAL_MS } = this.#options;
    // Streams that were opened together, as after a restart, must not all be notified at once.
    const jitterMs = random.nextInt(Math.max(1, Math.floor(progressIntervalMs / 10)));
    const stream = new WatchStream(this, sink, progressIntervalMs + jitterMs, client);
    this.#streams.add(stream);
    this.#store.capturesRecords = true;
    return stream;
  }

  /** Call after users, roles or the auth setting have changed. */
  recheckAccess(): void {
    forEachSliced(this.#options.clock, [...this.#streams], (stream) => stream.recheckAccess());
  }

  addWatcher(watcher: Watcher): void {
    this.#watcherCount++;
    this.#countPrevKvWatcher(watcher, 1);
    const { startRevision } = watcher;
    if (startRevision === 0 || startRevision > this.currentRevision) {
      watcher.advanceTo(this.currentRevision + 1);
      this.#enterSynced(watcher);
    } else {
      this.catchUp(watcher);
    }
  }

  catchUp(watcher: Watcher): void {
    if (watcher.isSuspended) watcher.setState("suspended");
    else this.#sync.add(watcher);
  }

  removeWatcher(watcher: Watcher): void {
    this.#watcherCount--;
    this.#countPrevKvWatcher(watcher, -1);
    switch (watcher.state) {
      case "synced":
        this.#synced.delete(watcher);
        break;
      case "unsynced":
      case "suspended":
        break;
      case "blocked":
        watcher.stream.blocked.delete(watcher);
        break;
      case "closed":
        fail(`watcher ${watcher.id} is removed twice`);
    }
    watcher.setState("closed");
  }

  defer(callback: () => void): void {
    this.#options.clock.defer(callback);
  }

  setTimer(delayMs: number, callback: () => void): Timer {
    return this.#options.clock.setTimer(delayMs, callback);
  }

  unblock(watchers: FifoQueue<Watcher>): void {
    for (let watcher = watchers.shift(); watcher !== undefined; watcher = watchers.shift()) {
      this.#sync.add(watcher);
    }
  }

  removeStream(stream: WatchStream): void {
    this.#streams.delete(stream);
    this.#reaper.add(stream.watchers[Symbol.iterator]());
  }

  checkInvariants(): void {
    for (const stream of this.#streams) stream.checkInvariants();
    // The watchers of a closed stream count until they are removed.
    if (this.#reaper.isRunning) return;
    const watchers = [...this.#streams].flatMap((stream) => [...stream.watchers]);
    const synced = sumOf(watchers, ({ state }) => state === "synced");
    const withPrevious = sumOf(watchers, (watcher) => watcher.withPrevious);
    checkCounter("WatchableStore.watcherCount", this.#watcherCount, watchers.length);
    checkCounter("WatchableStore.synced", this.#synced.size, synced);
    checkCounter("WatchableStore.prevKvWatchers", this.#prevKvWatchers, withPrevious);
  }

  outstanding(): Amounts {
    const { streams, watchers } = this.counts;
    return { "watch streams": streams, watchers, "cached events": this.cachedBytes };
  }

  #notify(revision: number, changeSet: ChangeSet): void {
    const changes = changeSet.list;
    if (this.#streams.size === 0) {
      this.#window.clear(revision);
      this.#store.capturesRecords = false;
    } else if (changes === undefined) {
      this.#window.clear(revision);
    } else {
      this.#window.add(changes, this.#synced.size < this.#watcherCount);
    }
    if (this.#synced.size > 0) {
      if (changes?.length === 1) {
        this.#notifyOne(revision, changes);
      } else if (changes === undefined || !this.#notifyMany(revision, changes)) {
        this.#notifyLater(revision, changeSet);
      }
    }
    this.#notifiedRevision = revision;
  }

  #notifyOne(revision: number, changes: readonly Change[]): void {
    const matched: Watcher[] = [];
    this.#synced.visit(changes[0]!.key, (watcher) => {
      if (watcher.accepts(changes[0]!)) matched.push(watcher);
    });
    if (matched.length > 0) this.throttle.updateTime();
    const isLive =
      matched.length <= LIVE_WATCHERS_MAX &&
      matched.length * changes[0]!.retainedBytes <= this.#limits.fanOutBytes;
    for (const watcher of matched) this.#deliver(watcher, revision, isLive ? changes : undefined);
  }

  /** Returns false, without having sent anything, if there is too much to send. */
  #notifyMany(revision: number, changes: readonly Change[]): boolean {
    const matched = new Map<Watcher, Change[]>();
    let events = 0;
    let bytes = 0;
    for (const change of changes) {
      this.#synced.visit(change.key, (watcher) => {
        if (watcher.accepts(change)) {
          events++;
          bytes += change.retainedBytes;
          const accepted = matched.get(watcher);
          if (accepted === undefined) {
            matched.set(watcher, [change]);
          } else {
            accepted.push(change);
          }
        }
      });
      if (events > LIVE_EVENTS_MAX || bytes > this.#limits.fanOutBytes) return false;
    }
    if (matched.size > 0) this.throttle.updateTime();
    for (const [watcher, accepted] of matched) {
      this.#deliver(watcher, revision, matched.size > LIVE_WATCHERS_MAX ? undefined : accepted);
    }
    return true;
  }

  /** Leaves the revision to the sync loop, for each watcher between its lowest and its highest key. */
  #notifyLater(revision: number, { lowestKey: first, highestKey: last }: ChangeSet): void {
    this.throttle.updateTime();
    for (const { watchers } of this.#streams) {
      for (const watcher of watchers) {
        const isAffected = watcher.nextRevision <= revision && watcher.overlaps(first, last);
        if (isAffected) this.#deliver(watcher, revision, undefined);
      }
    }
  }

  /** `changes` are the watcher's changes at this revision. If undefined, the sync loop delivers them. */
  #deliver(watcher: Watcher, revision: number, changes: readonly Change[] | undefined): void {
    const { stream } = watcher;
    // An earlier delivery may have closed the stream.
    if (watcher.state !== "synced" || stream.isClosed) return;
    if (!watcher.isSuspended && !stream.canSendLive(revision)) {
      this.#leaveSynced(watcher, revision);
      watcher.setState("blocked");
      stream.blocked.push(watcher);
    } else if (
      watcher.isSuspended ||
      changes === undefined ||
      (watcher.withPrevious && changes.some((change) => change.lacksPrevious))
    ) {
      this.#leaveSynced(watcher, revision);
      this.catchUp(watcher);
    } else {
      watcher.advanceTo(revision + 1);
      stream.sendEvents(watcher, revision, changes);
    }
  }

  #leaveSynced(watcher: Watcher, nextRevision: number): void {
    watcher.advanceTo(nextRevision);
    this.#synced.delete(watcher);
  }

  #enterSynced(watcher: Watcher): void {
    watcher.setState("synced");
    this.#synced.add(watcher);
    watcher.stream.onSynced();
  }

  /**
   * Every watcher keeps its position across a restore. Synced watchers become unsynced, because the new store may be
   * ahead of the old one.
   */
  #onRestore(): void {
    this.state.laggingReaders.add(this);
    for (const stream of this.#streams) {
      for (const watcher of stream.watchers) {
        if (watcher.state === "synced") {
          this.#leaveSynced(watcher, this.#notifiedRevision + 1);
          this.catchUp(watcher);
        }
      }
    }
    this.#notifiedRevision = Math.max(this.#notifiedRevision, this.currentRevision);
    this.#window.clear(this.currentRevision);
  }

  #countPrevKvWatcher(watcher: Watcher, delta: number): void {
    if (watcher.withPrevious) {
      this.#prevKvWatchers += delta;
      this.#store.capturesPrevious = this.#prevKvWatchers > 0;
    }
  }
}

/** Watchers removed between clock checks. */
const WATCHERS_PER_STEP = 64;

/** Removes the watchers of closed streams in time slices, because there may be 100,000 of them. */
class Reaper {
  readonly #clock: Clock;
  readonly #remove: (watcher: Watcher) => void;
  readonly #pending: Iterator<Watcher>[] = [];
  #isRunning = false;

  constructor(clock: Clock, remove: (watcher: Watcher) => void) {
    this.#clock = clock;
    this.#remove = remove;
  }

  get isRunning(): boolean {
    return this.#isRunning;
  }

  /** Starts removing in the next event-loop iteration. The underlying collection must not grow afterward. */
  add(watchers: Iterator<Watcher>): void {
    this.#pending.push(watchers);
    this.#schedule();
  }

  #schedule(): void {
    if (!this.#isRunning) {
      this.#isRunning = true;
      this.#clock.defer(() => {
        this.#isRunning = false;
        this.#runSlice();
      });
    }
  }

  #runSlice(): void {
    const slicer = new TimeSlicer(this.#clock);
    while (this.#pending.length > 0) {
      if (!this.#step(this.#pending.at(-1)!)) this.#pending.pop();
      if (slicer.shouldYield) break;
    }
    if (this.#pending.length > 0) this.#schedule();
  }

  /** Returns false when the iterator is exhausted. */
  #step(watchers: Iterator<Watcher>): boolean {
    for (let i = 0; i < WATCHERS_PER_STEP; i++) {
      const next = watchers.next();
      if (next.done === true) return false;
      this.#remove(next.value);
    }
    return true;
  }
}
