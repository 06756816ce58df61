/** Collects the result of a range: the versions that the index selects, and then their records. */
import { KeyValue, RangeRequest_SortTarget, RangeResponse, ResponseHeader } from "@kvorum/proto";
import { copyBytes, EMPTY, keyToBytes } from "../../../base/lib/bytes.ts";
import type { SlabArena } from "../../../base/lib/slab-arena.ts";
import type { SlabPool } from "../../../base/lib/slab-pool.ts";
import type { Meter } from "../../../base/lib/steps.ts";
import type { KeyIndex } from "../index/key-index.ts";
import type { KeyRevisions, PickKeys } from "../index/key-revisions.ts";
import type { KeyGroup } from "../index/packed-leaf.ts";
import type { Visitor } from "../index/scan.ts";
import { RecordBuffer } from "../records/record-buffer.ts";
import type { RecordCache } from "../records/record-cache.ts";
import { LargeRangeResponse } from "./large-range.ts";
import { passesFilters, type RangePlan, visiblePosition } from "./range.ts";
import {
  isNewestFirst,
  Ranking,
  type Row,
  sortsByRevision,
  toValueRow,
  type ValueRow,
} from "./ranking.ts";

/** Larger results are sent as stored, which is cheaper than decoding and re-encoding them. */
const DECODED_KEYS_MAX = 8;

/** Copying only the best records pays if the range has this many keys for each one within the limit. */
const KEYS_PER_RANKED_MIN = 4;

/** With a higher limit, too many keys of each group are visited anyway. */
const PICKED_KEYS_MAX = 16;

/** Memory overhead per key, excluding the record: in a buffer, and as a decoded message or a row to sort. */
export const STORED_KEY_BYTES = 32;
export const DECODED_KEY_BYTES = 256;

/** Versions are stored in columns, in the order of the result, so that a large range needs no object per key. */
export class Selection implements Visitor {
  /** Empty if `buffer` holds the records. */
  keys: string[] = [];
  readonly mains: number[] = [];
  readonly subs: number[] = [];
  /** Undefined where the store must be read. Empty if `buffer` holds the records. */
  records: (Uint8Array | undefined)[] = [];
  buffer: RecordBuffer | undefined = undefined;
  /** The positions whose records were not in memory. */
  readonly missing: number[] = [];
  /** Receives the visited versions if the index determines their order. Pass them to `addRow` once they are sorted. */
  readonly ranking: Ranking<Row> | undefined;
  /** Defined if the values determine the order. */
  readonly valueRanking: Ranking<ValueRow> | undefined;
  /** Defined for the first few keys by revision, which every waiter on a lock requests several times. */
  readonly pick: PickKeys | undefined;
  /** Number of keys found, including those beyond the limit. */
  total = 0;
  hasMore = false;
  readonly #plan: RangePlan;
  readonly #cache: RecordCache;
  readonly #slabs: SlabPool | undefined;
  #selected = 0;
  /** Total size of `records`. */
  #recordBytes = 0;

  /** Without `slabs`, the result is always decoded, regardless of its size. */
  constructor(plan: RangePlan, cache: RecordCache, slabs?: SlabPool) {
    this.#plan = plan;
    this.#cache = cache;
    this.#slabs = slabs;
    this.ranking = plan.order === "index" ? Ranking.byIndex(plan.request) : undefined;
    this.valueRanking = plan.order === "values" ? Ranking.byValue(plan.request) : undefined;
    const { limit } = plan.request;
    const isFew =
      plan.order === "index" && plan.limit === 0 && limit > 0 && limit <= PICKED_KEYS_MAX;
    this.pick = isFew && sortsByRevision(plan.request) ? (keys) => this.#pick(keys) : undefined;
  }

  get size(): number {
    return this.mains.length;
  }

  /** True if records go to `valueRanking` as they are read, because the limit excludes most of them. */
  get #ranksWhileReading(): boolean {
    const { order, request } = this.#plan;
    const isSelective = request.limit > 0 && request.limit * KEYS_PER_RANKED_MIN < this.size;
    return order === "values" && this.buffer !== undefined && isSelective;
  }

  /** Returns the memory needed for the result, assuming that the unread records total `unreadBytes`. */
  memoryBytes(unreadBytes = 0): number {
    const ranking = this.ranking ?? this.valueRanking;
    const isRanked = this.#plan.order !== "values" || this.#ranksWhileReading;
    const rows = isRanked ? (ranking?.size ?? 0) : this.size;
    const sortBytes = rows * DECODED_KEY_BYTES + (ranking?.bytes ?? 0);
    const addedBytes = this.#ranksWhileReading ? 0 : unreadBytes;
    // A decoded result holds each record twice, once as read and once as encoded.
    const resultBytes =
      this.buffer === undefined
        ? this.size * DECODED_KEY_BYTES + 2 * (this.#recordBytes + addedBytes)
        : this.size * STORED_KEY_BYTES + this.buffer.fieldBytes + addedBytes;
    return Math.ceil(sortBytes + resultBytes);
  }

  visit(key: string, keyIndex: KeyIndex, step: Meter): boolean {
    const plan = this.#plan;
    const position = visiblePosition(plan, keyIndex);
    if (position < 0) return true;
    const isWanted =
      !plan.request.countOnly &&
      (!plan.hasFilters ||
        passesFilters(plan.request, keyIndex.mainAt(position), keyIndex.createdAt(position)));
    if (isWanted && this.#isFull) this.hasMore = true;
    if (this.hasMore && !plan.withTotal) return false;
    this.total++;
    if (isWanted && !this.hasMore) this.#select(key, keyIndex, position, step);
    return true;
  }

  trySkip({ live, maxRevision }: KeyGroup): boolean {
    const { atRevision, beforeSub, request, withTotal, hasFilters } = this.#plan;
    const isSettled = beforeSub === Infinity ? maxRevision <= atRevision : maxRevision < atRevision;
    const isFull = withTotal && (hasFilters ? this.hasMore : this.#isFull);
    if (!isSettled) return false;
    if (!(isFull || request.countOnly || live === 0 || this.#isTooOld(maxRevision))) return false;
    this.total += live;
    if (isFull && live > 0) this.hasMore = true;
    return true;
  }

  /** Picks the keys that rank within the limit in this group, and those of which the plan sees an older version. */
  #pick({ size, oldest, newest, created }: KeyRevisions): number[] {
    const { atRevision, beforeSub, request, hasFilters } = this.#plan;
    const settledRevision = beforeSub === Infinity ? atRevision : atRevision - 1;
    const ranks = request.sortTarget === RangeRequest_SortTarget.MOD ? newest : created;
    const sign = isNewestFirst(request) ? -1 : 1;
    const unsettled: number[] = [];
    const best: number[] = [];
    let [live, wanted] = [0, 0];
    for (let key = 0; key < size; key++) {
      if (newest[key]! > settledRevision) {
        if (oldest[key]! <= atRevision) unsettled.push(key);
        continue;
      }
      if (created[key] === 0) continue;
      live++;
      if (hasFilters && !passesFilters(request, newest[key]!, created[key]!)) continue;
      wanted++;
      // An insertion sort, which leaves ties in key order.
      let place = best.length;
      for (; place > 0 && sign * (ranks[key]! - ranks[best[place - 1]!]!) < 0; place--) {
        if (place < request.limit) best[place] = best[place - 1]!;
      }
      if (place < request.limit) best[place] = key;
    }
    this.total += live - best.length;
    this.ranking!.omit(wanted - best.length);
    return best.concat(unsettled).sort((a, b) => a - b);
  }

  /** True if no key whose revisions are at most `maxRevision` can be in the result. */
  #isTooOld(maxRevision: number): boolean {
    const { request, withTotal } = this.#plan;
    // Without a total, `count` ends at the first key beyond the limit.
    if (!withTotal) return false;
    if (maxRevision < Math.max(request.minModRevision, request.minCreateRevision)) return true;
    const cutoff = this.ranking?.cutoff;
    if (cutoff === undefined || !isNewestFirst(request)) return false;
    const isByMod = request.sortTarget === RangeRequest_SortTarget.MOD;
    return maxRevision <= (isByMod ? cutoff.main : cutoff.created);
  }

  get #isFull(): boolean {
    return this.#plan.limit > 0 && this.#selected >= this.#plan.limit;
  }

  #select(key: string, keyIndex: KeyIndex, position: number, step: Meter): void {
    this.#selected++;
    const main = keyIndex.mainAt(position);
    const sub = keyIndex.subAt(position);
    const isNewest = position === keyIndex.length - 1;
    if (this.ranking === undefined && this.#plan.needsRecords) {
      const record = isNewest ? this.#cache.get(keyIndex) : undefined;
      step.count(0, record?.length);
      return this.add(key, main, sub, record);
    }
    const created = keyIndex.createdAt(position);
    const lease = isNewest ? keyIndex.lease : undefined;
    const row = { key, main, sub, created, version: keyIndex.versionAt(position), lease };
    if (this.ranking === undefined) this.addRow(row, undefined);
    else this.ranking.add(row);
  }

  /** Appends a version to the result. `record` is its stored form, if that is in memory. */
  addRow({ key, main, sub, created, version, lease }: Row, record: Uint8Array | undefined): void {
    if (this.#plan.needsRecords || lease === undefined) return this.add(key, main, sub, record);
    const kv = { createRevision: created, modRevision: main, version, value: EMPTY, lease };
    this.add(key, main, sub, KeyValue.encode({ key: keyToBytes(key), ...kv }));
  }

  add(key: string, main: number, sub: number, record: Uint8Array | undefined): void {
    if (record === undefined) this.missing.push(this.size);
    this.mains.push(main);
    this.subs.push(sub);
    if (this.#slabs !== undefined && this.keys.length === DECODED_KEYS_MAX) {
      this.#switchToBuffer(this.#slabs);
    }
    if (this.buffer !== undefined) return this.buffer.push(record);
    this.keys.push(key);
    this.records.push(record);
    this.#recordBytes += record?.length ?? 0;
  }

  #switchToBuffer(pool: SlabPool): void {
    this.buffer = new RecordBuffer(pool);
    for (const record of this.records) {
      this.buffer.push(record);
    }
    this.records = [];
    this.keys = [];
  }

  /** Sets the records at `positions`. They were read into `memory`, which only a large result may retain. */
  setRecords(
    positions: readonly number[],
    records: readonly Uint8Array[],
    memory?: SlabArena,
  ): void {
    if (this.#ranksWhileReading) {
      for (const [i, position] of positions.entries()) {
        this.valueRanking!.add(toValueRow(position, records[i]!), copyValueRow);
      }
      return;
    }
    if (this.buffer !== undefined && memory !== undefined) {
      this.buffer.setAll(positions, records, memory);
      return;
    }
    for (const [i, position] of positions.entries()) {
      // Copy, because a view would retain its whole block for the lifetime of the result.
      this.records[position] = copyBytes(records[i]!);
      this.#recordBytes += records[i]!.length;
    }
  }

  /** Undefined if `setRecords` has passed the record to `valueRanking`. */
  recordAt(position: number): Uint8Array | undefined {
    if (this.buffer === undefined) return this.records[position];
    return this.buffer.lengthAt(position) > 0 ? this.buffer.at(position) : undefined;
  }

  /** Call once, when no record is missing. */
  toResponse(): RangeResponse {
    const header = ResponseHeader.create({ revision: this.#plan.currentRevision });
    const { hasMore: more, total: count } = this;
    if (this.buffer !== undefined) {
      this.buffer.trim();
      return new LargeRangeResponse(header, { more, count }, this.buffer);
    }
    const kvs = this.records.map((record) => KeyValue.decode(record!));
    return RangeResponse.create({ header, kvs, more, count });
  }
}

function copyValueRow({ position, record }: ValueRow): ValueRow {
  return toValueRow(position, copyBytes(record));
}
