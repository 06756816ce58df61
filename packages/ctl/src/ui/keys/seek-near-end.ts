/**
 * Finds a position near the end of a range without reading the keys before it. The server scans only forward but can
 * count keys, so the position is found by a binary search on each byte, using count requests.
 */
import { startsWith } from "../../input/key-range.ts";

/** Target bounds for the number of keys that follow the returned position. */
const [FOLLOWING_MIN, FOLLOWING_MAX] = [100, 2000];

export interface RangeQueries {
  /** Counts the keys greater than or equal to `from`. */
  readonly count: (from: Uint8Array) => Promise<number>;
  /** Returns the first key after `name`. */
  readonly next: (name: Uint8Array) => Promise<Uint8Array | undefined>;
}

/** Expects a large range in which all keys start with `prefix`. */
export async function seekNearEnd(
  prefix: Uint8Array,
  { count, next }: RangeQueries,
): Promise<Uint8Array> {
  let position = Buffer.from(prefix);
  let sample = await next(position);
  while (sample !== undefined && startsWith(sample, position)) {
    const sampleByte: number = sample[position.length] ?? 0;
    let [low, high, following] = [sampleByte, 256, Infinity];
    // Keys usually share long prefixes, so one request per byte is usually enough.
    let probe = sampleByte + 1;
    while (high - low > 1) {
      const keyCount = await count(Buffer.concat([position, Buffer.of(probe)]));
      if (keyCount < FOLLOWING_MIN) high = probe;
      else [low, following] = [probe, keyCount];
      probe = (low + high) >> 1;
    }
    position = Buffer.concat([position, Buffer.of(low)]);
    if (following <= FOLLOWING_MAX) break;
    // Resample if the position has diverged from the sample key or has consumed all of it: the sample may be a prefix
    // of later keys.
    if (low !== sampleByte || sample.length === position.length) sample = await next(position);
  }
  return position;
}
