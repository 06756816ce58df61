/**
 * Reads a segment. The file is open only while a part is read, because one request may need hundreds of
 * segments. All methods reject with `CorruptionError` or a file system error if the segment is unreadable.
 */
import { withFile } from "../../../base/env/file-io.ts";
import type { FileSystem } from "../../../base/env/file-system.ts";
import { copyBytes } from "../../../base/lib/bytes.ts";
import { CorruptionError } from "../../../base/lib/corruption-error.ts";
import { searchLast } from "../../../base/lib/partition-point.ts";
import { KeyMetaReader } from "../../mvcc/records/key-meta.ts";
import { encodeRevision } from "../../mvcc/revision.ts";
import { findInBlock } from "../../storage/blocks/record-block.ts";
import {
  type RevisionMeta,
  RevisionMetaPage,
  type TimedPage,
} from "../revision-meta/revision-meta-page.ts";
import type { Gap } from "./gaps.ts";
import { isSingleKey, type KeyInterval } from "./key-ranges.ts";
import { type LinkedFiles, readExtent } from "./linked-files.ts";
import {
  decodeDirectory,
  decodeFooter,
  decompress,
  FOOTER_BYTES,
  type PartHandle,
  type SegmentDirectory,
  type SegmentSpan,
} from "./segment-format.ts";

/** A segment on disk. */
export interface Segment extends SegmentSpan {
  readonly path: string;
  readonly bytes: number;
  /** For a linked segment, the directory with it and its blob files, and the size of those. */
  readonly links?: { readonly directory: string; readonly bytes: number };
}

/** A version of a key, or a tombstone, without the value. */
export interface HistoryVersion {
  /** Latin1-encoded. */
  readonly key: string;
  readonly main: number;
  readonly sub: number;
  /** 0 for a tombstone. */
  readonly version: number;
  readonly created: number;
  /** Offset of the record in the segment's record stream. Meaningful only to that segment. */
  readonly recordStart: number;
  readonly recordBytes: number;
  /** Undefined if the version has not been compacted. */
  readonly segment: SegmentReader | undefined;
}

/** Orders versions by revision. */
export function compareVersions(a: HistoryVersion, b: HistoryVersion): number {
  return a.main - b.main || a.sub - b.sub;
}

const READ_AHEAD_BYTES = 128 * 1024;

export class SegmentReader {
  readonly segment: Segment;
  readonly #fs: FileSystem;
  readonly #links: LinkedFiles | undefined;
  #directory: SegmentDirectory | undefined = undefined;
  /** The most recently read record block, revision metadata page and version page. */
  #block: { readonly pos: number; readonly bytes: Buffer } | undefined = undefined;
  #revisionMeta: { readonly pos: number; readonly page: RevisionMetaPage } | undefined = undefined;
  #page: { readonly pos: number; readonly bytes: Buffer } | undefined = undefined;
  #gapStarts: ReadonlySet<string> | undefined = undefined;
  #readAhead: { readonly offset: number; readonly bytes: Buffer } = {
    offset: 0,
    bytes: Buffer.alloc(0),
  };
  #isUnreadable = false;

  /** With `links`, which the caller closes, a linked record is valid only until the next one is read. */
  constructor(fs: FileSystem, segment: Segment, links?: LinkedFiles) {
    this.#links = links;
    this.#fs = fs;
    this.segment = segment;
  }

  /** True once a read has failed. */
  get isUnreadable(): boolean {
    return this.#isUnreadable;
  }

  /** Yields the versions of a key range up to `revision`, one page at a time, ordered by key and revision. */
  async *versions({ start, end }: KeyInterval, revision: number): AsyncGenerator<HistoryVersion[]> {
    const { pages } = await this.#open();
    // Versions of `start` may also be in the page before the first page that starts with that key.
    const first = searchLast(pages, ({ firstKey }) => firstKey < start);
    for (let pos = Math.max(0, first); pos < pages.length; pos++) {
      const { firstKey, recordsStart, oldest, place } = pages[pos]!;
      if (end !== undefined && firstKey >= end) return;
      if (oldest > revision) continue;
      if (this.#page?.pos !== pos) this.#page = { pos, bytes: await this.#readPart(place) };
      const matches: HistoryVersion[] = [];
      for (const version of this.#decode(this.#page.bytes, recordsStart)) {
        const isInRange = version.key >= start && (end === undefined || version.key < end);
        if (isInRange && version.main <= revision) matches.push(version);
      }
      if (matches.length > 0) yield matches;
    }
  }

  /** Reads the encoded `mvccpb.KeyValue` of a version. The caller owns the returned buffer. */
  async readRecord(version: HistoryVersion): Promise<Uint8Array> {
    const { recordStart, recordBytes } = version;
    const { records } = this.#directory ?? (await this.#open());
    const pos = searchLast(records, ({ start }) => start <= recordStart);
    const block = records[pos];
    if (block === undefined) throw this.#corrupt(recordStart, "no such record");
    if (block.file !== undefined) return this.#readLinked(block.file, block.place, version);
    if (this.#block?.pos !== pos) this.#block = { pos, bytes: await this.#readPart(block.place) };
    const start = recordStart - block.start;
    const record = this.#block.bytes.subarray(start, start + recordBytes);
    if (record.length !== recordBytes) throw this.#corrupt(recordStart, "truncated record");
    return copyBytes(record);
  }

  /** Verifies the checksum of every part. */
  async verify(pause: () => Promise<void>): Promise<void> {
    const { pages, records, origins } = await this.#open();
    for (const { place } of [...pages, ...records, ...origins]) {
      await this.#readPart(place);
      await pause();
    }
  }

  /** Reads raw file bytes for transfer to a peer. */
  readChunk(offset: number, lengthMax: number): Promise<Uint8Array> {
    return this.#read(offset, Math.max(0, Math.min(lengthMax, this.segment.bytes - offset)));
  }

  async gaps(): Promise<readonly Gap[]> {
    return (await this.#open()).gaps ?? [];
  }

  /** True if the version is a tombstone that stands in for a corrupt record. */
  isPlaceholder({ key, main, version }: HistoryVersion): boolean {
    if (version > 0) return false;
    this.#gapStarts ??= new Set(
      this.#directory?.gaps?.filter(isSingleKey).map(({ from, start }) => `${from} ${start}`),
    );
    return this.#gapStarts.size > 0 && this.#gapStarts.has(`${main} ${key}`);
  }

  async revisionMeta(revision: number): Promise<RevisionMeta | undefined> {
    const { origins } = await this.#open();
    const pos = searchLast(origins, ({ firstRevision }) => firstRevision <= revision);
    if (pos < 0) return undefined;
    return (await this.#revisionMetaPage(pos)).find(revision);
  }

  /** Returns all revision metadata pages, oldest first. */
  async timedPages(): Promise<TimedPage[]> {
    const { origins } = await this.#open();
    return origins.map(({ span }, pos) => ({ span, read: () => this.#revisionMetaPage(pos) }));
  }

  /** Yields all revision metadata pages, for copying into a replacement segment. */
  async *revisionMetaPages(): AsyncGenerator<RevisionMetaPage> {
    const { origins } = await this.#open();
    for (let pos = 0; pos < origins.length; pos++) yield await this.#revisionMetaPage(pos);
  }

  async #revisionMetaPage(pos: number): Promise<RevisionMetaPage> {
    if (this.#revisionMeta?.pos !== pos) {
      const { origins } = await this.#open();
      this.#revisionMeta = {
        pos,
        page: RevisionMetaPage.decode(await this.#readPart(origins[pos]!.place)),
      };
    }
    return this.#revisionMeta.page;
  }

  *#decode(page: Buffer, recordsStart: number): Generator<HistoryVersion> {
    const meta = new KeyMetaReader();
    let recordStart = recordsStart;
    meta.open(page);
    while (meta.next()) {
      const { key, main, sub, version, created, recordBytes } = meta;
      yield { key, main, sub, version, created, recordStart, recordBytes, segment: this };
      recordStart += recordBytes;
    }
  }

  async #open(): Promise<SegmentDirectory> {
    if (this.#directory !== undefined) return this.#directory;
    const { path, bytes } = this.segment;
    try {
      const handle = decodeFooter(path, await this.#read(bytes - FOOTER_BYTES, FOOTER_BYTES));
      this.#directory = decodeDirectory(path, handle, await this.#read(handle[0], handle[1]));
      return this.#directory;
    } catch (error) {
      this.#isUnreadable = true;
      throw error;
    }
  }

  async #readPart(handle: PartHandle): Promise<Buffer> {
    try {
      return decompress(this.segment.path, handle, await this.#read(handle[0], handle[1]));
    } catch (error) {
      this.#isUnreadable = true;
      throw error;
    }
  }

  async #readLinked(
    name: string,
    [offset, length]: PartHandle,
    { main, sub }: HistoryVersion,
  ): Promise<Uint8Array> {
    const path = `${this.segment.links?.directory}/${name}`;
    try {
      const block = await (this.#links?.read(path, offset, length) ??
        withFile(this.#fs, path, {}, (file) => readExtent(file, offset, length)));
      const record = findInBlock(block, encodeRevision(main, sub));
      if (record === undefined) throw new CorruptionError(path, offset, "checksum mismatch");
      return record;
    } catch (error) {
      this.#isUnreadable = true;
      throw error;
    }
  }

  /** Reads ahead, because opening the file costs more than reading a compressed part. */
  async #read(offset: number, length: number): Promise<Buffer> {
    if (offset < 0 || length > this.segment.bytes) throw this.#corrupt(offset, "too short");
    const start = offset - this.#readAhead.offset;
    if (start >= 0 && start + length <= this.#readAhead.bytes.length) {
      return this.#readAhead.bytes.subarray(start, start + length);
    }
    return withFile(this.#fs, this.segment.path, {}, async (file) => {
      const isNear = start > 0 && start < 2 * READ_AHEAD_BYTES;
      const read = await readExtent(
        file,
        offset,
        isNear ? Math.max(length, READ_AHEAD_BYTES) : length,
      );
      if (length <= READ_AHEAD_BYTES) this.#readAhead = { offset, bytes: read };
      return read.subarray(0, length);
    });
  }

  #corrupt(pos: number, reason: string): CorruptionError {
    return new CorruptionError(this.segment.path, pos, reason);
  }
}
