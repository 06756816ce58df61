import { EtcdError, EtcdErrors, type KeyRange, prefixEnd } from "@kvorum/proto";

/**
 * Converts a range within a namespace to a range of stored keys, like clientv3/namespace: a range without
 * an end stops at the end of the namespace. Throws the server's `emptyKey` for an empty key, which would
 * otherwise name the prefix itself.
 */
export function prefixInterval(prefix: Uint8Array, { key, rangeEnd }: KeyRange): KeyRange {
  if (key.length === 0) throw EtcdError.from(EtcdErrors.emptyKey);
  return { key: Buffer.concat([prefix, key]), rangeEnd: endWithin(prefix, rangeEnd) };
}

/** The inverse of `prefixInterval`, for a range of stored keys that lies within the namespace. */
export function stripInterval(prefix: Uint8Array, { key, rangeEnd }: KeyRange): KeyRange {
  const { length } = prefix;
  const isWithin = Buffer.compare(rangeEnd.subarray(0, length), prefix) === 0;
  const isOpen = rangeEnd.length > 0 && (!isWithin || rangeEnd.length === length);
  return { key: key.subarray(length), rangeEnd: isOpen ? Buffer.of(0) : rangeEnd.subarray(length) };
}

function endWithin(prefix: Uint8Array, rangeEnd: Uint8Array): Uint8Array {
  if (rangeEnd.length === 0) return rangeEnd;
  const isOpen = rangeEnd.length === 1 && rangeEnd[0] === 0;
  return isOpen ? prefixEnd(prefix) : Buffer.concat([prefix, rangeEnd]);
}
