/**
 * Marks the log entry of a write that has an ID. The mark is a protobuf field in front of the request, so that the leader
 * can read it without decoding the entry. Releases before 0.7.0 skip it.
 *
 *   mark        := tag (field 2009)  length:u8  key:u96  epoch:u64  index:u64     (big-endian)
 *   fingerprint := tag (field 2010)  u32
 *
 * The fingerprint follows the mark, except in a no-op and in the proposals of 0.7.0, which skips it.
 */
import { putUint32 } from "../../../base/lib/bytes.ts";
import type { WriteId } from "../../../base/lib/write-id.ts";

export const WRITE_MARK_BYTES = 31;
const KEY_OFFSET = 3;
const EPOCH_OFFSET = 15;
const INDEX_OFFSET = 23;
const FINGERPRINT_TAG = [0xd5, 0x7d];
const FINGERPRINT_OFFSET = WRITE_MARK_BYTES + FINGERPRINT_TAG.length;
/** Has room for the fingerprint too. */
export const EMPTY_MARK: Uint8Array = new Uint8Array(FINGERPRINT_OFFSET + 4);
EMPTY_MARK.set([0xca, 0x7d, WRITE_MARK_BYTES - KEY_OFFSET]);
EMPTY_MARK.set(FINGERPRINT_TAG, WRITE_MARK_BYTES);

export type MarkPosition = Pick<WriteId, "epochHigh" | "epochLow" | "index">;

export function hasWriteMark(data: Uint8Array): boolean {
  return data[0] === EMPTY_MARK[0] && data[1] === EMPTY_MARK[1] && data.length > WRITE_MARK_BYTES;
}

/** `data` starts with `EMPTY_MARK`. */
export function fillMark(data: Uint8Array, id: WriteId, requestHash: number): void {
  putUint32(data, KEY_OFFSET, id.hash0);
  putUint32(data, KEY_OFFSET + 4, id.hash1);
  putUint32(data, KEY_OFFSET + 8, requestHash);
  putUint32(data, EPOCH_OFFSET, id.epochHigh);
  putUint32(data, EPOCH_OFFSET + 4, id.epochLow);
  putUint32(data, INDEX_OFFSET, Math.floor(id.index / 2 ** 32));
  putUint32(data, INDEX_OFFSET + 4, id.index);
}

export function setFingerprint(data: Uint8Array, fingerprint: number): void {
  putUint32(data, FINGERPRINT_OFFSET, fingerprint);
}

/** `data` has a write mark. Returns a signed integer. */
export function readFingerprint(data: Uint8Array): number | undefined {
  const hasField =
    data[WRITE_MARK_BYTES] === FINGERPRINT_TAG[0] &&
    data[WRITE_MARK_BYTES + 1] === FINGERPRINT_TAG[1];
  return hasField ? getInt32(data, FINGERPRINT_OFFSET) : undefined;
}

export function clearEpoch(data: Uint8Array): void {
  data.fill(0, EPOCH_OFFSET, INDEX_OFFSET);
}

/** Returns one of the key's three words, as a signed integer. */
export function readKeyWord(data: Uint8Array, word: 0 | 1 | 2): number {
  return getInt32(data, KEY_OFFSET + 4 * word);
}

/** Reports whether both entries are attempts of one write. */
export function isSameWrite(a: Uint8Array, b: Uint8Array): boolean {
  if (!hasWriteMark(a)) return false;
  for (let offset = 0; offset < EPOCH_OFFSET; offset++) if (a[offset] !== b[offset]) return false;
  return true;
}

export function readMarkPosition(data: Uint8Array): MarkPosition {
  return {
    epochHigh: getInt32(data, EPOCH_OFFSET),
    epochLow: getInt32(data, EPOCH_OFFSET + 4),
    index: readMarkIndex(data),
  };
}

export function readMarkIndex(data: Uint8Array): number {
  return getInt32(data, INDEX_OFFSET) * 2 ** 32 + (getInt32(data, INDEX_OFFSET + 4) >>> 0);
}

/** Unlike an unsigned word, a signed one needs no floating-point arithmetic. */
export function getInt32(data: Uint8Array, at: number): number {
  return (data[at]! << 24) | (data[at + 1]! << 16) | (data[at + 2]! << 8) | data[at + 3]!;
}
