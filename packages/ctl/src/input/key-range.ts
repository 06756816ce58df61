import { type KeyRange, prefixEnd } from "@kvorum/proto";
import { toBytes } from "@kvorum/proto/go";

const NO_END: Uint8Array = Buffer.alloc(0);
const ZERO_BYTE: Uint8Array = Buffer.of(0);

export function singleKeyRange(key: string): KeyRange {
  return { key: toBytes(key), rangeEnd: NO_END };
}

export function rangeBetween(key: string, end: string): KeyRange {
  return { key: toBytes(key), rangeEnd: toBytes(end) };
}

/** Returns the range of all keys greater than or equal to `key`. An empty key selects all keys. */
export function fromKeyRange(key: string): KeyRange {
  return { key: key === "" ? ZERO_BYTE : toBytes(key), rangeEnd: ZERO_BYTE };
}

/** Returns the range of all keys with `prefix`. An empty prefix selects all keys. */
export function prefixRange(prefix: string): KeyRange {
  if (prefix === "") return fromKeyRange("");
  const key = toBytes(prefix);
  return { key, rangeEnd: prefixEnd(key) };
}

export function startsWith(key: Uint8Array, prefix: Uint8Array): boolean {
  return Buffer.compare(key.subarray(0, prefix.length), prefix) === 0;
}

/** Reports whether a range end selects all keys from the start key onward. */
export function isOpenEnded(rangeEnd: Uint8Array): boolean {
  return rangeEnd.length === 1 && rangeEnd[0] === 0;
}
