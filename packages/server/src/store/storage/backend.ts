/** The interface of the write-behind store that persists the state machine. */
import type { FileDamage } from "../../base/env/file-damage.ts";
import type { EntrySlice } from "../../base/lib/entry-slice.ts";
import type { SlabArena } from "../../base/lib/slab-arena.ts";
import type { Bucket } from "./buckets.ts";
import type { EngineIterator, FileExtent, KeyBounds } from "./engine.ts";
import type { ScanMemory } from "./scan-memory.ts";

/** The position in the replicated log that a checkpoint represents. */
export interface AppliedState {
  readonly index: number;
  readonly term: number;
  /** The membership at `index`. The encoding is opaque to the backend. */
  readonly confState: Uint8Array;
}

/** Returns the applied state. It is called synchronously when the pending changes are frozen. */
export type AppliedSource = () => AppliedState;

/** Its keys are stripped of the bucket byte. */
export type BucketIterator = EngineIterator;

/** Scans the records of the `keyValue` bucket in order. */
export interface RecordScanner {
  /**
   * Buffers the next records, which takes about a millisecond. Call it only after `take` has returned all buffered
   * records. Resolves to false at the end.
   */
  read(): Promise<boolean>;
  /**
   * Returns the next buffered record. Corrupt records are skipped; the caller can use the `keyMeta` bucket to tell
   * which are missing.
   */
  take(): EntrySlice | undefined;
  /** True if any corrupt record has been skipped. */
  readonly hasCorrupt: boolean;
  close(): Promise<void>;
}

/** A key range within one bucket. */
export interface BucketSpan extends KeyBounds {
  readonly bucket: Bucket;
}

export interface BucketRange extends KeyBounds {
  readonly reverse?: boolean;
  readonly keysOnly?: boolean;
  /** Returns an empty value on a checksum mismatch instead of throwing. Not allowed for `keyValue`. */
  readonly corruptAsEmpty?: boolean;
}

export interface PackedRead {
  readonly pages: readonly Uint8Array[];
  /** False if the last page is known to be among them. */
  readonly hasMore: boolean;
}

/** A durable snapshot of the whole store, unaffected by later writes. The caller must close it. */
export interface FrozenView {
  readonly applied: AppliedState;
  get(bucket: Bucket, key: Uint8Array): Uint8Array | undefined;
  /** Iterates over a bucket. For `keyValue`, only an upper bound is supported. */
  iterate(bucket: Bucket, range?: BucketRange): BucketIterator;
  /** Scans the blocks of the `keyValue` bucket whose keys are in `blocks`. The last one may extend beyond the bound. */
  scanRecords(blocks?: KeyBounds, memory?: ScanMemory): RecordScanner;
  close(): Promise<void>;
}

/**
 * Bucket owners keep their state in memory and record every change here synchronously during apply. Changes
 * become durable only through `checkpoint`, which the member calls periodically. After a crash the store is
 * exactly at its last durable checkpoint, and later log entries are replayed.
 *
 * Keys and values must not be modified after they are passed in. Reading a value that fails its checksum
 * throws `CorruptionError`. The `keyValue` bucket is the exception: a corrupt record reads as missing and
 * affects no others, because the owner knows that it must exist and which key it belongs to.
 */
export interface Backend {
  /** Buffers a write. A later write to the same key replaces it. */
  put(bucket: Bucket, key: Uint8Array, value: Uint8Array): void;
  delete(bucket: Bucket, key: Uint8Array): void;
  /**
   * Deletes the `keyValue` records from `first` up to and including `last`, all of which must be durable. The length of
   * the last one's value, if given, can spare a read of its block.
   */
  deleteRecords(first: Uint8Array, last: Uint8Array, lastBytes?: number): void;
  /**
   * Appends a record to the `keyValue` bucket, which is the only way to add one. The key must be greater than
   * every key that the bucket has ever held. Records are packed into blocks, which only deletes modify.
   * Copies the key and value.
   */
  append(key: Uint8Array, value: Uint8Array): void;
  /**
   * Appends one of many small entries with increasing keys. Consecutive entries are concatenated, without
   * delimiters, into one value of a few kilobytes under the first entry's key. Copies `entry`, and never
   * modifies a checkpointed value.
   */
  pack(bucket: Bucket, key: Uint8Array, entry: Uint8Array): void;

  /** Reads a value, including pending writes. Synchronous; an engine read takes a few microseconds. */
  get(bucket: Bucket, key: Uint8Array): Uint8Array | undefined;
  /**
   * Like `get`, but reads many keys off the event loop, as of the time of the call. The values are views into
   * larger buffers, so copy any that you retain. Passing `memory` makes large `keyValue` reads cheaper; the
   * values are then valid only until it is released.
   */
  getMany(
    bucket: Bucket,
    keys: readonly Uint8Array[],
    memory?: SlabArena,
  ): Promise<(Uint8Array | undefined)[]>;
  /**
   * Reads about `bytesMax` of the values that `pack` has made, from the one that can hold the entry `from`. It includes
   * pending entries, so it needs no checkpoint, but ignores pending calls of `put` and `delete`.
   */
  readPacked(bucket: Bucket, from: Uint8Array, bytesMax: number): Promise<PackedRead>;
  /** Estimates the size of a `keyValue` record without reading it. A small one may count as 0. */
  estimateRecordBytes(key: Uint8Array): number;
  /** Returns the lower bound from which `scanRecords` includes a record. */
  findRecordBlock(key: Uint8Array): Uint8Array;
  /** The number of blocks of `keyValue` records, whose keys are in memory. */
  readonly recordBlocks: number;
  /** Locates the block of a durable `keyValue` record, if that block is in a blob file and has no other record. */
  locateRecord(key: Uint8Array): FileExtent | undefined;
  /**
   * Iterates over a bucket's current contents. Allowed only while no writes are pending or in flight, as
   * during loading.
   */
  iterate(bucket: Bucket, range?: BucketRange): BucketIterator;

  /**
   * Approximate bytes that are not durable yet, including those being written. A deleted record counts as its
   * whole block, because a checkpoint reads and rewrites that block.
   */
  readonly pendingBytes: number;
  /** The part of `pendingBytes` that comes from `append` and `pack`. */
  readonly pendingAppendedBytes: number;
  /** Approximate bytes that checkpoints have written since the backend was opened. */
  readonly writtenBytes: number;
  /** The part of `writtenBytes` that comes from `append` and `pack`, in exact stored bytes. */
  readonly appendedBytes: number;
  readonly isCheckpointing: boolean;
  /**
   * Durably writes all pending changes and the applied state as one atomic batch. If a checkpoint is in
   * progress, waits for it and then writes whatever is pending, in one checkpoint shared by all waiting
   * callers. Rejects if the write fails or the backend has already failed.
   */
  checkpoint(applied: AppliedSource): Promise<void>;
  /** Writes a checkpoint, and returns a view of exactly that checkpoint. */
  frozenView(applied: AppliedSource): Promise<FrozenView>;
  /** Returns a view of the current state without writing. It copies the pending changes, and cannot iterate in reverse. */
  pendingView(applied: AppliedSource): FrozenView;
  /** Returns a view of the last checkpoint without writing, or undefined if there are later changes. */
  idleView(): FrozenView | undefined;
  /** Registers a callback for each durable checkpoint. Log entries up to `applied.index` are then obsolete. */
  onDurable(callback: (applied: AppliedState) => void): void;
  /** Registers a callback for the first failed engine write. No further writes happen, and the process must exit. */
  onFatal(callback: (error: Error) => void): void;

  /** The applied state of the last durable checkpoint; `undefined` in a new store. */
  loadApplied(): AppliedState | undefined;
  /** Number of the last durable checkpoint, 0 in a new store. It identifies the store's content. */
  readonly checkpointNumber: number;
  /** Reclaims the disk space of deleted data, in one span or in the whole store. */
  defragment(span?: BucketSpan): Promise<void>;
  sizeBytes(): Promise<number>;
  /** Approximate on-disk size of a span as of the last `flush`, including garbage. */
  spanBytes(span: BucketSpan): Promise<number>;
  /** Adds to the result of `findDamage` if `error`, which another handle of the engine threw, is about corruption. */
  noteError(error: unknown): void;
  /** This member and the next seven are documented in `Engine`. */
  findDamage(): Promise<FileDamage[]>;
  rewriteBlobFile(garbageRatioMin: number): Promise<boolean>;
  snapshotsClosed(): Promise<void>;
  expunge(): Promise<void>;
  obsoleteFiles(): Promise<string[]>;
  flush(): Promise<void>;
  readonly needsReopen: boolean;
  reopen(): Promise<void>;
  /** Waits for a running checkpoint, discards pending changes and closes the engine. */
  close(): Promise<void>;
}

/** Reads a record that is stored as JSON. Returns undefined if there is none. */
export function readJson(from: Pick<Backend, "get">, bucket: Bucket, key: Uint8Array): unknown {
  const stored = from.get(bucket, key);
  return stored && JSON.parse(Buffer.from(stored).toString());
}
