/** A short comparison of access control with etcd's. `pnpm test diff --access` runs longer ones. */
import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { goTools } from "../harness/go-tools.ts";
import { compareAccess } from "./access/compare-access.ts";

const CALLS = 260;
const tools = await goTools("etcd");

describe("after random changes of users, roles and passwords", { skip: tools.skip }, () => {
  for (const seed of [1, 2]) {
    test(`seed ${seed}: every client has the same access as on etcd`, async () => {
      const { fault, counts } = await compareAccess(seed, CALLS);
      if (fault !== undefined) assert.fail(fault);
      assert.ok(counts.has("allowed on both") && counts.has("rejected on both"));
    });
  }
});
