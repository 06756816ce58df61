import type { ExactInt64 } from "@kvorum/proto";
import type { FifoQueue, QueueItem } from "../../../base/lib/fifo-queue.ts";
import type { Change } from "../change.ts";
import type { CorruptRecordError } from "../records/corrupt-records.ts";
import type { Requester } from "../../../base/lib/client-share.ts";
import type { LargeRevision } from "./large-revision.ts";

/** A client may choose any 64-bit ID. etcd-cpp-apiv3 uses the time in nanoseconds. */
export type WatchId = ExactInt64;

/**
 * The states of a watcher.
 *
 *     synced     has been sent all events up to the store's revision; receives changes as they happen
 *     unsynced   is lagging; the sync loop reads history for it
 *     blocked    is lagging and its stream is full or throttled; resumes when the stream does
 *     suspended  is lagging and its client has not been told of its creation yet; resumes when it is released
 *     closed     canceled, or not yet added
 *
 *     create ─→ synced ⇄ unsynced ⇄ blocked        a change that the stream cannot accept: synced → blocked
 */
export type WatcherState = "synced" | "unsynced" | "blocked" | "suspended" | "closed";

/** The keys in [start, end), or only `start`. */
export interface WatchedRange {
  readonly start: string;
  /** Undefined if there is no upper bound or `isPoint` is set. */
  readonly end: string | undefined;
  readonly isPoint: boolean;
}

/** A watcher's stream, as the store and the sync loop use it. Nothing may be sent while it is paused. */
export interface WatcherStream {
  /** The watchers that are waiting for the stream to resume. */
  readonly blocked: FifoQueue<Watcher>;
  /** Number of unsynced or blocked watchers. Updated by `Watcher.setState`. */
  unsyncedCount: number;
  /** The client that catching up is charged to. Known once the stream has had a watcher. */
  readonly requester: Requester;
  /** True if the sink is full, or the stream is ending. */
  readonly isPaused: boolean;
  readonly isClosed: boolean;
  /** The store's compact revision, or an earlier one whose history is still kept. */
  readonly compactRevision: number;
  canSendLive(revision: number): boolean;
  /** Sends changes at or above the watcher's next revision. */
  sendEvents(watcher: Watcher, revision: number, changes: readonly Change[]): void;
  /** Like `sendEvents`, for one revision that is read as it is sent. */
  sendLarge(watcher: Watcher, revision: number, large: LargeRevision): void;
  /** Cancels a watcher whose next revision is compacted. */
  sendCompacted(watcher: Watcher, compactRevision: number, cancelReason?: string): void;
  /** Cancels a watcher whose next change is corrupt. */
  sendCorrupt(watcher: Watcher, error: CorruptRecordError): void;
  /** Call this when one of the watchers has become synced. */
  onSynced(): void;
}

export interface WatcherFilters {
  readonly noPut: boolean;
  readonly noDelete: boolean;
}

/** A single watcher on a stream. It is kept small, because there may be 100,000 of them. */
export class Watcher implements WatchedRange, QueueItem {
  readonly stream: WatcherStream;
  readonly id: WatchId;
  readonly start: string;
  readonly end: string | undefined;
  readonly isPoint: boolean;
  /** The requested start revision; 0 to watch only future changes. */
  readonly startRevision: number;
  readonly withPrevious: boolean;
  readonly fragment: boolean;
  readonly progressNotify: boolean;
  readonly filters: WatcherFilters | undefined;
  /** All events below this revision have been sent or filtered out. Never decreases. */
  nextRevision: number;
  #state: WatcherState = "closed";
  /** True if an event was sent since the last progress notification was due. */
  wasActive = false;
  /** True while the sync loop's queue holds the watcher, which may have changed state since. */
  isQueued = false;
  /** The watchers with which this one is reading the store's history, or waiting to. */
  readers: readonly Watcher[] | undefined = undefined;
  /** The revisions that its last read of the history covered before its stream was full, or 0. */
  lastSpan = 0;
  /** The watcher's position in the `FifoQueue` that holds it. */
  queueIndex = 0;
  /** Nothing may be sent for the watcher while this is set. */
  isSuspended = false;
  /** The history that was compacted before the watcher's creation is not kept for it. */
  compactedAtStart = -1;

  constructor(stream: WatcherStream, id: WatchId, spec: WatcherSpec) {
    this.stream = stream;
    this.id = id;
    this.start = spec.start;
    this.end = spec.end;
    this.isPoint = spec.isPoint;
    this.startRevision = spec.startRevision;
    this.withPrevious = spec.withPrevious;
    this.fragment = spec.fragment;
    this.progressNotify = spec.progressNotify;
    this.filters = spec.filters;
    this.nextRevision = spec.startRevision;
  }

  get state(): WatcherState {
    return this.#state;
  }

  /** True if the sync loop may serve the watcher. A watcher on a closed stream is only waiting to be removed. */
  get isUnsynced(): boolean {
    return this.#state === "unsynced" && !this.stream.isClosed;
  }

  /**
   * Changes the state and the stream's unsynced count. The caller moves the watcher between the corresponding
   * collections.
   */
  setState(state: WatcherState): void {
    this.stream.unsyncedCount += Number(isLagging(state)) - Number(isLagging(this.#state));
    this.#state = state;
    this.readers = undefined;
  }

  /** The lowest revision that can be read for this watcher. */
  get compactRevision(): number {
    return Math.max(this.compactedAtStart, this.stream.compactRevision);
  }

  /** True if the watcher has yet to read changes, or their previous versions, that a compaction to `revision` removes. */
  needsHistoryBelow(revision: number): boolean {
    if (this.#state === "synced" || this.nextRevision < this.compactRevision) return false;
    return this.nextRevision - Number(this.withPrevious) < revision;
  }

  /** True if the watcher should receive a change to a key in its range. */
  accepts(change: Change): boolean {
    if (change.main < this.nextRevision) return false;
    if (this.filters === undefined) return true;
    return change.type === "put" ? !this.filters.noPut : !this.filters.noDelete;
  }

  /** True if the watched range has a key from `first` to `last`, inclusive. */
  overlaps(first: string, last: string): boolean {
    if (this.start > last) return false;
    return this.isPoint ? this.start >= first : this.end === undefined || this.end > first;
  }

  advanceTo(nextRevision: number): void {
    if (nextRevision > this.nextRevision) this.nextRevision = nextRevision;
  }
}

function isLagging(state: WatcherState): boolean {
  return state === "unsynced" || state === "blocked";
}

export interface WatcherSpec extends WatchedRange {
  readonly startRevision: number;
  readonly withPrevious: boolean;
  readonly fragment: boolean;
  readonly progressNotify: boolean;
  readonly filters: WatcherFilters | undefined;
}
