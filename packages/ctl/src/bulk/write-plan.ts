import type { Store } from "../keyspace/pages.ts";
import { GuardedWriter, type Step } from "./guarded-writer.ts";
import { type Plan, toStep } from "./plan.ts";

export interface WriteOutcome
  extends Readonly<Pick<GuardedWriter<Step>, "firstRevision" | "transactions" | "isUncertain">> {
  /** Holds 1 at the index of each applied change. Transactions run concurrently, so a failure may leave gaps. */
  readonly applied: Uint8Array;
  readonly count: number;
  /** The revision of the last transaction; 0 if there was none. */
  readonly revision: number;
  readonly failure: { readonly error: unknown } | undefined;
}

export interface WriteOptions {
  /** When aborted, writing stops once the in-flight transactions complete. */
  readonly signal?: AbortSignal;
  readonly onProgress?: (count: number) => void;
}

/** Applies the plan's changes. Never rejects: an error is returned as `failure`. */
export async function writePlan(
  store: Store,
  plan: Plan,
  { signal, onProgress }: WriteOptions = {},
): Promise<WriteOutcome> {
  const applied = new Uint8Array(plan.length);
  let count = 0;
  const writer = new GuardedWriter<Step & { readonly index: number }>(store, (steps) => {
    for (const { index } of steps) applied[index] = 1;
    count += steps.length;
    onProgress?.(count);
  });
  let failure: WriteOutcome["failure"];
  try {
    let index = 0;
    for await (const changes of plan.changes()) {
      for (const change of changes) {
        signal?.throwIfAborted();
        await writer.add({ ...toStep(change), index: index++ });
      }
    }
    await writer.finish();
  } catch (error) {
    failure = { error };
    await writer.abort();
  }
  const { revision, firstRevision, transactions, isUncertain } = writer;
  return { applied, count, revision, firstRevision, transactions, isUncertain, failure };
}
