/**
 * Key ranges in wire form: a key and an exclusive end. An empty end selects the key alone, and the end "\0"
 * selects all keys from the key onward.
 */
import { isBytes } from "../realm.ts";
import { EMPTY_BYTES } from "../wire/reader.ts";
import { type Bytes, toBytes, unpooled } from "./bytes.ts";

export interface KeyRange {
  readonly key: Uint8Array;
  readonly rangeEnd: Uint8Array;
}

/** A single key or a key range. */
export type KeyTarget = Bytes | KeyRange;

const ZERO: Uint8Array = Buffer.alloc(1);

/**
 * Returns the exclusive end of the range of keys with this prefix: trailing 0xff bytes are dropped, and the last
 * remaining byte is incremented. If no byte remains, returns "\0", which means no upper bound.
 */
export function prefixEnd(prefix: Bytes): Uint8Array {
  const bytes = toBytes(prefix);
  let length = bytes.length;
  while (length > 0 && bytes[length - 1] === 0xff) {
    length--;
  }
  if (length === 0) return ZERO;
  const end = unpooled(bytes.subarray(0, length));
  end[length - 1] = (end[length - 1] as number) + 1;
  return end;
}

/** The keys that begin with `prefix`; all keys for "". */
export function prefixRange(prefix: Bytes): KeyRange {
  const key = unpooled(prefix);
  return key.length === 0 ? allKeys() : { key, rangeEnd: prefixEnd(key) };
}

/** `key` and every key after it. */
export function fromKey(key: Bytes): KeyRange {
  const bytes = toBytes(key);
  return { key: bytes.length === 0 ? ZERO : bytes, rangeEnd: ZERO };
}

/** The half-open range [`key`, `end`). It is empty if `end` is not after `key`. */
export function keyRange(key: Bytes, end: Bytes): KeyRange {
  return { key: toBytes(key), rangeEnd: toBytes(end) };
}

export function allKeys(): KeyRange {
  return { key: ZERO, rangeEnd: ZERO };
}

export function toKeyRange(target: KeyTarget): KeyRange {
  return typeof target === "string" || isBytes(target)
    ? { key: toBytes(target), rangeEnd: EMPTY_BYTES }
    : target;
}
