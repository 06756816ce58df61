import assert from "node:assert/strict";
import { test } from "node:test";
import type { LocalReport, MemberFault } from "@kvorum/proto";
import { silentLog } from "../../base/env/testing/silent-log.ts";
import type { ClusterMember } from "../../store/membership/member.ts";
import type { PeerRequests } from "../interfaces.ts";
import { Redirector } from "./redirector.ts";

const STALLED: MemberFault = { kind: "diskStalled", message: "disk stall" };
const FULL: MemberFault = { kind: "diskFull", message: "the disk is full" };

type PeerState = "serving" | "stalled" | "without a quorum" | "down";

function diagnose(peer: PeerState): Promise<LocalReport> {
  if (peer === "down") return Promise.reject(new Error("connection refused"));
  return Promise.resolve({
    isReady: true,
    details: { health: { faults: peer === "stalled" ? [STALLED] : [] } },
    ...(peer === "without a quorum" && { readError: "no leader" }),
  } as unknown as LocalReport);
}

function setUp(...peers: PeerState[]) {
  const member = { faults: [STALLED], isLagging: true, isCutOff: false, needsAlarm: false };
  const others = peers.map((_, i) => ({ id: BigInt(i), name: `m${i + 2}` }) as ClusterMember);
  const redirector = new Redirector({
    voters: () => ({ others, count: others.length + 1 }),
    transport: { peer: (id) => ({ diagnose: () => diagnose(peers[Number(id)]!) }) as PeerRequests },
    faults: () => member.faults,
    isLagging: () => member.isLagging,
    isCutOff: () => member.isCutOff,
    needsSpaceAlarm: () => member.needsAlarm,
    onChange: () => undefined,
    electionTicks: 10,
    tickMs: 100,
    log: silentLog,
  });
  let nowMs = 0;
  /** Resolves to the message with which the member redirects after this time. */
  const pass = async (ms: number): Promise<string | undefined> => {
    for (const endMs = nowMs + ms; nowMs < endMs; nowMs += 100) {
      redirector.tick(nowMs);
      await new Promise((resolve) => setImmediate(resolve));
    }
    return redirector.error?.message;
  };
  return { member, peers, redirector, pass };
}

test("a member that lags with a fault names it and the members that serve, until it has caught up", async () => {
  const { member, pass } = setUp("serving", "serving");
  const message = "kvorum: use another member: disk stall; try m2 or m3";
  assert.equal(await pass(2200), message);
  member.faults = [];
  assert.equal(await pass(5000), message, "it has yet to catch up");
  member.isLagging = false;
  assert.equal(await pass(100), undefined);
});

test("a member that stays slow after its fault serves again", async () => {
  const { member, pass } = setUp("serving", "serving");
  assert.notEqual(await pass(2200), undefined);
  member.faults = [];
  assert.equal(await pass(31_000), undefined);
});

test("the short stalls of a member that always lags do not add up", async () => {
  const { member, pass } = setUp("serving", "serving");
  for (let stalls = 0; stalls < 5; stalls++) {
    member.faults = [STALLED];
    assert.equal(await pass(1000), undefined);
    member.faults = [];
    await pass(5000);
  }
});

test("a short stall redirects nobody, however long the member then lags", async () => {
  const { member, pass } = setUp("serving", "serving");
  assert.equal(await pass(1500), undefined);
  member.faults = [];
  assert.equal(await pass(10_000), undefined);
});

test("a member that lags with a full disk redirects as soon as its peers have answered", async () => {
  const { member, pass } = setUp("serving", "serving");
  member.faults = [FULL];
  assert.match((await pass(200))!, /the disk is full; try m2 or m3$/);
});

test("a member that is current serves despite a fault", async () => {
  const { member, pass } = setUp("serving", "serving");
  member.isLagging = false;
  assert.equal(await pass(10_000), undefined);
});

test("a member serves what it can unless a quorum of others does better", async () => {
  const clusters: PeerState[][] = [
    [],
    ["serving"],
    ["serving", "stalled"],
    ["serving", "down"],
    ["without a quorum", "without a quorum"],
  ];
  for (const peers of clusters) assert.equal(await setUp(...peers).pass(5000), undefined);
  const { peers, pass } = setUp("serving", "down", "serving", "serving");
  assert.match((await pass(5000))!, /try m2 or m4 or m5$/);
  peers[0] = "stalled";
  assert.equal(await pass(1200), undefined);
});

test("a member that is cut off redirects without asking its peers", async () => {
  const { member, pass } = setUp("down", "down");
  Object.assign(member, { faults: [], isLagging: false, isCutOff: true });
  assert.match((await pass(2200))!, /do not carry log entries/);
});

test("a full disk redirects puts at once, if the other voters have space", () => {
  const { member, redirector } = setUp("serving", "serving");
  assert.equal(redirector.spaceError, undefined);
  member.faults = [FULL];
  assert.equal(redirector.spaceError!.message, "etcdserver: mvcc: database space exceeded");
  member.needsAlarm = true;
  assert.equal(redirector.spaceError, undefined);
});
