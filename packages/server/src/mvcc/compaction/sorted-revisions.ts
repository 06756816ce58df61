import type { Pause } from "../../lib/key-order.ts";
import type { ChunkedNumberList } from "../../lib/chunked-list.ts";
import { fullOrder } from "../range/read-order.ts";

/** Revisions copied between yields, which takes a fraction of a millisecond. */
const YIELD_INTERVAL = 8192;

/**
 * Sorts revisions in ascending order, yielding periodically. Sorting a million at once would block for 100
 * ms.
 */
export async function sortedRevisions(
  mains: ChunkedNumberList,
  pause: Pause,
): Promise<Float64Array> {
  const order = await fullOrder(mains.length, (position) => mains.at(position), pause);
  const sorted = new Float64Array(order.length);
  for (let at = 0; at < order.length; at++) {
    sorted[at] = mains.at(order[at]!);
    if (at % YIELD_INTERVAL === 0) await pause();
  }
  return sorted;
}
