import assert from "node:assert/strict";
import { test } from "node:test";
import { releasedBuild } from "../upgrade/released-build.ts";
import { RELEASES } from "../upgrade/releases.ts";
import { startAll } from "./auto-join-cluster.ts";
import { getValue, loseDisks, startCluster } from "./auto-join-steps.ts";

test("members of release 0.4.0 admit this release, and the reverse", async (t) => {
  const old = await releasedBuild(RELEASES.find(({ version }) => version === "0.4.0")!);
  if (old.skip !== false) return t.skip(old.skip);
  let current: readonly string[] = [];
  const { cluster, members } = await startCluster(t, ["a", "b", "c"], (member) => {
    [current, member.command] = [member.command, old.command];
  });
  const [a, b, c] = members;
  c.flags["max-request-bytes"] = "10000";
  for (const [member, command] of [
    [c, current],
    [b, current],
    [a, current],
    [c, old.command],
  ] as const) {
    await loseDisks([member]);
    member.command = command;
    await startAll([member]);
    assert.equal(await getValue(cluster, member), "v\n");
  }
  // A rollback keeps the inherited settings.
  await b.stop();
  b.command = old.command;
  await startAll([b]);
  await assert.rejects(
    cluster.client([b]).kv.put({ key: "k", value: "x".repeat(20_000) }),
    /too large/,
  );
  // Among members of 0.4.0, it finds its settings in the data that it receives.
  await a.stop();
  a.command = old.command;
  await startAll([a]);
  await loseDisks([b]);
  b.command = current;
  await startAll([b]);
  assert.ok(b.hasLogged("inheriting no settings"));
  await assert.rejects(
    cluster.client([b]).kv.put({ key: "k", value: "x".repeat(20_000) }),
    /too large/,
  );
  const listed = await cluster.client().cluster.memberList();
  assert.deepEqual(
    listed.members.map(({ isLearner }) => isLearner),
    [false, false, false],
  );
});
