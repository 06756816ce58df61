/**
 * A deletion of more keys than one turn of the event loop should take. It is one write transaction like any
 * other, but lasts many turns, and nothing else is applied meanwhile. Readers never see it half done: they read
 * at a revision, and the deletion's revision does not exist before its end. Its records are kept out of
 * checkpoints until then, so that a crash leaves the store as it was.
 */
import {
  type DeleteRangeRequest,
  DeleteRangeResponse,
  type KeyValue,
  RangeRequest,
  ResponseHeader,
} from "@kvorum/proto";
import type { Clock } from "../env/env.ts";
import { bytesToKey, keyToBytes } from "../lib/bytes.ts";
import { assert } from "../lib/assert.ts";
import { DamagedRecordError, UnansweredError } from "./damaged-records.ts";
import { type KeyInterval, toKeyRange } from "./key-range.ts";
import type { Store } from "./store.ts";
import { TurnSlicer } from "./turn.ts";
import type { WriteTxn } from "./write-txn.ts";

/** A deletion of fewer keys is applied in one turn, within a few milliseconds. */
export const LONG_DELETE_KEYS_MIN = 2048;
/** Keys deleted between looks at the clock; fewer if `keysMin` is small. */
const SLICE_KEYS = 128;
/** Previous versions read at a time. */
const READ_KEYS = 500;

/** Defines which deletions are long. */
export interface LongBounds {
  readonly clock: Clock;
  /** The smallest number of keys of a long deletion; usually `LONG_DELETE_KEYS_MIN`. */
  readonly keysMin: number;
}

/** A deletion that apply runs over many turns. */
export class LongDelete {
  readonly #store: Store;
  readonly #request: DeleteRangeRequest;
  readonly #range: KeyInterval;
  readonly #slicer: TurnSlicer;
  readonly #sliceKeys: number;
  readonly #previous: KeyValue[] = [];
  #txn: WriteTxn | undefined;
  #damage: DamagedRecordError | undefined;

  private constructor(store: Store, request: DeleteRangeRequest, { clock, keysMin }: LongBounds) {
    this.#store = store;
    this.#sliceKeys = Math.min(SLICE_KEYS, Math.ceil(keysMin / 2));
    this.#request = request;
    this.#range = toKeyRange(request.key, request.rangeEnd);
    this.#slicer = new TurnSlicer(clock);
  }

  /** Undefined if the range is short: the deletion can then be applied in one turn. */
  static tryBegin(
    store: Store,
    request: DeleteRangeRequest,
    bounds: LongBounds,
  ): LongDelete | undefined {
    if (request.rangeEnd.length === 0) return undefined;
    const { start, end } = toKeyRange(request.key, request.rangeEnd);
    const { index } = store.state;
    const isLong = index.visitSlice(start, end, bounds.keysMin, () => undefined) !== undefined;
    return isLong ? new LongDelete(store, request, bounds) : undefined;
  }

  /** Does the slow part. Until `finish`, nothing else may be applied, and the deletion must stay invisible. */
  async run(): Promise<void> {
    if (this.#request.prevKv) {
      await this.#readPrevious().catch((error: unknown) => this.#noteDamage(error));
    }
    const txn = this.#store.beginLongWrite();
    this.#txn = txn;
    let next: string | undefined = this.#range.start;
    while (next !== undefined) {
      next = txn.deleteSome(next, this.#range.end, this.#sliceKeys);
      await this.#slicer.pause();
    }
  }

  /**
   * Publishes the deletion, in this turn. Throws `UnansweredError` if a previous version for the response is
   * damaged.
   */
  finish(): DeleteRangeResponse {
    const txn = this.#txn;
    assert(txn !== undefined, "a long deletion is finished before it has run");
    txn.end();
    if (this.#damage !== undefined) throw new UnansweredError(txn.revision, this.#damage);
    return DeleteRangeResponse.create({
      header: ResponseHeader.create({ revision: txn.revision }),
      deleted: txn.changes.length,
      prevKvs: this.#previous,
    });
  }

  /** The deletion goes on despite damage here, because the other members delete the keys too. */
  #noteDamage(error: unknown): void {
    if (!(error instanceof DamagedRecordError)) throw error;
    this.#damage = error;
  }

  async #readPrevious(): Promise<void> {
    const { rangeEnd } = this.#request;
    let key = this.#request.key;
    for (;;) {
      const request = RangeRequest.create({ key, rangeEnd, limit: READ_KEYS });
      const { kvs, more } = await this.#store.range(request, { withTotal: false });
      for (const kv of kvs) {
        this.#previous.push(kv);
      }
      if (!more) return;
      key = keyToBytes(`${bytesToKey(kvs.at(-1)!.key)}\0`);
      await this.#slicer.pause();
    }
  }
}
