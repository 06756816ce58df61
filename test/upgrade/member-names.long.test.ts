/** Selects members that have not started by name, in a cluster with a member of the last release without that feature. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { Cluster } from "../harness/cluster.ts";
import { kvorumctl } from "../harness/ctl.ts";
import type { Member } from "../harness/member.ts";
import { launcher } from "../harness/server-kind.ts";
import { releasedBuild } from "./released-build.ts";
import { RELEASES } from "./releases.ts";

const PEER_URL = "http://127.0.0.1:1";
const ADD_VOTER = `member add new --peer-urls=${PEER_URL}`;
const ADD = `${ADD_VOTER} --learner`;

async function expectRun(
  { endpoint }: Member,
  line: string,
  status: number,
  pattern: RegExp,
): Promise<string> {
  const { code, stdout, stderr } = await kvorumctl(endpoint).run(line.split(" "));
  assert.equal(code, status, `${line}: ${stdout}${stderr}`);
  assert.match(stdout + stderr, pattern);
  return stdout;
}

test("a name works through a member of 0.5.0, which also stores it", async (t) => {
  const build = await releasedBuild(RELEASES.find(({ version }) => version === "0.5.0")!);
  if (build.skip !== false) return t.skip(build.skip);
  const cluster = await Cluster.create({ size: 3 });
  t.after(() => cluster.dispose());
  const [old, current, third] = [cluster.member(0), cluster.member(1), cluster.member(2)];
  old.command = build.command;
  await cluster.startAll();
  const settings = await expectRun(old, `${ADD} --if-not-exists`, 0, /added as learner/);
  for (const member of [old, current]) {
    assert.equal(
      await expectRun(member, `${ADD} --if-not-exists`, 0, /already a member/),
      settings,
    );
    await expectRun(member, "member list", 0, /unstarted, , /);
    await expectRun(member, "member remove new --dry-run", 0, /Would remove the learner new/);
    await expectRun(member, "member remove other --if-exists", 0, /nothing was changed/);
  }
  await expectRun(old, "member wait new --timeout=3", 1, /has been added, but has not started/);
  await expectRun(old, "member promote new", 1, /in sync with leader/);
  await expectRun(old, `member update new --peer-urls=${PEER_URL}`, 0, /updated/);
  await expectRun(old, "member ok-to-stop new --quorum-only", 0, /stop/);
  await expectRun(current, `member remove ${third.name} --dry-run`, 0, /will tolerate no failure/);
  await old.stop();
  old.command = launcher("kvorum");
  await old.start();
  await expectRun(old, `member remove ${third.name}`, 0, /will tolerate no failure/);
  await expectRun(old, `member remove ${current.name}`, 0, /will tolerate no failure/);
  await expectRun(old, "member remove new --if-exists", 0, /removed from cluster/);
});

test("reruns and dry runs report the truth about a member that has not started", async (t) => {
  const cluster = await Cluster.start({ size: 1 });
  t.after(() => cluster.dispose());
  const member = cluster.member(0);
  await expectRun(member, `${ADD_VOTER} --dry-run`, 0, /will be unavailable/);
  await expectRun(member, `member remove ${member.name} --dry-run`, 1, /not enough started/);
  const body = JSON.stringify({ peerURLs: [PEER_URL], isLearner: true });
  assert.ok(
    (await fetch(`${member.clientUrl}/v3/cluster/member/add`, { method: "POST", body })).ok,
  );
  await expectRun(
    member,
    `${ADD} --if-not-exists --dry-run`,
    0,
    /Would add nothing: new is already member/,
  );
  await expectRun(
    member,
    "member remove new --if-exists",
    1,
    /cannot tell whether new is a member/,
  );
  await expectRun(member, `${ADD} --if-not-exists -o json`, 0, /"changed": ?false/);
  const second = "member add new --peer-urls=http://127.0.0.1:2";
  await expectRun(member, `${second} --learner --dry-run`, 1, /too many learner/);
  await expectRun(member, `${second} --read-replica`, 0, /the name new is already in use/);
  await expectRun(member, "member remove new --if-exists", 128, /2 members are named new/);
  const voter = "member add voter --peer-urls=http://127.0.0.1:3 --if-not-exists";
  const settings = await expectRun(member, voter, 0, /will be unavailable/);
  assert.equal(await expectRun(member, voter, 0, /already a member/), settings);
  await expectRun(member, `member move voter=127.0.0.9 --data-dir=${member.dataDir}`, 0, /voter/);
});
