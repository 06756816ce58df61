/**
 * A segment is an immutable file with versions that compactions have dropped: those overwritten or deleted
 * after one revision, up to another.
 *
 *     segment:    part … · directory · footer
 *     part:       a page of versions, a block of records or a page of revision metadata, compressed (raw deflate)
 *     directory:  JSON, compressed: the location of each part, and which versions are missing (`gaps.ts`)
 *     footer:     u64 directory offset · u32 directory length · u32 directory CRC-32C · u32 format · magic
 *                 · u32 CRC-32C of the preceding 28 bytes                                     (big-endian)
 *
 * Version pages use the encoding of the key-meta bucket but are ordered by key and revision. Their records
 * (`mvccpb.KeyValue`) are concatenated in the same order and split into blocks.
 *
 * A linked segment leaves large records in blob files, to which it has hard links, until it is rewritten.
 */
import { constants, deflateRawSync, inflateRawSync } from "node:zlib";
import { toBuffer, getUint32, getUint64, putUint32, putUint64 } from "../../../base/lib/bytes.ts";
import { CorruptionError } from "../../../base/lib/corruption-error.ts";
import { crc32c } from "../../../base/lib/crc32c.ts";
import type { TimeSpan } from "../revision-meta/revision-meta-page.ts";
import type { Gap } from "./gaps.ts";

const FORMAT = 1;
const MAGIC = Buffer.from("KVRMPAST");
export const FOOTER_BYTES = 32;
/** The fastest level. Higher levels save little and take several times as long. */
export const COMPRESSION_LEVEL = 1;
/** Large enough for a whole record block, which avoids concatenating chunks. */
const INFLATE_CHUNK_BYTES = 65 * 1024;
/** Encoding this much of the directory takes about a millisecond. */
const DIRECTORY_PART_CHARS = 32 * 1024;

/** Offset, length and CRC-32C of the compressed bytes. */
export type PartHandle = readonly [offset: number, length: number, crc: number];

export interface VersionPage {
  /** The key of the first version, as a latin1 string. */
  readonly firstKey: string;
  /** Offset of the page's first record in the segment's record stream. */
  readonly recordsStart: number;
  /** Lowest main revision. */
  readonly oldest: number;
  readonly place: PartHandle;
}

export interface RecordBlock {
  /** Offset of the block in the segment's record stream. */
  readonly start: number;
  /** In a linked segment, the blob file to which `place` refers. The block has the store's format and checksum. */
  readonly file?: string;
  readonly place: PartHandle;
}

export interface RevisionMetaHandle {
  readonly firstRevision: number;
  /** Absent in segments written by release 0.2.0. */
  readonly span?: TimeSpan;
  readonly place: PartHandle;
}

/** Stored as JSON, so the property names of this type and its entries are part of the file format. */
export interface SegmentDirectory {
  readonly pages: readonly VersionPage[];
  readonly records: readonly RecordBlock[];
  /** The pages of revision metadata. */
  readonly origins: readonly RevisionMetaHandle[];
  /** Release 0.2.0 neither writes nor reads gaps. */
  readonly gaps?: readonly Gap[];
}

const STORED_BYTES_MAX = 0xffff;
const STORED_HEADER_BYTES = 5;

/** Encodes stored deflate blocks (RFC 1951, section 3.2.4), as headers that alternate with views of `part`. */
export function storeRaw(part: Uint8Array): Uint8Array[] {
  const chunks: Uint8Array[] = [];
  for (let start = 0; start < part.length; start += STORED_BYTES_MAX) {
    const data = part.subarray(start, start + STORED_BYTES_MAX);
    const header = Buffer.allocUnsafe(STORED_HEADER_BYTES);
    header[0] = start + data.length === part.length ? 1 : 0;
    header.writeUInt16LE(data.length, 1);
    header.writeUInt16LE(data.length ^ 0xffff, 3);
    chunks.push(header, data);
  }
  return chunks;
}

/** Throws `CorruptionError`. */
export function decompress(path: string, [offset, , crc]: PartHandle, bytes: Uint8Array): Buffer {
  if (crc32c(bytes) !== crc) throw new CorruptionError(path, offset, "checksum mismatch");
  return inflateRawSync(bytes, { chunkSize: INFLATE_CHUNK_BYTES });
}

export function encodeFooter([offset, length, crc]: PartHandle): Buffer {
  const footer = Buffer.alloc(FOOTER_BYTES);
  putUint64(footer, 0, offset);
  putUint32(footer, 8, length);
  putUint32(footer, 12, crc);
  putUint32(footer, 16, FORMAT);
  footer.set(MAGIC, 20);
  putUint32(footer, FOOTER_BYTES - 4, crc32c(footer, 0, 0, FOOTER_BYTES - 4));
  return footer;
}

/** Returns the location of the directory. Throws `CorruptionError`. */
export function decodeFooter(path: string, footer: Uint8Array): PartHandle {
  const isValid =
    footer.length === FOOTER_BYTES &&
    getUint32(footer, FOOTER_BYTES - 4) === crc32c(footer, 0, 0, FOOTER_BYTES - 4) &&
    MAGIC.equals(footer.subarray(20, 28)) &&
    getUint32(footer, 16) === FORMAT;
  if (!isValid) throw new CorruptionError(path, "its end", "invalid footer");
  return [getUint64(footer, 0), getUint32(footer, 8), getUint32(footer, 12)];
}

/** Yields the compressed directory in consecutive chunks, because encoding a large one at once would block. */
export function* directoryParts(directory: SegmentDirectory): Generator<Buffer> {
  let text = "";
  let separator = "{";
  for (const [name, entries] of Object.entries(directory)) {
    text += `${separator}"${name}":`;
    separator = "[";
    for (const entry of entries) {
      text += `${separator}${JSON.stringify(entry)}`;
      separator = ",";
      if (text.length < DIRECTORY_PART_CHARS) continue;
      yield deflateRawSync(text, { level: COMPRESSION_LEVEL, finishFlush: constants.Z_SYNC_FLUSH });
      text = "";
    }
    text += entries.length === 0 ? "[]" : "]";
    separator = ",";
  }
  yield deflateRawSync(`${text}}`, { level: COMPRESSION_LEVEL });
}

export function decodeDirectory(
  path: string,
  handle: PartHandle,
  bytes: Uint8Array,
): SegmentDirectory {
  const text = toBuffer(decompress(path, handle, bytes)).toString();
  return JSON.parse(text) as SegmentDirectory;
}

/** The fields encoded in a segment's file name. */
export interface SegmentSpan {
  /** The end of the preceding segment; 0 if there was none. */
  readonly previous: number;
  /** A compaction to this revision drops all of the versions. */
  readonly revision: number;
  /** Timestamp of the compaction's revision, in ms since the Unix epoch. Adjacent segments that share it expire together. */
  readonly timeMs: number;
}

const NAME_PATTERN = /^([0-9a-f]{14})-([0-9a-f]{14})-([0-9a-f]{14})\.past$/;

export function segmentName({ previous, revision, timeMs }: SegmentSpan): string {
  const numbers = [previous, revision, timeMs].map((value) => value.toString(16).padStart(14, "0"));
  return `${numbers.join("-")}.past`;
}

/** Returns undefined if the name is not a segment's. */
export function parseSegmentName(name: string): SegmentSpan | undefined {
  const match = NAME_PATTERN.exec(name);
  if (match === null) return undefined;
  const [previous, revision, timeMs] = match.slice(1).map((digits) => Number.parseInt(digits, 16));
  return { previous: previous!, revision: revision!, timeMs: timeMs! };
}
