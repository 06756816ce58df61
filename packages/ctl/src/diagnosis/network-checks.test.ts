import assert from "node:assert/strict";
import { test } from "node:test";
import { type MemberDetails, type PeerLink } from "@kvorum/proto";
import { step } from "../advice/step.ts";
import { kvorumctl } from "../advice/suggested-command.ts";
import { unstyled } from "../io/style.ts";
import { connectionAdvice } from "../session/causes.ts";
import { CHECKS, QUICK_CHECKS } from "./diagnose.ts";
import { diagnose } from "./testing/diagnose.ts";
import { diagnosisLines } from "./format-findings.ts";
import { memberRows } from "./member-rows.ts";
import type { ClusterState, MemberState } from "./observations.ts";
import {
  cluster,
  deepObservations,
  down,
  HEALTHY,
  member,
  memberStatus,
  metrics,
} from "./testing/observations.ts";

function reporting(id: number, details: Partial<MemberDetails>): MemberState {
  const about = { version: "0.3.0", clusterVersion: "0.3.0", certificates: [], ...details };
  return member(id, { about });
}

const working = (id: number): PeerLink => ({ id: String(id), canSend: true, canReceive: true });
const broken = (id: number, error: string): PeerLink => ({
  ...working(id),
  canSend: false,
  canReceive: false,
  error,
});

/** Returns a cluster whose first two members have `link` to the third. */
function withThird(third: MemberState, link: PeerLink): ClusterState {
  return cluster([
    reporting(1, { peers: [working(2), link] }),
    reporting(2, { peers: [working(1), link] }),
    third,
  ]);
}

function problems(state: ClusterState, checks = QUICK_CHECKS): readonly string[] {
  return diagnose(state, checks).findings.map(({ where, problem }) => `${where}: ${problem}`);
}

const steps = (state: ClusterState): string =>
  diagnose(state, QUICK_CHECKS)
    .findings.flatMap(({ next }) => next)
    .join("\n");

test("a link that is broken in one direction is named with that direction", () => {
  const state = cluster([
    reporting(1, { peers: [working(2), working(3)] }),
    reporting(2, { peers: [working(1), { ...broken(3, "dial timed out"), canReceive: true }] }),
    reporting(3, { peers: [working(1), { ...working(2), canReceive: false }] }),
  ]);
  assert.deepEqual(problems(state), [
    "m2: cannot send to m3 (the link m2 -> m3 is broken): dial timed out",
  ]);
});

test("the links to a member that is down are not reported separately", () => {
  assert.deepEqual(problems(withThird(down(3), broken(3, "ECONNREFUSED"))), [
    "m3: down: connection refused; if one more fails, writes stop",
  ]);
});

test("a member that its peers hear is not called down", () => {
  const state = withThird(down(3, "no response"), working(3));
  assert.deepEqual(problems(state), [
    "m3: is running and its peers hear it, but it is unreachable from this host: no response",
  ]);
  assert.doesNotMatch(steps(state), /member replace/);
  assert.equal(memberRows(state, diagnose(state, QUICK_CHECKS))[2]?.health, "unknown");
});

test("a link's error is classified by its kind", () => {
  const advise = (link: PeerLink): string =>
    steps(withThird(reporting(3, { peers: [working(1), working(2)] }), link));
  const lookup = broken(3, "getaddrinfo ENOTFOUND tls-3.example");
  assert.match(advise({ ...lookup, errorKind: "network" }), /check the network/);
  assert.match(advise({ ...broken(3, "socket hang up"), errorKind: "tls" }), /peer certificates/);
  assert.deepEqual(problems(withThird(down(3), { ...broken(3, "?"), errorKind: "otherCluster" })), [
    "m3: a member of another cluster is running at its address",
  ]);
});

test("removal is not suggested for a learner that is joining or has yet to start", () => {
  const learner = { ...down(3), hasStarted: false, isLearner: true };
  assert.deepEqual(problems(withThird(learner, working(3))), [
    "m3: is joining, and serves no clients yet",
  ]);
  for (const link of [working(3), broken(3, "ECONNREFUSED")]) {
    assert.doesNotMatch(steps(withThird(learner, link)), /remove/);
  }
});

test("a member through which clients cannot read is reported with the reason", () => {
  const problemOf = (state: MemberState): string => problems(cluster([state])).join();
  assert.match(
    problemOf(member(1, { readError: "no response" })),
    /linearizable read .* no response/,
  );
  assert.match(
    problemOf(member(1, { isReady: false })),
    /serves no clients until it reaches a quorum/,
  );
  assert.match(
    problemOf(member(1, { rpcError: "no response" })),
    /authentication or gRPC requests fail/,
  );
});

test("a member at its connection limit is reported", () => {
  const problemsAt = (open: number) =>
    problems(cluster([reporting(1, { connections: [{ port: "client", open, limit: 100 }] })]));
  assert.deepEqual(problemsAt(89), []);
  assert.match(problemsAt(97).join(), /97 client connections, and its connection limit is 100/);
});

test("a NOSPACE alarm from a member with a full disk blames the disk", () => {
  const health = { ...HEALTHY, alarms: [{ member: "1", alarm: "NOSPACE" }], lowDiskBytes: 0 };
  const state = cluster([reporting(1, { health })]);
  assert.deepEqual(problems(state), [
    "m1: alarm NOSPACE: its disk is full, so the cluster rejects writes",
    "m1: its disk is full: 0 MiB left",
  ]);
  assert.doesNotMatch(steps(state), /compaction|quota/);
});

test("every kind of exposed listener is reported, and auth does not protect the peer port", () => {
  const exposed = (state: MemberState): readonly string[] =>
    problems(cluster([state], { isAuthEnabled: { value: true } }), CHECKS).map(
      (text) => text.split(" ")[1]!,
    );
  const listeners = [
    { kind: "client", url: "https://0.0.0.0:1", requiresCertificate: false },
    { kind: "http", url: "http://0.0.0.0:2", requiresCertificate: false },
    { kind: "metrics", url: "http://0.0.0.0:3", requiresCertificate: false },
    { kind: "metrics", url: "http://203.0.113.1:3", requiresCertificate: false },
    { kind: "peer", url: "https://0.0.0.0:4", requiresCertificate: true },
    { kind: "peer", url: "http://10.0.0.1:5", requiresCertificate: false },
  ] as const;
  assert.deepEqual(exposed(reporting(1, { listeners })), [
    "http://10.0.0.1:5",
    "http://0.0.0.0:2",
    "http://203.0.113.1:3",
  ]);
  const flags = new Map([
    ["listen-peer-urls", "https://0.0.0.0:4"],
    ["peer-cert-file", "peer.pem"],
  ]);
  const older = member(1, { deep: deepObservations({ settings: { value: flags } }) });
  assert.deepEqual(exposed(older), ["https://0.0.0.0:4"]);
});

test("all is well only if every check ran", () => {
  const verdict = (state: ClusterState) => diagnosisLines(diagnose(state, CHECKS), unstyled)[0];
  const young = {
    ...reporting(1, { health: HEALTHY }),
    metrics: metrics({ kvorum_db_hourly_growth_in_bytes: undefined }),
  };
  assert.equal(verdict(cluster([young])), "All is well.");
  const denied = { ...young, deep: deepObservations({ hash: { missing: "permission denied" } }) };
  const etcd = cluster([1, 2, 3].map((id) => member(id, { about: undefined })));
  for (const state of [etcd, cluster([denied]), cluster([young], { memberListError: "a proxy" })]) {
    assert.equal(verdict(state), "No problems found, but not everything was checked.");
  }
});

const leaderless = (id: number, peers: readonly PeerLink[]): MemberState => ({
  ...reporting(id, { peers }),
  status: { value: memberStatus(id, { leader: 0n }) },
});

test("members whose certificates are rejected count as running, and their links are checked", () => {
  const status = { missing: "certificate expired", advice: connectionAdvice("certificateExpired") };
  const state = cluster([
    leaderless(1, [broken(2, "dial timed out"), broken(3, "dial timed out")]),
    { ...down(2), status },
    { ...down(3), status },
  ]);
  assert.match(problems(state).join(), /the link m1 -> m2 is broken/);
  assert.match(steps(state), /start a signer/);
  assert.doesNotMatch(steps(state), /cluster rescue|members that are down/);
});

test("replacement is not suggested while the running voters have no leader", () => {
  const state = cluster([
    leaderless(1, [broken(2, "no response"), broken(3, "ECONNREFUSED")]),
    leaderless(2, [broken(1, "no response"), broken(3, "ECONNREFUSED")]),
    down(3),
  ]);
  assert.match(problems(state).join("\n"), /^m3: down: connection refused$/m);
  assert.doesNotMatch(steps(state), /member replace/);
});

test("a command in a step is never wrapped", () => {
  const command = kvorumctl("backup restore", [], {
    from: `s3://${"b".repeat(50)}`,
    output: "other.db",
  });
  const next = [command, step`or: ${command}`];
  const finding = { check: "", where: "m1", severity: "warning", problem: "a", next } as const;
  const lines = diagnosisLines({ findings: [finding], gaps: [] }, unstyled);
  assert.deepEqual(lines.slice(1), [`    ${command}`, "    or:", `    ${command}`]);
});
