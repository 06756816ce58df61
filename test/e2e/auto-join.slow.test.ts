import assert from "node:assert/strict";
import { renameSync, rmSync } from "node:fs";
import { after, test } from "node:test";
import { AutoJoinCluster, probe, startAll } from "./auto-join-cluster.ts";

test("members wait for each other, bootstrap with auth, and replace the first one when it loses its disk", async () => {
  const cluster = new AutoJoinCluster();
  after(() => cluster.dispose());
  const [a, b, c] = await cluster.list("a", "b", "c");
  a.spawn();
  b.spawn();
  await a.waitForLog("waiting for c to respond");
  assert.deepEqual(await probe(a, "/livez"), [200, "ok\n"]);
  const [status, text] = await probe(a, "/readyz");
  assert.equal(status, 503);
  assert.match(text, /waiting for .*c to respond/);

  await startAll([c]);
  await Promise.all([a.ready(), b.ready()]);
  const client = cluster.client();
  await client.kv.put({ key: "k", value: "v" });
  assert.match(await cluster.ctl().out("auth", "status"), /Authentication Status: true/);
  const before = await client.cluster.memberList();

  await a.kill();
  a.wipe();
  await startAll([a]);
  const replaced = await cluster.client([a]).cluster.memberList();
  assert.equal(replaced.header!.clusterId, before.header!.clusterId);
  const voters = replaced.members.filter(({ isLearner }) => !isLearner);
  assert.deepEqual(voters.map(({ name }) => name).sort(), ["a", "b", "c"]);
  assert.equal(replaced.members.length, 3);
  const idOfA = ({ members }: typeof before) => members.find(({ name }) => name === "a")?.ID;
  assert.notEqual(idOfA(replaced), idOfA(before));
  assert.equal(await cluster.ctl([a]).out("get", "k", "--print-value-only"), "v\n");
  assert.deepEqual(await probe(a, "/readyz"), [200, "ok\n"]);
});

test("a waiting member restarts from data that appears in its directory, instead of bootstrapping over it", async () => {
  const cluster = new AutoJoinCluster();
  after(() => cluster.dispose());
  const [a] = await cluster.list("a");
  await startAll([a]);
  await cluster.ctl().out("put", "k", "v");
  await a.stop();
  const volume = `${a.dataDir}-volume`;
  renameSync(a.dataDir, volume);

  const [b] = await cluster.list("b");
  a.spawn();
  await a.waitForLog("waiting for b to respond");
  rmSync(a.dataDir, { recursive: true });
  renameSync(volume, a.dataDir);
  await startAll([b]);
  await a.ready();
  assert.equal(await cluster.ctl([b]).out("get", "k", "--print-value-only"), "v\n");
});
