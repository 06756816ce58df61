import { EtcdError, EtcdErrors } from "@kvorum/proto";
import { mergeVersions } from "../archive/merge-versions.ts";
import type { PastVersion } from "../archive/past-version.ts";
import type { Keys } from "../archive/segment-reader.ts";
import type { Origin } from "../origins/origin-page.ts";
import { ChangeQueue, type FoundChange } from "./change-queue.ts";
import { PartSize } from "./part-size.ts";
import type { PastView } from "./past-view.ts";

/** The memory that a query may use to save CPU time. */
interface Allowance {
  /** Maximum number of changes selected per key scan. More changes require further scans. */
  readonly changes: number;
  /** Segments are in key order, so reading more records at once inflates fewer blocks twice. */
  readonly prefetchBytes: number;
}

const SMALL: Allowance = { changes: 20_000, prefetchBytes: 0 };
/** About 60 MB. */
const LARGE: Allowance = { changes: 250_000, prefetchBytes: 16 * 1024 * 1024 };
/** Memory used by a prefetched change, excluding its records. */
const CHANGE_OVERHEAD_BYTES = 512;

/** Limits how many of a member's queries use the large budget. The others run more slowly but never wait. */
export class LargeQueries {
  free = 2;
}

export interface ChangesQuery {
  readonly keys: Keys;
  /** First and last revision, inclusive. */
  readonly from: number;
  readonly to: number;
  /**
   * The oldest readable revision as reported to the client. If `from` is above it, the client expects all
   * changes.
   */
  readonly reach: number;
  readonly newestFirst: boolean;
  readonly limit: number;
  readonly withPrevious: boolean;
  /** The results start after this change. */
  readonly after: Place | undefined;
}

export interface Place {
  readonly main: number;
  readonly sub: number;
}

export interface KeyChange {
  readonly version: PastVersion;
  /** The encoded `mvccpb.KeyValue`; undefined for a deletion. */
  readonly record: Uint8Array | undefined;
  readonly previous: Uint8Array | undefined;
  readonly origin: Origin | undefined;
}

/** Reads the changes to a key range in batches. Writes and compactions may happen between batches. */
export class Changes {
  readonly #query: ChangesQuery;
  readonly #large: LargeQueries;
  readonly #size = new PartSize();
  #allowance = SMALL;
  #after: Place | undefined;
  #left: number;
  /** Sorted changes that have not been returned yet. Valid only for the view version in `#version`. */
  #found: ChangeQueue | undefined;
  #version = -1;
  /** The head of `#found`, whose archived records have been prefetched. */
  #prefetched: FoundChange[] = [];
  #records = new Map<PastVersion, Uint8Array>();

  constructor(query: ChangesQuery, large: LargeQueries) {
    this.#query = query;
    this.#large = large;
    this.#after = query.after;
    this.#left = query.limit;
  }

  /** True if there are more changes than the limit allows. Valid after the last batch. */
  get hasMore(): boolean {
    return this.#left === 0 && !this.#isRead;
  }

  /**
   * Returns the next batch; empty at the end. Throws the compacted error if expected changes have since been
   * removed.
   */
  async next(view: PastView): Promise<KeyChange[]> {
    if (this.#left === 0 || this.#isRead) return [];
    if (this.#hasLost(view)) throw EtcdError.from(EtcdErrors.compacted);
    const isUsable = this.#version === view.version && this.#found?.length !== 0;
    const found = (isUsable ? this.#found : undefined) ?? (await this.#find(view));
    const count = Math.min(this.#size.versions, this.#left, found.length);
    if (count === 0) return [];
    if (this.#prefetched.length === 0) await this.#prefetch(view, found, count);
    const changes = await this.#read(view, this.#prefetched.slice(0, count));
    // Advance only after success, so that a failed batch can be retried.
    this.#prefetched.splice(0, changes.length);
    found.drop(changes.length);
    this.#left -= changes.length;
    this.#after = changes.at(-1)!.version;
    return changes;
  }

  /** Must always be called, even after an error. */
  close(): void {
    if (this.#allowance === LARGE) this.#large.free++;
    this.#allowance = SMALL;
  }

  get #isRead(): boolean {
    return this.#found?.hasAll === true && this.#found.length === 0;
  }

  #hasLost(view: PastView): boolean {
    const { from, reach, newestFirst } = this.#query;
    const oldestLeft = newestFirst ? from : Math.max(from, this.#after?.main ?? 0);
    return from > reach && oldestLeft < view.reach;
  }

  async #prefetch(view: PastView, found: ChangeQueue, countMin: number): Promise<void> {
    const countMax = Math.min(this.#left, found.length);
    const changes: FoundChange[] = [];
    let room = this.#allowance.prefetchBytes;
    while (changes.length < countMin || (room > 0 && changes.length < countMax)) {
      const change = found.at(changes.length);
      room -= change.version.recordBytes + (change.previous?.recordBytes ?? 0);
      room -= CHANGE_OVERHEAD_BYTES;
      changes.push(change);
      if (view.slicer.isOver) await view.slicer.pause();
    }
    this.#records.clear();
    this.#records = await view.records(putsOf(changes).filter(({ segment }) => segment));
    this.#prefetched = changes;
  }

  async #read(view: PastView, part: readonly FoundChange[]): Promise<KeyChange[]> {
    const puts = putsOf(part);
    const live = await view.records(puts.filter(({ segment }) => segment === undefined));
    const recordOf = (version: PastVersion | undefined): Uint8Array | undefined =>
      version && (live.get(version) ?? this.#records.get(version));
    this.#size.adapt(puts.map((version) => recordOf(version)!));
    const changes: KeyChange[] = [];
    for (const { version, previous } of part) {
      const origin = await view.originOf(version);
      changes.push({ version, record: recordOf(version), previous: recordOf(previous), origin });
    }
    return changes;
  }

  async #find(view: PastView): Promise<ChangeQueue> {
    const { keys, from, to, newestFirst, withPrevious } = this.#query;
    this.#found = undefined;
    this.#prefetched = [];
    if (this.#allowance === SMALL && this.#left > SMALL.changes && this.#large.free > 0) {
      this.#large.free--;
      this.#allowance = LARGE;
    }
    const capacity = Math.min(this.#allowance.changes, this.#left + 1);
    const found = new ChangeQueue(capacity, newestFirst, view.readers);
    const upTo = newestFirst ? Math.min(to, this.#after?.main ?? to) : to;
    let last: PastVersion | undefined;
    // A version written at revision R can only be dropped by a compaction to R or later.
    for await (const versions of mergeVersions(view.sources(keys, from - 1, upTo))) {
      for (const version of versions) {
        // The placeholder for a corrupt record is not a change, because the key was never deleted.
        const isChange = version.segment?.isPlaceholder(version) !== true;
        if (isChange && version.main >= from && this.#isLeft(version)) {
          const isKnown = withPrevious && version.main > view.reach && replaces(version, last);
          found.add(version, isKnown ? last : undefined);
        }
        last = version;
      }
      await view.slicer.pause();
    }
    await found.sort(() => view.slicer.pause());
    this.#found = found;
    this.#version = view.version;
    return found;
  }

  #isLeft({ main, sub }: PastVersion): boolean {
    const after = this.#after;
    if (after === undefined) return true;
    const distance = main - after.main || sub - after.sub;
    return this.#query.newestFirst ? distance < 0 : distance > 0;
  }
}

/** True if `change` overwrote or deleted `last`, its predecessor in key and revision order. */
function replaces(change: PastVersion, last: PastVersion | undefined): boolean {
  if (last?.key !== change.key || last.version === 0) return false;
  return change.version === 0 || change.version === last.version + 1;
}

function putsOf(changes: readonly FoundChange[]): PastVersion[] {
  const puts: PastVersion[] = [];
  for (const { version, previous } of changes) {
    if (version.version > 0) puts.push(version);
    if (previous !== undefined) puts.push(previous);
  }
  return puts;
}
