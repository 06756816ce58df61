import { methodPath } from "../methods.ts";
import type { CallStep, Step } from "../sequence.ts";
import type { Random } from "../random.ts";
import type { Fields, Value } from "../value.ts";
import { call } from "./kv.ts";
import { extreme } from "./parts.ts";

/**
 * Never adds a voter, which would cost the single-member cluster its quorum, and never removes the only
 * member, which would shut it down.
 */
function memberChange(random: Random): CallStep {
  const unknownId = (): Value => (random.chance(0.3) ? extreme(random) : random.pick([0, 99]));
  const invalidUrls = random.pick<Value>([
    [],
    [""],
    ["http://a"],
    ["ftp://a:1"],
    ["http://a:1/x"],
    ["a:1"],
    ["http://127.0.0.1:1", "http://"],
    ["<peer url>"],
  ]);
  return random.weighted<() => CallStep>([
    [3, () => call("MemberAdd", { peerURLs: invalidUrls, isLearner: random.chance(0.5) })],
    [
      1,
      () =>
        call("MemberAdd", {
          peerURLs: [`http://127.0.0.1:${1 + random.below(2)}`],
          isLearner: true,
        }),
    ],
    [
      2,
      () =>
        call("MemberRemove", {
          ID: random.chance(0.4) ? { $added: random.below(2) } : unknownId(),
        }),
    ],
    [
      1,
      () =>
        call("MemberPromote", { ID: random.pick<Value>([{ $member: true }, { $added: 0 }, 99]) }),
    ],
    [1, () => call("MemberUpdate", { ID: unknownId(), peerURLs: ["http://127.0.0.1:3"] })],
    [0.5, () => call("MemberUpdate", { ID: { $member: true }, peerURLs: ["<peer url>"] })],
  ])();
}

function alarm(random: Random): CallStep {
  const memberID = random.weighted<Value>([
    [3, { $member: true }],
    [1, 0],
    [1, 99],
  ]);
  const kind = random.pick([0, 1, 1, 2, 2]);
  return random.weighted<() => CallStep>([
    [2, () => call("Alarm", { action: 0, memberID, alarm: random.chance(0.5) ? 0 : kind })],
    [1, () => call("Alarm", { action: 1, memberID, alarm: kind })],
    [3, () => call("Alarm", { action: 2, memberID, alarm: kind })],
  ])();
}

/** Raises an alarm and disarms it a few calls later, because writes are rejected while it is active. */
function alarmThenDisarm(random: Random): Step {
  const raised: Fields = { memberID: { $member: true }, alarm: random.pick([1, 2]) };
  const callsDuringAlarm = [
    call("Put", { key: "a", value: "x" }),
    call("DeleteRange", { key: "a" }),
    call("Txn", { success: [{ request_put: { key: "a" } }] }),
    call("Txn", {
      failure: [{ request_put: { key: "a" } }],
      success: [{ request_range: { key: "a" } }],
    }),
    call("Txn", { success: [{ request_delete_range: { key: "b" } }] }),
    call("Range", { key: "a" }),
    call("Range", { key: "a", serializable: true }),
    call("LeaseGrant", { TTL: 4_000, ID: 7 }),
    call("LeaseRevoke", { ID: 8 }),
    call("Compact", { revision: { $rev: -3 } }),
    call("Status", {}),
    call("Alarm", {}),
    call("HashKV", {}),
    call("LeaseTimeToLive", { ID: 7 }),
    call("MemberList", { linearizable: true }),
  ];
  return {
    do: "together",
    steps: [
      call("Alarm", { action: 1, ...raised }),
      ...random.list(4, () => random.pick(callsDuringAlarm)),
      call("Alarm", { action: 2, ...raised }),
    ],
  };
}

function maintenance(random: Random): Step {
  const version = random.pick([
    "3.6.0",
    "3.6",
    "3.5.0",
    "3.7.0",
    "3.7",
    "4.0.0",
    "x",
    "",
    "v3.6.0",
    "3.6.0-rc.1",
    "3",
  ]);
  return random.weighted<() => Step>([
    [3, () => call("Status", {})],
    [1, () => call("Hash", {})],
    [0.7, () => call("Defragment", {})],
    [0.5, () => call("Snapshot", {})],
    [
      1,
      () =>
        call("MoveLeader", {
          targetID: random.pick<Value>([0, 99, { $added: 0 }, { $member: true }]),
        }),
    ],
    [1, () => call("Downgrade", { action: 0, version })],
    [0.3, () => call("Downgrade", { action: 2 })],
    [0.3, () => call("Downgrade", { action: 7, version })],
    [0.5, () => call("Check", { service: random.pick(["", "x"]) })],
  ])();
}

function authentication(random: Random): CallStep {
  const name = random.pick([
    "AuthStatus",
    "AuthDisable",
    "AuthEnable",
    "UserList",
    "RoleList",
    "Authenticate",
    "UserGet",
    "RoleGet",
  ]);
  return call(name, {});
}

/** Uses a separate lock and election for each lease, so that no call blocks. */
function concurrency(random: Random): CallStep {
  const leader = { name: "e8", key: "e8/8", rev: { $rev: 0 }, lease: 8 };
  return random.pick([
    call("Lock", { name: "l7", lease: 7 }),
    call("Unlock", { key: random.pick(["l7/7", "never locked"]) }),
    call("Campaign", { name: "e8", lease: 8, value: random.pick(["one", "two"]) }),
    call("Leader", { name: random.pick(["e8", "nobody"]) }),
    call("Proclaim", random.pick<Fields>([{}, { leader, value: "three" }])),
    call("Resign", random.pick<Fields>([{}, { leader }])),
  ]);
}

export function clusterStep(random: Random): Step {
  return random.weighted<() => Step>([
    [3, () => call("MemberList", random.chance(0.5) ? { linearizable: true } : {})],
    [4, () => memberChange(random)],
    [1.5, () => alarm(random)],
    [1.5, () => alarmThenDisarm(random)],
    [6, () => maintenance(random)],
    [1, () => authentication(random)],
    [1, () => concurrency(random)],
  ])();
}

export function disarm(): Step {
  const memberID: Value = { $member: true };
  const raised = [1, 2].flatMap((alarm) =>
    [memberID, 0, 99].map((id) => ({ memberID: id, alarm })),
  );
  return {
    do: "together",
    steps: raised.map((item) => ({
      do: "call",
      path: methodPath("Alarm"),
      request: { action: 2, ...item },
    })),
  };
}
