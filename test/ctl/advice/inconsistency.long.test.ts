/** Gives one member other data than the rest, and follows the advice of each finding that shows it. */
import assert from "node:assert/strict";
import { cpSync } from "node:fs";
import { join } from "node:path";
import { after, test, type TestContext } from "node:test";
import { startCluster } from "../../client/connect.ts";
import { makeTempDir } from "../../harness/cleanup.ts";
import { kvorumctl } from "../../harness/ctl.ts";
import type { Member } from "../../harness/member.ts";
import { Operator, waitForFinding, waitUntilCleared } from "./operator.ts";

const snapshots = makeTempDir("snapshots");
for (const value of ["right", "wrong"]) {
  const ctl = kvorumctl((await startCluster({ after }, { size: 1, kind: "kvorum" })).endpoints);
  await ctl.out("put", "key", value);
  await ctl.out("snapshot", "save", join(snapshots, value));
}

function restore(snapshot: string, { flags }: Member, dataDir: string, extra: string[] = []) {
  const own = Object.entries(flags).filter(([name]) => /^name$|^initial-(?!.*state)/.test(name));
  const args = own.map(([name, value]) => `--${name}=${value}`);
  const file = join(snapshots, snapshot);
  return kvorumctl("").out("snapshot", "restore", file, `--data-dir=${dataDir}`, ...args, ...extra);
}

async function start(t: TestContext, ...restoreFlags: string[]): Promise<Operator> {
  const operator = await Operator.start(false, async ({ members, dir }) => {
    const [wrong, donor] = [members[2]!, join(dir, "donor")];
    for (const member of members) {
      await restore("right", member, member === wrong ? donor : member.dataDir);
    }
    await restore("wrong", wrong, wrong.dataDir, restoreFlags);
    // The cluster ID is in the WAL.
    for (const path of ["member/wal", "member/RESTORED"]) {
      cpSync(join(donor, path), join(wrong.dataDir, path), { recursive: true });
    }
  });
  t.after(() => operator.cluster.dispose());
  t.after(() => operator.bystander.cluster.dispose());
  return operator;
}

async function compareAndRebuild(operator: Operator, advice: string): Promise<void> {
  await operator.follow(advice, "snapshot save m2.db");
  await operator.follow(advice, "snapshot save m0.db");
  assert.match((await operator.paste(advice, "diff")).stdout, /right[^]*wrong/);
  const member = operator.cluster.member(2);
  await member.stop();
  operator.moveAside(advice, member);
  await operator.rebuild(advice, member);
}

async function assertRepaired(operator: Operator): Promise<void> {
  await operator.checkHealthy();
  await waitUntilCleared(operator.ctl, "hashes", "revisions", "alarms");
  for (const { endpoint } of operator.cluster.members) {
    assert.equal(await kvorumctl(endpoint).out("get", "key"), "key\nright\n");
  }
  await operator.bystander.assertUntouched();
}

test("a member with another hash is rebuilt", async (t) => {
  const operator = await start(t);
  const advice = await waitForFinding(operator.ctl, /m2: its data differs/, "doctor");
  await operator.paste(advice, "endpoint hashkv");
  await compareAndRebuild(operator, advice);
  await assertRepaired(operator);
});

test("a member with another revision is rebuilt", async (t) => {
  const operator = await start(t, "--bump-revision=1000000", "--mark-compacted");
  await compareAndRebuild(operator, await waitForFinding(operator.ctl, /m2: disagrees with m0/));
  await assertRepaired(operator);
});

test("the CORRUPT alarm is disarmed after its member is rebuilt", async (t) => {
  const operator = await start(t);
  for (const member of operator.cluster.members) {
    await member.stop();
    member.flags["corrupt-check-time"] = "1s";
    await operator.start(member);
  }
  const advice = await waitForFinding(operator.ctl, /m2: alarm CORRUPT/);
  await operator.paste(advice, "endpoint hashkv");
  await compareAndRebuild(operator, advice);
  await operator.follow(await waitForFinding(operator.ctl, /alarm CORRUPT/), "alarm disarm");
  await assertRepaired(operator);
});
