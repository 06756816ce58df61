/** The members that a rescue excluded return. The old side must stop, unless the rescue did not replace it. */
import assert from "node:assert/strict";
import { cpSync, existsSync, rmSync } from "node:fs";
import { join } from "node:path";
import { test, type TestContext } from "node:test";
import { Cluster } from "../harness/cluster.ts";
import { type Ctl, kvorumctl } from "../harness/ctl.ts";
import type { Member } from "../harness/member.ts";
import { createSecureCluster } from "../harness/secure-cluster.ts";
import { waitFor } from "../harness/wait-for.ts";

const FENCED = "by a rescue; it is fenced";

interface Setup {
  readonly cluster: Cluster;
  readonly members: readonly [Member, Member, Member];
  readonly via: (...members: Member[]) => Ctl;
}

/** Returns three stopped members that hold the key `before`. */
async function setUp(t: TestContext, isSecure = false): Promise<Setup> {
  const { cluster, ctl } = isSecure
    ? await createSecureCluster({ size: 3 })
    : { cluster: await Cluster.create({ size: 3, kind: "kvorum" }), ctl: kvorumctl("") };
  t.after(() => cluster.dispose());
  const scheme = isSecure ? "https" : "http";
  const via = (...members: Member[]): Ctl =>
    ctl.withEndpoints(members.map(({ endpoint }) => `${scheme}://${endpoint}`).join(","));
  await cluster.startAll();
  const members = [cluster.member(0), cluster.member(1), cluster.member(2)] as const;
  if (isSecure) {
    await ctl.out("user", "add", "root", "--no-password");
    await ctl.out("auth", "enable");
  }
  for (const member of members) await via(member).out("put", "before", "1");
  await Promise.all(members.map((member) => member.kill()));
  return { cluster, members, via };
}

async function startAll(...members: Member[]): Promise<void> {
  await Promise.all(members.map((member) => member.start()));
}

/** Rescues a copy of the member's directory, and returns a member that runs it at another address. */
async function rescueCopy({ cluster, via }: Setup, original: Member): Promise<Member> {
  const copy = await cluster.newMember(`${original.name}-copy`);
  copy.flags["name"] = original.name;
  if (original.flags["cert-file"] !== undefined) {
    for (const [name, value] of Object.entries(copy.flags)) {
      copy.flags[name] = value.replaceAll("http:", "https:");
    }
  }
  delete copy.flags["initial-cluster"];
  cpSync(original.dataDir, copy.dataDir, { recursive: true });
  await via(copy).out("cluster", "rescue", copy.dataDir, "--yes");
  return copy;
}

/** Waits until `status` reports split brain with a problem that matches. */
async function expectSplitBrain(ctl: Ctl, problem: RegExp): Promise<void> {
  await waitFor(async () => {
    const { code, stdout } = await ctl.run(["status", "-w", "json"]);
    const { findings } = JSON.parse(stdout) as { findings: Record<string, unknown>[] };
    const finding = findings.find(({ check }) => check === "split-brain");
    assert.deepEqual([code, finding?.["severity"]], [7, "critical"], stdout);
    assert.match(String(finding?.["problem"]), problem);
    assert.doesNotMatch(stdout, /member (replace|remove)/);
    return true;
  }, `status to report ${problem}`);
}

for (const isSecure of [false, true]) {
  test(`the old side is fenced by a rescued member that has moved${isSecure ? ", with mTLS" : ""}`, async (t) => {
    const setup = await setUp(t, isSecure);
    const { members, via } = setup;
    const [lost, a, b] = members;
    const rescued = await rescueCopy(setup, lost);
    await startAll(a, b);
    await via(a).out("put", "only-old", "1");
    const lease = (await via(a).out("lease", "grant", "600")).split(" ")[1] ?? "";
    await rescued.start();
    await Promise.all([a.waitForLog(FENCED), b.waitForLog(FENCED)]);

    for (const args of [
      ["put", "k", "v"],
      ["get", "k"],
      ["lease", "keep-alive", "--once", lease],
    ]) {
      const { code, stderr } = await via(a).run([...args, "--command-timeout=8s"]);
      assert.notEqual(code, 0, args.join(" "));
      if (args[0] === "put") assert.match(stderr, /this member is fenced/);
    }
    assert.equal(await via(b).out("get", "only-old", "--consistency=s"), "only-old\n1\n");
    await via(rescued).out("put", "only-new", "1");
    for (const ctl of [via(a), via(rescued), via(lost, a, b, rescued)]) {
      await expectSplitBrain(ctl, /rescued from m0.*; fenced, so writes fail: m[12]/);
    }

    await Promise.all([a, b, rescued].map((member) => member.kill()));
    for (const member of [a, b]) {
      member.spawn();
      assert.equal((await member.exited()).code, 1);
      assert.ok(member.hasLogged("the cluster was rescued without this member"), member.logTail());
    }

    // The documented way to read the old side's writes.
    const extracted = await rescueCopy(setup, a);
    rmSync(join(extracted.dataDir, "member", "RESCUES"));
    await extracted.start();
    assert.equal(await via(extracted).out("get", "only-old"), "only-old\n1\n");
    await extracted.kill();

    // The documented way to undo the fence, which holds even if the rescued member runs again.
    for (const { dataDir } of [a, b]) rmSync(join(dataDir, "member", "LEFT-BEHIND"));
    await startAll(a, b, rescued);
    await expectSplitBrain(via(a), /rescued from m0.*not fenced/);
    await via(a).out("put", "again", "1");
  });
}

test("a member that joined after the rescue fences the old side without the rescued member", async (t) => {
  const { cluster, members, via } = await setUp(t);
  const [rescued, a, b] = members;
  rescued.flags["force-new-cluster"] = "true";
  await rescued.start();
  const joined = await cluster.newMember("joined");
  await via(rescued).out("member", "add", "joined", `--peer-urls=${joined.peerUrl}`);
  joined.flags["initial-cluster"] = `m0=${rescued.peerUrl},joined=${joined.peerUrl}`;
  joined.flags["initial-cluster-state"] = "existing";
  await joined.start();
  await waitFor(() => existsSync(join(joined.dataDir, "member", "RESCUES")), "the record");
  assert.equal((await via(joined).run(["status"])).code, 0);
  await rescued.kill();
  for (const member of [a, b]) member.spawn();
  await Promise.all([a.waitForLog(FENCED), b.waitForLog(FENCED)]);
  await rescued.start();
  await via(joined).out("put", "k", "v");
});

test("a trial rescue of a copy does not stop the cluster, even while the original is down later", async (t) => {
  const setup = await setUp(t);
  const { members, via } = setup;
  const [original, a, b] = members;
  const trial = await rescueCopy(setup, original);
  await startAll(trial, ...members);
  for (const member of [a, b]) await member.waitForLog("the rescue used a copy of its data");
  await Promise.all(members.map((member) => member.kill()));
  await startAll(a, b);
  await expectSplitBrain(via(a), /not fenced/);
  await via(a).out("put", "k", "v");
  await original.start();
  await trial.kill();
  await waitFor(async () => (await via(...members).run(["status"])).code === 0, "a clean status");
});

test("two rescues fence the third member, and not each other", async (t) => {
  const { members, via } = await setUp(t);
  const [first, second, third] = members;
  for (const { dataDir } of [first, second]) {
    await via(first).out("cluster", "rescue", dataDir, "--yes");
  }
  await startAll(first, second);
  third.spawn();
  await third.exited();
  assert.ok(third.hasLogged(FENCED), third.logTail());
  for (const member of [first, second]) {
    await expectSplitBrain(via(member), /rescued more than once \(from m0 .*, from m1 /);
    await via(member).out("put", "k", "v");
  }
});

test("two serving leaders are critical without a record of the rescue", async (t) => {
  const { members, via } = await setUp(t);
  const [rescued, a, b] = members;
  await via(rescued).out("cluster", "rescue", rescued.dataDir, "--yes");
  rmSync(join(rescued.dataDir, "member", "RESCUES"));
  await startAll(a, b);
  await rescued.start();
  for (const ctl of [via(a), via(rescued, a), via(b, rescued)]) {
    await expectSplitBrain(ctl, /2 leaders are serving/);
  }
});
