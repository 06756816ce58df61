/**
 * Exactly-once transactions, for adding and removing queue items when a response may be lost.
 *
 * The transaction also puts an idempotency key. A retry finds that key and changes nothing. The key is attached
 * to the session's lease, so it cannot leak; if the lease has expired, the transaction fails.
 */
import { randomUUID } from "node:crypto";
import {
  compare,
  deleteOp,
  getOp,
  keyMissing,
  KV,
  putOp,
  type ResponseHeader,
  toText,
  type TxnRequest,
} from "@kvorum/proto";
import type { CallScope } from "../../transport/call-scope.ts";
import { HeldKey } from "../held-key.ts";
import { toOutcomeUnknown } from "../../rpc/outcome-unknown.ts";
import { retryThroughOutage } from "../../rpc/retry.ts";
import type { Session } from "../session.ts";

export class IdempotencyKey {
  readonly #session: Session;
  readonly #key: Uint8Array;
  /** Distinguishes this transaction from others that use the same key. */
  readonly id: string = randomUUID();
  /** True if a stalled member may still apply an attempt. */
  wasRetried = false;
  /** True if the caller has stopped waiting while an attempt was in flight. */
  #wasInterrupted = false;
  #createRevision = 0;
  #header: ResponseHeader | undefined;

  constructor(session: Session, key: Uint8Array) {
    this.#session = session;
    this.#key = key;
  }

  /**
   * Applies the changes if all conditions hold and the key does not exist. Resolves to true if this or an
   * earlier attempt applied them.
   */
  async applyOnce(
    { compare: conditions = [], success: changes = [] }: Partial<TxnRequest>,
    scope: CallScope,
  ): Promise<boolean> {
    const request = {
      compare: [keyMissing(this.#key), ...conditions],
      success: [putOp(this.#key, this.id, { lease: this.#session.leaseId }), ...changes],
      failure: [getOp(this.#key)],
    };
    const onOutcomeUnknown = (): void => {
      if (scope.isDone) this.#wasInterrupted = true;
      else this.wasRetried = true;
    };
    const { succeeded, responses, header } = await retryThroughOutage(scope, (options) =>
      this.#session.client.kv.txn(request, { ...options, onOutcomeUnknown }),
    ).catch((error: unknown) => {
      throw this.wasRetried ? toOutcomeUnknown(error, { method: KV.txn.path }) : error;
    });
    this.#header = header;
    const existing = responses[0]?.responseRange?.kvs[0];
    this.#createRevision = (succeeded ? header?.revision : existing?.createRevision) ?? 0;
    return succeeded || toText(existing?.value) === this.id;
  }

  /** Returns the key that `applyOnce` has put, for a claim that lasts while the key exists. */
  toHeldKey(): HeldKey {
    return new HeldKey(this.#session, {
      key: this.#key,
      createRevision: this.#createRevision,
      header: this.#header,
    });
  }

  /**
   * Deletes the key in the background, unless the transaction was retried. In that case the key remains until the
   * session expires, because a stalled member may still apply the first attempt.
   */
  discard(): void {
    if (!this.wasRetried) void this.release();
  }

  /** Like `discard`, after an error of `applyOnce`. The attempt that was in flight may put the key at any later time. */
  abandon(): void {
    if (!this.#wasInterrupted || this.wasRetried) return;
    this.#session.lateKeys.add(this.#key, () => this.discard());
    this.discard();
  }

  /** Deletes the key even after a retry. For claim keys, whose deletion other consumers wait for. */
  release(): Promise<ResponseHeader | undefined> {
    return deleteIfValue(this.#session, this.#key, this.id);
  }
}

/** Never rejects: after a permanent error, the key is deleted when the lease expires. */
export async function deleteIfValue(
  session: Session,
  key: Uint8Array,
  value: string,
): Promise<ResponseHeader | undefined> {
  const request = { compare: [compare(key, "value", "=", value)], success: [deleteOp(key)] };
  const deletion = retryThroughOutage(session.scope(), (options) =>
    session.client.kv.txn(request, options),
  );
  return deletion.then(
    ({ header }) => header,
    () => undefined,
  );
}
