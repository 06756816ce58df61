/**
 * Implements `Backend` on top of an engine.
 *
 *   put ─→ current changes ──swap──→ frozen changes ──one batch──→ engine
 *   get ─→ current, else frozen, else engine
 *
 * At most one batch is in flight, and the next one is frozen only after it is durable. Each batch includes
 * the applied state at the time of the swap, so that a restart can resume the log from exactly there.
 */
import type { FileDamage } from "../../../base/env/file-damage.ts";
import { assert } from "../../../base/lib/assert.ts";
import { bytesToKey, encodeUint64, keyToBytes } from "../../../base/lib/bytes.ts";
import { toError } from "../../../base/lib/error-code.ts";
import { SlabArena } from "../../../base/lib/slab-arena.ts";
import type { SlabPool } from "../../../base/lib/slab-pool.ts";
import type {
  AppliedSource,
  AppliedState,
  Backend,
  BucketIterator,
  BucketRange,
  BucketSpan,
  FrozenView,
  PackedRead,
} from "../backend.ts";
import { blockSlabs } from "../blocks/appended-blocks.ts";
import type { BlockStore } from "../blocks/block-store.ts";
import { engineKey, engineRange, failPending, iterateBucket } from "../bucket-iterator.ts";
import { buckets, type Bucket } from "../buckets.ts";
import { sealValue, unsealValue } from "../checked-value.ts";
import { CorruptionLatch } from "../corruption-latch.ts";
import { EngineView, getChecked } from "../engine-view.ts";
import {
  ConcatBatch,
  ListBatch,
  type Engine,
  type EngineBatch,
  type FileExtent,
} from "../engine.ts";
import { appliedKey, encodeApplied, ringKey, type AppliedRecord } from "./applied-record.ts";
import { OverlayReader } from "./overlay-reader.ts";
import { PendingChanges } from "./pending-changes.ts";
import { readPacked } from "./read-packed.ts";

/** Thrown by calls to a backend that has failed or is closed. */
class BackendError extends Error {
  override readonly name = "BackendError";
}

export interface WriteBehindOptions {
  readonly engine: Engine;
  /** The last durable checkpoint in the engine. */
  readonly stored: AppliedRecord | undefined;
  readonly blocks: BlockStore;
}

interface CheckpointTrailer {
  readonly stored: AppliedRecord;
  /** The applied state and the checkpoint number, which come last in the batch. */
  readonly trailerBatch: EngineBatch;
  /** The key of the highest block in this checkpoint or an earlier one. */
  readonly lastBlock: string;
}

export class WriteBehindBackend implements Backend {
  readonly #engine: Engine;
  readonly #blocks: BlockStore;
  readonly #addBlock = (key: Uint8Array, startsPage: boolean): void =>
    this.#blocks.addBlock(key, startsPage);
  #stored: AppliedRecord | undefined;
  /** Number of the last batch, whether durable or not. */
  #lastBatchNumber: number;
  /** Memory for records that are not in the engine yet. */
  readonly #slabs: SlabPool = blockSlabs();
  #current = new PendingChanges(this.#slabs);
  #frozen: PendingChanges | undefined;
  /** The checkpoint being written. */
  #inFlight: Promise<void> | undefined;
  /** The next checkpoint, shared by all waiting callers. */
  #nextCheckpoint: Promise<void> | undefined;
  #writtenBytes = 0;
  #appendedBytes = 0;
  #failure: Error | undefined;
  readonly #corruption = new CorruptionLatch();
  readonly #durableCallbacks: ((applied: AppliedState) => void)[] = [];
  readonly #fatalCallbacks: ((error: Error) => void)[] = [];

  constructor(options: WriteBehindOptions) {
    this.#engine = options.engine;
    this.#stored = options.stored;
    this.#lastBatchNumber = options.stored?.checkpoint ?? 0;
    this.#blocks = options.blocks;
  }

  put(bucket: Bucket, key: Uint8Array, value: Uint8Array): void {
    this.#current.put(bucket, key, value);
  }

  delete(bucket: Bucket, key: Uint8Array): void {
    if (bucket === buckets.keyValue) this.deleteRecords(key, key);
    else this.#current.delete(bucket, key);
  }

  deleteRecords(first: Uint8Array, last: Uint8Array, lastBytes?: number): void {
    const firstKey = bytesToKey(first);
    const range = {
      first: firstKey,
      last: last === first ? firstKey : bytesToKey(last),
      lastBytes,
    };
    this.#current.deleteRecords(range, last, this.#blocks.findBlocks(range.first, range.last));
  }

  append(key: Uint8Array, value: Uint8Array): void {
    this.#current.append(key, value, this.#addBlock);
  }

  pack(bucket: Bucket, key: Uint8Array, entry: Uint8Array): void {
    this.#current.pack(bucket, key, entry);
  }

  get(bucket: Bucket, key: Uint8Array): Uint8Array | undefined {
    const pending = this.#current.find(bucket, key) ?? this.#frozen?.find(bucket, key);
    return pending === undefined ? this.#getStored(bucket, key) : pending.value;
  }

  async getMany(
    bucket: Bucket,
    keys: readonly Uint8Array[],
    memory?: SlabArena,
  ): Promise<(Uint8Array | undefined)[]> {
    if (this.pendingBytes === 0) return this.#getManyStored(bucket, keys, memory);
    const values: (Uint8Array | undefined)[] = [];
    const missing: Uint8Array[] = [];
    const indexes: number[] = [];
    for (const [index, key] of keys.entries()) {
      const pending = this.#current.find(bucket, key) ?? this.#frozen?.find(bucket, key);
      values.push(pending?.value);
      if (pending === undefined) {
        missing.push(key);
        indexes.push(index);
      }
    }
    const stored = missing.length === 0 ? [] : await this.#getManyStored(bucket, missing, memory);
    for (const [index, value] of stored.entries()) {
      values[indexes[index]!] = value;
    }
    return values;
  }

  readPacked(bucket: Bucket, from: Uint8Array, bytesMax: number): Promise<PackedRead> {
    const pending = [this.#frozen, this.#current].flatMap(
      (changes) => changes?.pagesOf(bucket) ?? [],
    );
    return readPacked(this.#engine, pending, { bucket, from, bytesMax });
  }

  estimateRecordBytes(key: Uint8Array): number {
    return (
      this.#current.findRecordBytes(key) ??
      this.#frozen?.findRecordBytes(key) ??
      this.#blocks.estimateRecordBytes(key)
    );
  }

  findRecordBlock(key: Uint8Array): Uint8Array {
    const [block] = this.#blocks.findBlocks(bytesToKey(key), bytesToKey(key));
    return block === undefined ? key : keyToBytes(block);
  }

  get recordBlocks(): number {
    return this.#blocks.size;
  }

  locateRecord(key: Uint8Array): FileExtent | undefined {
    return this.#blocks.locateRecord(bytesToKey(key));
  }

  iterate(bucket: Bucket, range: BucketRange = {}): BucketIterator {
    if (this.pendingBytes > 0) failPending(this.pendingBytes);
    return iterateBucket(this.#engine, bucket, range);
  }

  get pendingBytes(): number {
    return this.#current.bytes + (this.#frozen?.bytes ?? 0);
  }

  get pendingAppendedBytes(): number {
    return this.#current.appendedBytes + (this.#frozen?.appendedBytes ?? 0);
  }

  get writtenBytes(): number {
    return this.#writtenBytes;
  }

  get appendedBytes(): number {
    return this.#appendedBytes;
  }

  get isCheckpointing(): boolean {
    return this.#inFlight !== undefined;
  }

  checkpoint(applied: AppliedSource): Promise<void> {
    if (this.#inFlight === undefined) return this.#start(applied);
    this.#nextCheckpoint ??= this.#startWhenIdle(applied);
    return this.#nextCheckpoint;
  }

  async frozenView(applied: AppliedSource): Promise<FrozenView> {
    while (this.#inFlight !== undefined) await waitIgnoringErrors(this.#inFlight);
    let view: FrozenView | undefined;
    await this.#start(applied, () => {
      // This runs synchronously when the checkpoint becomes durable, so no later write can be in the view.
      view = new EngineView(this.#engine);
    });
    assert(view !== undefined, "a durable checkpoint left no view");
    return view;
  }

  pendingView(applied: AppliedSource): FrozenView {
    const trailer = new ListBatch();
    const record = encodeApplied({ checkpoint: this.#lastBatchNumber, applied: applied() });
    addSealed(trailer, buckets.backend, appliedKey, record);
    const batches = [...(this.#frozen?.peek() ?? []), ...this.#current.peek(), trailer];
    return new EngineView(new OverlayReader(this.#engine, batches));
  }

  idleView(): FrozenView | undefined {
    const isIdle = this.pendingBytes === 0 && !this.isCheckpointing && this.#stored !== undefined;
    return isIdle ? new EngineView(this.#engine) : undefined;
  }

  onDurable(callback: (applied: AppliedState) => void): void {
    this.#durableCallbacks.push(callback);
  }

  onFatal(callback: (error: Error) => void): void {
    this.#fatalCallbacks.push(callback);
  }

  loadApplied(): AppliedState | undefined {
    return this.#stored?.applied;
  }

  get checkpointNumber(): number {
    return this.#stored?.checkpoint ?? 0;
  }

  defragment(span?: BucketSpan): Promise<void> {
    return this.#blocks.withoutView(() => this.#engine.compact(span && engineRange(span)));
  }

  async rewriteBlobFile(garbageRatioMin: number): Promise<boolean> {
    return this.#blocks.withoutView(
      async () => (await this.#engine.rewriteBlobFile?.(garbageRatioMin)) ?? false,
    );
  }

  async snapshotsClosed(): Promise<void> {
    await Promise.all([this.#blocks.retireView(), this.#engine.snapshotsClosed?.()]);
  }

  expunge(): Promise<void> {
    return this.#blocks.withoutView(() => this.#engine.expunge?.() ?? this.#engine.compact());
  }

  async obsoleteFiles(): Promise<string[]> {
    await this.#blocks.retireView();
    return (await this.#engine.obsoleteFiles?.()) ?? [];
  }

  noteError(error: unknown): void {
    this.#corruption.note(error);
  }

  async findDamage(): Promise<FileDamage[]> {
    const damage = (await this.#engine.findDamage?.()) ?? [];
    // A closed store may have been replaced, and its files removed.
    return this.#failure === undefined ? [...damage, ...this.#corruption.damage] : [];
  }

  sizeBytes(): Promise<number> {
    return this.#engine.sizeBytes();
  }

  spanBytes(span: BucketSpan): Promise<number> {
    return this.#engine.rangeBytes(engineRange(span));
  }

  async flush(): Promise<void> {
    await this.#blocks.retireView();
    await this.#engine.flush();
  }

  get needsReopen(): boolean {
    return this.#engine.needsReopen === true && this.#engine.reopen !== undefined;
  }

  async reopen(): Promise<void> {
    await this.#engine.reopen?.();
    // The shared view would keep the old engine open.
    await this.#blocks.retireView();
  }

  async close(): Promise<void> {
    while (this.#inFlight !== undefined) await waitIgnoringErrors(this.#inFlight);
    this.#failure ??= new BackendError("the backend is closed");
    await this.#engine.close();
  }

  #getStored(bucket: Bucket, key: Uint8Array): Uint8Array | undefined {
    return bucket === buckets.keyValue
      ? this.#blocks.get(key)
      : getChecked(this.#engine, bucket, key);
  }

  async #getManyStored(
    bucket: Bucket,
    keys: readonly Uint8Array[],
    memory: SlabArena | undefined,
  ): Promise<(Uint8Array | undefined)[]> {
    if (bucket === buckets.keyValue) return this.#blocks.getMany(keys, memory);
    const stored = keys.map((key) => engineKey(bucket, key));
    const values = await this.#engine.getMany(stored);
    return values.map((sealed, index) =>
      sealed === undefined ? undefined : unsealValue(stored[index]!, sealed),
    );
  }

  async #startWhenIdle(applied: AppliedSource): Promise<void> {
    while (this.#inFlight !== undefined) await waitIgnoringErrors(this.#inFlight);
    this.#nextCheckpoint = undefined;
    await this.#start(applied);
  }

  /**
   * The caller must check that no checkpoint is in flight, and must not await between that check and this call, or
   * another waiter could start one first.
   */
  #start(applied: AppliedSource, onDurable?: () => void): Promise<void> {
    if (this.#failure !== undefined) return Promise.reject(this.#failure);
    assert(this.#inFlight === undefined, "two checkpoints at once");
    const frozen = this.#current;
    const state = applied();
    const trailerBatch = new ListBatch();
    const stored = { checkpoint: this.#addToRing(trailerBatch), applied: state };
    addSealed(trailerBatch, buckets.backend, appliedKey, encodeApplied(stored));
    this.#frozen = frozen;
    this.#current = new PendingChanges(this.#slabs);
    const writing = this.#write(
      frozen,
      { stored, trailerBatch, lastBlock: this.#blocks.last },
      onDurable,
    ).finally(() => {
      this.#inFlight = undefined;
    });
    this.#inFlight = writing;
    return writing;
  }

  async #write(
    frozen: PendingChanges,
    { stored, trailerBatch, lastBlock }: CheckpointTrailer,
    onDurable: (() => void) | undefined,
  ): Promise<void> {
    const arena = new SlabArena(this.#slabs);
    try {
      const { blocks, others } = frozen.batches();
      const { deletedRecords, emptiedBlocks } = frozen;
      const deletes = await this.#blocks.buildDeleteBatch(deletedRecords, emptiedBlocks, arena);
      const parts = [blocks, ...others, deletes, trailerBatch];
      await this.#engine.write(new ConcatBatch(parts, blocks.size));
      await this.#blocks.markDurable(lastBlock);
    } catch (error) {
      throw this.#poison(toError(error));
    }
    this.#frozen = undefined;
    this.#writtenBytes += frozen.bytes;
    this.#appendedBytes += frozen.appendedBytes;
    frozen.release();
    arena.release();
    this.#stored = stored;
    onDurable?.();
    for (const callback of this.#durableCallbacks) {
      callback(stored.applied);
    }
  }

  /** Assigns the next batch its number, so that a missing batch is detected on open. */
  #addToRing(batch: ListBatch): number {
    const number = ++this.#lastBatchNumber;
    addSealed(batch, buckets.backend, ringKey(number), encodeUint64(number));
    return number;
  }

  #poison(error: Error): Error {
    if (this.#failure === undefined) {
      this.#failure = new BackendError(`storage failed: ${error.message}`, { cause: error });
      for (const callback of this.#fatalCallbacks) {
        callback(this.#failure);
      }
    }
    return this.#failure;
  }
}

/** Waits for a checkpoint and ignores its errors, which go to the callers that requested it. */
function waitIgnoringErrors(writing: Promise<void>): Promise<void> {
  return writing.catch(() => undefined);
}

function addSealed(batch: ListBatch, bucket: number, key: Uint8Array, value: Uint8Array): void {
  const stored = engineKey(bucket, key);
  batch.put(stored, sealValue(stored, value));
}
