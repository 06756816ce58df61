/**
 * Sorts positions by revision before their records are read. The store packs records into blocks in revision
 * order, so reading in key order may fetch a block per record, while reading in revision order fetches each
 * block once. An LSD radix sort needs few passes and can yield at any point.
 */
import type { Pause } from "../lib/key-order.ts";

const DIGITS = 2048;
/** Positions processed between yields, which takes a fraction of a millisecond. */
const PIECE = 4096;

/** Returns the non-negative sort key of a position. */
type NumberAt = (position: number) => number;

/** Returns `positions` stably sorted by ascending main revision. */
export async function readOrder(
  positions: Uint32Array,
  mainAt: NumberAt,
  pause: Pause,
): Promise<Uint32Array> {
  let order = positions;
  const { lowest, highest } = await bounds(order, mainAt, pause);
  for (let unit = 1; unit <= highest - lowest; unit *= DIGITS) {
    const digitOf = (position: number): number =>
      Math.floor((mainAt(position) - lowest) / unit) % DIGITS;
    order = await sortedBy(order, digitOf, pause);
  }
  return order;
}

/** Like `readOrder`, for all positions below `length`. */
export async function fullOrder(
  length: number,
  numberAt: NumberAt,
  pause: Pause,
): Promise<Uint32Array> {
  const positions = new Uint32Array(length);
  for (let at = 0; at < length; at++) {
    positions[at] = at;
  }
  return readOrder(positions, numberAt, pause);
}

async function bounds(
  order: Uint32Array,
  numberAt: NumberAt,
  pause: Pause,
): Promise<{ readonly lowest: number; readonly highest: number }> {
  let lowest = Infinity;
  let highest = 0;
  await inPieces(order, pause, (position) => {
    lowest = Math.min(lowest, numberAt(position));
    highest = Math.max(highest, numberAt(position));
  });
  return { lowest, highest };
}

async function sortedBy(order: Uint32Array, digitOf: NumberAt, pause: Pause): Promise<Uint32Array> {
  // A counting sort. After the prefix sum, `offsets[digit]` is the output index of the next position with
  // that digit.
  const places = new Uint32Array(DIGITS + 1);
  await inPieces(order, pause, (position) => {
    places[digitOf(position) + 1]!++;
  });
  for (let digit = 1; digit < DIGITS; digit++) {
    places[digit]! += places[digit - 1]!;
  }
  const sorted = new Uint32Array(order.length);
  await inPieces(order, pause, (position) => {
    sorted[places[digitOf(position)]!++] = position;
  });
  return sorted;
}

async function inPieces(
  order: Uint32Array,
  pause: Pause,
  visit: (position: number) => void,
): Promise<void> {
  for (let start = 0; start < order.length; start += PIECE) {
    const end = Math.min(start + PIECE, order.length);
    for (let at = start; at < end; at++) {
      visit(order[at]!);
    }
    await pause();
  }
}
