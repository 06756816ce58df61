/**
 * The watchers of one Watch RPC. All responses go through one ordered sink, so a progress notification can
 * never overtake an event.
 */
import {
  getExact,
  setExact,
  type WatchCreateRequest,
  WatchCreateRequest_FilterType,
  WatchResponse,
} from "@kvorum/proto";
import type { Timer } from "../../../base/env/env.ts";
import { bytesToKey } from "../../../base/lib/bytes.ts";
import { FifoQueue } from "../../../base/lib/fifo-queue.ts";
import type { LongMessage } from "../../../base/lib/long-message.ts";
import type { Change } from "../change.ts";
import type { CorruptRecordError } from "../records/corrupt-records.ts";
import { type Requester, UNKNOWN_REQUESTER } from "../../../base/lib/client-share.ts";
import { assert } from "../../../base/lib/assert.ts";
import { checkCounter, sumOf } from "../../../base/lib/invariants.ts";
import type { StoreState } from "../store-state.ts";
import type { LargeRevision } from "./large-revision.ts";
import { RevisionReader } from "./revision-reader.ts";
import type { Throttled, WatchThrottle } from "./watch-throttle.ts";
import {
  eventBytes,
  EventsResponse,
  LazyResponse,
  RESPONSE_OVERHEAD_BYTES,
  type ResponseEncoder,
} from "./watch-response.ts";
import {
  Watcher,
  type WatchedRange,
  type WatcherFilters,
  type WatcherSpec,
  type WatcherStream,
  type WatchId,
} from "./watcher.ts";

const PROGRESS_WATCH_ID = -1;
/** Watchers checked for progress notifications per event-loop iteration. */
const NOTIFY_BATCH = 500;
const EVICTIONS_MAX = 4096;
/** A client that resumes its watchers one at a time is expected to send the next one within this time. */
const NEXT_RESUME_MS = 1000;
/** The measured memory of a watcher, and of each of its keys without the bytes, which its traffic meter copies. */
const WATCHER_BYTES = 400;
const KEY_BYTES = 300;

function estimateBytes({ start, end }: Watcher): number {
  const keyBytes = (key: string | undefined): number => (key ? KEY_BYTES + 2 * key.length : 0);
  return WATCHER_BYTES + keyBytes(start) + keyBytes(end);
}

export interface WatchSink {
  /**
   * Sends one response. `encoded`, if given, is its wire format and must not be modified. Returns false if
   * the sink is full, in which case no more events are sent until `WatchStream.resume()`. If `encoded` is lazy, only it
   * has the events, and it can be read until the stream is closed.
   */
  send(response: WatchResponse, encoded?: Uint8Array | LongMessage): boolean;
  /**
   * The stream has closed, because its client must prove its access again. Each watcher has been told the revision after
   * which it can resume.
   */
  onRevoked?(): void;
}

export interface StreamAccess {
  /** Returns true, once, if the client has lost its access to a watcher's keys. It is asked before events are sent. */
  isRevoked(stream: { readonly watchers: Iterable<WatchedRange> }): boolean;
}

/** The client of a stream. */
export interface StreamClient {
  readonly getRequester: () => Requester;
  readonly access: StreamAccess;
}

/** The store, as its streams use it. */
export interface StreamOwner {
  readonly state: StoreState;
  readonly currentRevision: number;
  readonly encoder: ResponseEncoder;
  readonly fragmentBytes: number;
  readonly throttle: WatchThrottle;
  /** True if the store's history may differ from the cluster's. */
  readonly isSuspect: boolean;
  /** Reports whether a watcher with this start revision may be one that the member has sent away. */
  expectsWatcher(startRevision: number): boolean;
  /** Events sent since startup. */
  eventsTotal: number;
  addWatcher(watcher: Watcher): void;
  removeWatcher(watcher: Watcher): void;
  catchUp(watcher: Watcher): void;
  /** Runs a callback in a later event-loop iteration. */
  defer(callback: () => void): void;
  setTimer(delayMs: number, callback: () => void): Timer;
  /** Resumes the blocked watchers of a stream that has capacity again. */
  unblock(watchers: FifoQueue<Watcher>): void;
  /** The watchers of a closed stream receive no more events, and are removed in time slices. */
  removeStream(stream: WatchStream): void;
}

/** A watcher could not be created. The message is sent to the client as `cancel_reason`. */
export class WatchCreateError extends Error {
  override readonly name = "WatchCreateError";
}

export class WatchStream implements WatcherStream, Throttled {
  readonly blocked: FifoQueue<Watcher> = new FifoQueue();
  unsyncedCount = 0;
  watcherBytes = 0;
  requester: Requester = UNKNOWN_REQUESTER;
  #getRequester: (() => Requester) | undefined;
  readonly #access: StreamAccess | undefined;
  readonly #store: StreamOwner;
  readonly #sink: WatchSink;
  readonly #progressIntervalMs: number;
  readonly #watchers = new Map<WatchId, Watcher>();
  /** The readers of the large revisions that the sink has not consumed yet. */
  #readers: Set<RevisionReader> | undefined = undefined;
  #nextId = 0;
  #suspendedCount = 0;
  /** Set after a suspended watcher has resumed, because etcd's Go client has had to hold back the ones behind it. */
  #resumeTimer: Timer | undefined = undefined;
  #isPaused = false;
  #isThrottled = false;
  /** Set once the stream sends no more events. */
  #ended: PromiseWithResolvers<void> | undefined = undefined;
  #isClosed = false;
  /** The last revision passed to `canSendLive`. */
  #checkedRevision = 0;
  #lastSentMs = Number.NEGATIVE_INFINITY;
  #isProgressRequested = false;
  /** The number of watchers that have requested periodic progress notifications. */
  #progressWatchers = 0;
  #progressTimer: Timer | undefined = undefined;

  constructor(
    store: StreamOwner,
    sink: WatchSink,
    progressIntervalMs: number,
    client?: StreamClient,
  ) {
    this.#getRequester = client?.getRequester;
    this.#access = client?.access;
    this.#store = store;
    this.#sink = sink;
    this.#progressIntervalMs = progressIntervalMs;
  }

  get watchers(): Iterable<Watcher> {
    return this.#watchers.values();
  }

  get size(): number {
    return this.#watchers.size;
  }

  get isPaused(): boolean {
    return this.#isPaused || !this.#maySendEvents();
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  get compactRevision(): number {
    return this.#store.state.retainedRevision;
  }

  needsHistoryBelow(revision: number): boolean {
    if (this.#resumeTimer !== undefined) return true;
    for (const reader of this.#readers ?? []) if (reader.needsHistoryBelow(revision)) return true;
    if (this.unsyncedCount + this.#suspendedCount === 0) return false;
    for (const watcher of this.watchers) if (watcher.needsHistoryBelow(revision)) return true;
    return false;
  }

  /**
   * Creates a watcher and returns its ID. `onCreated` receives the ID before any event is sent. The caller
   * must have checked permissions. Throws `WatchCreateError`. A suspended watcher starts now, but gets nothing until `release`.
   */
  create(
    request: WatchCreateRequest,
    onCreated: (watchId: WatchId) => void,
    isSuspended = false,
  ): WatchId {
    const spec = toWatcherSpec(request);
    if (this.#isClosed || (spec.end !== undefined && spec.start >= spec.end)) {
      throw new WatchCreateError("mvcc: watcher range is empty");
    }
    this.requester = this.#getRequester?.() ?? this.requester;
    this.#getRequester = undefined;
    const id = this.#allocateId(getExact(request, "watchId"));
    onCreated(id);
    const watcher = new Watcher(this, id, spec);
    watcher.isSuspended = isSuspended;
    if (this.#resumeTimer === undefined && !this.#store.expectsWatcher(spec.startRevision))
      watcher.compactedAtStart = this.#store.state.compactRevision;
    this.#suspendedCount += Number(isSuspended);
    this.#watchers.set(id, watcher);
    this.watcherBytes += estimateBytes(watcher);
    this.#progressWatchers += Number(spec.progressNotify);
    if (this.#progressTimer === undefined) this.#scheduleProgress();
    this.#store.addWatcher(watcher);
    return id;
  }

  release(watchId: WatchId): void {
    const watcher = this.#watchers.get(watchId);
    if (watcher?.isSuspended !== true || this.#isClosed) return;
    watcher.isSuspended = false;
    this.#suspendedCount--;
    if (watcher.state === "suspended") this.#store.catchUp(watcher);
    if (watcher.startRevision === 0) return;
    this.#resumeTimer?.cancel();
    this.#resumeTimer = this.#store.setTimer(NEXT_RESUME_MS, () => (this.#resumeTimer = undefined));
  }

  /** Returns false if there is no such watcher. */
  cancel(watchId: WatchId): boolean {
    const watcher = this.#watchers.get(watchId);
    if (watcher === undefined || this.#isClosed) return false;
    this.#remove(watcher);
    // Deferred, so that the caller's cancel response precedes a pending progress notification.
    if (this.#isProgressRequested) {
      this.#store.defer(() => {
        this.trySendProgress();
      });
    }
    return true;
  }

  /**
   * Sends one progress notification with watch ID −1, which means that all watchers of the stream have been
   * sent all events up to its revision. If some watchers are unsynced, it is sent once they catch up. Nothing
   * is sent if the stream has no watchers or one of them starts at a future revision.
   */
  requestProgress(): void {
    this.#isProgressRequested = true;
    this.trySendProgress();
  }

  /** Call this when the sink has capacity again. */
  resume(): void {
    if (this.#isPaused) {
      this.#isPaused = false;
      this.#unblockIfReady();
    }
  }

  /** Called by `WatchThrottle` when throttling ends. */
  wake(): void {
    this.#isThrottled = false;
    this.#unblockIfReady();
  }

  /**
   * Called by the store. Returns true if changes can be sent as they happen. Throttling starts at most once per
   * revision. It never starts while a progress request is pending, because some of a large stream's watchers would then
   * always be unsynced and the notification would never be sent. Nor does it use up a lagging stream's grace period.
   */
  canSendLive(revision: number): boolean {
    const { throttle } = this.#store;
    if (revision > this.#checkedRevision) {
      this.#checkedRevision = revision;
      const isRacingCompaction =
        this.unsyncedCount > 0 && this.#store.state.graceRevision !== undefined;
      const mayThrottle = !this.#isThrottled && !this.#isProgressRequested && !isRacingCompaction;
      if (mayThrottle && throttle.shouldThrottle(this.#lastSentMs)) {
        this.#isThrottled = true;
        throttle.enqueue(this);
      }
    }
    return !this.isPaused && !this.#isThrottled;
  }

  /**
   * Ends a stream that has lost its access, without waiting for its next event. Watchers of a distant revision are left
   * alone, because etcd's grpc-proxy keeps one without credentials, and takes its end for the loss of the leader.
   */
  recheckAccess(): void {
    const nextRevision = this.#store.currentRevision + 1;
    const isLive = this.#watchers.values().some((each) => each.startRevision <= nextRevision);
    if (isLive) this.#maySendEvents();
  }

  /**
   * Stops the events, tells each watcher how far it has come, and closes the stream. A client resumes after the last
   * revision that it was told of, and the last event of a quiet key may be compacted. This waits for neither the client nor the disk.
   */
  end(): Promise<void> {
    if (this.#isClosed) return Promise.resolve();
    if (this.#ended === undefined) {
      this.#ended = Promise.withResolvers();
      // The store may be in the middle of delivering a revision.
      this.#store.defer(() => {
        // The other members may have events that this one lacks.
        if (this.#store.isSuspect) return this.close();
        this.#visitWatchers(
          (watcher) => this.#sendPosition(watcher),
          () => this.close(),
        );
      });
    }
    return this.#ended.promise;
  }

  /** Removes all watchers and stops sending. Idempotent. */
  close(): void {
    if (this.#isClosed) return;
    // The timer would retain the stream, its call and its connection.
    this.#progressTimer?.cancel();
    this.#isClosed = true;
    for (const reader of this.#readers ?? []) reader.close();
    this.#store.removeStream(this);
    this.#ended?.resolve();
  }

  sendEvents(watcher: Watcher, revision: number, changes: readonly Change[]): void {
    watcher.wasActive = true;
    const { fragmentBytes } = this.#store;
    let start = 0;
    while (watcher.fragment && start < changes.length) {
      const end = findFragmentEnd(changes, start, watcher.withPrevious, fragmentBytes);
      if (start === 0 && end === changes.length) break;
      this.#sendFragment(watcher, revision, changes.slice(start, end), end < changes.length);
      start = end;
    }
    if (start === 0) this.#sendFragment(watcher, revision, changes);
  }

  /** Queues all fragments at once, because etcd's client loses events if another response comes between them. */
  sendLarge(watcher: Watcher, revision: number, large: LargeRevision): void {
    if (large.events === 0) return;
    watcher.wasActive = true;
    this.#countSent(large.events);
    const readers = (this.#readers ??= new Set());
    const reader: RevisionReader = new RevisionReader(large, () => readers.delete(reader));
    readers.add(reader);
    const { encoder } = this.#store;
    const sizes = watcher.fragment ? large.fragments : [large.bytes];
    for (const [i, bytes] of sizes.entries()) {
      const response = new LazyResponse(
        encoder.header(revision),
        watcher.id,
        i < sizes.length - 1,
        (prefix) => (i === 0 ? Math.round(large.bytesUnder(prefix)) : 0),
      );
      this.#send(response, reader.createMessage(encoder.encodeHead(response), bytes));
    }
  }

  sendCompacted(watcher: Watcher, compactRevision: number, cancelReason = ""): void {
    this.#sendCancel(watcher, { compactRevision, cancelReason });
  }

  sendCorrupt(watcher: Watcher, error: CorruptRecordError): void {
    this.#sendCancel(watcher, { cancelReason: error.toRpcString() });
  }

  /**
   * Cancels the newest watchers, because the oldest predate a leak. They end as compacted, which is the only cancellation
   * that etcd's Go client reports and that its grpc-proxy passes on. A new watcher at that revision misses nothing.
   */
  evict(bytes: number, cancelReason: string): void {
    const targetBytes = this.watcherBytes - bytes;
    const { currentRevision } = this.#store;
    for (const watcher of [...this.watchers].slice(-EVICTIONS_MAX).reverse()) {
      if (this.watcherBytes <= targetBytes || this.#isClosed) return;
      const next = watcher.state === "synced" ? Infinity : watcher.nextRevision;
      if (!watcher.isSuspended)
        this.sendCompacted(watcher, Math.min(next, currentRevision), cancelReason);
    }
  }

  onSynced(): void {
    this.trySendProgress();
  }

  trySendProgress(): void {
    const canSend = this.unsyncedCount === 0 && !this.#isPaused && !this.#isClosed;
    if (!this.#isProgressRequested || !canSend) return;
    const revision = this.#store.currentRevision;
    this.#isProgressRequested = false;
    if (this.#watchers.size > 0 && this.#haveAllStarted(revision)) {
      this.#sendControl(PROGRESS_WATCH_ID, revision);
    }
  }

  /** See `WatchableStore`. */
  checkInvariants(): void {
    const all = [...this.watchers];
    const unsynced = all.filter(({ state }) => state === "unsynced");
    const blocked = sumOf(all, ({ state }) => state === "blocked");
    checkCounter("WatchStream.unsyncedCount", this.unsyncedCount, unsynced.length + blocked);
    checkCounter("WatchStream.blocked", this.blocked.size, blocked);
    checkCounter(
      "WatchStream.suspendedCount",
      this.#suspendedCount,
      sumOf(all, ({ isSuspended }) => isSuspended),
    );
    checkCounter("WatchStream.watcherBytes", this.watcherBytes, sumOf(all, estimateBytes));
    const isServed = unsynced.every(({ isQueued, readers }) => isQueued || readers !== undefined);
    assert(isServed, "WatchStream: nothing will continue an unsynced watcher");
    const isFull = this.#isPaused || this.#isThrottled || this.#ended !== undefined;
    assert(
      blocked === 0 || isFull,
      "WatchStream: a watcher is blocked although the stream has room",
    );
  }

  /** A stream that is ending counts as paused, so each watcher stops at the first change that it has not been sent. */
  #maySendEvents(): boolean {
    if (this.#ended !== undefined) return false;
    if (this.#access?.isRevoked(this) !== true) return true;
    void this.end().then(() => this.#sink.onRevoked?.());
    return false;
  }

  /** A position never moves a client back, as one below its start revision would, or the revision of a restored store. */
  #sendPosition(watcher: Watcher): void {
    const { id, state, startRevision, nextRevision, isSuspended } = watcher;
    const revision = Math.max(
      state === "synced" ? this.#store.currentRevision : 0,
      nextRevision - 1,
    );
    const canResume = revision >= startRevision && revision + 1 >= watcher.compactRevision;
    if (canResume && !isSuspended) this.#sendControl(id, revision);
  }

  #scheduleProgress(): void {
    if (this.#progressWatchers === 0 || this.#isClosed) return;
    this.#progressTimer = this.#store.setTimer(this.#progressIntervalMs, () => {
      this.#progressTimer = undefined;
      this.#scheduleProgress();
      if (this.#progressWatchers > 0) this.#visitWatchers((watcher) => this.#notifyIdle(watcher));
    });
  }

  /** With many watchers this spans several event-loop iterations. It stops when the stream closes. */
  #visitWatchers(
    visit: (watcher: Watcher) => void,
    onDone?: () => void,
    watchers: Iterator<Watcher> = this.#watchers.values(),
  ): void {
    for (let i = 0; i < NOTIFY_BATCH; i++) {
      if (this.#isClosed) return;
      const next = watchers.next();
      if (next.done === true) return onDone?.();
      visit(next.value);
    }
    this.#store.defer(() => {
      this.#visitWatchers(visit, onDone, watchers);
    });
  }

  /** Sends a periodic progress notification if the watcher has requested it and has received no event since the last one. */
  #notifyIdle(watcher: Watcher): void {
    if (!watcher.progressNotify) return;
    const revision = this.#store.currentRevision;
    const isDue = !watcher.wasActive && watcher.state === "synced" && !this.#isPaused;
    if (isDue && !watcher.isSuspended && revision >= watcher.startRevision)
      this.#sendControl(watcher.id, revision);
    watcher.wasActive = false;
  }

  #sendCancel(watcher: Watcher, reason: Partial<WatchResponse>): void {
    this.#sendControl(watcher.id, 0, { canceled: true, ...reason });
    this.#remove(watcher);
    this.trySendProgress();
  }

  #unblockIfReady(): void {
    if (!this.#isPaused && !this.#isThrottled && !this.#isClosed) {
      this.#store.unblock(this.blocked);
      this.trySendProgress();
    }
  }

  #allocateId(requested: WatchId): WatchId {
    if (requested === 0) {
      while (this.#watchers.has(this.#nextId)) {
        this.#nextId++;
      }
      return this.#nextId++;
    }
    if (this.#watchers.has(requested)) {
      throw new WatchCreateError("mvcc: duplicate watch ID provided on the WatchStream");
    }
    return requested;
  }

  #remove(watcher: Watcher): void {
    this.#watchers.delete(watcher.id);
    this.#suspendedCount -= Number(watcher.isSuspended);
    this.watcherBytes -= estimateBytes(watcher);
    this.#progressWatchers -= Number(watcher.progressNotify);
    this.#store.removeWatcher(watcher);
  }

  #haveAllStarted(revision: number): boolean {
    for (const watcher of this.#watchers.values()) {
      if (watcher.startRevision > revision) return false;
    }
    return true;
  }

  #sendFragment(
    watcher: Watcher,
    revision: number,
    changes: readonly Change[],
    fragment = false,
  ): void {
    const { encoder } = this.#store;
    this.#countSent(changes.length);
    const response = new EventsResponse(encoder.header(revision), watcher, changes, fragment);
    this.#send(response, encoder.encode(response));
  }

  #countSent(events: number): void {
    const { throttle } = this.#store;
    throttle.charge();
    this.#store.eventsTotal += events;
    this.#lastSentMs = throttle.nowMs;
  }

  /** Sends a response without events. Without `fields`, it is a progress notification. */
  #sendControl(watchId: WatchId, revision: number, fields?: Partial<WatchResponse>): void {
    const header = this.#store.encoder.controlHeader(revision);
    this.#send(setExact(WatchResponse.create({ header, ...fields }), "watchId", watchId));
  }

  #send(response: WatchResponse, encoded?: Uint8Array | LongMessage): void {
    if (!this.#sink.send(response, encoded)) this.#isPaused = true;
  }
}

/** An empty key is treated as `\0`, the smallest key. */
function toWatcherSpec(request: WatchCreateRequest): WatcherSpec {
  const { rangeEnd, startRevision } = request;
  if (startRevision < 0) {
    throw new WatchCreateError("etcdserver: mvcc: required revision has been compacted");
  }
  const isPoint = rangeEnd.length === 0;
  const start = request.key.length === 0 ? "\0" : bytesToKey(request.key);
  const isUnbounded = rangeEnd.length === 1 && rangeEnd[0] === 0;
  const rangeEndKey = isUnbounded ? undefined : bytesToKey(rangeEnd);
  return {
    start,
    end: isPoint ? undefined : rangeEndKey,
    isPoint,
    startRevision,
    withPrevious: request.prevKv,
    fragment: request.fragment,
    progressNotify: request.progressNotify,
    filters: toFilters(request.filters),
  };
}

function toFilters(types: readonly number[]): WatcherFilters | undefined {
  if (types.length === 0) return undefined;
  return {
    noPut: types.includes(WatchCreateRequest_FilterType.NOPUT),
    noDelete: types.includes(WatchCreateRequest_FilterType.NODELETE),
  };
}

/** Returns the end of the fragment that starts at `start`. A fragment has at least one event. */
function findFragmentEnd(
  changes: readonly Change[],
  start: number,
  withPrevious: boolean,
  bytesMax: number,
): number {
  let bytes = RESPONSE_OVERHEAD_BYTES;
  let end = start;
  while (end < changes.length) {
    bytes += eventBytes(changes[end]!, withPrevious);
    if (end > start && bytes >= bytesMax) break;
    end++;
  }
  return end;
}
