import { BinaryWriter, KeyValue } from "@kvorum/proto";
import type { Log } from "../../base/env/env.ts";
import type { SlabArena } from "../../base/lib/slab-arena.ts";
import type { SlabPool } from "../../base/lib/slab-pool.ts";
import type { Backend } from "../storage/backend.ts";
import { buckets } from "../storage/buckets.ts";
import { TreeIndex } from "./index/tree-index.ts";
import { CorruptRecords } from "./records/corrupt-records.ts";
import { PageSummaries } from "./records/page-summaries.ts";
import { createRecordSlabPool } from "./records/record-buffer.ts";
import { RecordCache } from "./records/record-cache.ts";
import { encodeRevision } from "./revision.ts";

/** The default size limit of the record cache. */
export const CACHE_BYTES_MAX: number = 24 * 1024 * 1024;

/** Fits a record of the default maximum request size. The kernel backs only the part that is used. */
const RECORD_BUFFER_BYTES = 2 * 1024 * 1024;

/** A reader that may wait for a client, and so must not pin a revision meanwhile. See `CompactionGrace`. */
export interface LaggingReader {
  /** Reports whether it can still read, and has yet to read, a version that a compaction to `revision` removes. */
  needsHistoryBelow(revision: number): boolean;
}

/**
 * All state that installing a snapshot replaces atomically. An in-flight read continues with the state it started with.
 */
export class StoreState {
  readonly backend: Backend;
  readonly index: TreeIndex = new TreeIndex();
  readonly cache: RecordCache;
  readonly pins: ReadPins = new ReadPins();
  readonly slabs: SlabPool = createRecordSlabPool();
  readonly corruptRecords: CorruptRecords;
  /** A repair of the pages replaces this object, so a reader must get it before it takes its view. */
  pages: PageSummaries = new PageSummaries();
  /** Limits the checksums in `pages`. Above it, each compaction reads all records for its hash. */
  checksumBytesMax: number = Infinity;
  /** Revision of the last completed write; 1 in an empty store. */
  currentRevision = 1;
  /** Reads below this revision are rejected; −1 before the first compaction. */
  compactRevision = -1;
  /**
   * The last compaction that has finished since this state was loaded, or 0. The index and the backend then hold the
   * same versions, and no key that was last written before it has any to drop.
   */
  lastRemoval = 0;
  /** Number of live keys. */
  keysTotal = 0;
  /** An earlier compact revision whose history is still kept for `laggingReaders`. Only `CompactionGrace` sets it. */
  graceRevision: number | undefined = undefined;
  readonly laggingReaders: Set<LaggingReader> = new Set();

  readonly #recordWriter = new BinaryWriter(RECORD_BUFFER_BYTES);

  constructor(backend: Backend, cacheBytesMax: number, log?: Log) {
    this.backend = backend;
    this.corruptRecords = new CorruptRecords(log);
    this.cache = new RecordCache(cacheBytesMax);
  }

  /** A lagging reader that was admitted before the last compactions can still read from this revision on. */
  get retainedRevision(): number {
    return this.graceRevision ?? this.compactRevision;
  }

  /** Encodes a record in wire format. The result is valid until the next call. */
  encodeRecord(version: KeyValue): Uint8Array {
    this.#recordWriter.reset();
    KeyValue.write(version, this.#recordWriter);
    return this.#recordWriter.view();
  }

  /** Reads the stored `mvccpb.KeyValue` of an uncompacted put. Throws `CorruptRecordError`. */
  readRecord(key: string, main: number, sub: number): Uint8Array {
    const record = this.backend.get(buckets.keyValue, encodeRevision(main, sub));
    if (record === undefined) throw this.corruptRecords.report({ key, main, sub });
    this.cache.onMiss(record);
    return record;
  }

  /**
   * Reads many records off the event loop. A corrupt record is returned as undefined, and the caller reports
   * it with its key. The records may be allocated in `memory`.
   */
  readRecords(
    mains: readonly number[],
    subs: readonly number[],
    memory?: SlabArena,
  ): Promise<(Uint8Array | undefined)[]> {
    const keys = mains.map((main, i) => encodeRevision(main, subs[i]!));
    return this.backend.getMany(buckets.keyValue, keys, memory);
  }
}

/** Reading or copying this many bytes takes about as long as visiting a key. */
const BYTES_PER_KEY = 512;

/** Operation counters since startup. The fields are mutable because they are updated often. */
export class StoreCounts {
  puts = 0;
  /** Total bytes of all keys and values written. */
  putBytes = 0;
  /** Delete operations, regardless of how many keys each one deleted. */
  deletes = 0;
  ranges = 0;
  /** Transactions sent by clients. */
  txns = 0;
  /** The work of applying writes, in keys visited. Bytes count in proportion to their cost. */
  applyWork = 0;

  count(keys: number, bytes = 0): void {
    this.applyWork += keys + bytes / BYTES_PER_KEY;
  }
}

/**
 * Tracks the revisions that in-flight reads need. A compaction to revision N removes nothing while a pin is
 * below N. Later reads are at or above N, so it only waits for reads that were already running.
 */
class ReadPins {
  readonly #counts = new Map<number, number>();
  #waiters: { readonly minRevision: number; readonly done: PromiseWithResolvers<void> }[] = [];

  /** True while a compaction waits for a pin. */
  get blocksCompaction(): boolean {
    return this.#waiters.length > 0;
  }

  get size(): number {
    return this.#counts.size;
  }

  has(revision: number): boolean {
    return this.#counts.has(revision);
  }

  pin(revision: number): void {
    this.#counts.set(revision, (this.#counts.get(revision) ?? 0) + 1);
  }

  unpin(revision: number): void {
    const count = this.#counts.get(revision) ?? 0;
    if (count > 1) {
      this.#counts.set(revision, count - 1);
      return;
    }
    this.#counts.delete(revision);
    this.#waiters = this.#waiters.filter(({ minRevision, done }) => {
      const isPinned = this.#isPinnedBelow(minRevision);
      if (!isPinned) done.resolve();
      return isPinned;
    });
  }

  /** Pins `revision` until `read` has finished. */
  async hold<T>(revision: number, read: () => T | PromiseLike<T>): Promise<T> {
    this.pin(revision);
    try {
      return await read();
    } finally {
      this.unpin(revision);
    }
  }

  async waitForUnpinnedBelow(revision: number): Promise<void> {
    if (this.#isPinnedBelow(revision)) {
      const done = Promise.withResolvers<void>();
      this.#waiters.push({ minRevision: revision, done });
      await done.promise;
    }
  }

  #isPinnedBelow(revision: number): boolean {
    for (const pinned of this.#counts.keys()) {
      if (pinned < revision) return true;
    }
    return false;
  }
}
