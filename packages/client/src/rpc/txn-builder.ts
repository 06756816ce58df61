import { type Compare, type RequestOp, TxnRequest, type TxnResponse } from "@kvorum/proto";
import type { WriteOptions } from "../transport/options.ts";

export type CommitTxn = (request: TxnRequest, options?: WriteOptions) => Promise<TxnResponse>;

/**
 * A fluent builder for transactions:
 *
 *     await client.txn()
 *       .if(compare("job", "version", "=", 0))
 *       .success(putOp("job", "mine"))
 *       .failure(getOp("job"))
 *       .commit();
 *
 * The branches are named `success` and `failure`, as in the protocol, because a method named `then` would make the
 * builder look like a promise.
 */
export class TxnBuilder {
  /** The request built so far. It belongs to the builder. */
  readonly request: TxnRequest = TxnRequest.create();
  readonly #commit: CommitTxn;

  constructor(commit: CommitTxn) {
    this.#commit = commit;
  }

  /** Adds conditions. The success branch runs when all of them hold, or when there are none. */
  if(...compares: readonly (Compare | readonly Compare[])[]): this {
    this.request.compare.push(...compares.flat());
    return this;
  }

  /** Adds operations that run when all conditions hold. */
  success(...ops: readonly RequestOp[]): this {
    this.request.success.push(...ops);
    return this;
  }

  /** Adds operations that run when a condition does not hold. */
  failure(...ops: readonly RequestOp[]): this {
    this.request.failure.push(...ops);
    return this;
  }

  /**
   * Runs the transaction: all operations of one branch at one revision, or none. In the response, `succeeded`
   * indicates which branch ran, and `responses` has one entry for each of its operations.
   */
  commit(options?: WriteOptions): Promise<TxnResponse> {
    return this.#commit(this.request, options);
  }
}
