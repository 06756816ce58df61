import assert from "node:assert/strict";
import { test } from "node:test";
import { findLastingDifferences } from "./compare-records.ts";

test("records that change between the reads are not differences, but those that stay apart are", async () => {
  let round = 0;
  const toRecords = (fields: Record<string, string>) =>
    new Map(Object.entries({ same: "", ...fields }));
  const names = await findLastingDifferences(async () => [
    toRecords({ [`lease ${round++}`]: "", busy: `${round}`, changed: "a", extra: "" }),
    toRecords({ busy: `${round + 1}`, changed: "b", missing: "" }),
  ]);
  assert.deepEqual(names, ["changed", "extra", "missing"]);
});
