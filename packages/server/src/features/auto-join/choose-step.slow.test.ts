import assert from "node:assert/strict";
import { test } from "node:test";
import { type AutoJoinObservation, chooseAutoJoinStep } from "./choose-step.ts";
import { findReasonToKeep } from "./compare-data.ts";
import { NO_AUTO_JOIN, type Probed } from "./probe-member.ts";
import type { AutoJoinSettings, EmptyState, MemberState } from "./protocol.ts";

const settings: AutoJoinSettings = {
  name: "a",
  token: "",
  peerUrls: [],
  listed: ["a", "b"].map((name) => ({ name, peerURLs: [] })),
  mayBootstrap: true,
  isReadReplica: false,
  restores: false,
  enablesAuth: false,
  isOpen: true,
  electionTimeoutMs: 1000,
  dataDir: "/data",
  walDir: "/data/member/wal",
};
const silent: Probed = { name: "b", problem: "connection refused" };

function empty(state: Partial<EmptyState> = {}): Probed {
  const usual = { ...settings, processId: "1", listed: ["a", "b"], isClaiming: false };
  return { name: "b", response: { name: "b", token: "", empty: { ...usual, ...state } } };
}

function running(state: Partial<MemberState> = {}): Probed {
  const member = { clusterId: "1", leaderUrls: ["http://b"], ...state };
  return { name: "b", response: { name: "b", token: "", member } };
}

const restoring = { settings: { ...settings, restores: true } };
const adopting = { settings: { ...settings, adopts: true, mayBootstrap: false } };
const STEPS: [string, Probed[], string, Partial<AutoJoinObservation>?][] = [
  ["all empty", [empty()], "bootstrap"],
  ["a restore", [empty()], "restore", restoring],
  ["another member restores", [empty({ restores: true })], "wait"],
  ["an unreadable restore", [silent], "operator", { ...restoring, restoreProblem: "missing" }],
  ["an unused restore", [running()], "join", { ...restoring, restoreProblem: "missing" }],
  ["an archive with backups", [empty()], "operator", { archiveProblem: "backups" }],
  ["a silent member", [silent], "wait", { archiveProblem: "backups" }],
  ["different lists", [empty({ listed: ["b"] })], "operator"],
  ["no leader", [running({ leaderUrls: [] })], "wait"],
  ["two clusters", [running(), running({ clusterId: "2" })], "operator"],
  ["removed from another cluster", [running()], "operator", { removedFrom: 2n }],
  ["removed, and the others are empty", [empty()], "wait", { removedFrom: 1n }],
  ["nothing to adopt beside etcd", [{ name: "b", problem: NO_AUTO_JOIN }], "operator", adopting],
  ["nothing to adopt beside a cluster", [running()], "join", adopting],
];

for (const [name, peers, expected, rest] of STEPS) {
  test(`${name}: ${expected}`, () => {
    const step = chooseAutoJoinStep({ settings, peers, ...rest });
    assert.equal(step.kind === "wait" && step.needsOperator ? "operator" : step.kind, expected);
  });
}

test("a removed member discards its data only for its own cluster, which must not lack its history", () => {
  const local = { memberId: "a", clusterId: "1", data: { keys: 1, revision: 2, lastWriteMs: 0 } };
  const discards = (...peers: Probed[]): boolean =>
    findReasonToKeep(settings, local, peers) === undefined;
  const [holds, lacks] = [running({ holdsHistory: true }), running({ holdsHistory: false })];
  assert.equal(discards(lacks, holds), true);
  assert.equal(discards(running()), false);
  assert.equal(discards(running(), lacks), false);
  assert.equal(discards(silent, empty()), false);
  assert.equal(discards(running({ clusterId: "2", holdsHistory: true })), false);
  assert.equal(discards(running({ leaderUrls: [], holdsHistory: true })), false);
});
