/** Follows the advice for a cluster whose members run different releases, or etcd beside Kvorum. */
import assert from "node:assert/strict";
import { readFileSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { startCluster } from "../../client/connect.ts";
import { kvorumctl } from "../../harness/ctl.ts";
import { follow } from "../../harness/paste.ts";
import { launcher } from "../../harness/server-kind.ts";
import { waitFor } from "../../harness/wait-for.ts";
import { findSkipReason, withCluster } from "../../migration/mixed-cluster.ts";
import { releasedBuild } from "../../upgrade/released-build.ts";
import { LAST_RELEASE } from "../../upgrade/releases.ts";
import { findCommand, unwrap, WAIT, waitForFinding, waitUntilCleared } from "./operator.ts";

const skip = await findSkipReason("3.7");

test("an unfinished upgrade is completed one member at a time", async (t) => {
  const old = await releasedBuild(LAST_RELEASE);
  if (old.skip !== false) return t.skip(old.skip);
  const cluster = await startCluster(t, { size: 3, kind: "kvorum", command: old.command });
  const ctl = kvorumctl(cluster.endpoints);
  await ctl.out("put", "key", "value");
  for (const [index, member] of cluster.members.entries()) {
    if (index > 0) await waitForFinding(ctl, /different releases.* one by one/, "doctor");
    await member.stop();
    member.command = launcher("kvorum");
    await member.start();
  }
  await waitUntilCleared(ctl, "versions");
  assert.equal(await ctl.out("get", "key"), "key\nvalue\n");
});

test("a converted member gets etcd's flags, and the migration is finalized", { skip }, () =>
  withCluster({ flags: { "max-txn-ops": "200" } }, async (mixed) => {
    const [first, ctl] = [mixed.members[0]!, mixed.ctl()];
    await ctl.out("put", "key", "value");
    delete first.flags["max-txn-ops"];
    await mixed.adopt(first);
    const advice = await waitForFinding(ctl, /m0: its flags differ from etcd's/, "doctor");
    const [, name, value] = /restart it with --([\w-]+)=(\S+)/.exec(unwrap(advice))!;
    first.flags[name!] = value!;
    await mixed.adopt(first);
    await waitUntilCleared(ctl, "migration");

    for (const member of mixed.members.slice(1)) await mixed.adopt(member);
    const unfinished = await waitForFinding(ctl, /has not been finalized/, "doctor");
    const [, ...status] = await findCommand(unfinished, "kvorumctl migrate status");
    const next = await waitFor(() => ctl.out(...status), "a converted cluster", WAIT);
    const [, ...finalize] = await findCommand(next, "kvorumctl migrate finalize");
    await ctl.out(...finalize, "--yes");
    await waitUntilCleared(ctl, "versions", "migration");
    assert.equal(await ctl.out("get", "key"), "key\nvalue\n");
  }),
);

test("a converted member whose data differs from etcd's is replaced", { skip }, () =>
  withCluster({}, async (mixed) => {
    const [member, ctl] = [mixed.members[2]!, mixed.ctl(...mixed.members)];
    await ctl.out("put", "key", "right value");
    await mixed.checkHashes();
    // A member that a quorum of etcd members contradicts would stop itself.
    await mixed.adopt(mixed.members[1]!);
    await member.stop();
    const path = join(member.dataDir, "member/snap/db");
    writeFileSync(path, readFileSync(path, "latin1").replaceAll("right v", "wrong v"), "latin1");
    await mixed.adopt(member);
    const advice = await waitForFinding(ctl, /m2: its data differs from etcd's/);
    const options = { cwd: mixed.cluster.dir };
    for (const name of ["m2", "m0"]) await follow(advice, `snapshot save ${name}.db`, options);
    const { stdout } = await follow(advice, "diff m0.db", options);
    assert.match(stdout, /right value[^]*wrong value/);
    await member.stop();
    renameSync(member.dataDir, `${member.dataDir}.aside`);
    await waitFor(() => follow(advice, "member remove"), "the removal", WAIT);
    await mixed.join(member, "kvorum");
    await waitUntilCleared(ctl, "migration", "hashes");
    assert.equal(await mixed.ctl(member).out("get", "key"), "key\nright value\n");
  }),
);
