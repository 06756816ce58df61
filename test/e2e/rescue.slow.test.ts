/** Tests `kvorumctl cluster rescue` after quorum loss, with real members and destroyed data directories. */
import assert from "node:assert/strict";
import {
  chownSync,
  cpSync,
  mkdirSync,
  readdirSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { test, type TestContext } from "node:test";
import { createClient } from "@kvorum/client";
import { longTest } from "../../packages/server/src/testing/long-test.ts";
import { makeTempDir } from "../harness/cleanup.ts";
import { Cluster } from "../harness/cluster.ts";
import { Ctl } from "../harness/ctl.ts";
import type { Member } from "../harness/member.ts";
import { runCommand, type RunOptions, type RunResult } from "../harness/run-command.ts";
import { launcher } from "../harness/server-kind.ts";
import { waitFor } from "../harness/wait-for.ts";
import { waitForPromotion, memberFromCommand } from "./invitation-helpers.ts";

const [node = "", program = ""] = launcher("kvorumctl");

function rescue(args: readonly string[], options?: RunOptions): Promise<RunResult> {
  return runCommand(node, [program, "cluster", "rescue", ...args], options);
}

async function startCluster(t: TestContext, size: number): Promise<Cluster> {
  const cluster = await Cluster.start({ size, kind: "kvorum" });
  t.after(() => cluster.dispose());
  return cluster;
}

function destroy({ dataDir }: Member): void {
  rmSync(dataDir, { recursive: true });
}

/** A service manager runs members under a dedicated user. */
const MEMBER_USER = 12_345;
const isRoot = process.getuid?.() === 0;

function pathsIn(dir: string): string[] {
  const names = readdirSync(dir, { recursive: true, encoding: "utf8" });
  return [dir, ...names.map((name) => join(dir, name))];
}

function chownTo(user: number, dir: string): void {
  for (const path of pathsIn(dir)) chownSync(path, user, user);
}

async function put(cluster: Cluster, member: Member, from: number, to: number): Promise<void> {
  for (let i = from; i < to; i++) await cluster.clientOf(member).put(`key/${i}`).value("kept");
}

test("two of three are lost: one command restores a cluster that accepts writes and new members", async (t) => {
  const cluster = await startCluster(t, 3);
  const [last, ...others] = cluster.members as [Member, Member, Member];
  await put(cluster, last, 0, 20);
  const running = await rescue([last.dataDir, "--yes"]);
  assert.equal(running.code, 1);
  assert.match(
    running.stderr,
    /^Error: data directory \S+ is in use by another process: stop its member first\n$/,
  );
  await Promise.all(cluster.members.map((member) => member.kill()));
  others.forEach(destroy);

  const unconfirmed = await rescue([last.dataDir]);
  assert.equal(unconfirmed.code, 128);
  assert.match(unconfirmed.stderr, /^Error: nothing was changed: pass --yes/);
  if (isRoot) chownTo(MEMBER_USER, last.dataDir);
  const { code, stdout, stderr } = await rescue([last.dataDir, "--yes"]);
  assert.deepEqual([code, stderr], [0, ""]);
  if (isRoot) {
    const owners = new Set(pathsIn(last.dataDir).map((path) => statSync(path).uid));
    assert.deepEqual([...owners], [MEMBER_USER], "rescue changed the file ownership");
    chownTo(0, last.dataDir);
  }
  assert.match(stdout, /^m0 has the newest data\. Lost: m[12] and m[12]\.$/m);
  assert.match(stdout, /^Writes after revision 21 may be missing/m);

  await last.start();
  const client = cluster.clientOf(last);
  assert.equal(await client.getAll().prefix("key/").count(), 20);
  await client.put("alone").value("1");
  const { members } = await client.cluster.memberList({});
  assert.deepEqual(
    members.map(({ name }) => name),
    ["m0"],
  );

  // The suggested next command, run as printed, adds a new member.
  const invite = / kvorumctl (member invite \S+)$/m.exec(stdout)?.[1]?.split(" ") ?? [];
  const invitation = await runCommand(node, [program, ...invite, "--name=joined"]);
  const joined = memberFromCommand(invitation.stdout, makeTempDir("rescued"));
  t.after(async () => joined.running && joined.kill());
  joined.spawn();
  const { clientURLs } = await waitForPromotion(
    new Ctl("kvorumctl", [node, program], last.endpoint),
    "joined",
  );
  const joinerClient = createClient({ endpoints: clientURLs });
  t.after(() => joinerClient.close());
  assert.equal((await joinerClient.kv.get("alone"))?.value.toString(), "1");
});

longTest(
  "three of five are lost: the more up-to-date member continues, and the other cannot rejoin",
  async (t) => {
    const cluster = await startCluster(t, 5);
    const [lagging, newest, ...others] = cluster.members as [Member, Member, ...Member[]];
    await put(cluster, newest, 0, 10);
    await lagging.stop();
    await put(cluster, newest, 10, 30);
    await waitFor(
      async () => (await cluster.statusOf(newest)).revision === 31,
      "the member to apply all writes",
    );
    await Promise.all(
      cluster.members.filter(({ running }) => running).map((member) => member.kill()),
    );
    others.forEach(destroy);

    const directories = [lagging.dataDir, newest.dataDir];
    const dryRun = await rescue([...directories, "--dry-run", "-w", "json"]);
    const report = JSON.parse(dryRun.stdout) as { members: { name: string }[]; rescued: boolean };
    assert.deepEqual(
      [report.members.map(({ name }) => name), report.rescued],
      [["m1", "m0"], false],
    );
    assert.equal((await rescue([...directories, "--yes"])).code, 0);
    const rerun = await rescue([...directories, "--yes"]);
    assert.equal(rerun.code, 0);
    assert.match(rerun.stdout, /^m1 is a cluster of its own already\.$/m);

    await newest.start();
    assert.equal(await cluster.clientOf(newest).getAll().prefix("key/").count(), 30);
    lagging.spawn();
    await lagging.exited();
    assert.ok(lagging.hasLogged("the cluster was rescued without this member"));
    // The cluster also rejects a release that does not recognize the marker file.
    rmSync(join(lagging.dataDir, "member", "LEFT-BEHIND"));
    lagging.spawn();
    await lagging.exited();
    assert.ok(lagging.hasLogged("this member was removed from the cluster"));
  },
);

test("rescue compares running members without a quorum, and prints the command for the most up-to-date one", async (t) => {
  const cluster = await startCluster(t, 3);
  const [remaining, ...others] = cluster.members as [Member, Member, Member];
  await put(cluster, remaining, 0, 3);
  const withQuorum = await rescue([remaining.endpoint]);
  assert.match(withQuorum.stderr, /^Error: the cluster still has a quorum, led by m\d/);
  await Promise.all(others.map((member) => member.kill()));
  await waitFor(
    async () => (await cluster.statusOf(remaining)).leader === "0",
    "the member to lose its leader",
  );
  const { code, stdout } = await rescue([remaining.endpoint]);
  assert.equal(code, 7);
  assert.match(stdout, /^1\. Stop m0\.\n2\. On the host of m0:$/m);
  assert.ok(stdout.includes(`kvorumctl cluster rescue ${remaining.dataDir}\n`));
  // One more member restores the quorum, so the third member's data must not bootstrap a second cluster.
  const copy = join(cluster.dir, "copy");
  await others[0].start();
  cpSync(others[1].dataDir, copy, { recursive: true });
  const copied = await rescue([copy, "--yes", "--dial-timeout=0"]);
  assert.equal(copied.code, 1);
  assert.match(copied.stderr, /^Error: the cluster still has a quorum \(m\d at /);
});

test("directories that cannot be rescued get a one-sentence error and are left unchanged", async (t) => {
  const [cluster, other] = [await startCluster(t, 1), await startCluster(t, 1)];
  const [member, unrelated] = [cluster.member(0), other.member(0)];
  await Promise.all([member.stop(), unrelated.stop()]);
  const pathTo = (name: string): string => join(cluster.dir, name);
  cpSync(member.dataDir, pathTo("copy"), { recursive: true });
  mkdirSync(pathTo("etcd/member/snap"), { recursive: true });
  writeFileSync(pathTo("etcd/member/snap/db"), "");
  mkdirSync(pathTo("empty"));
  const cases: [args: string[], code: number, message: RegExp][] = [
    [[], 128, /requires the data directories or the endpoints/],
    [[pathTo("nowhere")], 128, /is neither a readable directory nor an endpoint/],
    [[pathTo("empty")], 1, /empty is not a member's data directory$/],
    [[pathTo("etcd")], 1, /was written by etcd/],
    [[member.dataDir, "127.0.0.1:1"], 128, /data directories or endpoints, not both/],
    [[member.dataDir, pathTo("copy")], 1, /belong to the same member/],
    [[member.dataDir, unrelated.dataDir], 1, /belong to different clusters/],
    [["127.0.0.1:1"], 2, /no member is responding/],
  ];
  for (const [args, code, message] of cases) {
    const result = await rescue([...args, "--yes"]);
    assert.deepEqual([result.code, result.stdout], [code, ""], result.stderr);
    assert.match(result.stderr, /^Error: [^\n]+\n$/);
    assert.match(result.stderr.trimEnd(), message);
  }
  assert.deepEqual(readdirSync(pathTo("empty")), []);
});
