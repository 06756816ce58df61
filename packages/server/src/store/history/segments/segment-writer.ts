import { deflateRawSync } from "node:zlib";
import { KeyValue } from "@kvorum/proto";
import type { Deflate } from "../../../base/env/env.ts";
import { OVERWRITE, writevFully } from "../../../base/env/file-io.ts";
import type { File, FileSystem } from "../../../base/env/file-system.ts";
import { keyToBytes } from "../../../base/lib/bytes.ts";
import { crc32c } from "../../../base/lib/crc32c.ts";
import { SlabArena } from "../../../base/lib/slab-arena.ts";
import { SlabPool } from "../../../base/lib/slab-pool.ts";
import type { KeyVersion } from "../../mvcc/index/packed-revisions.ts";
import { encodePutMeta, encodeTombstoneMeta, type PutMeta } from "../../mvcc/records/key-meta.ts";
import { RecordHeader } from "../../mvcc/records/record-header.ts";
import { REVISION_BYTES } from "../../mvcc/revision.ts";
import { RECORD_OVERHEAD_BYTES } from "../../storage/blocks/record-block.ts";
import type { FileExtent } from "../../storage/engine.ts";
import type { RevisionMetaPage } from "../revision-meta/revision-meta-page.ts";
import { coalesceGaps, type Gap } from "./gaps.ts";
import {
  COMPRESSION_LEVEL,
  directoryParts,
  encodeFooter,
  type PartHandle,
  type RecordBlock,
  type RevisionMetaHandle,
  type SegmentDirectory,
  storeRaw,
  type VersionPage,
} from "./segment-format.ts";

const PAGE_BYTES = 16 * 1024;
/** A reader decompresses a whole block for one record. */
const BLOCK_BYTES = 64 * 1024;
/** Parts are queued, and then compressed and written in batches of this size. */
const WRITE_BYTES = 1024 * 1024;
/** The file is synced each time this many bytes have been written, because one large fsync would stall WAL writes. */
const SYNC_BYTES = 1024 * 1024;
/** More concurrent compressions would take the threads that the WAL needs. */
const COMPRESSIONS_MAX = 2;

/** All writers share this memory, because buffers that outlive a write cause full garbage collections. */
const slabs = new SlabPool(4 * BLOCK_BYTES, 24);

/** Thrown if the file would exceed its size limit. */
export class SegmentTooLargeError extends Error {
  override readonly name = "SegmentTooLargeError";
}

interface QueuedPart {
  readonly bytes: Uint8Array;
  readonly compressor: PartCompressor;
  /** The directory holds this handle already. It is filled in once the part is compressed. */
  readonly place: [offset: number, length: number, crc: number];
}

/** Writes a segment. Add versions in key and revision order, and call `maybeFlush` periodically. */
export class SegmentWriter {
  readonly #file: File;
  readonly #bytesMax: number;
  readonly #pages: VersionPage[] = [];
  readonly #blocks: RecordBlock[] = [];
  readonly #revisionMeta: RevisionMetaHandle[] = [];
  readonly #gaps: Gap[] = [];
  readonly #head = new RecordHeader();
  readonly #recordCompressor: PartCompressor;
  readonly #pageCompressor: PartCompressor;
  #key = "";
  #keyBytes = keyToBytes("");
  #page = new PartBuffer();
  #firstKey = "";
  #oldest = Infinity;
  #pageRecordsStart = 0;
  #block = new PartBuffer();
  #blockStart = 0;
  /** Total bytes of the records added so far. */
  #recordBytes = 0;
  readonly #queued: QueuedPart[] = [];
  readonly #queuedMemory = new SlabArena(slabs);
  #queuedBytes = 0;
  /** Compressed parts that have not been written yet. Stored ones are views of `#queuedMemory`. */
  #buffered: Uint8Array[] = [];
  #bufferedBytes = 0;
  #written = 0;
  #synced = 0;

  private constructor(file: File, bytesMax: number, deflate?: Deflate) {
    this.#recordCompressor = new PartCompressor(deflate);
    this.#pageCompressor = new PartCompressor(deflate);
    this.#file = file;
    this.#bytesMax = bytesMax;
  }

  static async create(
    fs: FileSystem,
    path: string,
    bytesMax: number,
    deflate?: Deflate,
  ): Promise<SegmentWriter> {
    return new SegmentWriter(await fs.open(path, OVERWRITE), bytesMax, deflate);
  }

  addPut(key: string, main: number, sub: number, record: Uint8Array): void {
    this.#beginVersion(key, main);
    const meta = this.#decodeMeta(record);
    this.#page.add(encodePutMeta({ main, sub }, meta, record.length, this.#keyBytes));
    if (this.#block.bytes > 0 && this.#block.bytes + record.length > BLOCK_BYTES) this.#endBlock();
    this.#block.add(record);
    this.#recordBytes += record.length;
  }

  /** Adds a put whose record is alone in a block of a blob file. The segment must have a link to that file. */
  addLinkedPut(key: string, put: KeyVersion, { name, offset, length }: FileExtent): void {
    this.#beginVersion(key, put.main);
    const recordBytes = length - RECORD_OVERHEAD_BYTES - REVISION_BYTES;
    // Readers take the lease from the record.
    const meta = { createRevision: put.created, version: put.version, lease: 0n };
    this.#page.add(encodePutMeta(put, meta, recordBytes, this.#keyBytes));
    this.#endBlock();
    this.#blocks.push({ start: this.#recordBytes, file: name, place: [offset, length, 0] });
    this.#recordBytes += recordBytes;
    this.#blockStart = this.#recordBytes;
  }

  addTombstone(key: string, main: number, sub: number): void {
    this.#beginVersion(key, main);
    this.#page.add(encodeTombstoneMeta(main, sub, this.#keyBytes));
  }

  addGap(gap: Gap): void {
    this.#gaps.push(gap);
  }

  addRevisionMeta(page: RevisionMetaPage): void {
    const place = this.#emit(page.encode());
    this.#revisionMeta.push({ firstRevision: page.mainAt(0), span: page.span, place });
  }

  get needsFlush(): boolean {
    return this.#queuedBytes >= WRITE_BYTES;
  }

  /** Writes the buffered parts if there are enough. Rejects with `SegmentTooLargeError` above the size limit. */
  async maybeFlush(): Promise<void> {
    if (!this.needsFlush) return;
    await this.#compressQueued();
    await this.#flush();
  }

  /** Completes and syncs the file and resolves to its size. The caller must sync the directory entry. */
  async finish(): Promise<number> {
    this.#endPage();
    this.#endBlock();
    await this.#compressQueued();
    const directory = {
      pages: this.#pages,
      records: this.#blocks,
      origins: this.#revisionMeta,
      gaps: coalesceGaps(this.#gaps),
    };
    this.#append([encodeFooter(await this.#writeDirectory(directory))]);
    await this.#flush();
    await this.#file.sync();
    return this.#written;
  }

  /** Must always be called, even after an error. */
  close(): Promise<void> {
    return this.#file.close();
  }

  async #writeDirectory(directory: SegmentDirectory): Promise<PartHandle> {
    const offset = this.#written + this.#bufferedBytes;
    let length = 0;
    let crc = 0;
    for (const part of directoryParts(directory)) {
      this.#append([part]);
      length += part.length;
      crc = crc32c(part, crc);
      // Each write yields to the event loop.
      await this.#flush();
    }
    return [offset, length, crc];
  }

  #beginVersion(key: string, main: number): void {
    if (key !== this.#key) this.#keyBytes = keyToBytes(key);
    this.#key = key;
    if (this.#page.bytes >= PAGE_BYTES) this.#endPage();
    if (this.#page.bytes === 0) {
      this.#firstKey = key;
      this.#pageRecordsStart = this.#recordBytes;
      this.#oldest = Infinity;
    }
    this.#oldest = Math.min(this.#oldest, main);
  }

  #decodeMeta(record: Uint8Array): PutMeta {
    return this.#head.read(record, 0, record.length) ? this.#head : KeyValue.decode(record);
  }

  #endPage(): void {
    if (this.#page.bytes === 0) return;
    const place = this.#emit(this.#page.take());
    this.#pages.push({
      firstKey: this.#firstKey,
      recordsStart: this.#pageRecordsStart,
      oldest: this.#oldest,
      place,
    });
  }

  #endBlock(): void {
    if (this.#block.bytes === 0) return;
    this.#blocks.push({
      start: this.#blockStart,
      place: this.#emit(this.#block.take(), this.#recordCompressor),
    });
    this.#blockStart = this.#recordBytes;
  }

  #emit(part: Uint8Array, compressor = this.#pageCompressor): PartHandle {
    const place: QueuedPart["place"] = [0, 0, 0];
    const bytes = this.#queuedMemory.allocate(part.length);
    bytes.set(part);
    this.#queued.push({ bytes, compressor, place });
    this.#queuedBytes += part.length;
    return place;
  }

  async #compressQueued(): Promise<void> {
    while (this.#queued.length > 0) {
      const parts = this.#queued.splice(0, COMPRESSIONS_MAX);
      const compressed = await Promise.all(
        parts.map(({ bytes, compressor }) => compressor.compress(bytes)),
      );
      for (const [i, { place }] of parts.entries()) {
        Object.assign(place, this.#append(compressed[i]!));
      }
    }
    this.#queuedBytes = 0;
  }

  #append(chunks: readonly Uint8Array[]): PartHandle {
    const start = this.#bufferedBytes;
    let crc = 0;
    for (const chunk of chunks) {
      this.#buffered.push(chunk);
      this.#bufferedBytes += chunk.length;
      crc = crc32c(chunk, crc);
    }
    return [this.#written + start, this.#bufferedBytes - start, crc];
  }

  /** No part may be queued. */
  async #flush(): Promise<void> {
    if (this.#written + this.#bufferedBytes > this.#bytesMax) throw new SegmentTooLargeError();
    await writevFully(this.#file, this.#buffered, this.#written);
    this.#written += this.#bufferedBytes;
    this.#buffered = [];
    this.#bufferedBytes = 0;
    this.#queuedMemory.release();
    if (this.#written - this.#synced < SYNC_BYTES) return;
    await this.#file.datasync();
    this.#synced = this.#written;
  }
}

/** A growable, reusable buffer. */
class PartBuffer {
  bytes = 0;
  #buffer = Buffer.allocUnsafeSlow(BLOCK_BYTES);

  add(chunk: Uint8Array): void {
    const end = this.bytes + chunk.length;
    if (end > this.#buffer.length) {
      const larger = Buffer.allocUnsafeSlow(Math.max(end, 2 * this.#buffer.length));
      larger.set(this.#buffer.subarray(0, this.bytes));
      this.#buffer = larger;
    }
    this.#buffer.set(chunk, this.bytes);
    this.bytes = end;
  }

  /** The bytes are valid until the next `add`. */
  take(): Uint8Array {
    const taken = this.#buffer.subarray(0, this.bytes);
    this.bytes = 0;
    return taken;
  }
}

/** deflate is slowest on the data that it shrinks least, such as encrypted or encoded values. */
const USEFUL_RATIO = 1 / 2;
const SKIPPED_PARTS_MAX = 128;
/** Only the start of a larger part is compressed to find out whether the rest is worth it. */
const SAMPLE_BYTES = 32 * 1024;

/** Compresses the parts of one segment, off the event loop if possible. */
class PartCompressor {
  readonly #deflate: Deflate;
  /** After a part that compresses poorly, the next ones are stored, with exponential backoff. */
  #backoff = 1;
  #skipsLeft = 0;
  #wasUseful = false;

  constructor(
    deflate: Deflate = async (bytes) => [deflateRawSync(bytes, { level: COMPRESSION_LEVEL })],
  ) {
    this.#deflate = deflate;
  }

  /** Resolves to consecutive chunks, which may be views of `part`. */
  async compress(part: Uint8Array): Promise<Uint8Array[]> {
    if (this.#skipsLeft > 0) {
      this.#skipsLeft--;
      return storeRaw(part);
    }
    // While parts compress well, a sample would be compressed twice for nothing.
    const sample = this.#wasUseful ? part : part.subarray(0, SAMPLE_BYTES);
    const compressed = await this.#deflate(sample);
    const compressedBytes = compressed.reduce((sum, { length }) => sum + length, 0);
    const isUseful = compressedBytes <= sample.length * USEFUL_RATIO;
    this.#wasUseful = isUseful;
    this.#backoff = isUseful ? 1 : Math.min(this.#backoff * 4, SKIPPED_PARTS_MAX);
    this.#skipsLeft = this.#backoff - 1;
    if (sample.length === part.length) return compressed;
    return isUseful ? this.#deflate(part) : storeRaw(part);
  }
}
