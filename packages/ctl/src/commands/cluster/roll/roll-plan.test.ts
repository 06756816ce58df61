import assert from "node:assert/strict";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import type { MemberState } from "../../../diagnosis/observations.ts";
import { linked, sampleOf } from "../../../diagnosis/testing/linked-members.ts";
import { deepObservations, down, NOW } from "../../../diagnosis/testing/observations.ts";
import { expandCommand, requireDistinct } from "./member-command.ts";
import { findProcess, hasRestarted } from "./member-process.ts";
import { type Attempt, RollJournal } from "./roll-journal.ts";
import {
  beginAttempt,
  findMissingEvidence,
  findRecoveryProblem,
  findRemainingWork,
  listObstacles,
  mayKeepProcess,
  mayStillRestart,
  orderMembers,
} from "./roll-plan.ts";

const [m1, m2, m3] = [linked(1), linked(2), linked(3)];
const restarted = linked(3, { startMs: NOW + 100 });
const attempt = beginAttempt(m3, undefined, NOW);

test("members that are down come first, and a healthy leader last", () => {
  const order = (...members: MemberState[]): string =>
    orderMembers(members, sampleOf(...members))
      .map(({ name }) => name)
      .join();
  assert.equal(order(m1, m2, m3, linked(4, { isLearner: true }), down(5)), "m5,m4,m2,m3,m1");
  assert.equal(order(linked(1, { readError: "no response" }), m2, m3), "m1,m2,m3");
  assert.equal(order(m1, m2, linked(3, { cannotSendTo: [1] })), "m3,m2,m1");
});

test("a restart is recognized whatever the member's clock shows", () => {
  for (const aheadMs of [-86_400_000, 0, 86_400_000]) {
    const deep = deepObservations({ clock: { value: { aheadMs, errorMs: 500 } } });
    const startedAt = (ms: number) => linked(3, { startMs: NOW + aheadMs + ms, deep });
    const before = findProcess(startedAt(-60_000));
    for (const known of [before, undefined]) {
      // The start time of an old process moves by a second when the clock is set.
      const results = [-60_000, -59_000, 100].map((ms) => hasRestarted(startedAt(ms), known, NOW));
      assert.deepEqual(results, [false, false, true]);
    }
  }
});

test("a running member must show its own start time", () => {
  const find = (third: MemberState) => findMissingEvidence(third, sampleOf(m1, m2, third).state);
  assert.equal(find(m3), undefined);
  assert.match(find({ ...m3, metrics: m1.metrics })!, /could not be verified/);
  assert.match(find(down(3))!, /could not be verified/);
  const peers = [1, 2].map((id) => linked(id, { cannotSendTo: [3] }));
  assert.equal(findMissingEvidence(down(3), sampleOf(...peers, down(3)).state), undefined);
});

test("a resumed roll skips only a member that still runs the process that it has verified", () => {
  const find = (third: MemberState, earlier: Attempt | undefined) =>
    findRemainingWork(third, sampleOf(m1, m2, third), earlier);
  const succeeded = { ...attempt, hasSucceeded: true };
  const verified = { ...succeeded, after: findProcess(restarted) };
  assert.equal(find(restarted, undefined), "run");
  assert.equal(find(restarted, attempt), "run");
  assert.equal(find(m3, succeeded), "run");
  assert.equal(find(restarted, succeeded), "wait");
  assert.equal(find({ ...restarted, readError: "no response" }, succeeded), "run");
  assert.equal(find(restarted, verified), "none");
  assert.equal(find(linked(3, { startMs: NOW + 9000 }), verified), "run");
});

test("a repeated command need not restart a member whose release it has changed", () => {
  const upgraded = linked(3, { about: { version: "0.6.0" } });
  assert.equal(mayKeepProcess(beginAttempt(upgraded, attempt, NOW)), true);
  assert.equal(mayKeepProcess(beginAttempt(restarted, attempt, NOW)), false);
  assert.equal(mayKeepProcess(attempt), false);
});

test("an interrupted command may restart its member until it is known to have ended", () => {
  assert.equal(mayStillRestart(m3, attempt), true);
  assert.equal(mayStillRestart(restarted, attempt), false);
  assert.equal(mayStillRestart(m3, { ...attempt, hasSucceeded: false }), false);
});

test("a loopback peer URL does not name the host of a remote member", () => {
  const peerUrls = ["http://localhost:2380"];
  const hostAt = (endpoint: string) =>
    expandCommand(["{host}"], linked(1, { peerUrls, endpoint })).argv[0];
  assert.equal(hostAt("https://[fd00::1]:2379"), "fd00::1");
  assert.equal(hostAt("127.0.0.1:2379"), "localhost");
});

test("downtime needs every voter healthy, unless the quorum remains", () => {
  const third = linked(3, { readError: "no response" });
  assert.deepEqual(listObstacles(sampleOf(m1, m2, m3), [m1, m2, m3], true), []);
  assert.equal(listObstacles(sampleOf(m1, m2, third), [m1, m2, third], true)[0]?.where, "m3");
  assert.deepEqual(listObstacles(sampleOf(m1, m2, third), [third], true), []);
});

test("a member has recovered once it has caught up and, after a conversion, verified its data", () => {
  const find = (third: MemberState, index = 0) =>
    findRecoveryProblem(third, sampleOf(m1, { ...m2, about: undefined }, third), attempt, index);
  assert.equal(find(restarted), undefined);
  assert.equal(find(restarted, 2000), "is catching up");
  const migration = { name: "m3", isShadow: false, verifiedRevision: 0 };
  assert.match(find(linked(3, { about: { migration } }))!, /has not compared its hash/);
});

test("placeholders are replaced once, and unsafe values are refused", () => {
  const expand = (name: string, url = "https://[fd00::1]:2380") =>
    expandCommand(["ssh", "root@{host}", "{name}-{id}{x}"], linked(3, { name, peerUrls: [url] }));
  assert.deepEqual(expand("a.b").argv, ["ssh", "root@fd00::1", "a.b-3{x}"]);
  assert.equal(expand("a").env["KVORUM_MEMBER_HOST"], "fd00::1");
  for (const name of ["-v", "a b", "a;b", "$a", "a\n", "{id}", "a@b", "*", ""]) {
    assert.throws(() => expand(name), /the name of member 3/, name);
  }
  for (const url of ["http://-v:2380", "http://a;b:2380", "unix:///run/peer"]) {
    assert.throws(() => expand("a", url), /the host of member 3/, url);
  }
});

test("a command that is the same for all members must use the variables", async (t) => {
  const dir = await mkdtemp(join(tmpdir(), "roll-"));
  t.after(() => rm(dir, { recursive: true }));
  const [aware, unaware] = [join(dir, "aware.sh"), join(dir, "unaware.sh")];
  await writeFile(aware, 'ssh "$KVORUM_MEMBER_HOST" systemctl restart kvorum');
  await writeFile(unaware, "systemctl restart kvorum");
  const check = (...template: string[]) =>
    requireDistinct(
      template,
      [1, 2].map((id) => expandCommand(template, linked(id, { peerUrls: [`http://m${id}:2380`] }))),
    );
  await check(aware);
  await check("sh", "-c", `${aware} --quiet`);
  await check("sh", "-c", "ssh $KVORUM_MEMBER_HOST reboot");
  await check(unaware, "{name}");
  for (const program of [unaware, dir, "/dev/zero", "/missing/systemctl", "systemctl"]) {
    await assert.rejects(check(program, "restart"), /the command is the same for m1 and m2/);
  }
});

test("the journal resumes only the same recent command on the same cluster", async (t) => {
  const dir = await mkdtemp(join(tmpdir(), "roll-"));
  t.after(() => rm(dir, { recursive: true }));
  const io = { env: { XDG_STATE_HOME: dir }, err: assert.fail };
  const journal = new RollJournal(io, 1n, ["restart"]);
  await journal.set(3n, attempt);
  const read = async (clusterId: bigint, word: string, laterMs = 0) => {
    const next = new RollJournal(io, clusterId, [word]);
    await next.load(Date.now() + laterMs);
    return next.get(3n)?.sinceMs;
  };
  assert.equal(await read(1n, "restart"), NOW);
  assert.equal(await read(2n, "restart"), undefined);
  assert.equal(await read(1n, "upgrade"), undefined);
  assert.equal(await read(1n, "restart", 7_200_000), undefined);
  await journal.remove();
  assert.equal(await read(1n, "restart"), undefined);
});
