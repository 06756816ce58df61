/** Plans the changes that restore a key range to its state at a revision. */
import type { KeyRange, KeyValue } from "@kvorum/proto";
import type { ProgressBar } from "../io/progress.ts";
import { readPages, type Store } from "../keyspace/pages.ts";
import { type Difference, diffRanges, flattenPages, hasSameValue } from "../history/diff-ranges.ts";
import type { History, HistoryPage } from "../history/history.ts";
import { IncompleteRanges } from "../history/incomplete-ranges.ts";
import { ConcurrentModificationError } from "./guarded-writer.ts";
import { type LeaseOptions, LeaseRule } from "./lease-rule.ts";
import { type Plan, putEdit } from "./plan.ts";
import { SkippedKeys } from "./skipped-keys.ts";

export interface UndoRequest extends LeaseOptions {
  readonly history: History;
  readonly range: KeyRange;
  readonly revision: number;
  /** If set, skips the keys that differ from their state at this revision. */
  readonly until?: number | undefined;
  /** If set, the key's mod revision must equal this value; 0 means that the key must not exist. */
  readonly modRevision?: number | undefined;
  /** Skips all keys that currently exist. */
  readonly onlyDeleted?: boolean;
}

const hasSameValueAndLease = (a: KeyValue, b: KeyValue): boolean =>
  hasSameValue(a, b) && a.lease === b.lease;

export function planUndo(
  plan: Plan,
  store: Store,
  { history, revision, until, ...request }: UndoRequest,
  bar?: ProgressBar,
): Promise<SkippedKeys> {
  const incomplete = new IncompleteRanges(revision);
  const pages = history.pages(request.range, { revision });
  const expected =
    until === undefined ? undefined : history.pages(request.range, { revision: until });
  return planWriteBack(plan, store, { ...request, pages, expected, incomplete }, bar);
}

export interface WriteBackRequest extends Omit<UndoRequest, "history" | "revision" | "until"> {
  /** The state to restore, in key order. */
  readonly pages: AsyncIterable<HistoryPage>;
  /** By default the state is complete, so every key that it lacks is deleted. */
  readonly incomplete?: IncompleteRanges;
  /** If set, skips the keys that differ from this state. */
  readonly expected?: AsyncIterable<HistoryPage> | undefined;
}

/** Returns a function that tells whether a key's current version equals that in the pages. Keys must ascend. */
function createMatcher(
  pages: AsyncIterable<HistoryPage>,
): (difference: Difference) => Promise<boolean> {
  const versions = flattenPages(pages);
  let next: IteratorResult<KeyValue, void> | undefined;
  return async ({ key, before: current }) => {
    next ??= await versions.next();
    while (!next.done && Buffer.compare(next.value.key, key) < 0) next = await versions.next();
    if (next.done || Buffer.compare(next.value.key, key) > 0) return current === undefined;
    return current !== undefined && hasSameValueAndLease(current, next.value);
  };
}

export async function planWriteBack(
  plan: Plan,
  store: Store,
  request: WriteBackRequest,
  bar?: ProgressBar,
): Promise<SkippedKeys> {
  const { pages, range, modRevision, onlyDeleted } = request;
  const { incomplete = new IncompleteRanges(0) } = request;
  const skipped = new SkippedKeys(incomplete);
  const leases = new LeaseRule(store, skipped, request);
  plan.skipped = skipped;
  const isExpected = request.expected && createMatcher(request.expected);
  const currentPages = readPages(store, range);
  const historicalPages = incomplete.track(pages);
  for await (const difference of diffRanges(currentPages, historicalPages, hasSameValueAndLease)) {
    const { key, before: current, after: target } = difference;
    if (modRevision !== undefined && modRevision !== (current?.modRevision ?? 0)) {
      throw new ConcurrentModificationError([key]);
    }
    const isNewer = isExpected !== undefined && !(await isExpected(difference));
    if (isNewer || (onlyDeleted === true && current !== undefined)) {
      skipped.newer.add(key);
      continue;
    }
    if (!(await leases.allows(difference))) continue;
    if (target === undefined) {
      const { modRevision: guard, value: previous } = current!;
      if (incomplete.mayHaveExisted(current!)) skipped.noHistory.add(key);
      else await plan.add({ action: "delete", key, modRevision: guard, previous });
    } else if (target.lease === 0n || (await leases.isLive(target.lease))) {
      await plan.add(putEdit(target, current));
    } else if (leases.allowsWithoutLease(key) && !(current && hasSameValue(current, target))) {
      await plan.add(putEdit({ ...target, lease: 0n }, current));
    }
    if (plan.length % 256 === 0) bar?.advance(plan.length);
  }
  return skipped;
}
