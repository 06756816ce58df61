/** Restores with `--auto-bump` beside the last release that cannot apply the bump. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import { defaultRestoreRevision, isClockRevision } from "@kvorum/proto";
import { Cluster } from "../harness/cluster.ts";
import { kvorumctl } from "../harness/ctl.ts";
import { releasedBuild } from "./released-build.ts";
import { RELEASES } from "./releases.ts";
import { restore } from "./restored-cluster.ts";

test("a member of 0.6.0 prevents the bump if it starts first, and reads its result otherwise", async (t) => {
  const build = await releasedBuild(RELEASES.find(({ version }) => version === "0.6.0")!);
  if (build.skip !== false) return t.skip(build.skip);
  const cluster = await Cluster.start({ size: 2 });
  t.after(() => cluster.dispose());
  const [first, second] = [cluster.member(0), cluster.member(1)];
  const ctl = kvorumctl(cluster.endpoints);
  const file = join(cluster.dir, "snapshot.db");
  await ctl.out("put", "a", "saved");
  await ctl.out("snapshot", "save", file);
  const restoreAll = async (): Promise<void> => {
    for (const member of cluster.members) {
      await member.kill();
      member.wipe();
      await restore(file, member, ["--auto-bump"]);
    }
    await cluster.startAll();
  };
  const restartSecond = async (command: typeof first.command): Promise<void> => {
    await second.stop();
    second.command = command;
    await second.start();
  };
  const agreedRevision = async (): Promise<number> => {
    const reads = cluster.members.map((member) => cluster.clientOf(member).get("a").exec());
    const [one, other] = await Promise.all(reads);
    assert.deepEqual([one!.header.revision, one!.kvs], [other!.header.revision, other!.kvs]);
    return Number(one!.header.revision);
  };

  second.command = build.command;
  await restoreAll();
  assert.equal(await agreedRevision(), defaultRestoreRevision(2));
  await restartSecond(first.command);
  assert.equal(await agreedRevision(), defaultRestoreRevision(2));

  await restoreAll();
  await restartSecond(build.command);
  await ctl.out("put", "a", "rolled back");
  assert.ok(isClockRevision(await agreedRevision()));
});
