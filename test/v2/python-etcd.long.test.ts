/** Runs the python-etcd tests that kill members of a three-member cluster and continue with the others. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { v2ServerCommand } from "../harness/v2-cluster.ts";
import { runPythonEtcd, skipPythonEtcd } from "./python-etcd.ts";

test("python-etcd fails over to another member when one is killed", {
  skip: skipPythonEtcd,
}, async () => {
  const names = ["TestSimple", "TestClusterFunctions"];
  const outcomes = await runPythonEtcd({ server: await v2ServerCommand(), members: 3, names });
  assert.deepEqual(new Set(Object.values(outcomes)), new Set(["passed"]), JSON.stringify(outcomes));
  assert.equal(Object.keys(outcomes).length, 10);
});
