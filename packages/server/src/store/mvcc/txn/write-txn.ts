/**
 * A write transaction. All its changes share the next main revision and are numbered by sub revision. They update the
 * index immediately, but only the transaction sees them, because no other code runs before `end`. A transaction that
 * changes nothing does not advance the revision.
 *
 * An incremental transaction spans many event-loop iterations. Other code reads at the current revision, which is below
 * the transaction's, and so does not see its changes. Its entries are buffered and reach the backend at `end`.
 */
import { KeyValue, type RangeRequest, RangeResponse } from "@kvorum/proto";
import { assert } from "../../../base/lib/assert.ts";
import { bytesToKey, copyBytes, EMPTY, keyToBytes } from "../../../base/lib/bytes.ts";
import { buckets } from "../../storage/buckets.ts";
import { Change } from "../change.ts";
import { CorruptRecordError, ResponseUnavailableError } from "../records/corrupt-records.ts";
import { ChangeSet } from "./change-set.ts";
import type { WriteBuffer } from "./write-buffer.ts";
import type { KeyIndex } from "../index/key-index.ts";
import { encodePutMeta, encodeTombstoneMeta } from "../records/key-meta.ts";
import type { KeyInterval } from "../key-interval.ts";
import { planRange, type RangePlan } from "../range/range.ts";
import { readRangeSync, recordAt } from "../range/range-reader.ts";
import { encodeRevision } from "../revision.ts";
import type { StoreCounts, StoreState } from "../store-state.ts";

/** Notifies the lessor when keys are attached to or detached from a lease. */
export interface LeaseHooks {
  attach(leaseId: bigint, key: string): void;
  detach(leaseId: bigint, key: string): void;
}

export interface TxnOwner {
  readonly leases: LeaseHooks;
  readonly counts: StoreCounts;
  /** If true, each change includes the record that it replaces, if that record is cached. */
  capturesPrevious: boolean;
  /** If false, nothing reads the records of the changes, and they may be empty. */
  capturesRecords: boolean;
  readonly onEnd: (txn: WriteTxn) => void;
}

const LARGE_VALUE_BYTES = 2 * 1024;

export class WriteTxn {
  readonly beginRevision: number;
  #changes: ChangeSet | undefined = undefined;
  readonly #state: StoreState;
  readonly #owner: TxnOwner;
  readonly #buffer: WriteBuffer | undefined;
  /** Set if a record needed for the response is corrupt. The write is still applied, because other members apply it. */
  #corruption: CorruptRecordError | undefined = undefined;

  /** With `buffer`, the transaction is incremental, and cannot read the records that it writes. */
  constructor(state: StoreState, owner: TxnOwner, buffer?: WriteBuffer) {
    this.beginRevision = state.currentRevision;
    this.#state = state;
    this.#owner = owner;
    this.#buffer = buffer;
  }

  /** The changes made so far, if any. */
  get changes(): ChangeSet | undefined {
    return this.#changes;
  }

  get changeCount(): number {
    return this.#changes?.size ?? 0;
  }

  /** The store's revision after this transaction. The transaction's own ranges treat it as current. */
  get revision(): number {
    return this.changeCount > 0 ? this.beginRevision + 1 : this.beginRevision;
  }

  get isIncremental(): boolean {
    return this.#buffer !== undefined;
  }

  /** Does not retain `key` or `value`. The lease must exist (0n for none). */
  put(key: Uint8Array, value: Uint8Array, lease: bigint): void {
    const { counts } = this.#owner;
    counts.puts += 1;
    counts.putBytes += key.length + value.length;
    const state = this.#state;
    const main = this.beginRevision + 1;
    const sub = this.changeCount;
    const keyString = bytesToKey(key);
    const keyIndex = state.index.getOrCreate(keyString);
    const isCreate = keyIndex.isDeleted;
    const replaced = this.#getReplacedRecord(keyIndex);
    const shouldCache = this.#shouldCache(keyIndex, value);
    keyIndex.put(main, sub);
    const version = {
      key,
      createRevision: keyIndex.created,
      modRevision: main,
      version: keyIndex.version,
      value,
      lease,
    };
    const record = state.encodeRecord(version);
    const revisionKey = encodeRevision(main, sub);
    const meta = encodePutMeta({ main, sub }, version, record.length, key);
    if (this.#buffer === undefined) {
      state.backend.pack(buckets.keyMeta, revisionKey, meta);
      state.backend.append(revisionKey, record);
    } else {
      this.#buffer.addMeta(() => revisionKey, meta);
      this.#buffer.addRecord(revisionKey, copyBytes(record));
    }
    state.keysTotal += isCreate ? 1 : 0;
    const copy = shouldCache ? state.cache.put(keyIndex, record) : this.#copyForWatchers(record);
    const change = new Change(keyString, main, sub, copy, isCreate);
    change.previous = replaced;
    this.#add(change);
    this.#moveLease(keyIndex, keyString, lease);
  }

  /** Returns the number of keys deleted. */
  deleteRange(range: KeyInterval): number {
    this.#owner.counts.deletes += 1;
    const before = this.changeCount;
    if (range.isPoint) {
      const keyIndex = this.#state.index.get(range.start);
      if (keyIndex?.isDeleted === false) this.#delete(range.start, keyIndex);
    } else {
      this.deleteSlice(range.start, range.end, Infinity);
    }
    return this.changeCount - before;
  }

  /** Deletes up to `limit` keys from [start, end). Returns the key to resume from, or undefined when done. */
  deleteSlice(start: string, end: string | undefined, limit: number): string | undefined {
    return this.#state.index.updateSlice(start, end, limit, (key, keyIndex) => {
      this.#delete(key, keyIndex);
    });
  }

  /**
   * Reads a range for the response, including the transaction's writes. Throws the compacted or future-revision error.
   */
  range(request: RangeRequest): RangeResponse {
    const plan = this.planRange(request);
    return this.#readForResponse(() => readRangeSync(this.#state, plan)) ?? RangeResponse.create();
  }

  /** Plans a read that sees the transaction's writes so far, but none of its later ones. */
  planRange(request: RangeRequest): RangePlan {
    this.#owner.counts.ranges += 1;
    const plan = planRange(this.#state, request, this.revision);
    return plan.atRevision > this.beginRevision ? { ...plan, beforeSub: this.changeCount } : plan;
  }

  /** Like `get`, for the response's `prevKv`. Corruption is deferred to `checkResponse` instead of thrown. */
  getPrevKv(key: Uint8Array): KeyValue | undefined {
    return this.#readForResponse(() => this.get(key));
  }

  /** Returns the newest version of a key, if any. Throws `CorruptRecordError`. */
  get(key: Uint8Array): KeyValue | undefined {
    const record = recordAt(this.#state, bytesToKey(key), this.revision);
    return record === undefined ? undefined : KeyValue.decode(record);
  }

  /** Returns the key's lease, or 0n if it has none or does not exist. */
  getLease(key: Uint8Array): bigint {
    return this.#state.index.get(bytesToKey(key))?.lease ?? 0n;
  }

  /** Returns `response`, or throws if a record that it needs was corrupt. Call this after `end`. */
  checkResponse<T>(response: T): T {
    if (this.#corruption === undefined) return response;
    throw this.changeCount === 0
      ? this.#corruption
      : new ResponseUnavailableError(this.revision, this.#corruption);
  }

  /** Commits the changes. Must be called exactly once. */
  end(): void {
    this.#buffer?.moveTo(this.#state.backend);
    this.#owner.onEnd(this);
  }

  #readForResponse<T>(read: () => T): T | undefined {
    try {
      return read();
    } catch (error) {
      if (!(error instanceof CorruptRecordError)) throw error;
      this.#corruption ??= error;
      return undefined;
    }
  }

  /** The key must exist. */
  #delete(key: string, keyIndex: KeyIndex): void {
    const state = this.#state;
    const main = this.beginRevision + 1;
    const sub = this.changeCount;
    const replaced = this.#getReplacedRecord(keyIndex);
    keyIndex.tombstone(main, sub);
    const meta = encodeTombstoneMeta(main, sub, keyToBytes(key));
    if (this.#buffer === undefined) {
      state.backend.pack(buckets.keyMeta, encodeRevision(main, sub), meta);
    } else {
      this.#buffer.addMeta(() => encodeRevision(main, sub), meta);
    }
    state.keysTotal--;
    const change = new Change(key, main, sub);
    change.previous = replaced;
    this.#add(change);
    this.#moveLease(keyIndex, key, 0n);
  }

  get #isLarge(): boolean {
    return this.#changes !== undefined && this.#changes.list === undefined;
  }

  #add(change: Change): void {
    if (this.#changes === undefined) this.#changes = new ChangeSet(change);
    else this.#changes.add(change);
  }

  /**
   * Caching a large value costs about as much as reading it back, so one is cached only if a read is likely: the
   * version that it replaces is cached, or watchers will need it as a previous version. No value is cached while
   * nobody reads or watches.
   */
  #shouldCache(keyIndex: KeyIndex, value: Uint8Array): boolean {
    if (this.#state.cache.isUnused && !this.#owner.capturesRecords) return false;
    if (value.length < LARGE_VALUE_BYTES) return true;
    if (this.#isLarge) return false;
    if (this.#owner.capturesPrevious) return true;
    return this.#state.cache.get(keyIndex) !== undefined;
  }

  /** The copy outlives minor collections. From Node's shared pool, it would keep short-lived buffers alive as well. */
  #copyForWatchers(record: Uint8Array): Uint8Array {
    // The first watch stream may open before an incremental transaction ends.
    const mayBeWatched = this.#owner.capturesRecords || this.isIncremental;
    if (!mayBeWatched || this.#isLarge) return EMPTY;
    const copy = Buffer.allocUnsafeSlow(record.length);
    copy.set(record);
    return copy;
  }

  /** Returns the newest record if watchers need it, it is cached, and this transaction did not write it. */
  #getReplacedRecord(keyIndex: KeyIndex): Uint8Array | undefined {
    const isOlder = keyIndex.main <= this.beginRevision;
    return this.#owner.capturesPrevious && isOlder ? this.#state.cache.get(keyIndex) : undefined;
  }

  #moveLease(keyIndex: KeyIndex, key: string, lease: bigint): void {
    if (keyIndex.lease === lease) return;
    const { leases } = this.#owner;
    if (keyIndex.lease !== 0n) leases.detach(keyIndex.lease, key);
    if (lease !== 0n) leases.attach(lease, key);
    keyIndex.lease = lease;
  }
}

/** Asserts that transactions do not overlap. */
export class TxnGuard {
  #openTxn: WriteTxn | undefined = undefined;
  #ended: PromiseWithResolvers<void> | undefined = undefined;

  /** Resolves when the open transaction ends; undefined if there is none. */
  get ended(): Promise<void> | undefined {
    if (this.#openTxn === undefined) return undefined;
    this.#ended ??= Promise.withResolvers<void>();
    return this.#ended.promise;
  }

  begin(txn: WriteTxn): void {
    assert(this.#openTxn === undefined, "a write transaction is already open");
    this.#openTxn = txn;
  }

  end(txn: WriteTxn): void {
    assert(this.#openTxn === txn, "the write transaction has already ended");
    this.#openTxn = undefined;
    this.#ended?.resolve();
    this.#ended = undefined;
  }
}
