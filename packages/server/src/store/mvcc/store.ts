/**
 * The multi-version store. It holds every change to every key, by revision, until it is compacted.
 *
 * The index of keys and revisions is in memory. Records (encoded `mvccpb.KeyValue`) are in the backend, and the newest
 * are also cached. Only apply modifies the store, one write transaction at a time. Reads outside apply may span many
 * event-loop iterations and see a single revision, regardless of concurrent writes and compactions.
 */
import { EtcdError, EtcdErrors, type RangeRequest, type RangeResponse } from "@kvorum/proto";
import type { Clock, Log } from "../../base/env/env.ts";
import { assert } from "../../base/lib/assert.ts";
import { bytesToKey } from "../../base/lib/bytes.ts";
import { CorruptionError } from "../../base/lib/corruption-error.ts";
import { toError } from "../../base/lib/error-code.ts";
import type { ReadMemory } from "../../base/memory/read-memory.ts";
import type { Backend, FrozenView } from "../storage/backend.ts";
import type { ChangeSet } from "./txn/change-set.ts";
import {
  bumpRevision,
  finishedCompactKey,
  readCompactRevision,
  scheduledCompactKey,
  writeCompactRevision,
} from "./compaction/compact-marks.ts";
import {
  type CompactionJob,
  type CompactionContext,
  runCompaction,
  type VersionRecorder,
} from "./compaction/compaction.ts";
import { CompactionGrace } from "./compaction/compaction-grace.ts";
import { compactIndex } from "./compaction/compact-index.ts";
import type { CorruptRecords } from "./records/corrupt-records.ts";
import { type IndexImageOptions, saveImage } from "./index/image-policy.ts";
import {
  type CompactionHash,
  hashKeyValues,
  emptyHash,
  type HashScope,
  type KeyValueHash,
} from "./hash.ts";
import { repairPages, needsRepair } from "./records/repair-pages.ts";
import { planRange } from "./range/range.ts";
import { readRange, recordAt } from "./range/range-reader.ts";
import { type IndexLoader, type RestoredState, restoreState } from "./index/restore.ts";
import { type ImageContext, PeriodicImages } from "./index/periodic-images.ts";
import { CACHE_BYTES_MAX, StoreCounts, type StoreState } from "./store-state.ts";
import { type Requester, UNKNOWN_REQUESTER } from "../../base/lib/client-share.ts";
import { Scheduler } from "../../base/scheduler/scheduler.ts";
import type { Amounts, SelfChecking } from "../../base/lib/invariants.ts";
import { WriteBuffer } from "./txn/write-buffer.ts";
import { type LeaseHooks, TxnGuard, type TxnOwner, WriteTxn } from "./txn/write-txn.ts";

const RETAINED_HASHES = 10;

export interface StoreOptions {
  readonly backend: Backend;
  readonly clock: Clock;
  /** Slices large reads, and makes them and compactions yield to writes. */
  readonly scheduler?: Scheduler;
  readonly leases: LeaseHooks;
  /** Takes a checkpoint of this backend and returns a read-only view of it (see `backend.frozenView`). */
  readonly freeze: (backend: Backend) => Promise<FrozenView>;
  readonly log?: Log | undefined;
  /** Called when background work fails because of an engine error or a bug. The process must exit. */
  readonly onFatal: (error: Error) => void;
  /** Records the versions that compactions drop. */
  readonly history?: VersionRecorder | undefined;
  /** Configures index images, which persist the index across restarts. */
  readonly images?: IndexImageOptions;
  /** Size limit of the record cache. */
  readonly cacheBytesMax?: number | undefined;
}

/** Receives the changes of each write transaction when it ends, in order. */
export type ChangeListener = (revision: number, changes: ChangeSet) => void;

export interface RangeOptions {
  /** The client whose share of the scheduler the read uses. */
  readonly requester?: Requester | undefined;
  readonly withTotal?: boolean;
  readonly memory?: ReadMemory | undefined;
}

export interface HashResult extends KeyValueHash {
  /** The store's revision when the hash was computed. */
  readonly currentRevision: number;
}

export class Store implements SelfChecking {
  readonly counts: StoreCounts = new StoreCounts();
  readonly #options: StoreOptions;
  readonly #scheduler: Scheduler;
  readonly #guard = new TxnGuard();
  readonly #txnOwner: TxnOwner;
  readonly #hashes: CompactionHash[] = [];
  #state: StoreState;
  #grace: CompactionGrace;
  #onChange: ChangeListener | undefined = undefined;
  #onRestore: (() => void) | undefined = undefined;
  #isClosed = false;
  #removedTotal = 0;
  #compactionsQueued = 0;
  /** When the last compaction finished, in ms since the Unix epoch; 0 if none has since startup. */
  compactedAtMs = 0;
  onCompacted: ((durationMs: number) => void) | undefined = undefined;
  /** The tail of the compaction queue. */
  #compactions: Promise<void> = Promise.resolve();
  #images: PeriodicImages | undefined = undefined;
  /** True if the index was loaded from an image that predates the last compaction and has not been compacted since. */
  #isImageUncompacted = false;

  private constructor(options: StoreOptions, state: StoreState) {
    this.#options = options;
    this.#scheduler = options.scheduler ?? new Scheduler(options.clock);
    this.#state = state;
    this.#grace = new CompactionGrace(state, options.clock);
    this.#txnOwner = {
      leases: options.leases,
      counts: this.counts,
      capturesPrevious: false,
      capturesRecords: true,
      onEnd: (txn) => {
        this.#endWrite(txn);
      },
    };
  }

  /** Loads the store. The lessor must have loaded its leases already, because keys are attached during loading. */
  static async open(options: StoreOptions): Promise<Store> {
    const restored = await load(options, options.backend, options.images);
    const store = new Store(options, restored.state);
    store.#startBackgroundWork(restored);
    await store.#images?.removeUnreferenced();
    return store;
  }

  get currentRevision(): number {
    return this.#state.currentRevision;
  }

  /** Reads below this revision are rejected; −1 before the first compaction. */
  get compactRevision(): number {
    return this.#state.compactRevision;
  }

  /** Number of live keys. */
  get keysTotal(): number {
    return this.#state.keysTotal;
  }

  /** Number of revisions removed by compactions since startup. */
  get removedTotal(): number {
    return this.#removedTotal;
  }

  /** The known corrupt records that compaction has not removed yet. */
  get corruptRecords(): CorruptRecords {
    return this.#state.corruptRecords;
  }

  /** Resolves when all compactions requested so far have finished. See also `expediteCompactions`. */
  get compacted(): Promise<void> {
    return this.#compactions;
  }

  /** Number of requested compactions that have not finished. */
  get compactionsQueued(): number {
    return this.#compactionsQueued;
  }

  /** True while the oldest queued compaction waits for lagging readers, rather than being slow itself. */
  get isCompactionInGrace(): boolean {
    return this.#state.graceRevision !== undefined && this.#state.pins.blocksCompaction;
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** Internal to mvcc. `restore` replaces this object. */
  get state(): StoreState {
    return this.#state;
  }

  /** Sets the single change listener, which must not write to the store. */
  setChangeListener(listener: ChangeListener): void {
    this.#onChange = listener;
  }

  /** If true, writes capture the record that they replace, for prevKv watchers. */
  set capturesPrevious(capturesPrevious: boolean) {
    this.#txnOwner.capturesPrevious = capturesPrevious;
  }

  /** Set this to false while the change listener does not read the records of the changes. */
  set capturesRecords(capturesRecords: boolean) {
    this.#txnOwner.capturesRecords = capturesRecords;
  }

  /** Sets the single listener that is called after `restore` has replaced the contents, and after `bumpRevision`. */
  setRestoreListener(listener: () => void): void {
    this.#onRestore = listener;
  }

  /** Starts a write transaction. Only one may be open, and it must end synchronously. */
  beginWrite(): WriteTxn {
    return this.#begin(new WriteTxn(this.#state, this.#txnOwner));
  }

  /** Starts a transaction that may span many event-loop iterations and excludes all others. */
  beginIncrementalWrite(): WriteTxn {
    return this.#begin(new WriteTxn(this.#state, this.#txnOwner, new WriteBuffer()));
  }

  /** Resolves when the open incremental write, if any, ends. A lease's keys are inconsistent until then. */
  get incrementalWrite(): Promise<void> | undefined {
    return this.#guard.ended;
  }

  /**
   * Reads a range at one revision. Returns a promise only if the range is large or a value is not in memory.
   * Throws or rejects with the compacted or future-revision error; the caller validates the rest of the
   * request. Without `withTotal`, `count` covers only the keys visited.
   */
  range(
    request: RangeRequest,
    { withTotal = true, memory, requester = UNKNOWN_REQUESTER }: RangeOptions = {},
  ): RangeResponse | Promise<RangeResponse> {
    this.counts.ranges += 1;
    const count = withTotal ? undefined : "visited-only";
    const plan = planRange(this.#state, request, this.#state.currentRevision, count);
    const slicer = this.#scheduler.slicerFor(requester);
    return readRange({ state: this.#state, plan, slicer, memory });
  }

  hasKey(key: Uint8Array): boolean {
    return this.#state.index.get(bytesToKey(key))?.isDeleted === false;
  }

  /** Returns the key's newest encoded `mvccpb.KeyValue`, if it exists. Throws `CorruptRecordError`. */
  newestRecord(key: string): Uint8Array | undefined {
    return this.recordAt(key, this.#state.currentRevision);
  }

  /** Like `newestRecord`, at an uncompacted revision. */
  recordAt(key: string, revision: number): Uint8Array | undefined {
    return recordAt(this.#state, key, revision);
  }

  /**
   * Rejects all further reads below `revision` and queues the removal of the versions that only those reads
   * need. The returned promise resolves when the removal finishes and never rejects. Throws the compacted or
   * future-revision error.
   */
  compact(revision: number): Promise<void> {
    const state = this.#state;
    if (revision <= state.compactRevision) throw EtcdError.from(EtcdErrors.compacted);
    if (revision > state.currentRevision) throw EtcdError.from(EtcdErrors.futureRevision);
    const finished = readCompactRevision(state.backend, finishedCompactKey);
    const scheduled = readCompactRevision(state.backend, scheduledCompactKey);
    const previousRevision = state.compactRevision;
    writeCompactRevision(state.backend, scheduledCompactKey, revision);
    state.compactRevision = revision;
    this.#grace.begin(previousRevision);
    const isHashed = finished === scheduled;
    return this.#enqueueCompaction({ revision, previousRevision, isHashed });
  }

  /** Limits how long lagging readers delay the compactions so far. Anything that waits for those must call this. */
  expediteCompactions(): void {
    this.#grace.expedite();
  }

  /** Skips to a higher revision and compacts all earlier ones. Open watches end as compacted. */
  bumpRevision(revision: number): void {
    const state = this.#state;
    const previousRevision = state.compactRevision;
    bumpRevision(state.backend, revision);
    this.#grace.endAll();
    state.currentRevision = revision;
    state.compactRevision = revision;
    void this.#enqueueCompaction({ revision, previousRevision, isHashed: false });
    this.#onRestore?.();
  }

  /**
   * Computes HashKV at `revision`. 0 means the current revision, and a negative one gives the empty hash. Returns the
   * stored hash if a recent compaction was to this revision. Rejects with the compacted or future-revision error.
   *
   * With `forPeerCheck`, returns the hash that a compaction to this revision would compute, because a peer may have
   * compacted to it already. As in etcd, the two hashes differ if the revision deleted the last key.
   */
  async hashByRevision(
    revision: number,
    forPeerCheck = false,
    signal?: AbortSignal,
  ): Promise<HashResult> {
    const stored = this.#hashes.find((hash) => hash.revision === revision);
    if (stored !== undefined) {
      const { peerHash, ...hash } = stored;
      const { currentRevision } = this;
      return { ...hash, ...(forPeerCheck && { hash: peerHash }), currentRevision };
    }
    const state = this.#state;
    const { compactRevision, currentRevision } = state;
    if (revision > 0 && revision < compactRevision) throw EtcdError.from(EtcdErrors.compacted);
    if (revision > currentRevision) throw EtcdError.from(EtcdErrors.futureRevision);
    const atRevision = revision === 0 ? currentRevision : revision;
    if (atRevision < 0) return { ...emptyHash(atRevision, compactRevision), currentRevision };
    const tombstonesAt = forPeerCheck ? atRevision : undefined;
    const scope = { revision: atRevision, compactRevision, tombstonesAt, isPeerHash: forPeerCheck };
    const compute = (): Promise<KeyValueHash> => this.#computeHash(state, { ...scope, signal });
    const hash = await compute().catch(async (error: unknown) => {
      if (!(error instanceof CorruptionError)) throw error;
      await this.repairPages();
      return compute();
    });
    return { ...hash, currentRevision };
  }

  /** Repairs corrupt metadata pages. Call this before scanning all metadata on disk. */
  async repairPages(): Promise<void> {
    if (await needsRepair(this.#compactionContext(this.#state))) {
      this.expediteCompactions();
      await this.#enqueue((state) => repairPages(state, this.#compactionContext(state)));
    }
  }

  /** The hashes of the most recent compactions, ordered by revision. */
  get compactionHashes(): readonly KeyValueHash[] {
    return this.#hashes;
  }

  /**
   * Replaces all state with the contents of `backend`, for example after installing a snapshot. The old state
   * serves reads until the new one is loaded, and nothing may be applied meanwhile. The new keys are attached to
   * `leases`. `onSwitch` is called synchronously with the switch.
   */
  async restore(
    backend: Backend,
    leases?: LeaseHooks,
    onSwitch?: () => void,
    preloaded?: IndexLoader,
  ): Promise<void> {
    const options = { ...this.#options, ...(leases && { leases }) };
    const restored = await load(options, backend, undefined, preloaded);
    this.#grace.endAll();
    this.#grace = new CompactionGrace(restored.state, options.clock);
    this.#state = restored.state;
    this.#hashes.length = 0;
    onSwitch?.();
    this.#startBackgroundWork(restored);
    this.#onRestore?.();
  }

  /**
   * Stops background work. Call this before closing the backend. In-flight reads are rejected and no new
   * write can start, so an image written afterward matches the store.
   */
  close(): void {
    this.#isClosed = true;
    this.#grace.endAll();
  }

  /**
   * Writes the index image for the next startup. Call this after the store is closed and all writes are
   * checkpointed. Never rejects, and does nothing unless the store is quiescent.
   */
  async saveImage(): Promise<void> {
    const { images, clock } = this.#options;
    if (images === undefined || this.incrementalWrite !== undefined || this.#isImageUncompacted) {
      return;
    }
    await this.#images?.written;
    if (this.#images?.isCurrent !== true) await saveImage(this.#state, images, clock);
  }

  /** See `runCompaction`. */
  checkInvariants(): void {
    const { lastRemoval, retainedRevision, compactRevision, currentRevision } = this.#state;
    const revisions = [lastRemoval || -1, retainedRevision, compactRevision, currentRevision];
    const isOrdered = revisions.every((revision, i) => revision <= (revisions[i + 1] ?? Infinity));
    assert(
      isOrdered,
      `Store: the finished, retained, compact and current revisions are ${revisions.join()}`,
    );
    this.#grace.checkInvariants();
  }

  outstanding(): Amounts {
    return { "pinned revisions": this.#state.pins.size, compactions: this.#compactionsQueued };
  }

  #begin(txn: WriteTxn): WriteTxn {
    assert(!this.#isClosed, "the store is closed");
    this.#guard.begin(txn);
    return txn;
  }

  #endWrite(txn: WriteTxn): void {
    this.#guard.end(txn);
    if (txn.changes !== undefined) {
      this.#state.currentRevision = txn.revision;
      this.#onChange?.(txn.revision, txn.changes);
      if (this.#images?.isDueAfter(txn.changeCount) === true) void this.#writeImage();
    }
  }

  /** Starts the background work that a restored state needs. */
  #startBackgroundWork({
    state,
    image,
    isImageUncompacted,
    unfinishedCompaction: revision,
  }: RestoredState): void {
    const { images } = this.#options;
    this.#images = images && new PeriodicImages(images, state, image);
    const previousRevision = state.compactRevision;
    this.#isImageUncompacted = isImageUncompacted;
    if (isImageUncompacted) void this.#enqueue(() => this.#compactIndexTo(state, previousRevision));
    if (revision !== undefined) {
      state.compactRevision = revision;
      void this.#enqueueCompaction({ revision, previousRevision, isHashed: false });
    }
  }

  async #compactIndexTo(state: StoreState, revision: number): Promise<void> {
    const ctx = this.#compactionContext(state);
    await compactIndex(state, revision, ctx);
    if (!ctx.isCanceled()) this.#isImageUncompacted = false;
  }

  #writeImage(): Promise<void> {
    const images = this.#images;
    return this.#enqueue(async (state) => {
      const finished = readCompactRevision(state.backend, finishedCompactKey) ?? -1;
      await images?.write(finished, this.#imageContext(state));
    });
  }

  #imageContext(state: StoreState): ImageContext {
    const isIncrementalWriteOpen = (): boolean => this.incrementalWrite !== undefined;
    return { ...this.#compactionContext(state), isIncrementalWriteOpen };
  }

  /** True if the store is closed or `state` has been replaced. */
  #isStale(state: StoreState): boolean {
    return state !== this.#state || this.#isClosed;
  }

  #enqueueCompaction(job: CompactionJob): Promise<void> {
    this.#compactionsQueued += 1;
    return this.#enqueue((state) =>
      this.#runCompaction(state, job).finally(() => {
        this.#compactionsQueued -= 1;
      }),
    );
  }

  /** Runs background tasks that modify metadata pages, one at a time. */
  async #enqueue(task: (state: StoreState) => Promise<unknown>): Promise<void> {
    const state = this.#state;
    const previous = this.#compactions;
    const run = async (): Promise<void> => {
      await previous;
      try {
        await task(state);
      } catch (error) {
        // Errors from a closed or replaced backend are ignored.
        if (state === this.#state && !this.#isClosed) this.#options.onFatal(toError(error));
      }
    };
    this.#compactions = run();
    await this.#compactions;
  }

  #compactionContext(state: StoreState): CompactionContext {
    const { clock, scheduler, history } = this.#options;
    const freeze = (): Promise<FrozenView> => this.#options.freeze(state.backend);
    const isCanceled = (): boolean => this.#isStale(state);
    const images = this.#images;
    const beforeRemoval = async (revision: number, maxKeyRevision: number): Promise<void> => {
      await images?.beforeRemoval(revision, maxKeyRevision, this.#imageContext(state));
    };
    return { clock, scheduler, freeze, history, isCanceled, beforeRemoval };
  }

  async #runCompaction(state: StoreState, job: CompactionJob): Promise<void> {
    const ctx = this.#compactionContext(state);
    const { clock, log } = this.#options;
    const startMs = clock.monotonicMs();
    const { hash, removed } = await runCompaction(state, job, ctx);
    this.#removedTotal += removed;
    this.compactedAtMs = clock.wallMs();
    if (ctx.isCanceled()) return;
    this.onCompacted?.(clock.monotonicMs() - startMs);
    log?.info("finished scheduled compaction", {
      "compact-revision": job.revision,
      "took-ms": Math.round(clock.monotonicMs() - startMs),
      "number-of-keys-compacted": removed,
      hash: hash?.hash,
    });
    if (hash !== undefined) {
      this.#hashes.push(hash);
      this.#hashes.sort((a, b) => a.revision - b.revision);
      this.#hashes.splice(0, this.#hashes.length - RETAINED_HASHES);
    }
  }

  async #computeHash(state: StoreState, scope: HashScope): Promise<KeyValueHash> {
    const { compactRevision } = scope;
    state.pins.pin(compactRevision);
    try {
      const view = await this.#options.freeze(state.backend);
      try {
        return await hashKeyValues(state, view, scope, this.#options);
      } finally {
        await view.close();
      }
    } finally {
      state.pins.unpin(compactRevision);
    }
  }
}

function load(
  options: StoreOptions,
  backend: Backend,
  images?: IndexImageOptions,
  preloaded?: IndexLoader,
): ReturnType<typeof restoreState> {
  const { leases, clock, log, cacheBytesMax = CACHE_BYTES_MAX } = options;
  return restoreState({ backend, cacheBytesMax, leases, clock, log, images, preloaded });
}
