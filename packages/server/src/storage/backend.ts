/** The contract of the write-behind store under the applied state machine. */
import type { EntrySlice } from "../lib/entry-slice.ts";
import type { SlabArena } from "../lib/slab-arena.ts";
import type { Bucket } from "./buckets.ts";
import type { EngineEntry, KeyBounds } from "./engine.ts";

/** The position in the replicated log that a checkpoint represents. */
export interface AppliedState {
  readonly index: number;
  readonly term: number;
  /** The membership at `index`, encoded by its owner. */
  readonly confState: Uint8Array;
}

/** Returns the applied state; called in the same turn in which pending changes are frozen. */
export type AppliedSource = () => AppliedState;

export interface BucketIterator {
  /** The next entries (keys without the bucket byte), at most `maxItems`; empty at the end. */
  next(maxItems: number): Promise<readonly EngineEntry[]>;
  close(): Promise<void>;
}

/** The records of bucket `keyValue`, in order. */
export interface RecordWalk {
  /**
   * Reads the next records, about a millisecond of work, when `take` has returned all earlier ones; false at
   * the end.
   */
  read(): Promise<boolean>;
  /**
   * The next record that was read. Damaged ones are left out; bucket key-meta tells which records must exist.
   */
  take(): EntrySlice | undefined;
  /** True if damaged records were left out so far. */
  readonly hasDamaged: boolean;
  close(): Promise<void>;
}

/** A key range within one bucket. */
export interface BucketSpan extends KeyBounds {
  readonly bucket: Bucket;
}

export interface BucketRange extends KeyBounds {
  readonly reverse?: boolean;
  readonly keysOnly?: boolean;
  /** A value that does not match its checksum is returned as an empty one. Not allowed for `keyValue`. */
  readonly damagedAsEmpty?: boolean;
}

/** A durable state of the whole store, unaffected by later writes. The caller must close it. */
export interface FrozenView {
  readonly applied: AppliedState;
  get(bucket: Bucket, key: Uint8Array): Uint8Array | undefined;
  /** Walks a bucket; bucket `keyValue` only from its first record to an optional upper bound. */
  iterate(bucket: Bucket, range?: BucketRange): BucketIterator;
  /** Walks bucket `keyValue`. With a bound, some records beyond it may follow. */
  records(below?: Uint8Array): RecordWalk;
  close(): Promise<void>;
}

/**
 * Owners keep their state in memory and note every change here synchronously while applying. The member calls
 * `checkpoint` regularly, and only that makes changes durable. After a crash the store is exactly at its last
 * durable checkpoint, and the log above it is applied again.
 *
 * Keys and values passed in must not change afterwards. A stored value that fails its checksum throws
 * `CorruptionError`. Bucket `keyValue` is different: a damaged record reads as missing and affects no other,
 * because its owner knows that it must exist, and whose it is.
 */
export interface Backend {
  /** Notes a change; a later one on the same key replaces it. */
  put(bucket: Bucket, key: Uint8Array, value: Uint8Array): void;
  delete(bucket: Bucket, key: Uint8Array): void;
  /**
   * Adds a record to bucket `keyValue`, which takes records in no other way. Its key must be above all keys
   * that the bucket has ever held. Records lie together in blocks, which only `delete` changes. Copies key and
   * value.
   */
  append(key: Uint8Array, value: Uint8Array): void;
  /**
   * Adds one of many small entries with rising keys. Consecutive entries are joined into one value of some
   * kilobytes under the key of the first, and nothing marks where one ends. Copies `entry`, and never changes a
   * value that a checkpoint holds.
   */
  pack(bucket: Bucket, key: Uint8Array, entry: Uint8Array): void;

  /** Reads your own writes. Synchronous: a few microseconds when it must ask the engine. */
  get(bucket: Bucket, key: Uint8Array): Uint8Array | undefined;
  /**
   * Like `get`, for many keys at once off the event loop, with the state at the time of the call. The values are
   * views of larger memory: copy those that you keep. With `memory` long reads of bucket `keyValue` cost less,
   * and no value may be used after its release.
   */
  getMany(
    bucket: Bucket,
    keys: readonly Uint8Array[],
    memory?: SlabArena,
  ): Promise<(Uint8Array | undefined)[]>;
  /** Walks a bucket as of now. Allowed only while nothing is pending or being written: at load. */
  iterate(bucket: Bucket, range?: BucketRange): BucketIterator;

  /**
   * Approximate bytes noted and not yet durable, including those being written. A deleted record counts with
   * its whole block, because a checkpoint reads and rewrites the block.
   */
  readonly pendingBytes: number;
  /** The part of `pendingBytes` that `append` and `pack` have added. */
  readonly pendingAppendedBytes: number;
  /** Approximate bytes that checkpoints have written since the backend was opened. */
  readonly writtenBytes: number;
  /** The part of `writtenBytes` that `append` and `pack` have added, exactly as it is stored. */
  readonly appendedBytes: number;
  /** Whether a checkpoint is being written. */
  readonly checkpointing: boolean;
  /**
   * Writes all pending changes, with the applied state, as one atomic durable batch. If a checkpoint is being
   * written, waits for it and then writes the changes pending at that time; all callers that wait share one
   * checkpoint. Rejects if the backend has failed or fails now.
   */
  checkpoint(applied: AppliedSource): Promise<void>;
  /** Writes a checkpoint, and returns a view of exactly that checkpoint. */
  frozenView(applied: AppliedSource): Promise<FrozenView>;
  /** Called after each checkpoint is durable: log entries up to `applied.index` are no longer needed. */
  onDurable(callback: (applied: AppliedState) => void): void;
  /** Called once, at the first failed engine write. The process must end; nothing will be written. */
  onFatal(callback: (error: Error) => void): void;

  /** The applied state of the last durable checkpoint; `undefined` in a new store. */
  loadApplied(): AppliedState | undefined;
  /** Number of the last durable checkpoint, 0 in a new store. It identifies the store's content. */
  readonly checkpointNumber: number;
  /** Reclaims disk space of deleted data, in one span or everywhere. */
  defragment(span?: BucketSpan): Promise<void>;
  sizeBytes(): Promise<number>;
  /** Approximate bytes of a span on disk as of the last `flush`, garbage included. */
  spanBytes(span: BucketSpan): Promise<number>;
  /** See `Engine` for these six. */
  snapshotsClosed(): Promise<void>;
  expunge(): Promise<void>;
  obsoleteFiles(): Promise<string[]>;
  flush(): Promise<void>;
  readonly needsReopen: boolean;
  reopen(): Promise<void>;
  /** Waits for a running checkpoint, drops what is pending, closes the engine. */
  close(): Promise<void>;
}
