import { type Bytes, EtcdError, GrpcCode, type TxnResponse } from "@kvorum/proto";
import type { KeyspaceClient } from "../rpc/keyspace-client.ts";
import { CallScope } from "../transport/call-scope.ts";
import { checkFunction } from "../transport/check-argument.ts";
import { checkWaitOptions } from "./check-recipe.ts";
import { type Isolation, type StmSnapshot, StmTransaction } from "./stm-transaction.ts";
import type { WaitOptions } from "./wait.ts";

export interface StmOptions extends WaitOptions {
  /** Default: "serializableSnapshot". */
  readonly isolation?: Isolation | undefined;
  /** Keys that every attempt needs. They are read with one request before `apply` runs. */
  readonly prefetch?: readonly Bytes[] | undefined;
  /** Maximum number of attempts. Default: retry until the timeout or an abort. */
  readonly attemptsMax?: number | undefined;
}

export interface StmResult<Value> {
  /** The result of `apply` in the committed attempt. */
  readonly value: Value;
  /** Has no `responses` if the commit was resent after a compaction had removed the previous values that it asked for. */
  readonly response: TxnResponse;
}

/** Every attempt conflicted; nothing was written. */
export class StmConflictError extends EtcdError {
  override readonly name: string = "StmConflictError";

  constructor(attempts: number) {
    super(GrpcCode.Aborted, `stm: conflict in each of ${attempts} attempts`);
  }
}

/**
 * Software transactional memory, as in clientv3/concurrency. Runs `apply`, then commits its writes unless they conflict
 * with other writes by the rules of the isolation level. After a conflict it runs `apply` again. `apply` must therefore
 * have no effects except through the transaction. If it throws, nothing is written and the error is passed on.
 *
 * A commit that may have been processed is resent only if the cluster deduplicates it. Otherwise this function throws
 * Unavailable, and the caller must check whether the writes were applied.
 */
export async function runStm<Value>(
  client: KeyspaceClient,
  apply: (transaction: StmTransaction) => Promise<Value>,
  options: StmOptions = {},
): Promise<StmResult<Value>> {
  checkFunction("apply", apply);
  checkWaitOptions(options, "isolation", "prefetch", "attemptsMax");
  const { prefetch = [], attemptsMax = Infinity } = options;
  const isolation = options.isolation || "serializableSnapshot";
  // An unknown level acts as "repeatableReads", which is too weak only in place of these two.
  if (/serial|snapshot/i.test(isolation) && !/^serializable(Snapshot)?$/.test(isolation)) {
    throw new TypeError('isolation must be spelled "serializable" or "serializableSnapshot"');
  }
  const scope = new CallScope(options.timeoutMs, options.signal);
  let snapshot: StmSnapshot | undefined;
  for (let attempt = 0; attempt < attemptsMax; attempt++) {
    scope.throwIfDone();
    const transaction = new StmTransaction({ client, isolation, scope, attempt }, snapshot);
    snapshot = undefined;
    const applied = await tryToApply(transaction, apply, prefetch);
    if (applied !== undefined) {
      const outcome = await transaction.commit();
      if (outcome !== undefined && "succeeded" in outcome) {
        return { value: applied.value, response: outcome };
      }
      snapshot = outcome;
    }
  }
  throw new StmConflictError(attemptsMax);
}

/** Resolves to undefined when the transaction has read at a compacted revision, even if `apply` caught the error. */
async function tryToApply<Value>(
  transaction: StmTransaction,
  apply: (transaction: StmTransaction) => Promise<Value>,
  prefetch: readonly Bytes[],
): Promise<{ value: Value } | undefined> {
  try {
    if (prefetch.length > 0) await transaction.getAll(prefetch);
    const value = await apply(transaction);
    return transaction.isStale ? undefined : { value };
  } catch (error) {
    if (transaction.isStale) return undefined;
    throw error;
  }
}
