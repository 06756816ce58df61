/** The keys that a request names: how they relate to a prefix, and under which names they are counted. */
import type { TxnRequest } from "@kvorum/proto";
import { toBuffer, compareBytes, keyToBytes, prefixEnd } from "../../base/lib/bytes.ts";

/** A key or a range in wire form. Most requests have this shape, so they serve as their own range. */
export interface RequestRange {
  readonly key: Uint8Array;
  readonly rangeEnd?: Uint8Array | undefined;
  /** The value that is put or compared. */
  readonly value?: Uint8Array | undefined;
  /** The lease that a put attaches. */
  readonly lease?: bigint | undefined;
}

export const NO_RANGES: readonly RequestRange[] = [];
export const NAME_BYTES_MAX = 256;
const PREFIX_SEGMENTS = 2;
/** Up to two segments that end in a slash or a colon, or else the text before a number. */
const PREFIX = new RegExp(`^/?(?:[^/:]+[/:]){1,${PREFIX_SEGMENTS}}|^\\D+(?=\\d)|^/`);

/** Returns the ranges of the comparisons and of both branches, at any depth. */
export function txnRanges(txn: TxnRequest, ranges: RequestRange[] = []): RequestRange[] {
  for (const { key, rangeEnd, value } of txn.compare) ranges.push({ key, rangeEnd, value });
  for (const branch of [txn.success, txn.failure]) {
    for (const op of branch) {
      const range = op.requestPut ?? op.requestRange ?? op.requestDeleteRange;
      if (range !== undefined) ranges.push(range);
      else if (op.requestTxn !== undefined) txnRanges(op.requestTxn, ranges);
    }
  }
  return ranges;
}

export function isSingleKey({ rangeEnd }: RequestRange): boolean {
  return rangeEnd === undefined || rangeEnd.length === 0;
}

function isUnbounded(end: Uint8Array): boolean {
  return end.length === 1 && end[0] === 0;
}

function startsWith(key: Uint8Array, prefix: Uint8Array): boolean {
  if (key.length < prefix.length) return false;
  // Prefixes often share their start, so a difference is found sooner from the end.
  for (let offset = prefix.length - 1; offset >= 0; offset--) {
    if (key[offset] !== prefix[offset]) return false;
  }
  return true;
}

export function overlapsPrefix(range: RequestRange, prefix: Uint8Array): boolean {
  if (startsWith(range.key, prefix)) return true;
  if (isSingleKey(range) || compareBytes(range.key, prefix) > 0) return false;
  return isUnbounded(range.rangeEnd!) || compareBytes(range.rangeEnd!, prefix) > 0;
}

export function isWithinPrefix(range: RequestRange, prefix: Uint8Array): boolean {
  if (!startsWith(range.key, prefix)) return false;
  if (isSingleKey(range)) return true;
  const end = prefixEnd(prefix);
  if (isUnbounded(end)) return true;
  return !isUnbounded(range.rangeEnd!) && compareBytes(range.rangeEnd!, end) <= 0;
}

/** The start key as a latin1 string of bounded length. */
export function keyName({ key }: RequestRange): string {
  return toBuffer(key).toString("latin1", 0, NAME_BYTES_MAX);
}

/** The prefix under which a range is counted. It contains the whole range. `key` is the range's `keyName`. */
export function prefixName(range: RequestRange, key: string): string {
  let prefix = PREFIX.exec(key)?.[0] ?? "";
  if (isSingleKey(range)) return prefix;
  while (prefix !== "" && !isWithinPrefix(range, keyToBytes(prefix))) {
    prefix = PREFIX.exec(prefix.slice(0, -1))?.[0] ?? "";
  }
  return prefix;
}

/** Copies a range for a long-lived call, which must not retain the buffer that its request arrived in. */
export function detachRange({ key, rangeEnd }: RequestRange): RequestRange {
  const copy = (bytes: Uint8Array): Uint8Array => new Uint8Array(bytes);
  return { key: copy(key), rangeEnd: rangeEnd?.length ? copy(rangeEnd) : undefined };
}
