/** Plans the changes that restore a key range to its state at a revision. */
import type { KeyValue } from "@kvorum/proto";
import type { ProgressBar } from "../io/progress.ts";
import type { KeyRange } from "../input/key-range.ts";
import { readPages, type Store } from "../keyspace/pages.ts";
import { diffRanges, hasSameValue } from "../history/diff-ranges.ts";
import type { History, HistoryPage } from "../history/history.ts";
import { IncompleteRanges } from "../history/incomplete-ranges.ts";
import { ConcurrentModificationError } from "./guarded-writer.ts";
import { LiveLeases } from "./live-leases.ts";
import { type Plan, putEdit } from "./plan.ts";
import { SkippedKeys } from "./skipped-keys.ts";

export interface UndoRequest {
  readonly history: History;
  readonly range: KeyRange;
  readonly revision: number;
  /** If set, the key's mod revision must equal this value; 0 means that the key must not exist. */
  readonly modRevision?: number | undefined;
  /** If a key's lease has expired or been revoked, restores the key with no lease. */
  readonly withoutLease: boolean;
  /** Skips all keys that currently exist. */
  readonly onlyDeleted?: boolean;
  /** Also changes the keys of live leases, which can break a lock that a client holds or has released. */
  readonly includeLeased?: boolean;
}

const hasSameValueAndLease = (a: KeyValue, b: KeyValue): boolean =>
  hasSameValue(a, b) && a.lease === b.lease;

export function planUndo(
  plan: Plan,
  store: Store,
  { history, revision, ...request }: UndoRequest,
  bar?: ProgressBar,
): Promise<SkippedKeys> {
  const incomplete = new IncompleteRanges(revision);
  const pages = history.pages(request.range, { revision });
  return planWriteBack(plan, store, { ...request, pages, incomplete }, bar);
}

export interface WriteBackRequest extends Omit<UndoRequest, "history" | "revision"> {
  /** The state to restore, in key order. */
  readonly pages: AsyncIterable<HistoryPage>;
  /** By default the state is complete, so every key that it lacks is deleted. */
  readonly incomplete?: IncompleteRanges;
}

export async function planWriteBack(
  plan: Plan,
  store: Store,
  request: WriteBackRequest,
  bar?: ProgressBar,
): Promise<SkippedKeys> {
  const { pages, range, modRevision, withoutLease, onlyDeleted, includeLeased } = request;
  const { incomplete = new IncompleteRanges(0) } = request;
  const leases = new LiveLeases(store);
  const skipped = new SkippedKeys(incomplete);
  plan.skipped = skipped;
  const currentPages = readPages(store, range);
  const historicalPages = incomplete.track(pages);
  for await (const difference of diffRanges(currentPages, historicalPages, hasSameValueAndLease)) {
    const { key, before: current, after: target } = difference;
    if (modRevision !== undefined && modRevision !== (current?.modRevision ?? 0)) {
      throw new ConcurrentModificationError([key]);
    }
    if (onlyDeleted === true && current !== undefined) {
      skipped.newer.add(key);
      continue;
    }
    const isLeased = await leases.areAffectedBy(difference);
    if (isLeased && includeLeased === true) skipped.leasedChanges++;
    if (isLeased && includeLeased !== true) {
      skipped.liveLease.add(key);
    } else if (target === undefined) {
      const { modRevision: guard, value: previous } = current!;
      if (incomplete.mayHaveExisted(current!)) skipped.noHistory.add(key);
      else await plan.add({ action: "delete", key, modRevision: guard, previous });
    } else if (target.lease === 0n || (await leases.has(target.lease))) {
      await plan.add(putEdit(target, current));
    } else if (!withoutLease) {
      skipped.leaseExpired.add(key);
    } else if (current === undefined || !hasSameValue(current, target)) {
      await plan.add(putEdit({ ...target, lease: 0n }, current));
    }
    if (plan.length % 256 === 0) bar?.advance(plan.length);
  }
  return skipped;
}
