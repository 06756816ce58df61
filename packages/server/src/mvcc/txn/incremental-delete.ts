/**
 * Deletes more keys than fit in one event-loop iteration. The delete is an ordinary write transaction that
 * spans many iterations, during which nothing else is applied. Readers never see it partially done, because
 * its revision does not exist until it finishes. Until then its records are also excluded from checkpoints,
 * so a crash leaves the store unchanged.
 */
import {
  type DeleteRangeRequest,
  DeleteRangeResponse,
  type KeyValue,
  RangeRequest,
  ResponseHeader,
} from "@kvorum/proto";
import type { Clock } from "../../env/env.ts";
import { bytesToKey, keyToBytes } from "../../lib/bytes.ts";
import { assert } from "../../lib/assert.ts";
import { CorruptRecordError, ResponseUnavailableError } from "../records/corrupt-records.ts";
import { type KeyInterval, toKeyInterval } from "../key-interval.ts";
import type { Store } from "../store.ts";
import { TimeSlicer } from "../time-slicer.ts";
import type { WriteTxn } from "./write-txn.ts";

/** Deletes of fewer keys are applied synchronously, within a few milliseconds. */
export const INCREMENTAL_DELETE_KEYS_MIN = 2048;
/** Keys deleted between clock checks; fewer if `keysMin` is small. */
const KEYS_PER_SLICE = 128;
/** Previous versions read per batch. */
const KEYS_PER_READ = 500;

export interface IncrementalDeleteOptions {
  readonly clock: Clock;
  /** Usually `INCREMENTAL_DELETE_KEYS_MIN`. */
  readonly keysMin: number;
}

export class IncrementalDelete {
  readonly #store: Store;
  readonly #request: DeleteRangeRequest;
  readonly #range: KeyInterval;
  readonly #slicer: TimeSlicer;
  readonly #sliceKeys: number;
  readonly #prevKvs: KeyValue[] = [];
  #txn: WriteTxn | undefined;
  #corruption: CorruptRecordError | undefined;

  private constructor(
    store: Store,
    request: DeleteRangeRequest,
    { clock, keysMin }: IncrementalDeleteOptions,
  ) {
    this.#store = store;
    this.#sliceKeys = Math.min(KEYS_PER_SLICE, Math.ceil(keysMin / 2));
    this.#request = request;
    this.#range = toKeyInterval(request.key, request.rangeEnd);
    this.#slicer = new TimeSlicer(clock);
  }

  /** Returns undefined if the range is small enough to delete synchronously. */
  static tryBegin(
    store: Store,
    request: DeleteRangeRequest,
    options: IncrementalDeleteOptions,
  ): IncrementalDelete | undefined {
    if (request.rangeEnd.length === 0) return undefined;
    const { start, end } = toKeyInterval(request.key, request.rangeEnd);
    const { index } = store.state;
    const isLarge = index.visitSlice(start, end, options.keysMin, () => undefined) !== undefined;
    return isLarge ? new IncrementalDelete(store, request, options) : undefined;
  }

  /** Performs the slow part. The delete stays invisible until `finish`, and nothing else may be applied in between. */
  async run(): Promise<void> {
    if (this.#request.prevKv) {
      await this.#readPrevious().catch((error: unknown) => this.#recordCorruption(error));
    }
    const txn = this.#store.beginIncrementalWrite();
    this.#txn = txn;
    let next: string | undefined = this.#range.start;
    while (next !== undefined) {
      next = txn.deleteSlice(next, this.#range.end, this.#sliceKeys);
      await this.#slicer.pause();
    }
  }

  /**
   * Commits the delete synchronously. Throws `ResponseUnavailableError` if a previous version needed for the
   * response is corrupt.
   */
  finish(): DeleteRangeResponse {
    const txn = this.#txn;
    assert(txn !== undefined, "an incremental delete was finished before it ran");
    txn.end();
    if (this.#corruption !== undefined) {
      throw new ResponseUnavailableError(txn.revision, this.#corruption);
    }
    return DeleteRangeResponse.create({
      header: ResponseHeader.create({ revision: txn.revision }),
      deleted: txn.changes.length,
      prevKvs: this.#prevKvs,
    });
  }

  /** The delete proceeds despite local corruption, because the other members delete the keys too. */
  #recordCorruption(error: unknown): void {
    if (!(error instanceof CorruptRecordError)) throw error;
    this.#corruption = error;
  }

  async #readPrevious(): Promise<void> {
    const { rangeEnd } = this.#request;
    let key = this.#request.key;
    for (;;) {
      const request = RangeRequest.create({ key, rangeEnd, limit: KEYS_PER_READ });
      const { kvs, more } = await this.#store.range(request, { withTotal: false });
      for (const kv of kvs) {
        this.#prevKvs.push(kv);
      }
      if (!more) return;
      key = keyToBytes(`${bytesToKey(kvs.at(-1)!.key)}\0`);
      await this.#slicer.pause();
    }
  }
}
