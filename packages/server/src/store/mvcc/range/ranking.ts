/** Sorts the versions of a range. With a limit, it retains only those that can still be in the result. */
import {
  KeyValue,
  type RangeRequest,
  RangeRequest_SortOrder,
  RangeRequest_SortTarget,
} from "@kvorum/proto";
import { compareBytes } from "../../../base/lib/bytes.ts";
import { type Meter, sortInSteps, type Steps } from "../../../base/lib/steps.ts";
import type { KeyVersion } from "../index/packed-revisions.ts";

export interface Row extends KeyVersion {
  readonly key: string;
  /** Undefined if the version has been replaced. */
  readonly lease: bigint | undefined;
}

export interface ValueRow {
  /** The version's position in key order. */
  readonly position: number;
  readonly record: Uint8Array;
  readonly value: Uint8Array;
}

export function toValueRow(position: number, record: Uint8Array): ValueRow {
  return { position, record, value: KeyValue.decode(record).value };
}

type Compare<T> = (a: T, b: T) => number;

const BY_INDEX: Readonly<Record<number, Compare<Row>>> = {
  [RangeRequest_SortTarget.KEY]: (a, b) => (a.key < b.key ? -1 : 1),
  [RangeRequest_SortTarget.VERSION]: (a, b) => a.version - b.version,
  [RangeRequest_SortTarget.CREATE]: (a, b) => a.created - b.created,
  [RangeRequest_SortTarget.MOD]: (a, b) => a.main - b.main,
};

/** Rows beyond the limit are dropped once there are this many, or as many as the limit. */
const EXCESS_ROWS_MIN = 128;
/** A sorting step takes this many rows, or fewer if their keys or values are long. */
const STEP_ROWS = 256;
const STEP_BYTES = 256 * 1024;

function isDescending({ sortOrder }: RangeRequest): boolean {
  return sortOrder === RangeRequest_SortOrder.DESCEND;
}

export function sortsByRevision({ sortTarget }: RangeRequest): boolean {
  return (
    sortTarget === RangeRequest_SortTarget.MOD || sortTarget === RangeRequest_SortTarget.CREATE
  );
}

/** True if the revision by which the request sorts decreases along the result. */
export function isNewestFirst(request: RangeRequest): boolean {
  return isDescending(request) && sortsByRevision(request);
}

/** Key order decides ties. A `Row` has no position, so those must be added in key order. */
export class Ranking<T> {
  readonly #compare: Compare<T>;
  readonly #bytesOf: (row: T) => number;
  readonly #limit: number;
  #rows: T[] = [];
  /** The last row within the limit, as of the previous sort. */
  #last: T | undefined = undefined;
  #added = 0;
  #rowBytesMax = 1;
  /** An upper bound on the length of the retained keys or records. */
  bytes = 0;

  private constructor(request: RangeRequest, compare: Compare<T>, bytesOf: (row: T) => number) {
    this.#compare = compare;
    this.#bytesOf = bytesOf;
    this.#limit = request.limit > 0 ? request.limit : Infinity;
  }

  static byIndex(request: RangeRequest): Ranking<Row> {
    const ascending = BY_INDEX[request.sortTarget] ?? (() => 0);
    const compare: Compare<Row> = isDescending(request) ? (a, b) => ascending(b, a) : ascending;
    return new Ranking(request, compare, ({ key }) => key.length);
  }

  static byValue(request: RangeRequest): Ranking<ValueRow> {
    const sign = isDescending(request) ? -1 : 1;
    const compare: Compare<ValueRow> = (a, b) =>
      sign * compareBytes(a.value, b.value) || a.position - b.position;
    return new Ranking(request, compare, ({ record }) => record.length);
  }

  get size(): number {
    return this.#rows.length;
  }

  get isTruncated(): boolean {
    return this.#added > this.#limit;
  }

  /** True if `sort` would free memory. */
  get hasExcess(): boolean {
    return this.#rows.length - this.#limit >= Math.max(this.#limit, EXCESS_ROWS_MIN);
  }

  /** A row that every further one must precede to be retained. Undefined until the limit has been exceeded. */
  get cutoff(): T | undefined {
    return this.isTruncated ? this.#last : undefined;
  }

  /** Counts rows that are known to be beyond the limit. */
  omit(rows: number): void {
    this.#added += rows;
  }

  /** If the row is retained, it first passes through `copy`. */
  add(row: T, copy?: (row: T) => T): void {
    this.#added++;
    if (this.#last !== undefined && this.#compare(row, this.#last) >= 0) return;
    const bytes = this.#bytesOf(row);
    this.bytes += bytes;
    this.#rowBytesMax = Math.max(this.#rowBytesMax, bytes);
    this.#rows.push(copy?.(row) ?? row);
  }

  /** Returns the rows within the limit, in order. */
  *sort(meter: Meter): Steps<readonly T[]> {
    const stepRows = Math.max(2, Math.min(STEP_ROWS, Math.floor(STEP_BYTES / this.#rowBytesMax)));
    const meanBytes = this.bytes / Math.max(1, this.size);
    const weighted: Meter = { count: (rows) => meter.count(rows, rows * meanBytes) };
    this.#rows = yield* sortInSteps(this.#rows, this.#compare, weighted, stepRows);
    if (this.#rows.length >= this.#limit) {
      this.#rows.length = this.#limit;
      this.#last = this.#rows.at(-1);
      this.bytes = Math.min(this.bytes, this.#limit * this.#rowBytesMax);
    }
    return this.#rows;
  }
}
