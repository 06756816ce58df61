/**
 * Reads the records of many versions for writing in key order. The store packs records into blocks in
 * revision order, so reading them in key order would fetch a block for almost every record. Instead, records
 * are read in parts that fit in memory, and each part is read in revision order.
 */
import type { MaybeYield } from "../../../base/lib/key-order.ts";
import { SlabArena } from "../../../base/lib/slab-arena.ts";
import type { SlabPool } from "../../../base/lib/slab-pool.ts";
import { RecordBuffer, createRecordSlabPool } from "../../mvcc/records/record-buffer.ts";
import { sortAllPositions, sortByRevision } from "../../mvcc/range/sort-by-revision.ts";
import type { StoreState } from "../../mvcc/store-state.ts";

/** Maximum record bytes per part. */
const PART_BYTES = 32 * 1024 * 1024;
/** Each part reads the blocks of small records again, so those get at least this much, and few parts. */
const SMALL_RECORDS_PART_BYTES_MIN = 16 * 1024 * 1024;
const SMALL_RECORDS_PARTS = 4;
/** Records of this size hardly share blocks, so a larger part would only take more memory. */
const LARGE_RECORD_BYTES = 2048;
const LARGE_RECORDS_PART_BYTES = 2 * 1024 * 1024;
/** Number of versions in the first part. Later parts are sized from the observed record sizes. */
const FIRST_PART_VERSIONS = 256;
/** Parts target this fraction of the limit, because record sizes vary. */
const TARGET_FILL = 0.8;
/** Maximum factor by which the version count grows from one part to the next. */
const GROWTH_MAX = 1024;
/** Initial and maximum number of records per read. */
const FIRST_BATCH = 16;
const BATCH_MAX = 128;
/** The batch size is halved when a batch exceeds this many bytes. */
const BATCH_BYTES = 512 * 1024;
/** The number of record slots to initialize between yields, which takes a fraction of a millisecond. */
const YIELD_INTERVAL = 4096;

/** An indexed list of versions. */
export interface VersionList {
  readonly length: number;
  mainAt(index: number): number;
  subAt(index: number): number;
  needsRecord(index: number): boolean;
}

export interface RecordPartsOptions {
  readonly pause: MaybeYield;
  readonly partBytes?: number;
  /** All parts reuse this memory, because fresh allocations trigger more garbage collection. */
  readonly slabs?: SlabPool;
}

type RecordSource = Pick<StoreState, "readRecords">;

/** Yields all records in parts. Each part is valid until the next one is requested. */
export async function* recordParts(
  source: RecordSource,
  versions: VersionList,
  { pause, partBytes = PART_BYTES, slabs = createRecordSlabPool() }: RecordPartsOptions,
): AsyncGenerator<RecordPart, void, void> {
  let length = FIRST_PART_VERSIONS;
  for (let start = 0; start < versions.length;) {
    using part = new RecordPart(start, Math.min(start + length, versions.length), slabs);
    length = part.end - start;
    if (await part.read(source, versions, partBytes, pause)) {
      yield part;
      start = part.end;
      const recordBytes = part.bytes / length;
      const wanted = wantedPartBytes(recordBytes, versions.length);
      const planned = Math.min(wanted, partBytes * TARGET_FILL) / recordBytes;
      length = Math.ceil(Math.min(planned, length * GROWTH_MAX));
    } else {
      length = Math.ceil(length / 2);
    }
  }
}

function wantedPartBytes(recordBytes: number, count: number): number {
  if (recordBytes >= LARGE_RECORD_BYTES) return LARGE_RECORDS_PART_BYTES;
  return Math.max(SMALL_RECORDS_PART_BYTES_MIN, (recordBytes * count) / SMALL_RECORDS_PARTS);
}

/** The records of the versions in [start, end). */
export class RecordPart {
  readonly start: number;
  readonly end: number;
  /** Total size of the records; at least 1. */
  bytes = 1;
  readonly #records: RecordBuffer;
  /** Holds the blocks that records are copied from. */
  readonly #memory: SlabArena;

  constructor(start: number, end: number, slabs: SlabPool) {
    this.start = start;
    this.end = end;
    this.#records = new RecordBuffer(slabs);
    this.#memory = new SlabArena(slabs);
  }

  /** Returns undefined if the record is not needed, or corrupt. */
  recordAt(index: number): Uint8Array | undefined {
    const pos = index - this.start;
    return this.#records.lengthAt(pos) > 0 ? this.#records.at(pos) : undefined;
  }

  /** Reads the records. Resolves to false if they exceed `bytesMax`. */
  async read(
    source: RecordSource,
    versions: VersionList,
    bytesMax: number,
    pause: MaybeYield,
  ): Promise<boolean> {
    const { start } = this;
    const length = this.end - start;
    const bySub = await sortAllPositions(length, (pos) => versions.subAt(start + pos), pause);
    const order = await sortByRevision(bySub, (pos) => versions.mainAt(start + pos), pause);
    for (let pos = 0; pos < length; pos++) {
      this.#records.push(undefined);
      if (pos % YIELD_INTERVAL === 0) await pause();
    }
    let batch = FIRST_BATCH;
    for (let pos = 0; pos < length;) {
      const bytes = await this.#readBatch(source, versions, order.subarray(pos, pos + batch));
      this.bytes += bytes;
      if (this.bytes > bytesMax && length > 1) return false;
      pos += batch;
      batch = bytes > BATCH_BYTES ? Math.ceil(batch / 2) : Math.min(batch * 2, BATCH_MAX);
      await pause();
    }
    return true;
  }

  [Symbol.dispose](): void {
    this.#records.release();
  }

  /** Resolves to the number of record bytes read. */
  async #readBatch(
    source: RecordSource,
    versions: VersionList,
    positions: Uint32Array,
  ): Promise<number> {
    const [puts, mains, subs]: [number[], number[], number[]] = [[], [], []];
    for (const pos of positions) {
      if (!versions.needsRecord(this.start + pos)) continue;
      puts.push(pos);
      mains.push(versions.mainAt(this.start + pos));
      subs.push(versions.subAt(this.start + pos));
    }
    const records = await source.readRecords(mains, subs, this.#memory);
    let bytes = 0;
    for (let i = 0; i < puts.length; i++) {
      const record = records[i];
      if (record === undefined) continue;
      this.#records.set(puts[i]!, record);
      bytes += record.length;
    }
    this.#memory.release();
    return bytes;
  }
}
