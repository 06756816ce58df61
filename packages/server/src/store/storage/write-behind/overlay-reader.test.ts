import assert from "node:assert/strict";
import { test } from "node:test";
import { Prng } from "../../../base/lib/testing/prng.ts";
import { caseCount } from "../../../testing/cases.ts";
import { etcdRecords } from "../../mvcc/records/etcd-records.ts";
import { TestStore } from "../../mvcc/testing/test-store.ts";
import type { FrozenView } from "../backend.ts";
import { buckets } from "../buckets.ts";
import { entryBatches } from "../entry-batches.ts";

/** Returns the parts of a view that a snapshot file holds, and closes it. */
async function dump(view: FrozenView): Promise<string[]> {
  const lines: string[] = [];
  const add = (key: Uint8Array, value: Uint8Array): number =>
    lines.push(`${Buffer.from(key).toString("hex")} ${Buffer.from(value).toString("hex")}`);
  for await (const records of etcdRecords(view))
    for (const { key, value } of records) add(key, value);
  for await (const entries of entryBatches(view.iterate(buckets.lease))) {
    for (const [key, value] of entries) add(key, value);
  }
  await view.close();
  return lines;
}

test("a view of the pending changes equals the checkpoint that writes them, whatever follows", async () => {
  for (let seed = 1; seed <= caseCount(10, 200); seed++) {
    const prng = new Prng(seed);
    const t = await TestStore.open();
    const change = (): void => {
      const key = `k${prng.nextInt(20)}`;
      const roll = prng.nextInt(10);
      if (roll < 6) t.put(key, "v".repeat(prng.nextInt(3000)));
      else if (roll < 7) t.delete(key);
      else if (roll < 9) t.backend.put(buckets.lease, Buffer.from(key), Buffer.from(`${roll}`));
      else t.backend.delete(buckets.lease, Buffer.from(key));
    };
    const changeSome = (): void => Array.from({ length: prng.nextInt(60) }).forEach(change);
    changeSome();
    await t.checkpoint();
    changeSome();
    // The compaction leaves deletions pending, and the checkpoint freezes them.
    if (prng.chance(0.5)) await t.store.compact(t.put("last", "v"));
    const inFlight = prng.chance(0.5) ? t.checkpoint() : undefined;
    changeSome();
    const applied = t.backend.loadApplied()!;
    const pending = t.backend.pendingView(() => applied);
    const expected = await dump(await t.freeze());
    changeSome();
    await Promise.all([inFlight, t.checkpoint()]);
    assert.deepEqual(await dump(pending), expected, `seed ${seed}`);
    await t.close();
  }
});
