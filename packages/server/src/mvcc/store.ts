/**
 * The multi-version store: every change of every key, by revision, until it is compacted away.
 *
 * The index of keys and revisions is in memory; records (`mvccpb.KeyValue` in protobuf) are in the backend, the
 * newest also in a bounded cache. Only apply changes the store, in one write transaction at a time. Reads
 * outside apply may take many turns; they see one revision throughout, whatever is written or compacted
 * meanwhile.
 */
import { EtcdError, EtcdErrors, type RangeRequest, type RangeResponse } from "@kvorum/proto";
import type { Clock, Log } from "../env/env.ts";
import { assert } from "../lib/assert.ts";
import { bytesToKey } from "../lib/bytes.ts";
import { CorruptionError } from "../lib/corruption-error.ts";
import { toError } from "../lib/error-code.ts";
import type { ReadMemory } from "../lib/read-memory.ts";
import type { Backend, FrozenView } from "../storage/backend.ts";
import { defaultCacheLimits } from "./cache-limits.ts";
import type { Change } from "./change.ts";
import {
  finishedCompactKey,
  readCompactRevision,
  scheduledCompactKey,
  writeCompactRevision,
} from "./compact-marks.ts";
import {
  type CompactionJob,
  type CompactionTools,
  compactIndex,
  runCompaction,
  type VersionKeeper,
} from "./compaction.ts";
import type { DamagedRecords } from "./damaged-records.ts";
import { HeldMeta } from "./held-meta.ts";
import { type IndexImages, saveImage } from "./image.ts";
import type { KeyIndex } from "./index/key-index.ts";
import type { KeyInterval } from "./key-range.ts";
import {
  type CompactionHash,
  hashKeyValues,
  hashOfNothing,
  type HashScope,
  type KeyValueHash,
} from "./hash.ts";
import { mendPages, needsMending } from "./mend-pages.ts";
import { planRange } from "./range.ts";
import { readRange, readRangeSync, recordAt } from "./range-reader.ts";
import { type RestoredState, restoreState } from "./restore.ts";
import { type ImageTools, RunningImages } from "./running-images.ts";
import { StoreCounts } from "./store-counts.ts";
import type { CacheLimits, StoreState } from "./store-state.ts";
import type { Foreground } from "./turn.ts";
import { type LeaseHooks, TxnGuard, type TxnOwner, WriteTxn } from "./write-txn.ts";

const KEPT_HASHES = 10;

export interface StoreOptions {
  readonly backend: Backend;
  readonly clock: Clock;
  /** Requests that long reads and compactions give way to. */
  readonly foreground?: Foreground;
  readonly leases: LeaseHooks;
  /** A checkpoint and a view of it: `backend.frozenView` with the member's applied state. */
  readonly freeze: () => Promise<FrozenView>;
  readonly log?: Log | undefined;
  /** Called when background work fails, because the engine or the program is broken. The process must end. */
  readonly onFatal: (error: Error) => void;
  /** Keeps what compactions drop. */
  readonly keeper?: VersionKeeper | undefined;
  /** Where the index is kept from a clean stop to the next start. */
  readonly images?: IndexImages;
  /** The machine decides the default. */
  readonly cacheLimits?: CacheLimits;
}

/** Takes the changes of each write transaction at its end, in order. */
export type ChangeListener = (revision: number, changes: readonly Change[]) => void;

interface RangeOptions {
  readonly withTotal?: boolean;
  readonly memory?: ReadMemory | undefined;
}

export interface HashAnswer extends KeyValueHash {
  /** The store's revision when the answer was made. */
  readonly currentRevision: number;
}

export class Store {
  readonly counts: StoreCounts = new StoreCounts();
  readonly #options: StoreOptions;
  readonly #guard = new TxnGuard();
  readonly #txnOwner: TxnOwner;
  readonly #hashes: CompactionHash[] = [];
  #state: StoreState;
  #onChange: ChangeListener | undefined = undefined;
  #onRestore: (() => void) | undefined = undefined;
  #isClosed = false;
  #removedTotal = 0;
  #compactionsQueued = 0;
  #compactedAtMs = 0;
  /** The last of the queued compactions. */
  #compactions: Promise<void> = Promise.resolve();
  #images: RunningImages | undefined = undefined;
  /** True until the index has lost what the last compaction before the start has removed. */
  #isCompactedLess = false;

  private constructor(options: StoreOptions, state: StoreState) {
    this.#options = options;
    this.#state = state;
    this.#txnOwner = {
      leases: options.leases,
      counts: this.counts,
      keepsPrevious: false,
      onEnd: (txn) => {
        this.#endWrite(txn);
      },
    };
  }

  /** Loads the store. The lessor must know its leases already: keys are attached while loading. */
  static async open(options: StoreOptions): Promise<Store> {
    const restored = await load(options, options.backend, options.images);
    const store = new Store(options, restored.state);
    store.#adopt(restored);
    await store.#images?.tidy();
    return store;
  }

  get currentRevision(): number {
    return this.#state.currentRevision;
  }

  /** Revisions below it cannot be read; −1 before the first compaction. */
  get compactRevision(): number {
    return this.#state.compactRevision;
  }

  /** Keys that exist now. */
  get keysTotal(): number {
    return this.#state.keysTotal;
  }

  /** Revisions that compactions have removed since the start. */
  get removedTotal(): number {
    return this.#removedTotal;
  }

  /** Damaged records that were found and that no compaction has removed. */
  get damaged(): DamagedRecords {
    return this.#state.damaged;
  }

  /** When the last compaction was done, in ms since the Unix epoch; 0 before the first since the start. */
  get compactedAtMs(): number {
    return this.#compactedAtMs;
  }

  /** Resolves when the compactions requested so far are done. */
  get compacted(): Promise<void> {
    return this.#compactions;
  }

  /** Number of requested compactions that are not done. */
  get compactionsQueued(): number {
    return this.#compactionsQueued;
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** For readers in this folder; a restore replaces the object. */
  get state(): StoreState {
    return this.#state;
  }

  /** Sets the one listener, which must not write. */
  setChangeListener(listener: ChangeListener): void {
    this.#onChange = listener;
  }

  /** True while writes keep the record they replace, for watchers that want previous versions. */
  set keepsPrevious(keepsPrevious: boolean) {
    this.#txnOwner.keepsPrevious = keepsPrevious;
  }

  /** Called when `restore` has replaced the content. One listener. */
  setRestoreListener(listener: () => void): void {
    this.#onRestore = listener;
  }

  /** Begins a write transaction. Only one may be open, and it must end in the same turn. */
  beginWrite(): WriteTxn {
    return this.#begin(new WriteTxn(this.#state, this.#txnOwner));
  }

  /**
   * Begins a write transaction that may take many turns, and may only delete. No other can begin before its
   * end.
   */
  beginLongWrite(): WriteTxn {
    this.counts.deletes += 1;
    return this.#begin(new WriteTxn(this.#state, this.#txnOwner, new HeldMeta()));
  }

  /**
   * Resolves at the end of a long write; undefined if none is open. Transactions outside apply must wait for
   * it.
   */
  get longWrite(): Promise<void> | undefined {
    return this.#guard.ended;
  }

  /**
   * Reads at one revision. Returns a promise only if the range is long or a value is not in memory. Throws, or
   * rejects with, compacted or future revision; the caller has checked the rest of the request. Without
   * `withTotal`, `count` covers only the keys looked at.
   */
  range(
    request: RangeRequest,
    { withTotal = true, memory }: RangeOptions = {},
  ): RangeResponse | Promise<RangeResponse> {
    this.counts.ranges += 1;
    const plan = planRange(this.#state, request, this.#state.currentRevision, withTotal);
    return readRange(this.#state, plan, this.#options, memory);
  }

  /** Like `range`, for apply: answers in this turn. */
  rangeSync(request: RangeRequest): RangeResponse {
    const plan = planRange(this.#state, request, this.#state.currentRevision, true);
    return readRangeSync(this.#state, plan);
  }

  /** Whether the key exists now. */
  hasKey(key: Uint8Array): boolean {
    return this.#state.index.get(bytesToKey(key))?.isDeleted === false;
  }

  /**
   * `mvccpb.KeyValue` of the key's newest version; undefined if the key does not exist. Throws
   * `DamagedRecordError`, as every read of a record does.
   */
  newestRecord(key: string): Uint8Array | undefined {
    return this.recordAt(key, this.#state.currentRevision);
  }

  /** Like `newestRecord`, at a revision that is not compacted. */
  recordAt(key: string, revision: number): Uint8Array | undefined {
    return recordAt(this.#state, key, revision);
  }

  /** The keys of a range that exist now, in order, until `visit` returns false. Synchronous. */
  visitLive(range: KeyInterval, visit: (keyIndex: KeyIndex, key: string) => boolean): void {
    const { index } = this.#state;
    if (range.isPoint) {
      const keyIndex = index.get(range.start);
      if (keyIndex?.isDeleted === false) visit(keyIndex, range.start);
      return;
    }
    index.visit(range.start, range.end, (key, keyIndex) =>
      keyIndex.isDeleted ? true : visit(keyIndex, key),
    );
  }

  /**
   * Refuses reads below `revision` from here on, and queues the removal of versions that only those reads need.
   * The returned promise resolves when the removal is done; it never rejects. Throws compacted or future
   * revision.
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
    const isHashed = finished === scheduled;
    return this.#queueCompaction({ revision, previousRevision, isHashed });
  }

  /**
   * HashKV at `revision`; 0 stands for the newest, and a negative one has nothing to hash. If a recent
   * compaction went to this revision, returns the hash that it made. Rejects with compacted or future revision.
   *
   * `toCompare` asks for the hash that a compaction to this revision will make, because another member may have
   * compacted there already. As in etcd, it differs from HashKV if the revision has deleted the last key.
   */
  async hashByRevision(revision: number, toCompare = false): Promise<HashAnswer> {
    const stored = this.#hashes.find((hash) => hash.revision === revision);
    if (stored !== undefined) {
      const { amongMembers, ...hash } = stored;
      const { currentRevision } = this;
      return { ...hash, ...(toCompare && { hash: amongMembers }), currentRevision };
    }
    const state = this.#state;
    const { compactRevision, currentRevision } = state;
    if (revision > 0 && revision < compactRevision) throw EtcdError.from(EtcdErrors.compacted);
    if (revision > currentRevision) throw EtcdError.from(EtcdErrors.futureRevision);
    const atRevision = revision === 0 ? currentRevision : revision;
    if (atRevision < 0) return { ...hashOfNothing(atRevision, compactRevision), currentRevision };
    const tombstonesAt = toCompare ? atRevision : undefined;
    const scope = {
      revision: atRevision,
      compactRevision,
      tombstonesAt,
      isAmongMembers: toCompare,
    };
    const hash = await this.#hashNow(state, scope).catch(async (error: unknown) => {
      if (!(error instanceof CorruptionError)) throw error;
      await this.mendPages();
      return this.#hashNow(state, scope);
    });
    // After a restore in between, the view may have been of the new content.
    if (state !== this.#state) return this.hashByRevision(revision, toCompare);
    return { ...hash, currentRevision };
  }

  /** Writes damaged metadata anew. To be called before all metadata is read from the disk. */
  async mendPages(): Promise<void> {
    if (await needsMending(this.#toolsFor(this.#state))) {
      await this.#queue((state) => mendPages(state, this.#toolsFor(state)));
    }
  }

  /** Hashes of the newest compactions, by revision. */
  get compactionHashes(): readonly KeyValueHash[] {
    return this.#hashes;
  }

  /**
   * Replaces everything by the content of `backend`, as after installing a snapshot. The old state
   * serves reads until the new one is loaded. The lessor must know the new leases already, and
   * nothing may be applied meanwhile.
   */
  async restore(backend: Backend): Promise<void> {
    const restored = await load(this.#options, backend);
    // From here on nothing may wait: the caller replaces the backend in the same turn.
    this.#state = restored.state;
    this.#adopt(restored);
    this.#onRestore?.();
  }

  /**
   * Ends background work; to be called before the backend is closed. Running reads reject, and no write can
   * begin, so that an image written after this matches the store.
   */
  close(): void {
    this.#isClosed = true;
  }

  /**
   * Writes the index image for the next start. To be called when the store is closed and a checkpoint holds all
   * writes. Never rejects, and does nothing if the store is not at rest.
   */
  async saveImage(): Promise<void> {
    const { images, clock } = this.#options;
    if (images === undefined || this.longWrite !== undefined || this.#isCompactedLess) return;
    await this.#images?.written;
    if (this.#images?.isCurrent !== true) await saveImage(this.#state, images, clock);
  }

  #begin(txn: WriteTxn): WriteTxn {
    assert(!this.#isClosed, "the store is closed");
    this.#guard.begin(txn);
    return txn;
  }

  #endWrite(txn: WriteTxn): void {
    this.#guard.end(txn);
    if (txn.changes.length > 0) {
      this.#state.currentRevision = txn.revision;
      this.#onChange?.(txn.revision, txn.changes);
      if (this.#images?.isDueAfter(txn.changes.length) === true) void this.#makeImage();
    }
  }

  /** Begins the background work that a restored state needs. */
  #adopt({ state, image, isCompactedLess, unfinishedCompaction: revision }: RestoredState): void {
    const { images } = this.#options;
    this.#images = images && new RunningImages(images, state, image);
    const previousRevision = state.compactRevision;
    this.#isCompactedLess = isCompactedLess;
    if (isCompactedLess) void this.#queue(() => this.#compactIndexTo(state, previousRevision));
    if (revision !== undefined) {
      state.compactRevision = revision;
      const job = { revision, previousRevision, isHashed: false, isResumed: true };
      void this.#queueCompaction(job);
    }
  }

  async #compactIndexTo(state: StoreState, revision: number): Promise<void> {
    const tools = this.#toolsFor(state);
    await compactIndex(state, revision, tools);
    if (!tools.isAbandoned()) this.#isCompactedLess = false;
  }

  #makeImage(): Promise<void> {
    const images = this.#images;
    return this.#queue(async (state) => {
      const finished = readCompactRevision(state.backend, finishedCompactKey) ?? -1;
      await images?.write(finished, this.#imageToolsFor(state));
    });
  }

  #imageToolsFor(state: StoreState): ImageTools {
    const { clock, foreground, freeze } = this.#options;
    const isWriting = (): boolean => this.longWrite !== undefined;
    return { clock, foreground, freeze, isAbandoned: () => this.#hasLeft(state), isWriting };
  }

  /** True if the store is closed, or the state is no longer its own. */
  #hasLeft(state: StoreState): boolean {
    return state !== this.#state || this.#isClosed;
  }

  #queueCompaction(job: CompactionJob): Promise<void> {
    this.#compactionsQueued += 1;
    return this.#queue((state) =>
      this.#compactNow(state, job).finally(() => {
        this.#compactionsQueued -= 1;
      }),
    );
  }

  /** Runs background work that changes pages of metadata, one piece after the other. */
  async #queue(work: (state: StoreState) => Promise<unknown>): Promise<void> {
    const state = this.#state;
    const before = this.#compactions;
    const run = async (): Promise<void> => {
      await before;
      try {
        await work(state);
      } catch (error) {
        // Errors of a closed or replaced backend do not matter.
        if (state === this.#state && !this.#isClosed) this.#options.onFatal(toError(error));
      }
    };
    this.#compactions = run();
    await this.#compactions;
  }

  #toolsFor(state: StoreState): CompactionTools {
    const { clock, foreground, freeze, keeper } = this.#options;
    const isAbandoned = (): boolean => this.#hasLeft(state);
    const images = this.#images;
    const beforeRemoval = async (revision: number, newestGone: number): Promise<void> => {
      await images?.beforeRemoval(revision, newestGone, this.#imageToolsFor(state));
    };
    return { clock, foreground, freeze, keeper, isAbandoned, beforeRemoval };
  }

  async #compactNow(state: StoreState, job: CompactionJob): Promise<void> {
    const tools = this.#toolsFor(state);
    const { clock, log } = this.#options;
    const startMs = clock.monotonicMs();
    const { hash, removed } = await runCompaction(state, job, tools);
    this.#removedTotal += removed;
    this.#compactedAtMs = clock.wallMs();
    if (tools.isAbandoned()) return;
    log?.info("finished scheduled compaction", {
      "compact-revision": job.revision,
      "took-ms": Math.round(clock.monotonicMs() - startMs),
      "number-of-keys-compacted": removed,
      hash: hash?.hash,
    });
    if (hash !== undefined) {
      this.#hashes.push(hash);
      this.#hashes.sort((a, b) => a.revision - b.revision);
      this.#hashes.splice(0, this.#hashes.length - KEPT_HASHES);
    }
  }

  async #hashNow(state: StoreState, scope: HashScope): Promise<KeyValueHash> {
    const { compactRevision } = scope;
    state.pins.pin(compactRevision);
    try {
      const view = await this.#options.freeze();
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
  images?: IndexImages,
): ReturnType<typeof restoreState> {
  const { leases, clock, log, cacheLimits = defaultCacheLimits() } = options;
  return restoreState({ backend, cacheLimits, leases, clock, log, images });
}
