/**
 * The storage engine interface: an ordered map of byte strings with atomic durable batches and snapshots. It is small
 * enough for LevelDB, RocksDB or an in-memory map to implement. Every implementation must pass `engine-conformance.ts`.
 *
 * Keys are compared as unsigned bytes and are never empty. The engine has no notion of buckets or checksums (see
 * `backend.ts` and `checked-value.ts`).
 */

import type { Clock, Log } from "../../base/env/env.ts";
import type { FileDamage } from "../../base/env/file-damage.ts";
import type { FileSystem } from "../../base/env/file-system.ts";
import type { SlabArena } from "../../base/lib/slab-arena.ts";
import type { ScanMemory } from "./scan-memory.ts";

/** A half-open key range. A missing bound means unbounded. */
export interface KeyBounds {
  readonly gte?: Uint8Array | undefined;
  readonly lt?: Uint8Array | undefined;
}

export interface IterateOptions extends KeyBounds {
  readonly reverse?: boolean;
  /** Skips reading values and returns empty ones. */
  readonly keysOnly?: boolean;
  /** Skips reading keys and returns empty ones. */
  readonly valuesOnly?: boolean;
  /** The engine may return values as views into this memory. */
  readonly memory?: ScanMemory | undefined;
  /** The snapshot to read. Defaults to the state at the time of the call. */
  readonly snapshot?: EngineSnapshot;
}

/** A point-in-time view. It pins old data until it is closed. */
export interface EngineSnapshot {
  /** Idempotent. Iterators on the snapshot must be closed first. */
  close(): Promise<void>;
}

export type EngineEntry = readonly [key: Uint8Array, value: Uint8Array];

export interface EngineIterator {
  /**
   * Returns up to `maxItems` entries in order, or fewer if the engine's read-ahead buffer fills up. An empty
   * array means the end. Calls must not overlap.
   */
  next(maxItems: number): Promise<readonly EngineEntry[]>;
  /** Idempotent. */
  close(): Promise<void>;
}

/** An ordered list of writes that are applied atomically. The last write to a key wins. */
export interface EngineBatch {
  readonly size: number;
  /**
   * Permits blob files for this many leading writes. They must put record blocks under increasing keys that the engine
   * has never held, except from a failed attempt to write this batch, and that the rest of the batch does not write.
   */
  readonly appendedCount?: number;
  keyAt(index: number): Uint8Array;
  /** Returns undefined for a delete. */
  valueAt(index: number): Uint8Array | undefined;
}

/** A batch that is built one write at a time. */
export class ListBatch implements EngineBatch {
  readonly #keys: Uint8Array[] = [];
  readonly #values: (Uint8Array | undefined)[] = [];

  get size(): number {
    return this.#keys.length;
  }

  put(key: Uint8Array, value: Uint8Array): void {
    this.#keys.push(key);
    this.#values.push(value);
  }

  delete(key: Uint8Array): void {
    this.#keys.push(key);
    this.#values.push(undefined);
  }

  keyAt(index: number): Uint8Array {
    return this.#keys[index]!;
  }

  valueAt(index: number): Uint8Array | undefined {
    return this.#values[index];
  }
}

/** Concatenates batches. Access is fast when it is sequential. */
export class ConcatBatch implements EngineBatch {
  readonly size: number;
  readonly appendedCount: number;
  readonly #parts: readonly EngineBatch[];
  /** The most recently accessed part and its start index. */
  #part = 0;
  #start = 0;

  /** The parts must not grow afterward. */
  constructor(parts: readonly EngineBatch[], appendedCount = 0) {
    this.appendedCount = appendedCount;
    this.#parts = parts;
    this.size = parts.reduce((sum, part) => sum + part.size, 0);
  }

  keyAt(index: number): Uint8Array {
    const part = this.#seekPart(index);
    return part.keyAt(index - this.#start);
  }

  valueAt(index: number): Uint8Array | undefined {
    const part = this.#seekPart(index);
    return part.valueAt(index - this.#start);
  }

  #seekPart(index: number): EngineBatch {
    if (index < this.#start) {
      this.#part = 0;
      this.#start = 0;
    }
    while (index - this.#start >= this.#parts[this.#part]!.size) {
      this.#start += this.#parts[this.#part]!.size;
      this.#part += 1;
    }
    return this.#parts[this.#part]!;
  }
}

/**
 * An open engine. The caller owns returned buffers. A batch and its buffers must not change until the write
 * settles. A rejected `write` leaves the engine unusable. The disk then has either all or none of the batch,
 * and only reopening the engine reveals which (see `EngineError`).
 */
export interface Engine {
  /** Blocks the event loop for a few microseconds, or for one disk read if the page is not cached. */
  get(key: Uint8Array, snapshot?: EngineSnapshot): Uint8Array | undefined;
  /** Returns the values in the order of `keys`, all from one consistent state. */
  getMany(
    keys: readonly Uint8Array[],
    snapshot?: EngineSnapshot,
  ): Promise<(Uint8Array | undefined)[]>;
  /**
   * Like `get`, but only if the page cache is likely to hold the value. The value may be stale and is a view into
   * `memory`. An undefined result does not prove that the key is absent; the caller must fall back to `getMany`.
   */
  getWarm?(key: Uint8Array, memory: SlabArena): Uint8Array | undefined;
  /**
   * Like `getWarm`, for the record blocks in blob files that are stored under `keys`, which lack the bucket. The
   * blocks are never stale. The result ends early if most keys have no such block.
   */
  getWarmBlobs?(keys: readonly Uint8Array[], memory: SlabArena): (Uint8Array | undefined)[];
  /** Returns the location of a key's value if it is in a blob file. */
  locate?(key: Uint8Array): FileExtent | undefined;
  /** Writes one atomic batch, which is durable when the promise resolves. Calls are applied in order. */
  write(batch: EngineBatch): Promise<void>;
  /** Returns a snapshot that includes all completed writes. */
  snapshot(): EngineSnapshot;
  iterate(options?: IterateOptions): EngineIterator;
  /** Flushes buffered writes to tables, and removes files that only finished reads were using. */
  flush(): Promise<void>;
  /** Removes a range's deleted and overwritten data from disk, unless a snapshot pins it. Default: all keys. */
  compact(range?: KeyBounds): Promise<void>;
  /** Reclaims the blob file with the most garbage per live byte, above a minimum, or merges small ones. Resolves to false if it finds none. */
  rewriteBlobFile?(garbageRatioMin: number): Promise<boolean>;
  /** Resolves when all currently open snapshots have been closed. */
  snapshotsClosed?(): Promise<void>;
  /**
   * Like a full `compact`, but rejects unless every live file was rewritten. Older snapshots must be closed.
   * Replaced files remain while iterators use them; see `obsoleteFiles`.
   */
  expunge?(): Promise<void>;
  /**
   * Removes unused files. Returns the files that remain on disk but are not live, because they were replaced or are
   * still being written.
   */
  obsoleteFiles?(): Promise<string[]>;
  /** Returns the files that were lost while the engine was open, and the corruption that it has come across. */
  findDamage?(): Promise<FileDamage[]>;
  /** On-disk size of all entries, including garbage. */
  sizeBytes(): Promise<number>;
  /** Approximate on-disk size of a range's flushed entries, including garbage. */
  rangeBytes(range: KeyBounds): Promise<number>;
  /** True if the engine has accumulated a lot of metadata that only reopening discards. */
  readonly needsReopen?: boolean;
  /** Reopens the engine in another directory. Reads and open snapshots keep working, while writes wait. */
  reopen?(): Promise<void>;
  /** Idempotent. Waits for in-flight calls and closes anything left open. */
  close(): Promise<void>;
}

/** Opens the engine in a directory, creating both if needed. Throws `EngineError`. */
export type EngineOpener = (directory: string) => Promise<Engine>;

/**
 * Verifies the engine files in `from` and opens a clone of them in `into`, an existing empty directory. The files in
 * `from` are never modified. If the file system cannot clone cheaply, still verifies `from` and resolves to undefined.
 * Throws `CorruptionError`, or `EngineError` `engine/locked` if another process has `from` or a clone of it open.
 */
export type EngineCloneOpener = (from: string, into: string) => Promise<Engine | undefined>;

/** The process in which an engine runs. */
export interface EngineHost {
  readonly clock: Clock;
  /** Must see the same files as the engine. Used for directory syncs and sizes. */
  readonly fs: FileSystem;
  /** If unset, only the thread that opens a database may use it. */
  readonly sharing?: EngineSharing;
  /** Receives a warning when corruption is repaired. */
  readonly log?: Pick<Log, "warn">;
}

/** Lets other threads of this process open, by the same directory name, a database that this thread has open. */
export interface EngineSharing {
  /** Allows other threads to open the database. */
  onOpened(directory: string): void;
  /** Prevents other threads from opening the database, and resolves once they have closed their handles. */
  onClosing(directory: string): Promise<void>;
  /** True if another thread may have the database open. */
  isReadElsewhere(directory: string): boolean;
}

/** Opens directories with one kind of engine. */
export interface Engines {
  /** For operators only. No behavior may depend on it. */
  readonly name: string;
  readonly open: EngineOpener;
  readonly openClone: EngineCloneOpener;
  /**
   * Like `openClone`, but for an engine that this process has open in `from`. That engine must receive no writes
   * meanwhile. Rejects if its background compaction changes the files. The two engines have separate locks.
   */
  readonly openLiveClone: EngineCloneOpener;
  /** Writes the engine's files directly to an existing, empty directory. See `createBulkLoader`. */
  readonly createLoader?: (directory: string) => EngineBulkLoader;
  /** Returns the engines of the kind that an existing directory records. Throws if they may not be used. */
  readonly forDirectory?: (directory: string) => Promise<Engines>;
  /** Frees anything that a closed engine still holds in a directory, which the caller must then remove. */
  readonly discard?: (directory: string) => void;
}

/**
 * Bulk-loads the files of a new engine. This is much cheaper than writing to an open engine, which must
 * accept entries in any order and survive a crash at any time.
 */
export interface EngineBulkLoader {
  /**
   * Writes a batch that contains only puts. Keys with the same first byte must be strictly increasing. Calls
   * must not overlap. The batch may be modified once the call resolves.
   */
  write(batch: EngineBatch): Promise<void>;
  /** Makes all entries durable so that the engine can be opened. Until then the engine is empty. */
  finish(): Promise<void>;
  /** Waits for all writes to finish. Must always be called, even after an error. */
  close(): Promise<void>;
}

export type EngineErrorCode =
  /** Another process (or another opener in this one) holds the directory. */
  | "engine/locked"
  /** The engine detected corruption in its own files. */
  | "engine/corrupt"
  /** The engine was closed, or closed itself after a failed write. */
  | "engine/closed"
  /** Any other failure of the disk or the engine. */
  | "engine/io";

export class EngineError extends Error {
  readonly code: EngineErrorCode;

  constructor(code: EngineErrorCode, message: string, cause?: unknown) {
    super(message, { cause });
    this.name = "EngineError";
    this.code = code;
  }
}

/** Bytes that never change while their file exists, so that a hard link preserves them. */
export interface FileExtent {
  readonly directory: string;
  readonly name: string;
  readonly offset: number;
  readonly length: number;
}

/** The part of an engine that a view reads. */
export type EngineReader = Pick<Engine, "get" | "iterate" | "snapshot">;
