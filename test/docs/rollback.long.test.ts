/** The upgrade guide promises a rollback without lost writes, also after all members have been upgraded. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { connect } from "../client/connect.ts";
import { Cluster } from "../harness/cluster.ts";
import { kvorumctl } from "../harness/ctl.ts";
import { launcher } from "../harness/server-kind.ts";
import { Writer } from "../harness/writer.ts";
import { releasedBuild } from "../upgrade/released-build.ts";
import { LAST_RELEASE } from "../upgrade/releases.ts";

const PUTS = 50;

test("a fully upgraded cluster is rolled back in place, and keeps every write", async (t) => {
  const previous = await releasedBuild(LAST_RELEASE);
  if (previous.skip !== false) return t.skip(previous.skip);
  const cluster = await Cluster.start({ size: 3, command: previous.command });
  t.after(() => cluster.dispose());
  const ctl = kvorumctl(cluster.endpoints);
  const load = new Writer(connect(t, cluster), { prefix: "load/", concurrency: 1 });
  try {
    for (const command of [launcher("kvorum"), previous.command]) {
      for (const member of cluster.members) {
        await ctl.out("member", "ok-to-stop", member.name, "--wait");
        await member.stop();
        member.command = command;
        await member.start();
        await ctl.out("member", "wait", member.name);
        await load.waitForPuts(PUTS, `after the restart of ${member.name}`);
      }
    }
  } finally {
    await load.stop();
  }
  for (const { endpoint } of cluster.members) await load.verify({ endpoint });
  assert.equal(new Set((await cluster.hashes()).values()).size, 1);
  const versions = await ctl.out("endpoint", "status", "-w", "fields");
  assert.equal(versions.split(`"KvorumVersion" : "${LAST_RELEASE.version}"`).length - 1, 3);
});
