import { bytesToKey } from "../lib/bytes.ts";

/** A range of keys, as latin1 strings. It may be empty: `end` ≤ `start`. */
export interface KeyInterval {
  readonly start: string;
  /** Exclusive; undefined for no upper bound. */
  readonly end: string | undefined;
  /** True if the range is the single key `start`. */
  readonly isPoint: boolean;
}

/** Converts a request's range. An empty `rangeEnd` selects one key, and `\0` selects all keys ≥ `key`. */
export function toKeyInterval(key: Uint8Array, rangeEnd: Uint8Array): KeyInterval {
  const start = bytesToKey(key);
  if (rangeEnd.length === 0) return { start, end: `${start}\0`, isPoint: true };
  const isUnbounded = rangeEnd.length === 1 && rangeEnd[0] === 0;
  return { start, end: isUnbounded ? undefined : bytesToKey(rangeEnd), isPoint: false };
}
