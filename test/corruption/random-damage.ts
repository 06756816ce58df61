/** Damages random files of a stopped member, and follows the advice of each refusal. */
import type { TestContext } from "node:test";
import { type Outcome, runCorruptionCases } from "./corruption-cases.ts";
import type { Corruption } from "./corruptions.ts";
import { type PreparedStore, prepareStore, type StoreShape } from "./prepared-store.ts";

export async function runWithAdvice(
  t: TestContext,
  shape: StoreShape,
  choose: (store: PreparedStore) => readonly Corruption[],
): Promise<ReadonlyMap<Outcome, number>> {
  const store = await prepareStore(shape);
  t.after(() => store.cluster.dispose());
  const log = (line: string): void => t.diagnostic(line);
  return runCorruptionCases(store, choose(store), { concurrency: 2, log, followsAdvice: true });
}
