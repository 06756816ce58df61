/**
 * Sorts positions by revision before their records are read. The store packs records into blocks in revision
 * order, so reading in key order may fetch a block per record, while reading in revision order fetches each
 * block once. An LSD radix sort needs few passes and can yield at any point.
 */
import type { Pause } from "../../lib/key-order.ts";

const RADIX = 2048;
/** Positions processed between yields, which takes a fraction of a millisecond. */
const YIELD_INTERVAL = 4096;

/** Returns the non-negative sort key of a position. */
type SortKeyAt = (position: number) => number;

/** Returns `positions` stably sorted by ascending main revision. */
export async function readOrder(
  positions: Uint32Array,
  mainAt: SortKeyAt,
  pause: Pause,
): Promise<Uint32Array> {
  let order = positions;
  const { lowest, highest } = await bounds(order, mainAt, pause);
  for (let unit = 1; unit <= highest - lowest; unit *= RADIX) {
    const digitOf = (position: number): number =>
      Math.floor((mainAt(position) - lowest) / unit) % RADIX;
    order = await sortedBy(order, digitOf, pause);
  }
  return order;
}

/** Like `sortByRevision`, for all positions below `length`. */
export async function fullOrder(
  length: number,
  sortKeyAt: SortKeyAt,
  pause: Pause,
): Promise<Uint32Array> {
  const positions = new Uint32Array(length);
  for (let at = 0; at < length; at++) {
    positions[at] = at;
  }
  return readOrder(positions, sortKeyAt, pause);
}

async function bounds(
  order: Uint32Array,
  sortKeyAt: SortKeyAt,
  pause: Pause,
): Promise<{ readonly lowest: number; readonly highest: number }> {
  let lowest = Infinity;
  let highest = 0;
  await forEachYielding(order, pause, (position) => {
    lowest = Math.min(lowest, sortKeyAt(position));
    highest = Math.max(highest, sortKeyAt(position));
  });
  return { lowest, highest };
}

async function sortedBy(
  order: Uint32Array,
  digitOf: SortKeyAt,
  pause: Pause,
): Promise<Uint32Array> {
  // A counting sort. After the prefix sum, `offsets[digit]` is the output index of the next position with
  // that digit.
  const offsets = new Uint32Array(RADIX + 1);
  await forEachYielding(order, pause, (position) => {
    offsets[digitOf(position) + 1]!++;
  });
  for (let digit = 1; digit < RADIX; digit++) {
    offsets[digit]! += offsets[digit - 1]!;
  }
  const sorted = new Uint32Array(order.length);
  await forEachYielding(order, pause, (position) => {
    sorted[offsets[digitOf(position)]!++] = position;
  });
  return sorted;
}

async function forEachYielding(
  order: Uint32Array,
  pause: Pause,
  visit: (position: number) => void,
): Promise<void> {
  for (let start = 0; start < order.length; start += YIELD_INTERVAL) {
    const end = Math.min(start + YIELD_INTERVAL, order.length);
    for (let at = start; at < end; at++) {
      visit(order[at]!);
    }
    await pause();
  }
}
