import assert from "node:assert/strict";
import { test } from "node:test";
import { type MemberFault, type MemberHealth, ResponseHeader } from "@kvorum/proto";
import { isHealthy, QUICK_CHECKS } from "./diagnose.ts";
import { diagnose } from "./testing/diagnose.ts";
import { type MemberState, NO_DEEP_OBSERVATIONS } from "./observations.ts";
import { cluster, HEALTHY, member, memberStatus } from "./testing/observations.ts";

const ABOUT = { version: "0.4.0", clusterVersion: "0.4.0", certificates: [] };

function reporting(id: number, health: Partial<MemberHealth> = {}): MemberState {
  const about = { ...ABOUT, health: { ...HEALTHY, ...health } };
  return member(id, { about, deep: NO_DEEP_OBSERVATIONS });
}

function at(id: number, raftAppliedIndex: number, revision: number): MemberState {
  const header = ResponseHeader.create({ memberId: BigInt(id), revision });
  return { ...reporting(id), status: { value: memberStatus(id, { header, raftAppliedIndex }) } };
}

const findings = (...members: MemberState[]): string[] =>
  diagnose(cluster(members), QUICK_CHECKS).findings.map(({ where, check }) => `${where} ${check}`);

test("a member's state is read from its fields", () => {
  assert.deepEqual(findings(reporting(1)), []);
  assert.deepEqual(findings(reporting(1, { corruptRecords: 2 })), ["m1 damage"]);
  assert.deepEqual(findings(reporting(1, { lowDiskBytes: 0 })), ["m1 disk-room"]);
  const alarms = [{ member: "1", alarm: "CORRUPT" }];
  assert.deepEqual(findings(reporting(1, { alarms })), ["m1 alarms"]);
  for (const kind of [
    "diskStalled",
    "applyStalled",
    "fileLost",
    "of a later release" as never,
  ] as const) {
    assert.deepEqual(findings(reporting(1, { faults: [{ kind, message: "" }] })), ["m1 faults"]);
  }
});

test("a member that has left the cluster is reported once", () => {
  for (const kind of ["fenced", "diverged"] as const) {
    assert.deepEqual(findings(reporting(1, { faults: [{ kind, message: "" }] })), ["m1 reads"]);
  }
});

test("a member with a lost file is to be saved before it is restarted", () => {
  const faults = [{ kind: "fileLost", message: "lost", detail: "1.blob is missing" }] as const;
  const [finding] = diagnose(cluster([reporting(1, { faults })]), QUICK_CHECKS).findings;
  assert.equal(finding?.problem, "lost: 1.blob is missing");
  assert.match(finding.next[0]!, /do not restart.*snapshot save/);
});

test("a member that does not test its storage is listed as not checked", () => {
  const { gaps } = diagnose(cluster([member(1, { about: ABOUT })]), QUICK_CHECKS);
  assert.deepEqual(
    gaps.map(({ check }) => check),
    ["faults"],
  );
});

test("revisions must fit the applied indexes, which differ under load", () => {
  assert.deepEqual(findings(at(1, 1100, 1000), at(2, 1090, 992), at(3, 1095, 992)), []);
  for (const odd of [at(3, 1100, 1001), at(3, 1090, 1e9), at(3, 1101, 1e9), at(3, 1101, 999)]) {
    assert.deepEqual(findings(at(1, 1100, 1000), at(2, 1100, 1000), odd), ["m3 revisions"]);
  }
  assert.deepEqual(findings(at(1, 1100, 1000), at(2, 1100, 7)), ["m1 revisions", "m2 revisions"]);
});

test("a cluster is healthy only if every member was heard from", () => {
  const hidden = member(2, { status: { missing: "behind a load balancer", kind: "otherMember" } });
  assert.equal(isHealthy(diagnose(cluster([reporting(1)]), QUICK_CHECKS)), true);
  for (const state of [
    cluster([reporting(1), hidden]),
    cluster([reporting(1)], { memberListError: "a proxy" }),
  ]) {
    const diagnosis = diagnose(state, QUICK_CHECKS);
    assert.deepEqual([diagnosis.findings, isHealthy(diagnosis)], [[], false]);
  }
});

test("a member that fails before it has published its URLs is reported with its fault", () => {
  const report = (kind: MemberFault["kind"]): string => {
    const about = {
      ...reporting(2).about!,
      health: { ...HEALTHY, faults: [{ kind, message: kind }] },
    };
    const relayed = { status: memberStatus(2), about, isReady: false, readError: undefined };
    const status = { missing: "not started" };
    const added = member(2, { status, hasStarted: false, isLearner: true, relayed });
    return JSON.stringify(diagnose(cluster([reporting(1), added]), QUICK_CHECKS).findings);
  };
  assert.match(report("outOfMemory"), /cannot serve clients: outOfMemory.*more memory/);
  assert.match(report("diskError"), /cannot serve clients: diskError.*check the disks/);
  assert.doesNotMatch(report("noLeader"), /cannot serve clients/);
});

test("a member behind a load balancer is healthy only if its relayed report is", () => {
  const isWell = (details: object, readError?: string): boolean => {
    const about = { ...reporting(2).about!, ...details };
    const relayed = { status: memberStatus(2), about, isReady: true, readError };
    const hidden = member(2, { status: { missing: "shared URL", kind: "otherMember" }, relayed });
    return isHealthy(diagnose(cluster([reporting(1), hidden]), QUICK_CHECKS));
  };
  assert.equal(isWell({}), true);
  assert.equal(isWell({}, "no response"), false);
  assert.equal(isWell({ divergence: { isStopped: false, peers: [] } }), false);
  assert.equal(isWell({ health: { ...HEALTHY, lowDiskBytes: 1 } }), false);
});
