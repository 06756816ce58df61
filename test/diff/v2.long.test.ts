/**
 * A short comparison of the v2 API with etcd 3.5, whose first build takes minutes. `pnpm test diff --api v2`
 * runs longer ones.
 */
import assert from "node:assert/strict";
import { test } from "node:test";
import { ServerPair } from "./v2/differential.ts";
import { goTools } from "../harness/go-tools.ts";

const { skip } = await goTools("etcd35");

test("the same requests get the same responses, except for known differences", {
  skip,
}, async (t) => {
  const pair = await ServerPair.start("etcd", "kvorum");
  t.after(() => pair.dispose());
  for (const seed of [1, 2, 3]) {
    assert.equal((await pair.runSeed(seed, 150, 30)).difference, undefined);
  }
});
