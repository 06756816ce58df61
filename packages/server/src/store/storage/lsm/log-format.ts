/**
 * The format of the log and the manifest in LevelDB and RocksDB: records split into fragments so that none crosses a
 * 32 KiB boundary.
 *
 *     fragment  u32 checksum of kind and payload · u16 payload length · u8 kind · payload
 */
import { isZero } from "../../../base/lib/bytes.ts";
import { CorruptionError } from "../../../base/lib/corruption-error.ts";
import type { Patch } from "./live-files.ts";
import { maskedCrc32c, repairBitFlip } from "./masked-crc.ts";

export const PAGE_BYTES: number = 32 * 1024;
export const HEADER_BYTES = 7;
export const KIND = { whole: 1, first: 2, middle: 3, last: 4 } as const;
/** After a crash, each sector has either its old or its new contents. */
const SECTOR_BYTES = 512;

export function encodeRecords(records: readonly Buffer[]): Buffer {
  const parts: Buffer[] = [];
  let remaining = PAGE_BYTES;
  for (const record of records) {
    let pos = 0;
    for (let isFirst = true; isFirst || pos < record.length; isFirst = false) {
      if (remaining < HEADER_BYTES) {
        parts.push(Buffer.alloc(remaining));
        remaining = PAGE_BYTES;
      }
      const end = Math.min(record.length, pos + remaining - HEADER_BYTES);
      const isLast = end === record.length;
      const kind = isFirst ? (isLast ? "whole" : "first") : isLast ? "last" : "middle";
      parts.push(encodeFragment(KIND[kind], record.subarray(pos, end)));
      remaining -= HEADER_BYTES + end - pos;
      pos = end;
    }
  }
  return Buffer.concat(parts);
}

function encodeFragment(kind: number, content: Buffer): Buffer {
  const fragment = Buffer.concat([Buffer.alloc(HEADER_BYTES), content]);
  fragment[6] = kind;
  fragment.writeUInt32LE(maskedCrc32c(fragment, 6, fragment.length), 0);
  fragment.writeUInt16LE(content.length, 4);
  return fragment;
}

export interface RecordFile {
  readonly path: string;
  readonly bytes: Buffer;
  /** True if these bytes could start a record. A cheap filter for the search for records after a corrupt one. */
  readonly mayFollow: (start: Buffer) => boolean;
  /** True if a record may be used despite a checksum mismatch. */
  readonly isHarmless?: (record: Buffer) => boolean;
  /**
   * Given the bytes from an unreadable last record to the end of the file, returns true if that record was fully
   * written and so must not be dropped.
   */
  readonly isComplete?: (tail: Buffer) => boolean;
}

/** A record, or as much of it as exists. */
interface FoundRecord {
  readonly content: Buffer;
  /** The offsets of its fragments. */
  readonly offsets: readonly number[];
  readonly end: number;
  /** Offset of the first missing or corrupt fragment. */
  readonly corruptOffset: number | undefined;
}

/**
 * Passes each record to `visit` in order and returns the end offset of the last one. Any later bytes belong
 * to a torn write. Repairs corruption in `bytes` where the correct bytes are certain, and adds the repairs to
 * `patches`. Throws `CorruptionError` for other corruption that a crash cannot explain.
 */
export function readRecords(
  file: RecordFile,
  patches: Patch[],
  visit: (record: Buffer, offset: number) => void,
): number {
  const { bytes } = file;
  let end = 0;
  for (;;) {
    const start = skipPadding(end);
    if (start >= bytes.length) return end;
    let record = readRecordAt(bytes, start, readFragment);
    while (record.corruptOffset !== undefined) {
      const repairs = repair(file, start, record.corruptOffset);
      if (repairs.length === 0) {
        throwUnlessTorn(file, start, record.corruptOffset);
        return end;
      }
      patches.push(...repairs);
      record = readRecordAt(bytes, start, readFragment);
    }
    visit(record.content, start);
    end = record.end;
  }
}

/** Skips the end of a page if it is too short for a fragment header. */
function skipPadding(pos: number): number {
  const remaining = PAGE_BYTES - (pos % PAGE_BYTES);
  return remaining < HEADER_BYTES ? pos + remaining : pos;
}

function readRecordAt(bytes: Buffer, start: number, read: typeof readFragment): FoundRecord {
  const parts: Buffer[] = [];
  const offsets: number[] = [];
  let end = start;
  for (;;) {
    const pos = skipPadding(end);
    const part = read(bytes, pos);
    const kind = bytes[pos + 6];
    const startsRecord = kind === KIND.whole || kind === KIND.first;
    const isCorrupt = part === undefined || startsRecord !== (parts.length === 0);
    if (!isCorrupt) {
      parts.push(part);
      offsets.push(pos);
      end = pos + HEADER_BYTES + part.length;
    }
    if (isCorrupt || kind === KIND.whole || kind === KIND.last) {
      const content = parts.length === 1 ? parts[0]! : Buffer.concat(parts);
      return { content, offsets, end, corruptOffset: isCorrupt ? pos : undefined };
    }
  }
}

/** Returns a fragment's payload without verifying its checksum. */
function readFragmentUnchecked(bytes: Buffer, pos: number): Buffer | undefined {
  const start = pos + HEADER_BYTES;
  const kind = bytes[pos + 6];
  if (start > bytes.length || kind === undefined || kind < KIND.whole || kind > KIND.last) {
    return undefined;
  }
  const end = start + bytes.readUInt16LE(pos + 4);
  const pageEnd = pos - (pos % PAGE_BYTES) + PAGE_BYTES;
  return end > Math.min(bytes.length, pageEnd) ? undefined : bytes.subarray(start, end);
}

/** Returns a fragment's payload if the fragment exists and its checksum matches. */
function readFragment(bytes: Buffer, pos: number): Buffer | undefined {
  const content = readFragmentUnchecked(bytes, pos);
  if (content === undefined) return undefined;
  const end = pos + HEADER_BYTES + content.length;
  return maskedCrc32c(bytes, pos + 6, end) === bytes.readUInt32LE(pos) ? content : undefined;
}

/**
 * Repairs the record whose fragment at `pos` is corrupt. Returns patches for its headers or for that fragment,
 * or none if it cannot be repaired.
 */
function repair(file: RecordFile, start: number, pos: number): Patch[] {
  const { bytes } = file;
  if (readFragment(bytes, pos) !== undefined) return [];
  const patch = (offset: number, length: number): Patch => ({
    offset,
    bytes: Buffer.from(bytes.subarray(offset, offset + length)),
    reason: "a record does not match its checksum",
  });
  if (repairLength(bytes, pos)) return [patch(pos, HEADER_BYTES)];
  if (isTorn(file, start, pos)) return [];
  const record = readRecordAt(bytes, start, readFragmentUnchecked);
  if (record.corruptOffset === undefined && file.isHarmless?.(record.content) === true) {
    return record.offsets.map((offset) => {
      const end = offset + HEADER_BYTES + bytes.readUInt16LE(offset + 4);
      bytes.writeUInt32LE(maskedCrc32c(bytes, offset + 6, end), offset);
      return patch(offset, HEADER_BYTES);
    });
  }
  const end =
    pos + HEADER_BYTES + (pos + HEADER_BYTES > bytes.length ? 0 : bytes.readUInt16LE(pos + 4));
  const isRepaired = end <= bytes.length && repairBitFlip(bytes, pos + 6, end, pos);
  return isRepaired && readFragment(bytes, pos) !== undefined ? [patch(pos, end - pos)] : [];
}

/** Tries to repair a bit flip in the length, which the checksum does not cover. */
function repairLength(bytes: Buffer, pos: number): boolean {
  if (pos + HEADER_BYTES > bytes.length) return false;
  const stored = bytes.readUInt16LE(pos + 4);
  for (let bit = 1; bit <= 0x8000; bit *= 2) {
    bytes.writeUInt16LE(stored ^ bit, pos + 4);
    if (readFragment(bytes, pos) !== undefined) return true;
  }
  bytes.writeUInt16LE(stored, pos + 4);
  return false;
}

/**
 * Throws unless the corrupt record can be dropped as a torn tail. A file can grow before its data is on disk, so a torn
 * tail may hold any bytes.
 */
function throwUnlessTorn(file: RecordFile, start: number, pos: number): void {
  if (isTorn(file, start, pos)) return;
  const isComplete = file.isComplete?.(file.bytes.subarray(start + HEADER_BYTES)) === true;
  if (!isComplete && !hasRecordAfter(file, pos)) return;
  throw new CorruptionError(file.path, pos, "a record does not match its checksum");
}

/**
 * True if a crash explains why the record that starts at `start` is corrupt at `pos`. It must be the last
 * record, and part of it must never have reached the disk, leaving the file truncated or zero-filled there.
 */
function isTorn(file: RecordFile, start: number, pos: number): boolean {
  const { bytes } = file;
  const isUnwritten = isTruncated(bytes, pos) || hasUnwrittenSector(bytes, start);
  return isUnwritten && !hasRecordAfter(file, pos);
}

function isTruncated(bytes: Buffer, pos: number): boolean {
  const start = pos + HEADER_BYTES;
  return start > bytes.length || start + bytes.readUInt16LE(pos + 4) > bytes.length;
}

function hasUnwrittenSector(bytes: Buffer, start: number): boolean {
  for (let pos = start; pos < bytes.length;) {
    const end = Math.min(bytes.length, pos - (pos % SECTOR_BYTES) + SECTOR_BYTES);
    if (isZero(bytes, pos, end)) return true;
    pos = end;
  }
  return false;
}

/** True if another record follows. A record is written only after the previous one is on disk. */
function hasRecordAfter({ bytes, mayFollow }: RecordFile, from: number): boolean {
  for (let pos = from; pos + HEADER_BYTES < bytes.length; pos++) {
    const kind = bytes[pos + 6];
    if (kind !== KIND.whole && kind !== KIND.first) continue;
    if (mayFollow(bytes.subarray(pos + HEADER_BYTES)) && readFragment(bytes, pos) !== undefined) {
      return true;
    }
  }
  return false;
}
