/** Plans the changes that restore a key range to its state at a revision. */
import type { KeyValue } from "@kvorum/proto";
import type { ProgressBar } from "../io/progress.ts";
import type { KeyRange } from "../input/key-range.ts";
import { readPages, type Store } from "../keyspace/pages.ts";
import { diffRanges, hasSameValue } from "../history/diff-ranges.ts";
import type { History, HistoryPage } from "../history/history.ts";
import { IncompleteRanges } from "../history/incomplete-ranges.ts";
import { ConcurrentModificationError } from "./guarded-writer.ts";
import { type Plan, putEdit } from "./plan.ts";
import { formatKeyCount, formatKey } from "../printers/format-key.ts";

/** Counts keys and retains the first, to summarize any number of keys in a message. */
class KeySample {
  count = 0;
  #first = "";

  add(key: Uint8Array): void {
    if (this.count++ === 0) this.#first = formatKey(key);
  }

  /** Returns "/app/a", or "/app/a and 2 keys more". */
  get text(): string {
    return this.count > 1
      ? `${this.#first} and ${formatKeyCount(this.count - 1)} more`
      : this.#first;
  }
}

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
}

/** The keys that are left unchanged although they differ, or may differ, from the target revision. */
export interface SkippedKeys {
  /** Keys whose historical version had a lease that has since expired or been revoked. */
  readonly leaseExpired: KeySample;
  /** Existing keys whose state at the target revision is unknown. */
  readonly noHistory: KeySample;
  /** The ranges that may have held keys that cannot be restored. */
  readonly incomplete: IncompleteRanges;
}

export function formatExpiredLeases({ leaseExpired }: SkippedKeys): string {
  return `${leaseExpired.text} had a lease that no longer exists, so nothing is restored there; use --without-lease to restore the values without a lease`;
}

class LeaseCache {
  readonly #store: Store;
  readonly #alive = new Map<bigint, boolean>([[0n, true]]);

  constructor(store: Store) {
    this.#store = store;
  }

  async isAlive(ID: bigint): Promise<boolean> {
    const { client, call } = this.#store;
    if (!this.#alive.has(ID)) {
      const { TTL } = await call((options) => client.lease.timeToLive({ ID }, options));
      this.#alive.set(ID, TTL > 0);
    }
    return this.#alive.get(ID) === true;
  }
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
  const { pages, range, modRevision, withoutLease, onlyDeleted } = request;
  const { incomplete = new IncompleteRanges(0) } = request;
  const leases = new LeaseCache(store);
  const skipped = { leaseExpired: new KeySample(), noHistory: new KeySample(), incomplete };
  const currentPages = readPages(store, range);
  const historicalPages = incomplete.track(pages);
  for await (const difference of diffRanges(currentPages, historicalPages, hasSameValueAndLease)) {
    const { key, before: current, after: target } = difference;
    if (modRevision !== undefined && modRevision !== (current?.modRevision ?? 0)) {
      throw new ConcurrentModificationError([key]);
    }
    if (onlyDeleted === true && current !== undefined) continue;
    if (target === undefined) {
      const { modRevision: guard, value: previous } = current!;
      if (incomplete.mayHaveExisted(current!)) skipped.noHistory.add(key);
      else await plan.add({ action: "delete", key, modRevision: guard, previous });
    } else if (await leases.isAlive(target.lease)) {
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
