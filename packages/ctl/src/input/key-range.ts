/** The keys that a command works on: one key, a range, a prefix, or all from a key on. */
import { type KeyRange, prefixEnd } from "@kvorum/proto";
import { toBytes } from "../go/byte-string.ts";

export { type KeyRange, prefixEnd };

const NO_END: Uint8Array = Buffer.alloc(0);
const ZERO_BYTE: Uint8Array = Buffer.of(0);

export function oneKey(key: string): KeyRange {
  return { key: toBytes(key), rangeEnd: NO_END };
}

export function rangeOf(key: string, end: string): KeyRange {
  return { key: toBytes(key), rangeEnd: toBytes(end) };
}

/** Every key from `key` on; an empty key means all keys. */
export function fromKey(key: string): KeyRange {
  return { key: key === "" ? ZERO_BYTE : toBytes(key), rangeEnd: ZERO_BYTE };
}

/** Every key that begins with `prefix`; all keys for an empty one. */
export function withPrefix(prefix: string): KeyRange {
  if (prefix === "") return fromKey("");
  const key = toBytes(prefix);
  return { key, rangeEnd: prefixEnd(key) };
}

export function startsWith(key: Uint8Array, prefix: Uint8Array): boolean {
  return Buffer.compare(key.subarray(0, prefix.length), prefix) === 0;
}
