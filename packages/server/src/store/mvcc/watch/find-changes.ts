/**
 * Finds the changes to a key range in the cheaper of two sources. The index costs a step for each key in the range, and
 * the key-meta bucket a step for each change to any key. Costs are in units of one key-meta entry.
 */
import { type Meter, runSliced, type Slicer, type Steps } from "../../../base/lib/steps.ts";
import { BLOCK_KEYS_MAX } from "../index/frozen-block.ts";
import { scan, type Visitor } from "../index/scan.ts";
import type { StoreState } from "../store-state.ts";
import { findInIndex, type FoundChanges, type Search } from "./index-changes.ts";
import { MetaChanges } from "./meta-changes.ts";

const KEY_COST = 4;
const SKIPPED_LEAF_COST = 8;
/** The cost of opening the engine's iterators. */
const META_START_COST = 2048;

export type ChangeSource = "index" | "keyMeta";

/** Yields consecutive revisions from the start of the search. It may end early, but always makes progress. */
export async function* findChanges(
  state: StoreState,
  search: Search,
  slicer: Slicer,
  source?: ChangeSource,
): AsyncGenerator<FoundChanges> {
  let rest = search;
  const prefersIndex = (metaCost: number): boolean | Promise<boolean> =>
    source === undefined
      ? runSliced(isIndexCheaper(state, rest, metaCost, slicer), slicer)
      : source === "index";
  let expectedCost = META_START_COST + search.throughRevision - search.fromRevision;
  if (!search.range.isPoint && !(await prefersIndex(expectedCost))) {
    const meta = new MetaChanges(state, search, slicer);
    for (let found = await meta.next(); found !== undefined; found = await meta.next()) {
      if (found.throughRevision >= rest.fromRevision || found.large !== undefined) yield found;
      if (found.throughRevision >= search.throughRevision || found.large !== undefined) return;
      rest = { ...search, fromRevision: found.throughRevision + 1 };
      // The estimate assumes one change per revision, but one revision can delete a million other keys.
      if (meta.cost < 2 * expectedCost) continue;
      expectedCost = meta.cost;
      if (await prefersIndex(expectedCost)) break;
    }
  }
  yield await findInIndex(state, rest, slicer);
}

/** Counts the leaves of the range, and stops once a scan of them would exceed `costMax`. */
function* isIndexCheaper(
  { index }: StoreState,
  { range, fromRevision }: Search,
  costMax: number,
  meter: Meter,
): Steps<boolean> {
  if (index.size * KEY_COST <= costMax) return true;
  let cost = 0;
  const visitor: Visitor = {
    trySkip: ({ maxRevision }) => {
      cost += maxRevision < fromRevision ? SKIPPED_LEAF_COST : BLOCK_KEYS_MAX * KEY_COST;
      return cost <= costMax;
    },
    // Only a visit can end the scan.
    pick: ({ size }) => {
      cost += size * KEY_COST;
      return cost <= costMax ? [] : undefined;
    },
    visit: () => false,
  };
  yield* scan(index, range, visitor, meter);
  return cost <= costMax;
}
