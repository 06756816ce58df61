// @repeat rocksdb
/** A short differential run against real etcd. `pnpm test diff` runs longer ones. */
import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { goTools } from "../harness/go-tools.ts";
import { formatDifference as script, runSeed } from "./differential.ts";

const OPTIONS = { left: "etcd", right: "kvorum", calls: 300, shrinkRunsMax: 40 } as const;
const tools = await goTools("etcd");

describe("differential run against etcd", { skip: tools.skip }, () => {
  // Seed 3 runs the servers with low limits.
  for (const seed of [2, 3]) {
    test(`seed ${seed}: all responses match, except for known differences`, async () => {
      const { found } = await runSeed(seed, OPTIONS);
      // `assert.equal` would cut the script before the responses.
      if (found !== undefined) assert.fail(script(found.sequence, found.difference, OPTIONS));
    });
  }
});
