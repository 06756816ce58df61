/**
 * Transactions that must take effect once, although they are repeated when an answer is lost: adding an item to a
 * queue, or taking one.
 *
 * The same transaction puts a key, the receipt. A repetition finds it and changes nothing. Receipts have the lease of
 * a session, so none stays behind. Without the lease, the transaction fails.
 */
import { randomUUID } from "node:crypto";
import {
  compare,
  deleteOp,
  getOp,
  keyMissing,
  putOp,
  toText,
  type TxnRequest,
} from "@kvorum/proto";
import { CallScope } from "../../transport/call-scope.ts";
import { retryTransient } from "../retry.ts";
import type { Session } from "../session.ts";

export class IdempotencyKey {
  readonly #session: Session;
  readonly #key: Uint8Array;
  /** Tells this receipt from others under the same key. */
  readonly #id: string = randomUUID();
  #wasRetried = false;

  constructor(session: Session, key: Uint8Array) {
    this.#session = session;
    this.#key = key;
  }

  /**
   * Makes the changes if all conditions hold and nobody else has a receipt under this key. Resolves to true when
   * they have taken effect, in this attempt or an earlier one.
   */
  async applyOnce(
    { compare: conditions = [], success: changes = [] }: Partial<TxnRequest>,
    scope: CallScope,
  ): Promise<boolean> {
    const request = {
      compare: [keyMissing(this.#key), ...conditions],
      success: [putOp(this.#key, this.#id, { lease: this.#session.leaseId }), ...changes],
      failure: [getOp(this.#key)],
    };
    let attempts = 0;
    const { succeeded, responses } = await retryTransient(scope, (options) => {
      this.#wasRetried ||= ++attempts > 1;
      return this.#session.client.kv.txn(request, { ...options, retry: "nonRepeatable" });
    });
    return succeeded || toText(responses[0]?.responseRange?.kvs[0]?.value) === this.#id;
  }

  /**
   * Deletes the receipt in the background. After a repetition it stays until the session ends, because a member that
   * hung may still process the first attempt.
   */
  discard(): void {
    if (!this.#wasRetried) this.release();
  }

  /** Deletes the receipt in the background in any case, because others wait for that. */
  release(): void {
    void this.#delete();
  }

  async #delete(): Promise<void> {
    const request = {
      compare: [compare(this.#key, "value", "=", this.#id)],
      success: [deleteOp(this.#key)],
    };
    const scope = new CallScope(undefined, this.#session.signal);
    try {
      await retryTransient(scope, (options) => this.#session.client.kv.txn(request, options));
    } catch {
      // The key goes with the lease.
    }
  }
}
