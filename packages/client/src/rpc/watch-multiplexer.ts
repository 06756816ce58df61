/**
 * Speaks the Watch protocol for many watchers on one open stream. It reads no clock and sets no timer.
 *
 * A refusal has no watch ID, so create responses are matched by order. etcd's grpc-proxy does not keep that order, and is
 * recognized by ignoring the requested ID. Until a server has used one, only one create request is in flight.
 *
 * A progress response covers the whole stream, and a server sends none while any watcher starts at a future revision.
 * Such a watcher is therefore replaced by a probe: a watcher of the same range that starts at the current revision. A
 * probe also shows that the member is alive, because every create request gets a response.
 */
import { type WatchCreateRequest, WatchRequest, type WatchResponse } from "@kvorum/proto";

/** The watch ID of a refusal, and of the response to a progress request. */
const NO_WATCH_ID = -1;
const CREATES_IN_FLIGHT_MAX = 128;

export interface Subscriber {
  readonly request: WatchCreateRequest;
  /** True if its watcher must be canceled instead of delivering more. */
  readonly overflows: boolean;
  readonly wantsProgress: boolean;
  push(response: WatchResponse): void;
  /** Returns true if the response has answered a request of the consumer. */
  pushProgress(response: WatchResponse): boolean;
  /** Reports that the subscriber has no watcher any longer. */
  stop(): void;
}

interface Entry {
  readonly subscriber: Subscriber;
  /** Undefined until the server has created the watcher. */
  watchId: number | undefined;
  /** The start revision, until a probe has been sent to replace the watcher. */
  unprobedRevision: number;
  /** Only the response to a progress request with a higher sequence number applies to this watcher. */
  sequence: number;
  wantsProgress: boolean;
}

interface Creation {
  readonly entry: Entry;
  readonly isProbe: boolean;
  readonly requestedId: number;
}

export class WatchMultiplexer {
  readonly #write: (request: WatchRequest) => void;
  readonly #onProgressDue: () => void;
  readonly #entries = new Map<Subscriber, Entry>();
  readonly #unsent = new Set<Entry>();
  readonly #inFlight: Creation[] = [];
  readonly #byId = new Map<number, Entry>();
  #lastId = 0;
  #usesRequestedIds = false;
  /** The highest revision that the member has reported. */
  #revision = 0;
  #sequence = 0;
  /** The sequence number of the first progress request since the last progress response. */
  #progressSequence: number | undefined;
  #isProgressForAll = false;

  /** `onProgressDue` must lead to a call of `requestProgress`, which may serve several of its calls. */
  constructor(write: (request: WatchRequest) => void, onProgressDue: () => void) {
    this.#write = write;
    this.#onProgressDue = onProgressDue;
  }

  get hasWatchers(): boolean {
    return this.#byId.size > 0;
  }

  /** True while a create request has no response. */
  get isCreating(): boolean {
    return this.#inFlight.length > 0;
  }

  /** etcd drops a progress request while any watcher lags, so it must be repeated. grpc-proxy drops them all. */
  get needsProgressRetry(): boolean {
    return this.#usesRequestedIds && [...this.#byId.values()].some((entry) => entry.wantsProgress);
  }

  isWatching(subscriber: Subscriber): boolean {
    return this.#entries.get(subscriber)?.watchId !== undefined;
  }

  add(subscriber: Subscriber): void {
    const entry = {
      subscriber,
      watchId: undefined,
      unprobedRevision: subscriber.request.startRevision,
      sequence: 0,
      wantsProgress: false,
    };
    this.#entries.set(subscriber, entry);
    this.#unsent.add(entry);
    this.#sendCreates();
  }

  /** A watcher that the server has yet to confirm is canceled when it does. */
  remove(subscriber: Subscriber): void {
    const entry = this.#entries.get(subscriber);
    if (entry === undefined) return;
    this.#entries.delete(subscriber);
    this.#unsent.delete(entry);
    if (entry.watchId !== undefined) this.#cancel(entry.watchId);
  }

  /** Notes that the subscriber wants a progress response that the server sends from now on. */
  wantProgress(subscriber: Subscriber): void {
    const entry = this.#entries.get(subscriber);
    if (entry?.watchId === undefined) return;
    if (!entry.wantsProgress) entry.sequence = ++this.#sequence;
    entry.wantsProgress = true;
    this.#onProgressDue();
  }

  /** With `isForAll`, the subscribers that have not asked get the response too. */
  requestProgress(isForAll = false): void {
    this.#isProgressForAll ||= isForAll;
    this.#progressSequence ??= ++this.#sequence;
    this.#write(WatchRequest.create({ progressRequest: {} }));
    if (!this.#usesRequestedIds) return;
    for (const entry of this.#byId.values()) {
      if (entry.unprobedRevision <= this.#revision) continue;
      entry.unprobedRevision = 0;
      this.#create(entry, true);
    }
  }

  /** Makes the member respond. */
  probe(): void {
    const [entry] = this.#byId.values();
    if (entry !== undefined && !this.isCreating) this.#create(entry, true);
  }

  /** Returns the subscriber that a response is for, if there is exactly one. */
  findSubscriber({ created, watchId }: WatchResponse): Subscriber | undefined {
    if (!created) return this.#byId.get(watchId)?.subscriber;
    const [creation] = this.#inFlight;
    const isWanted = creation !== undefined && !creation.isProbe && this.#isLive(creation.entry);
    return isWanted ? creation.entry.subscriber : undefined;
  }

  /** Returns true if the response has told all subscribers their progress. */
  accept(response: WatchResponse): boolean {
    this.#revision = Math.max(this.#revision, response.header?.revision ?? 0);
    if (response.created) this.#onCreated(response);
    else if (response.watchId === NO_WATCH_ID) return this.#onProgress(response);
    else this.#onResponse(response);
    return false;
  }

  #isLive(entry: Entry): boolean {
    return this.#entries.get(entry.subscriber) === entry;
  }

  #sendCreates(): void {
    for (const entry of this.#unsent) {
      if (this.#inFlight.length >= (this.#usesRequestedIds ? CREATES_IN_FLIGHT_MAX : 1)) return;
      this.#unsent.delete(entry);
      this.#create(entry, false);
    }
  }

  /** The IDs start at 1 and grpc-proxy's own at 0, so they never match by chance. */
  #create(entry: Entry, isProbe: boolean): void {
    const { request } = entry.subscriber;
    const watchId = ++this.#lastId;
    const startRevision = isProbe ? 0 : request.startRevision;
    this.#inFlight.push({ entry, isProbe, requestedId: watchId });
    this.#write(WatchRequest.create({ createRequest: { ...request, watchId, startRevision } }));
  }

  #cancel(watchId: number): void {
    this.#byId.delete(watchId);
    this.#write(WatchRequest.create({ cancelRequest: { watchId } }));
  }

  #onCreated(response: WatchResponse): void {
    const creation = this.#inFlight.shift();
    if (creation === undefined) return;
    const { entry, isProbe, requestedId } = creation;
    const { watchId, canceled, header } = response;
    const { subscriber } = entry;
    this.#usesRequestedIds ||= watchId === requestedId;
    // A probe that starts no later than the watcher misses none of its events.
    const canReplace =
      this.#usesRequestedIds && (header?.revision ?? Infinity) < subscriber.request.startRevision;
    if (!this.#isLive(entry) || (isProbe && (canceled || !canReplace))) {
      if (!canceled) this.#cancel(watchId);
    } else if (canceled) {
      subscriber.push(response);
      this.#stop(subscriber);
    } else {
      if (entry.watchId !== undefined) this.#cancel(entry.watchId);
      entry.watchId = watchId;
      entry.sequence = ++this.#sequence;
      this.#byId.set(watchId, entry);
      if (isProbe) this.#onProgressDue();
      else subscriber.push(response);
      if (subscriber.wantsProgress) this.wantProgress(subscriber);
    }
    this.#sendCreates();
  }

  /** etcd keeps a watcher that it has canceled until the client cancels it too. */
  #onResponse(response: WatchResponse): void {
    const subscriber = this.#byId.get(response.watchId)?.subscriber;
    if (subscriber === undefined) return;
    if (subscriber.overflows) return this.#stop(subscriber);
    subscriber.push(response);
    if (response.canceled) this.#stop(subscriber);
  }

  /** In etcd, the create response of a watcher that still lags can overtake an earlier progress response. */
  #onProgress(response: WatchResponse): boolean {
    const [sequence = 0, isForAll] = [this.#progressSequence, this.#isProgressForAll];
    this.#progressSequence = undefined;
    this.#isProgressForAll = false;
    let isDue = false;
    let hasToldAll = isForAll;
    for (const entry of this.#byId.values()) {
      if (entry.sequence > sequence) {
        isDue ||= entry.wantsProgress;
        hasToldAll = false;
      } else if (entry.wantsProgress || isForAll) {
        const isAnswer = entry.subscriber.pushProgress(response);
        entry.wantsProgress = entry.subscriber.wantsProgress;
        isDue ||= isAnswer && entry.wantsProgress;
      }
    }
    if (isDue) this.#onProgressDue();
    return hasToldAll;
  }

  #stop(subscriber: Subscriber): void {
    this.remove(subscriber);
    subscriber.stop();
  }
}
