/**
 * Applies the cluster's protected prefixes to a change as a whole. The members check one request at a time, so a change
 * that is sent in batches would pass a generous protection, or stop halfway at a strict one.
 */
import { EtcdError, GrpcCode, type Protection } from "@kvorum/proto";
import { fromBytes } from "@kvorum/proto/go";
import { kvorumctl } from "../advice/suggested-command.ts";
import { commandError } from "../ctl-error.ts";
import { startsWith } from "../input/key-range.ts";
import type { Store } from "../keyspace/pages.ts";
import { formatPrefix } from "../printers/format-key.ts";
import type { Plan } from "./plan.ts";

async function listProtections({ client, call }: Store): Promise<readonly Protection[]> {
  try {
    return (await call((options) => client.traffic.protectionList(options))).protections;
  } catch (error) {
    // etcd has no protections.
    if (error instanceof EtcdError && error.code === GrpcCode.Unimplemented) return [];
    throw error;
  }
}

type KeyBatches = AsyncIterable<readonly Uint8Array[]> | Iterable<readonly Uint8Array[]>;

/** Throws if the keys include more than a protection allows. `outcome` says what the refusal leaves behind. */
export async function checkDeletions(
  store: Store,
  batches: KeyBatches,
  outcome: string,
): Promise<void> {
  const tallies = (await listProtections(store)).map((rule) => ({ ...rule, count: 0 }));
  if (tallies.length === 0) return;
  for await (const keys of batches) {
    for (const tally of tallies) {
      tally.count += keys.filter((key) => startsWith(key, tally.prefix)).length;
    }
  }
  const exceeded = tallies.find(({ count, keysMax }) => count > keysMax);
  if (exceeded === undefined) return;
  const { prefix, count, keysMax } = exceeded;
  const remedy = kvorumctl("protect set", [fromBytes(prefix)], { "max-deletes": count });
  const text =
    `this deletes ${count} keys under the protected prefix ${formatPrefix(prefix)}, which allows ${keysMax}; ` +
    `${outcome}; if it is intended, first run as root: ${remedy}`;
  throw commandError(text);
}

async function* deletedKeys(plan: Plan): AsyncGenerator<readonly Uint8Array[], void, void> {
  for await (const changes of plan.changes()) {
    yield changes.flat().flatMap(({ action, key }) => (action === "delete" ? [key] : []));
  }
}

export async function checkProtections(store: Store, plan: Plan): Promise<void> {
  // Every protection allows a single deletion.
  if (plan.counts.delete > 1) await checkDeletions(store, deletedKeys(plan), "nothing was changed");
}
