/**
 * A segment holds the versions that one compaction has dropped: those that were replaced or deleted after the
 * compaction before, up to this one. It is written once and never changed.
 *
 *     segment:    part … · directory · footer
 *     part:       a page of versions, a block of records or a page of origins, compressed (raw deflate)
 *     directory:  JSON, compressed: where each part lies, and which versions are missing (`gaps.ts`)
 *     footer:     u64 offset of the directory · u32 its length · u32 its CRC-32C · u32 format · magic
 *                 · u32 CRC-32C of the 28 bytes before                                        (big-endian)
 *
 * Pages of versions have the form of bucket key-meta, but are in order of key and revision. Their records
 * (`mvccpb.KeyValue`) follow each other in the same order, cut into blocks.
 */
import { constants, deflateRawSync, inflateRawSync } from "node:zlib";
import { asBuffer, getUint32, getUint64, putUint32, putUint64 } from "../../lib/bytes.ts";
import { CorruptionError } from "../../lib/corruption-error.ts";
import { crc32c } from "../../lib/crc32c.ts";
import type { TimeSpan } from "../origins/origin-page.ts";
import type { Gap } from "./gaps.ts";

const FORMAT = 1;
const MAGIC = Buffer.from("KVRMPAST");
export const FOOTER_BYTES = 32;
/** The quickest level. A higher one saves little, and takes several times as long. */
const LEVEL = 1;
/** Holds a whole block of records, which saves joining chunks. */
const INFLATE_CHUNK_BYTES = 33 * 1024;
/** Encoding so much of the directory takes about a millisecond. */
const DIRECTORY_PART_CHARS = 32 * 1024;

/** Offset, length and CRC-32C of the compressed bytes. */
export type Place = readonly [offset: number, length: number, crc: number];

export interface VersionPage {
  /** The key of the first version, as a latin1 string. */
  readonly firstKey: string;
  /** Where the record of the page's first put begins among all records. */
  readonly recordsStart: number;
  /** Lowest main revision. */
  readonly oldest: number;
  readonly place: Place;
}

export interface RecordBlock {
  /** Where the block begins among all records. */
  readonly start: number;
  readonly place: Place;
}

export interface OriginPlace {
  readonly firstRevision: number;
  /** Release 0.2.0 writes none. */
  readonly span?: TimeSpan;
  readonly place: Place;
}

export interface SegmentDirectory {
  readonly pages: readonly VersionPage[];
  readonly records: readonly RecordBlock[];
  readonly origins: readonly OriginPlace[];
  /** Release 0.2.0 neither writes nor reads them. */
  readonly gaps?: readonly Gap[];
}

export function compress(part: Uint8Array): Buffer {
  const level = looksRandom(part) ? 0 : LEVEL;
  return deflateRawSync(part, { level });
}

const SAMPLES = 512;
/** That many random bytes have about 221 different values; text and protobuf have far fewer. */
const DISTINCT_IF_RANDOM = 200;

/** Deflate is slowest where it gains nothing: on encrypted or compressed values. */
function looksRandom(part: Uint8Array): boolean {
  const seen = new Set<number | undefined>();
  for (let at = 0; at < SAMPLES; at++) seen.add(part[Math.floor((at * part.length) / SAMPLES)]);
  return seen.size >= DISTINCT_IF_RANDOM;
}

/** Throws `CorruptionError`. */
export function decompress(path: string, [offset, , crc]: Place, bytes: Uint8Array): Buffer {
  if (crc32c(bytes) !== crc) throw new CorruptionError(path, offset, "checksum does not match");
  return inflateRawSync(bytes, { chunkSize: INFLATE_CHUNK_BYTES });
}

export function encodeFooter([offset, length, crc]: Place): Buffer {
  const footer = Buffer.alloc(FOOTER_BYTES);
  putUint64(footer, 0, offset);
  putUint32(footer, 8, length);
  putUint32(footer, 12, crc);
  putUint32(footer, 16, FORMAT);
  footer.set(MAGIC, 20);
  putUint32(footer, FOOTER_BYTES - 4, crc32c(footer, 0, 0, FOOTER_BYTES - 4));
  return footer;
}

/** Returns the place of the directory. Throws `CorruptionError`. */
export function decodeFooter(path: string, footer: Uint8Array): Place {
  const isWhole =
    footer.length === FOOTER_BYTES &&
    getUint32(footer, FOOTER_BYTES - 4) === crc32c(footer, 0, 0, FOOTER_BYTES - 4) &&
    MAGIC.equals(footer.subarray(20, 28)) &&
    getUint32(footer, 16) === FORMAT;
  if (!isWhole) throw new CorruptionError(path, "its end", "not a footer of this format");
  return [getUint64(footer, 0), getUint32(footer, 8), getUint32(footer, 12)];
}

/** The compressed directory in parts that follow each other, because that of a large segment takes a while. */
export function* directoryParts(directory: SegmentDirectory): Generator<Buffer> {
  let text = "";
  let separator = "{";
  for (const [name, places] of Object.entries(directory)) {
    text += `${separator}"${name}":`;
    separator = "[";
    for (const place of places) {
      text += `${separator}${JSON.stringify(place)}`;
      separator = ",";
      if (text.length < DIRECTORY_PART_CHARS) continue;
      yield deflateRawSync(text, { level: LEVEL, finishFlush: constants.Z_SYNC_FLUSH });
      text = "";
    }
    text += places.length === 0 ? "[]" : "]";
    separator = ",";
  }
  yield deflateRawSync(`${text}}`, { level: LEVEL });
}

export function decodeDirectory(path: string, place: Place, bytes: Uint8Array): SegmentDirectory {
  const text = asBuffer(decompress(path, place, bytes)).toString();
  return JSON.parse(text) as SegmentDirectory;
}

/** What the name of a segment says. */
export interface SegmentSpan {
  /** The compaction before; 0 if there was none. */
  readonly previous: number;
  /** The compaction that dropped the versions. */
  readonly revision: number;
  /** When that revision was made, in ms since the Unix epoch. */
  readonly timeMs: number;
}

const NAME = /^([0-9a-f]{14})-([0-9a-f]{14})-([0-9a-f]{14})\.past$/;

export function segmentName({ previous, revision, timeMs }: SegmentSpan): string {
  const numbers = [previous, revision, timeMs].map((one) => one.toString(16).padStart(14, "0"));
  return `${numbers.join("-")}.past`;
}

/** Undefined for any other file. */
export function parseSegmentName(name: string): SegmentSpan | undefined {
  const match = NAME.exec(name);
  if (match === null) return undefined;
  const [previous, revision, timeMs] = match.slice(1).map((digits) => Number.parseInt(digits, 16));
  return { previous: previous!, revision: revision!, timeMs: timeMs! };
}
