import assert from "node:assert/strict";
import { test } from "node:test";
import { BackupGap, BackupMember, BackupProgress, BackupState, BackupStatus } from "@kvorum/proto";
import { archive, backups } from "./checks/backups.ts";
import { diagnose } from "./testing/diagnose.ts";
import type { MemberState } from "./observations.ts";
import { cluster, member, memberStatus, metrics, NOW } from "./testing/observations.ts";

const HOUR_MS = 3_600_000;
const PASSED = { passed: true, error: "" };

function backedUp(
  progress: Partial<BackupProgress> = {},
  status: Partial<BackupStatus> = {},
): MemberState {
  const backup = BackupStatus.create({
    enabled: true,
    archiver: "m1",
    state: BackupState.RESTORABLE,
    member: BackupMember.create({ isArchiver: true, access: PASSED, snapshot: PASSED }),
    progress: BackupProgress.create({
      restorableRevision: 9,
      snapshotTime: NOW,
      verifiedTime: NOW,
      ...progress,
    }),
    ...status,
  });
  return member(1, {
    about: { version: "0.9.0", clusterVersion: "0.9.0", certificates: [], backup },
    metrics: metrics({ process_start_time_seconds: 0 }),
  });
}

const findings = (...members: MemberState[]) =>
  diagnose(cluster(members), [archive, backups]).findings;
const problems = (...members: MemberState[]): string =>
  findings(...members)
    .map(({ severity, problem }) => `${severity}: ${problem}`)
    .join("\n");
const gap = (hours: number) =>
  BackupGap.create({ afterRevision: 7, detectedTime: NOW - hours * HOUR_MS, reason: "an outage" });

test("backup is not well before its first snapshot", () => {
  const state = backedUp({ restorableRevision: 0 }, { state: BackupState.NO_SNAPSHOT });
  assert.match(problems(state), /^warning: nothing can be restored/);
});

test("working continuous backup satisfies both checks", () => {
  const progress = { lastGap: gap(25), verifiedTime: NOW - 47 * HOUR_MS };
  assert.equal(problems(backedUp(progress, { lagMs: 60_000 })), "");
  assert.equal(problems(backedUp({ verifiedTime: 0 })), "");
});

test("each problem of continuous backup has one finding", () => {
  for (const [state, expected] of [
    [backedUp({}, { state: BackupState.NO_ARCHIVER }), /^critical: .* has no archiver.*$/],
    [
      backedUp({ error: "denied" }, { state: BackupState.FAILING }),
      /^critical: .* failing on m1: denied$/,
    ],
    [
      backedUp({}, { state: BackupState.LAGGING, lagMs: 120_000 }),
      /^warning: .* last 2m cannot be restored yet$/,
    ],
    [backedUp({ spoolOverflowed: true }), /^critical: the backup spool has overflowed.*$/],
    [backedUp({ lastGap: gap(23) }), /^warning: .* gap after revision 7: an outage$/],
    [backedUp({ verifyFailedTime: NOW }), /^critical: the last verification .* failed$/],
    [backedUp({ verifiedTime: NOW - 49 * HOUR_MS }), /^warning: .* not been verified for 2d$/],
    [backedUp({ verifiedTime: 0, snapshotTime: NOW - 2 * HOUR_MS }), /never been verified$/],
  ] as const) {
    assert.match(problems(state), expected);
  }
});

test("the report of a member that lags is ignored", () => {
  const status = { value: memberStatus(2, { raftAppliedIndex: 5 }) };
  assert.equal(
    problems(
      { ...backedUp({ error: "fixed since" }, { state: BackupState.FAILING }), status },
      backedUp(),
    ),
    "",
  );
});

test("continuous backup is recommended only to members that support it", () => {
  const disabled = backedUp({ error: "from before" }, { enabled: false });
  const advice = (state: MemberState): string =>
    findings(state)
      .flatMap(({ next }) => next)
      .join();
  assert.equal(problems(disabled), "warning: no snapshot has been saved");
  assert.match(advice(disabled), /--backup-to/);
  assert.doesNotMatch(advice({ ...disabled, about: undefined }), /--backup-to/);
});

const failed = (error: string) => ({ passed: false, error });

/** A member that reports its state and its own settings. m1 is the archiver. `null` gives it no location. */
function current(
  id: number,
  own: Partial<BackupMember> | null = {},
  status: Partial<BackupStatus> = {},
): MemberState {
  const defaults = { url: "s3://b/p", isArchiver: id === 1, access: PASSED, snapshot: PASSED };
  const backup = BackupStatus.create({
    ...backedUp({ url: "s3://b/p" }).about!.backup,
    state: BackupState.RESTORABLE,
    lagLimitMs: 60_000,
    member: own === null ? undefined : BackupMember.create({ ...defaults, ...own }),
    ...status,
  });
  const about = { version: "0.9.0", clusterVersion: "0.9.0", certificates: [], backup };
  return member(id, { about });
}

const gaps = (...members: MemberState[]): string[] =>
  diagnose(cluster(members), [archive]).gaps.map(({ where }) => where);

test("only the restorable state passes, and the archiver's own view decides", () => {
  assert.deepEqual([problems(current(1), current(2)), gaps(current(1), current(2))], ["", []]);
  for (const state of [...Object.values(BackupState), 99]) {
    if (state === BackupState.RESTORABLE) continue;
    assert.notEqual(problems(current(1, {}, { state })), "", `state ${state}`);
  }
  const restarted = current(1, {}, { state: BackupState.UNCHECKED });
  assert.match(problems(current(2), restarted), /m1 has not confirmed yet/);
  assert.match(problems({ ...current(1), readError: "timed out" }), /is unknown: no member/);
  assert.equal(problems(current(1, {}, { lagMs: HOUR_MS, lagLimitMs: 2 * HOUR_MS })), "");
});

test("members that would back up differently are named", () => {
  for (const [own, expected] of [
    [null, /^warning: has no backup location/],
    [{ recipients: ["age1x"] }, /^warning: --backup-recipients .*: none \(m1\), age1x \(m2\)$/],
    [{ retentionMs: HOUR_MS }, /^warning: --backup-retention .*: 0 \(m1\), 1h \(m2\)$/],
    [{ url: "s3://b/q", snapshot: failed("none") }, /is s3:..b.q, but the archive is in s3:..b.p$/],
    [{ snapshot: failed("none") }, /differs from the archiver's despite the same URL/],
    [{ access: failed("denied") }, /^warning: could not archive after a takeover: denied$/],
    [{ url: "s3://b/p?region=eu-west-1" }, /^$/],
  ] satisfies [Partial<BackupMember> | null, RegExp][]) {
    assert.match(problems(current(1), current(2, own)), expected);
  }
});

test("a member that is down, runs etcd or is not yet tested is unknown", () => {
  const down = { ...current(2), status: { missing: "connection refused" } };
  const untested = current(3, { access: { passed: false, error: "" } });
  const etcd = member(4, { about: undefined });
  assert.deepEqual(gaps(current(1), down, untested, etcd), ["m2", "m3", "m4"]);
});

test("a gap that a wrong clock dated in the future is not reported until then", () => {
  assert.equal(problems(backedUp({ lastGap: gap(-30 * 24) })), "");
});

test("doctor names a timeline that the cluster has diverged from, for a day", () => {
  const diverged = (hours: number) =>
    problems(backedUp({}, { divergedFrom: "a1", divergedTime: NOW - hours * HOUR_MS }));
  assert.match(diverged(1), /^warning: timeline a1 may hold acknowledged writes/);
  assert.equal(diverged(25), "");
});
