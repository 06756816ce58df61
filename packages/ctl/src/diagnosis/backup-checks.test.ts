import assert from "node:assert/strict";
import { test } from "node:test";
import { BackupGap, BackupProgress, BackupStatus } from "@kvorum/proto";
import { archive, backups } from "./checks/backups.ts";
import { diagnose } from "./diagnose.ts";
import type { MemberState } from "./observations.ts";
import { cluster, member, memberStatus, metrics, NOW } from "./testing/observations.ts";

const HOUR_MS = 3_600_000;

function backedUp(
  progress: Partial<BackupProgress> = {},
  status: Partial<BackupStatus> = {},
): MemberState {
  const backup = BackupStatus.create({
    enabled: true,
    archiver: "m1",
    progress: BackupProgress.create({
      restorableRevision: 9,
      snapshotTime: NOW,
      verifiedTime: NOW,
      ...progress,
    }),
    ...status,
  });
  return member(1, {
    about: { version: "0.3.0", clusterVersion: "0.3.0", certificates: [], backup },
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
  assert.match(problems(backedUp({ restorableRevision: 0 })), /^warning: nothing can be restored/);
});

test("working continuous backup satisfies both checks", () => {
  const progress = { lastGap: gap(25), verifiedTime: NOW - 47 * HOUR_MS };
  assert.equal(problems(backedUp(progress, { lagMs: 60_000 })), "");
  assert.equal(problems(backedUp({ verifiedTime: 0 })), "");
});

test("each problem of continuous backup has one finding", () => {
  for (const [state, expected] of [
    [backedUp({}, { archiver: "", lagMs: HOUR_MS }), /^critical: .* has no archiver.*$/],
    [backedUp({ error: "denied" }, { lagMs: HOUR_MS }), /^critical: .* failing on m1: denied$/],
    [backedUp({}, { lagMs: 120_000 }), /^warning: .* last 2m cannot be restored yet$/],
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
  assert.equal(problems({ ...backedUp({ error: "fixed since" }), status }, backedUp()), "");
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
