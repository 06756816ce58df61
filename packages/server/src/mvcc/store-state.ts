import { BinaryWriter, KeyValue } from "@kvorum/proto";
import type { Log } from "../env/env.ts";
import type { SlabArena } from "../lib/slab-arena.ts";
import type { SlabPool } from "../lib/slab-pool.ts";
import type { Backend } from "../storage/backend.ts";
import { buckets } from "../storage/buckets.ts";
import { CorruptRecords } from "./records/corrupt-records.ts";
import { TreeIndex } from "./index/tree-index.ts";
import { createRecordSlabPool } from "./records/record-buffer.ts";
import { ReadPins } from "./range/read-pins.ts";
import { RecordCache } from "./records/record-cache.ts";
import { RepeatedReads } from "./range/repeated-reads.ts";
import { encodeRevision } from "./revision.ts";

export interface CacheLimits {
  /** Size limit of the record cache. */
  readonly cacheBytesMax: number;
  /** The cache may grow to this size for repeated large reads. */
  readonly grownCacheBytesMax: number;
}

/**
 * All state that installing a snapshot replaces atomically. An in-flight read continues with the state it started with.
 */
export class StoreState {
  readonly backend: Backend;
  readonly index: TreeIndex = new TreeIndex();
  readonly cache: RecordCache;
  readonly repeatedReads: RepeatedReads;
  readonly pins: ReadPins = new ReadPins();
  readonly slabs: SlabPool = createRecordSlabPool();
  readonly corruptRecords: CorruptRecords;
  /** Revision of the last completed write; 1 in an empty store. */
  currentRevision = 1;
  /** Reads below this revision are rejected; −1 before the first compaction. */
  compactRevision = -1;
  /** Number of live keys. */
  keysTotal = 0;

  readonly #recordWriter = new BinaryWriter();

  constructor(backend: Backend, { cacheBytesMax, grownCacheBytesMax }: CacheLimits, log?: Log) {
    this.backend = backend;
    this.corruptRecords = new CorruptRecords(log);
    this.cache = new RecordCache(cacheBytesMax, grownCacheBytesMax);
    this.repeatedReads = new RepeatedReads(this.index, this.cache);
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
