/**
 * Runs python-etcd's own tests against one member. The auth tests are excluded, because they assume etcd
 * 2.2's response format.
 */
import assert from "node:assert/strict";
import { test } from "node:test";
import { v2ServerCommand } from "../harness/v2-cluster.ts";
import { runPythonEtcd, skipPythonEtcd } from "./python-etcd.ts";

test("python-etcd's own tests pass", { skip: skipPythonEtcd }, async () => {
  const names = ["TestSimple", "TestErrors", "TestWatch"];
  const outcomes = await runPythonEtcd({ server: await v2ServerCommand(), members: 1, names });
  assert.deepEqual(new Set(Object.values(outcomes)), new Set(["passed"]), JSON.stringify(outcomes));
  assert.equal(Object.keys(outcomes).length, 13);
});
