import { EtcdError, EtcdErrors } from "@kvorum/proto";
import { mergeVersions } from "../archive/merge-versions.ts";
import type { PastVersion } from "../archive/past-version.ts";
import type { Keys } from "../archive/segment-reader.ts";
import type { Origin } from "../origins/origin-page.ts";
import { ChangeQueue, type FoundChange } from "./change-queue.ts";
import { PartSize } from "./part-size.ts";
import type { PastView } from "./past-view.ts";

/** How much memory a query trades for CPU time. */
interface Allowance {
  /** One walk over the keys selects so many changes; more take further walks. */
  readonly changes: number;
  /** Segments are in order of key, so the more records are read together, the fewer blocks are inflated twice. */
  readonly prefetchBytes: number;
}

const SMALL: Allowance = { changes: 20_000, prefetchBytes: 0 };
/** About 60 MB. */
const LARGE: Allowance = { changes: 250_000, prefetchBytes: 16 * 1024 * 1024 };
/** The memory of a prefetched change beside its records. */
const CHANGE_OVERHEAD_BYTES = 512;

/** Limits the queries of a member that use the large allowance. The others are slower, but never wait. */
export class LargeQueries {
  free = 2;
}

export interface ChangesQuery {
  readonly keys: Keys;
  /** First and last revision, both included. */
  readonly from: number;
  readonly to: number;
  /** The reach that the reader was told. If `from` lies above it, the reader relies on getting all changes. */
  readonly reach: number;
  readonly newestFirst: boolean;
  readonly limit: number;
  readonly withPrevious: boolean;
  /** The change after which the answer begins. */
  readonly after: Place | undefined;
}

export interface Place {
  readonly main: number;
  readonly sub: number;
}

export interface KeyChange {
  readonly version: PastVersion;
  /** `mvccpb.KeyValue`; undefined for a deletion. */
  readonly record: Uint8Array | undefined;
  readonly previous: Uint8Array | undefined;
  readonly origin: Origin | undefined;
}

/** Finds the changes of a range of keys, part by part. Between two parts anything may be written or compacted. */
export class Changes {
  readonly #query: ChangesQuery;
  readonly #large: LargeQueries;
  readonly #size = new PartSize();
  #allowance = SMALL;
  #after: Place | undefined;
  #left: number;
  /** Changes that were found and not returned, in order; valid for the view of this version. */
  #found: ChangeQueue | undefined;
  #version = -1;
  /** The first of `#found`, with their records in segments. */
  #prefetched: FoundChange[] = [];
  #records = new Map<PastVersion, Uint8Array>();

  constructor(query: ChangesQuery, large: LargeQueries) {
    this.#query = query;
    this.#large = large;
    this.#after = query.after;
    this.#left = query.limit;
  }

  /** True if there are more changes than the limit allows. Known after the last part. */
  get hasMore(): boolean {
    return this.#left === 0 && !this.#isRead;
  }

  /** The next changes; none at the end. Throws compacted if the reader relies on some that are gone meanwhile. */
  async next(view: PastView): Promise<KeyChange[]> {
    if (this.#left === 0 || this.#isRead) return [];
    if (this.#hasLost(view)) throw EtcdError.from(EtcdErrors.compacted);
    const isUsable = this.#version === view.version && this.#found?.length !== 0;
    const found = (isUsable ? this.#found : undefined) ?? (await this.#find(view));
    const count = Math.min(this.#size.versions, this.#left, found.length);
    if (count === 0) return [];
    if (this.#prefetched.length === 0) await this.#prefetch(view, found, count);
    const changes = await this.#read(view, this.#prefetched.slice(0, count));
    // Nothing has failed, or else this part is read again.
    this.#prefetched.splice(0, changes.length);
    found.drop(changes.length);
    this.#left -= changes.length;
    this.#after = changes.at(-1)!.version;
    return changes;
  }

  /** To be called in any case. */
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
    // A version written in a revision is dropped by a compaction to that revision at the earliest.
    for await (const versions of mergeVersions(view.sources(keys, from - 1, upTo))) {
      for (const version of versions) {
        // The placeholder of a damaged record is not a change: nobody deleted the key.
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

/** True if `change` replaced or deleted `last`, which precedes it in order of key and revision. */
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
