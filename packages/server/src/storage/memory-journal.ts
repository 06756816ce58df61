/**
 * The journal of the in-memory engine, with one record per batch: `CRC-32C (u32), length (u32), operations`. An
 * operation is `key length (u32), key, tag (u32), value`. The tag is 0 for a deletion, otherwise the value length plus
 * 1. Records are sector-aligned, so that durable bytes are never rewritten.
 */
import { getUint32, putUint32 } from "../lib/bytes.ts";
import { crc32c } from "../lib/crc32c.ts";
import { type EngineBatch, ListBatch } from "./engine.ts";

const HEADER_BYTES = 8;
const SECTOR_BYTES = 512;

function alignToSector(offset: number): number {
  return Math.ceil(offset / SECTOR_BYTES) * SECTOR_BYTES;
}

export function encodeJournalBatch(batch: EngineBatch): Uint8Array {
  let size = HEADER_BYTES;
  for (let pos = 0; pos < batch.size; pos++) {
    size += 8 + batch.keyAt(pos).length + (batch.valueAt(pos)?.length ?? 0);
  }
  const bytes = new Uint8Array(alignToSector(size));
  let end = HEADER_BYTES;
  for (let pos = 0; pos < batch.size; pos++) {
    const key = batch.keyAt(pos);
    const value = batch.valueAt(pos);
    putUint32(bytes, end, key.length);
    bytes.set(key, end + 4);
    end += 4 + key.length;
    putUint32(bytes, end, value === undefined ? 0 : value.length + 1);
    bytes.set(value ?? new Uint8Array(0), end + 4);
    end += 4 + (value?.length ?? 0);
  }
  putUint32(bytes, 4, size - HEADER_BYTES);
  putUint32(bytes, 0, crc32c(bytes, 0, 4, size));
  return bytes;
}

/** Returns the complete batches at the start of `bytes` and their end offset. A torn batch may follow. */
export function decodeJournal(bytes: Uint8Array): { batches: EngineBatch[]; end: number } {
  const batches: EngineBatch[] = [];
  let pos = 0;
  while (pos + HEADER_BYTES <= bytes.length) {
    const end = pos + HEADER_BYTES + getUint32(bytes, pos + 4);
    if (end > bytes.length || crc32c(bytes, 0, pos + 4, end) !== getUint32(bytes, pos)) break;
    batches.push(decodeBatch(bytes, pos + HEADER_BYTES, end));
    pos = alignToSector(end);
  }
  return { batches, end: pos };
}

function decodeBatch(bytes: Uint8Array, start: number, end: number): EngineBatch {
  const batch = new ListBatch();
  for (let pos = start; pos < end; ) {
    const keyEnd = pos + 4 + getUint32(bytes, pos);
    const key = bytes.slice(pos + 4, keyEnd);
    const length = getUint32(bytes, keyEnd);
    pos = keyEnd + 4 + Math.max(0, length - 1);
    if (length === 0) {
      batch.delete(key);
    } else {
      batch.put(key, bytes.slice(keyEnd + 4, pos));
    }
  }
  return batch;
}
