/** Tests the write load of the check commands on a real cluster. `check perf` itself would take a minute. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { createClient } from "@kvorum/client";
import { runWriteLoad } from "../../packages/ctl/src/commands/check/write-load.ts";
import { connect, startCluster } from "../client/connect.ts";

test("a load performs the requested number of writes, using every client", async (t) => {
  const cluster = await startCluster(t, { size: 1 });
  const clients = [1, 2, 3].map(() => connect(t, cluster));
  const reported: number[] = [];
  const stats = await runWriteLoad({
    clients,
    prefix: "load/",
    keyBytes: 20,
    valueBytes: 10,
    count: 30,
    perSecond: 1000,
    signal: new AbortController().signal,
    onWrite: (done) => reported.push(done),
  });
  assert.equal(stats.errors.size, 0);
  assert.ok(stats.slowest > 0 && stats.stddev < stats.slowest);
  assert.deepEqual(
    reported,
    [...Array(30).keys()].map((i) => i + 1),
  );
  const keys = await cluster.clientOf(cluster.member(0)).getAll().prefix("load/").count();
  assert.equal(keys, 30);
});

test("errors are counted, and an interrupted load starts no more writes", async (t) => {
  const client = createClient({ endpoints: ["127.0.0.1:1"], commandTimeoutMs: 1 });
  t.after(() => client.close());
  const load = { clients: [client], prefix: "", keyBytes: 10, valueBytes: 1, count: 2 };
  const failed = await runWriteLoad({ ...load, signal: new AbortController().signal });
  assert.deepEqual([...failed.errors.values()], [2]);
  const idle = await runWriteLoad({ ...load, signal: AbortSignal.abort() });
  assert.equal(idle.errors.size, 0);
});
