/** A sample of `random-damage.long.test.ts`. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { serverKind } from "../harness/server-kind.ts";
import { randomDamage } from "./corruptions.ts";
import { runWithAdvice } from "./random-damage.ts";

const skip = serverKind() !== "kvorum" && "etcd uses a different data directory layout";

test("the advice for a damaged log recovers the intact writes", { skip }, async (t) => {
  const outcomes = await runWithAdvice(t, { keys: 50, isKilled: true }, (store) => {
    const log = store.files.filter((file) => file.endsWith(".wal"));
    return randomDamage(store, log, { count: 2, seed: 1 });
  });
  assert.equal(outcomes.get("recovered"), 2);
});
