/** Follows the commands that a leader's refusal prints. Each test ends healthy, with its data. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { waitFor } from "../harness/wait-for.ts";
import { killAll, peerUrl, startAll } from "./auto-join-cluster.ts";
import {
  assertHealthy,
  follow,
  loseDisks,
  memberNames,
  startCluster,
  WAIT,
} from "./auto-join-steps.ts";

test("a successor with a new name or on a new host is told which member to remove", async (t) => {
  const { cluster, members } = await startCluster(t, ["a", "b", "c"]);
  const [a, b, c] = members;
  await c.kill();
  const [d] = await cluster.list("d");
  d.spawn();
  await follow(d, "voter c at", cluster.ctl([a]));
  await assertHealthy(cluster, [a, b, d]);

  await d.kill();
  const moved = await cluster.create("d", "moved");
  cluster.members.push(moved);
  moved.flags["initial-cluster"] = `a=${peerUrl(a)},b=${peerUrl(b)},d=${peerUrl(moved)}`;
  moved.spawn();
  await follow(moved, "names neither that host nor that member", cluster.ctl([a]));
  await assertHealthy(cluster, [a, b, moved]);
});

for (const isRunning of [false, true]) {
  test(`a voter stays while an operator's ${isRunning ? "running" : "unstarted"} learner keeps its successor out`, async (t) => {
    const { cluster, members } = await startCluster(t, ["a", "b", "c"]);
    const [a, , c] = members;
    const [d] = await cluster.list("d");
    const ctl = cluster.ctl([a]);
    await waitFor(
      () => ctl.out("member", "add", "d", "--learner", `--peer-urls=${peerUrl(d)}`),
      "the learner",
      WAIT,
    );
    const usual = { ...d.flags };
    Object.assign(d.flags, {
      "auto-join": "false",
      "initial-auth": "false",
      "initial-cluster-state": "existing",
      "initial-advertise-peer-urls": peerUrl(d),
      "advertise-client-urls": d.flags["listen-client-urls"],
    });
    if (isRunning) await startAll([d]);
    await loseDisks([c]);
    c.spawn();
    await c.waitForLog("too many learner members", WAIT.timeoutMs);
    assert.ok((await memberNames(cluster, a)).includes("c"));
    await follow(c, "too many learner members", ctl);
    await c.ready(120_000);
    await killAll([d]);
    Object.assign(d.flags, usual);
    const [e] = await cluster.list("e");
    await startAll([d, e]);
    await assertHealthy(cluster, cluster.members);
  });
}
