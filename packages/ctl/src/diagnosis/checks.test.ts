import assert from "node:assert/strict";
import { test } from "node:test";
import type { ClusterState, MemberState } from "./observations.ts";
import { CHECKS } from "./diagnose.ts";
import { diagnose } from "./testing/diagnose.ts";
import { cluster, down, HEALTHY, member, NOW, memberStatus } from "./testing/observations.ts";
import { Metrics } from "./metrics.ts";

/** Formats each finding as "where, check: problem". */
function listFindings(state: ClusterState): readonly string[] {
  const { findings } = diagnose(state, CHECKS);
  return findings.map(({ where, check, problem }) => `${where}, ${check}: ${problem}`);
}

const DAY_MS = 86_400_000;

test("the name of each check is one word, for --skip", () => {
  const names = CHECKS.map(({ name }) => name);
  assert.deepEqual(
    names.filter((name) => !/^[a-z-]+$/.test(name)),
    [],
  );
});

test("a healthy cluster has no findings and no gaps", () => {
  assert.deepEqual(diagnose(cluster(), CHECKS), { findings: [], gaps: [] });
});

test("a member that is down is reported with the remaining fault tolerance", () => {
  assert.deepEqual(listFindings(cluster([member(1), member(2), down(3)])), [
    "m3, down: down: connection refused; if one more fails, writes stop",
  ]);
  const five = [member(1), member(2), member(3), member(4), down(5)];
  assert.deepEqual(listFindings(cluster(five)), ["m5, down: down: connection refused"]);
});

test("the command that replaces a member can be pasted into a shell", () => {
  const lost = { ...down(3), name: "node 3" };
  const { findings } = diagnose(cluster([member(1), member(2), lost]), CHECKS);
  assert.match(findings[0]?.next.at(-1) ?? "", /kvorumctl member replace 'node 3'$/);
});

test("removal is suggested for a member that never started", () => {
  const added = { ...down(4), id: 0xabcn, hasStarted: false };
  const { findings } = diagnose(cluster([member(1), member(2), member(3), added]), CHECKS);
  assert.equal(findings[0]?.next.at(-1), "kvorumctl member remove abc");
});

test("an upgrade is suggested for a member that its peers reject", () => {
  const rejected = [{ id: "4", release: "0.1.0", needed: "0.2.0" }];
  const about = { version: "0.2.0", clusterVersion: "0.2.0", certificates: [], refused: rejected };
  const added = { ...down(4), hasStarted: false };
  const { findings } = diagnose(cluster([member(1, { about }), member(2, { about }), added]), [
    ...CHECKS,
  ]);
  assert.deepEqual(
    findings.map(({ where, check, next }) => [where, check, next]),
    [["m4", "refused", ["on its host: install Kvorum 0.2.0 or newer, and restart the member"]]],
  );
});

test("without a leader, the number of missing voters is reported", () => {
  const leaderless = member(1, { status: { value: memberStatus(1, { leader: 0n }) } });
  const lost = cluster([leaderless, down(2), down(3)]);
  assert.equal(
    listFindings(lost)[0],
    "cluster, leader: no leader, so writes fail: 1 of 3 voters are responding, and quorum requires 2",
  );
  const steps = diagnose(lost, CHECKS).findings.flatMap(({ next }) => next);
  assert.doesNotMatch(steps.join(), /member replace/);
  assert.match(
    listFindings(cluster([leaderless, member(2), member(3)])).join(),
    /^m1, leader: .*partitioned/,
  );
});

test("an alarm that every member reports produces one finding", () => {
  const errors = ["memberID:2  alarm:NOSPACE "];
  const lastStep = (overrides: Partial<MemberState>, dbSize = 70): unknown => {
    const usage = { dbSize, dbSizeInUse: dbSize, dbSizeQuota: 100 };
    const status = (id: number) => ({ status: { value: memberStatus(id, { errors, ...usage }) } });
    const members = [1, 2, 3].map((id) => member(id, { ...status(id), ...overrides }));
    const { findings } = diagnose(cluster(members), CHECKS);
    return findings.map(({ where, next }) => [where, next.at(-1)]);
  };
  assert.match(String(lastStep({})), /config set quota-backend-bytes/);
  assert.deepEqual(lastStep({ about: undefined }), [["m2", "kvorumctl alarm disarm"]]);
  assert.match(String(lastStep({}, 1)), /if it does not clear/);
});

test("free space does not count toward the quota of a member that reclaims it", () => {
  const about = { version: "0.3.0", clusterVersion: "0.3.0", certificates: [] };
  const findingsForUsage = (dbSizeInUse: number) => {
    const status = { value: memberStatus(1, { dbSize: 990, dbSizeInUse, dbSizeQuota: 1000 }) };
    return diagnose(cluster([member(1, { about, status })]), CHECKS).findings;
  };
  assert.deepEqual(findingsForUsage(500), []);
  assert.match(findingsForUsage(950)[0]!.next.join(), /delete keys.*quota-backend-bytes/);
});

test("a nearly full database is detected from the status, or from the metrics of older members", () => {
  const full = { dbSize: 900, dbSizeInUse: 900, dbSizeQuota: 1000 };
  const newer = member(1, { status: { value: memberStatus(1, full) } });
  assert.match(listFindings(cluster([newer])).join(), /^m1, space: .*90% of its quota/);
  const status = { value: memberStatus(1, { ...full, dbSizeQuota: 0 }) };
  const metrics = { value: new Metrics("etcd_server_quota_backend_bytes 1e+03\n") };
  assert.match(listFindings(cluster([member(1, { status, metrics })])).join(), /^m1, space: .*90%/);
});

test("database usage above 75% of the quota is a warning, and above 90% is critical", () => {
  const severities = [74, 75, 89, 90].map((dbSize) => {
    const status = { value: memberStatus(1, { dbSize, dbSizeInUse: dbSize, dbSizeQuota: 100 }) };
    return diagnose(cluster([member(1, { status })]), CHECKS).findings[0]?.severity;
  });
  assert.deepEqual(severities, [undefined, "warning", "warning", "critical"]);
});

test("only the member whose disk is nearly full is reported", () => {
  const about = { ...member(2).about!, health: { ...HEALTHY, lowDiskBytes: 12 * 2 ** 20 } };
  assert.deepEqual(listFindings(cluster([member(1), member(2, { about }), member(3)])), [
    "m2, disk-room: its disk is nearly full: 12 MiB left",
  ]);
});

test("an unreported quota is listed as not checked", () => {
  const status = { value: memberStatus(1, { dbSizeQuota: 0 }) };
  const metrics = { missing: "/metrics cannot be read" };
  const { gaps } = diagnose(cluster([member(1, { status, metrics })]), CHECKS);
  assert.ok(gaps.some(({ check, where }) => check === "space" && where === "m1"));
});

test("expiring certificates are detected from Kvorum's status and from etcd's server certificate", () => {
  const certificates = [{ side: "peer", use: "authority", daysLeft: 3 }] as const;
  const about = { version: "0.2.0", clusterVersion: "0.2.0", certificates };
  assert.match(
    listFindings(cluster([member(1, { about })])).join(),
    /the CA certificate for connections with members expires in 3 days$/,
  );
  const etcd = member(1, { about: undefined, certificateExpiry: NOW + 1.5 * DAY_MS });
  assert.match(listFindings(cluster([etcd])).join(), /expires in 1 day$/);
  const expired = member(1, { about: undefined, certificateExpiry: NOW - 1 });
  assert.match(listFindings(cluster([expired])).join(), /expired 1 day ago$/);
});

test("a member that lags far behind the others is reported", () => {
  const status = { value: memberStatus(2, { raftAppliedIndex: 10, raftIndex: 10 }) };
  const ahead = { value: memberStatus(1, { raftAppliedIndex: 9010, raftIndex: 9010 }) };
  const members = [member(1, { status: ahead }), member(2, { status })];
  assert.match(listFindings(cluster(members)).join(), /^m2, .*: lagging 9,000 log entries/);
});

test("does not advise removing an unstarted voter that the quorum needs", () => {
  const added = { ...down(2), hasStarted: false };
  const { findings } = diagnose(cluster([member(1), added]), CHECKS);
  const steps = findings.find(({ check }) => check === "down")!.next.join();
  assert.match(steps, /start it with/);
  assert.doesNotMatch(steps, /member remove/);
});
