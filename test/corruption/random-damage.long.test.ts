/** Random damage ends in a correct start, or in a refusal whose advice recovers what is intact. `SEED=7` draws other damage. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { serverKind } from "../harness/server-kind.ts";
import { randomDamage, removals, tailDamage, zeroedSector } from "./corruptions.ts";
import { runWithAdvice } from "./random-damage.ts";

const skip = serverKind() !== "kvorum" && "etcd uses a different data directory layout";
const seed = Number(process.env["SEED"] ?? 1);

for (const isKilled of [false, true]) {
  test(`damage to a member that was ${isKilled ? "killed" : "stopped"}`, { skip }, async (t) => {
    // The larger values fill several segments.
    const shape = { keys: 200, valueBytes: isKilled ? 10_000 : 1_500, isKilled };
    const outcomes = await runWithAdvice(t, shape, (store) => {
      const log = store.files.filter((file) => file.endsWith(".wal"));
      return [
        ...removals(["member/wal"]),
        zeroedSector(log.at(-1)!, 0),
        ...tailDamage(store, seed),
        ...randomDamage(store, log, { count: 6, seed }),
        ...randomDamage(store, store.files, { count: 18, seed }),
      ];
    });
    assert.ok((outcomes.get("recovered") ?? 0) >= 2, "the damage went undetected");
  });
}
