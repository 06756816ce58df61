/** Plans the changes that restore a key range to its state at a revision. */
import type { KeyValue } from "@kvorum/proto";
import type { ProgressBar } from "../host/progress.ts";
import type { KeyRange } from "../input/key-range.ts";
import { pagesOf, type Store } from "../keyspace/pages.ts";
import { differences, hasSameValue } from "../history/range-diff.ts";
import type { Past } from "../history/history.ts";
import { UnknownKeys } from "../history/incomplete-ranges.ts";
import { ChangedMeanwhileError } from "./guarded-writer.ts";
import { type Plan, putEdit } from "./plan.ts";
import { keyCount, shown } from "../printers/key-text.ts";

/** Counts keys and retains the first, to summarize any number of keys in a message. */
class KeySample {
  count = 0;
  #first = "";

  add(key: Uint8Array): void {
    if (this.count++ === 0) this.#first = shown(key);
  }

  /** `/app/a`, or `/app/a and 2 keys more`. */
  get text(): string {
    return this.count > 1 ? `${this.#first} and ${keyCount(this.count - 1)} more` : this.#first;
  }
}

export interface UndoOrder {
  readonly past: Past;
  readonly range: KeyRange;
  readonly revision: number;
  /** If set, the key's mod revision must equal this value; 0 means that the key must not exist. */
  readonly modRevision?: number | undefined;
  /** Restores keys whose lease no longer exists, without attaching a lease. */
  readonly withoutLease: boolean;
  /** Skips all keys that currently exist. */
  readonly onlyDeleted?: boolean;
}

/** The keys that are left unchanged although they differ, or may differ, from the target revision. */
export interface Skipped {
  /** Keys whose historical version had a lease that has since expired or been revoked. */
  readonly leaseEnded: KeySample;
  /** Existing keys whose state at the target revision is unknown. */
  readonly forgotten: KeySample;
  /** The ranges that may have held keys that cannot be restored. */
  readonly unknown: UnknownKeys;
}

/** Caches lease liveness, so that each lease is queried once. */
class Leases {
  readonly #store: Store;
  readonly #known = new Map<bigint, boolean>([[0n, true]]);

  constructor(store: Store) {
    this.#store = store;
  }

  async isAlive(ID: bigint): Promise<boolean> {
    const { client, call } = this.#store;
    if (!this.#known.has(ID)) {
      const { TTL } = await call((limits) => client.lease.timeToLive({ ID }, limits));
      this.#known.set(ID, TTL > 0);
    }
    return this.#known.get(ID) === true;
  }
}

const isSame = (a: KeyValue, b: KeyValue): boolean => hasSameValue(a, b) && a.lease === b.lease;

export async function planUndo(
  plan: Plan,
  store: Store,
  { past, range, revision, modRevision, withoutLease, onlyDeleted }: UndoOrder,
  bar?: ProgressBar,
): Promise<Skipped> {
  const leases = new Leases(store);
  const unknown = new UnknownKeys(revision);
  const skipped = { leaseEnded: new KeySample(), forgotten: new KeySample(), unknown };
  const [now, then] = [pagesOf(store, range), unknown.noting(past.pages(range, { revision }))];
  for await (const difference of differences(now, then, isSame)) {
    const { key, before: present, after: wanted } = difference;
    if (modRevision !== undefined && modRevision !== (present?.modRevision ?? 0)) {
      throw new ChangedMeanwhileError([key]);
    }
    if (onlyDeleted === true && present !== undefined) continue;
    if (wanted === undefined) {
      const { modRevision: guard, value: previous } = present!;
      if (unknown.mayHaveExisted(present!)) skipped.forgotten.add(key);
      else await plan.add({ action: "delete", key, modRevision: guard, previous });
    } else if (await leases.isAlive(wanted.lease)) {
      await plan.add(putEdit(wanted, present));
    } else if (!withoutLease) {
      skipped.leaseEnded.add(key);
    } else if (present === undefined || !hasSameValue(present, wanted)) {
      await plan.add(putEdit({ ...wanted, lease: 0n }, present));
    }
    if (plan.length % 256 === 0) bar?.advance(plan.length);
  }
  return skipped;
}
