/** Two of three disks are reverted to an earlier copy, and take new writes. The third member holds the lost ones. */
import assert from "node:assert/strict";
import { cp, rename, rm } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { longTest } from "../../packages/server/src/testing/long-test.ts";
import { Cluster } from "../harness/cluster.ts";
import { kvorumctl } from "../harness/ctl.ts";
import { waitFor } from "../harness/wait-for.ts";

for (const keepsRunning of [false, true]) {
  const how = keepsRunning ? "was paused meanwhile" : "restarts and would need a snapshot";
  const declare = keepsRunning ? longTest : test;
  declare(`a member that ${how} stops serving, and its writes can be exported`, async (t) => {
    const flags = { "snapshot-count": "10", "snapshot-catchup-entries": "1" };
    const cluster = await Cluster.start({ size: 3, flags });
    t.after(() => cluster.dispose());
    const [first, second, third] = [cluster.member(0), cluster.member(1), cluster.member(2)];
    const reverted = [first, second];
    await cluster.clientOf(first).put("base").value("1");
    await Promise.all(reverted.map((member) => member.stop()));
    for (const { dataDir } of reverted) await cp(dataDir, `${dataDir}.copy`, { recursive: true });
    await cluster.startAll();
    await waitFor(() => cluster.clientOf(third).put("lost").value("precious"), "a write");

    if (keepsRunning) third.pause();
    else await third.kill();
    await Promise.all(reverted.map((member) => member.kill()));
    for (const { dataDir } of reverted) {
      await rm(dataDir, { recursive: true });
      await rename(`${dataDir}.copy`, dataDir);
    }
    await Promise.all(reverted.map((member) => member.start()));
    const ctl = kvorumctl(first.endpoint);
    for (let i = 0; i < 40; i++) {
      await waitFor(() => cluster.clientOf(first).put("new").value(`${i}`), "a write");
    }
    if (keepsRunning) third.resume();
    else third.spawn();

    await waitFor(() => third.hasLogged("it has stopped serving"), "the member to stop serving");
    const stale = ["get", "lost", "--consistency=s", "--dial-timeout=1s", "--command-timeout=1s"];
    assert.notEqual((await kvorumctl(third.endpoint).run(stale)).code, 0);
    assert.equal((await fetch(`${third.clientUrl}/health`)).status, 503);
    const doctor = await ctl.run(["doctor", "-w", "json"]);
    assert.notEqual(doctor.code, 0);
    assert.match(
      doctor.stdout,
      /m0, m1 \(revision \d+, serving\) versus m2 \(revision \d+, not serving\)/,
    );
    assert.doesNotMatch(doctor.stdout, /member replace/);
    await ctl.out("put", "later", "1");

    await third.stop();
    const [kept, lost] = [join(cluster.dir, "kept.db"), join(cluster.dir, "lost.db")];
    await ctl.out("snapshot", "save", lost, "--data-dir", third.dataDir);
    await ctl.out("snapshot", "save", kept);
    const difference = await ctl.out("diff", kept, lost);
    assert.match(difference, /^\+precious$/m);
    assert.match(difference, /^-39$/m);
  });
}
