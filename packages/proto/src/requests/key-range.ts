/**
 * Key ranges in wire form: a key and an exclusive end. An empty end selects the key alone, and the end "\0"
 * selects all keys from the key onward.
 */
import { EMPTY_BYTES } from "../wire/reader.ts";
import { type Bytes, toBytes } from "./bytes.ts";

export interface KeyRange {
  readonly key: Uint8Array;
  readonly rangeEnd: Uint8Array;
}

/** One key, or a range made by one of the functions here. */
export type KeyTarget = Bytes | KeyRange;

const ZERO: Uint8Array = Buffer.alloc(1);

/**
 * The exclusive end of the keys that begin with `prefix`: the prefix without its trailing 0xff bytes, and
 * with its last byte incremented. Returns "\0", the end of all keys, when no byte is left.
 */
export function prefixEnd(prefix: Bytes): Uint8Array {
  const bytes = toBytes(prefix);
  let length = bytes.length;
  while (length > 0 && bytes[length - 1] === 0xff) {
    length--;
  }
  if (length === 0) return ZERO;
  const end = Buffer.from(bytes.subarray(0, length));
  end[length - 1] = (end[length - 1] as number) + 1;
  return end;
}

/** The keys that begin with `prefix`; all keys for "". */
export function prefixRange(prefix: Bytes): KeyRange {
  const key = toBytes(prefix);
  return key.length === 0 ? allKeys() : { key, rangeEnd: prefixEnd(key) };
}

/** `key` and every key after it. */
export function fromKey(key: Bytes): KeyRange {
  const bytes = toBytes(key);
  return { key: bytes.length === 0 ? ZERO : bytes, rangeEnd: ZERO };
}

/** The keys from `key` up to `end`, without `end` itself. None when `end` is not after `key`. */
export function keyRange(key: Bytes, end: Bytes): KeyRange {
  return { key: toBytes(key), rangeEnd: toBytes(end) };
}

export function allKeys(): KeyRange {
  return { key: ZERO, rangeEnd: ZERO };
}

export function toKeyRange(target: KeyTarget): KeyRange {
  return typeof target === "string" || target instanceof Uint8Array
    ? { key: toBytes(target), rangeEnd: EMPTY_BYTES }
    : target;
}
