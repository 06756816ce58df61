/** Compares the handling of users, roles and permissions with etcd's. */
import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { goTools } from "../harness/go-tools.ts";
import { formatDifference as script } from "./differential.ts";
import { call } from "./generate/kv.ts";
import { methodPath } from "./methods.ts";
import type { CallStep, Request, Step } from "./sequence.ts";
import { runSequence } from "./run-sequence.ts";
import type { Fields } from "./value.ts";

const OPTIONS = { left: "etcd", right: "kvorum" } as const;
const READ = 0;
const WRITE = 1;
const READWRITE = 2;
const tools = await goTools("etcd");

const ROOT = { token: "<token 0>" };
const ANN = { token: "<token 1>" };

/**
 * Creates the users root and ann, enables auth, and authenticates both. Ann can read [a, c), write [b, d),
 * and read and write x.
 */
const authSetup: readonly Step[] = [
  call("UserAdd", { name: "root", password: "r" }),
  call("UserAdd", { name: "ann", password: "a" }),
  call("RoleAdd", { name: "some" }),
  grant("some", { permType: READ, key: "a", range_end: "c" }),
  grant("some", { permType: WRITE, key: "b", range_end: "d" }),
  grant("some", { permType: READWRITE, key: "x" }),
  call("UserGrantRole", { user: "ann", role: "some" }),
  call("UserGrantRole", { user: "root", role: "root" }),
  call("LeaseGrant", { ID: 1, TTL: 5000 }),
  call("LeaseGrant", { ID: 2, TTL: 5000 }),
  call("LeaseGrant", { ID: 3, TTL: 5000 }),
  call("Put", { key: "b", value: "1", lease: 1 }),
  call("Put", { key: "z", value: "2", lease: 2 }),
  call("AuthEnable", {}),
  call("Authenticate", { name: "root", password: "r" }),
  call("Authenticate", { name: "ann", password: "a" }),
];

function grant(name: string, perm: Fields): CallStep {
  return call("RoleGrantPermission", { name, perm });
}

function callAs(metadata: Record<string, string>, name: string, request: Request = {}): CallStep {
  return { ...call(name, request), metadata };
}

async function assertSameAsEtcd(steps: readonly Step[]): Promise<void> {
  const sequence = { seed: 0, flags: { "bcrypt-cost": "4" }, steps };
  const { difference } = await runSequence(sequence, OPTIONS);
  assert.equal(difference && script(sequence, difference, OPTIONS), undefined);
}

/** Returns requests for each key, and for ranges that cross the boundaries of the granted ranges. */
function keyRequests(): [string, Fields][] {
  const ranges = [
    { key: "a" },
    { key: "b" },
    { key: "c" },
    { key: "x" },
    { key: "x\0" },
    { key: "a", range_end: "c" },
    { key: "a", range_end: "c\0" },
    { key: "b", range_end: "c" },
    { key: "a", range_end: "d" },
    { key: "b", range_end: "d" },
    { key: "x", range_end: "x\0" },
    { key: "x", range_end: "\0" },
    { key: "\0", range_end: "\0" },
  ];
  return ranges.flatMap((range): [string, Fields][] => [
    ["Range", range],
    ["Range", { ...range, serializable: true }],
    ["RangeStream", range],
    ["DeleteRange", range],
    ["DeleteRange", { ...range, prev_kv: true }],
  ]);
}

const range = (key: string): Fields => ({ request_range: { key } });
const put = (key: string, extra: Fields = {}): Fields => ({
  request_put: { key, value: "t", ...extra },
});
const nested = (...success: Fields[]): Fields => ({ request_txn: { success } });
const equal = (key: string): Fields => ({ key, target: 0, result: 0, version: 0 });

describe("users and roles", { skip: tools.skip }, () => {
  test("user and role RPCs behave as in etcd, with the same error messages", () =>
    assertSameAsEtcd([
      call("AuthStatus", {}),
      call("AuthEnable", {}),
      call("AuthDisable", {}),
      call("Authenticate", { name: "root", password: "r" }),
      call("UserAdd", {}),
      call("UserAdd", { name: "root", password: "r" }),
      call("UserAdd", { name: "root", password: "again" }),
      call("AuthEnable", {}),
      call("UserAdd", { name: "nobody", options: { no_password: true } }),
      call("UserAdd", { name: "empty" }),
      call("UserList", {}),
      call("UserGet", { name: "root" }),
      call("UserGet", { name: "other" }),
      call("UserDelete", { name: "other" }),
      call("UserChangePassword", { name: "other", password: "x" }),
      call("UserChangePassword", { name: "nobody", password: "x" }),
      call("UserChangePassword", { name: "root", password: "s" }),
      call("UserChangePassword", { name: "root", password: "s".repeat(73) }),
      call("UserAdd", { name: "long", password: "é".repeat(37) }),
      call("UserAdd", { name: "long", password: "é".repeat(36) }),
      call("UserGrantRole", { user: "other", role: "root" }),
      call("UserGrantRole", { user: "root", role: "missing" }),
      call("UserGrantRole", { user: "root", role: "root" }),
      call("UserGrantRole", { user: "root", role: "root" }),
      call("RoleGet", { role: "root" }),
      call("RoleAdd", {}),
      call("RoleAdd", { name: "root" }),
      call("RoleGet", { role: "root" }),
      ...["z", "a", "é", "a"].map((name) => call("RoleAdd", { name })),
      call("RoleList", {}),
      ...["z", "a"].map((role) => call("UserGrantRole", { user: "root", role })),
      call("UserGet", { name: "root" }),
      call("UserRevokeRole", { name: "other", role: "a" }),
      call("UserRevokeRole", { name: "root", role: "é" }),
      call("UserRevokeRole", { name: "root", role: "a" }),
      call("RoleDelete", { role: "missing" }),
      call("RoleDelete", { role: "z" }),
      call("UserGet", { name: "root" }),
      call("AuthStatus", {}),
    ]));

  test("granting and revoking role permissions behave as in etcd", () =>
    assertSameAsEtcd([
      call("RoleAdd", { name: "r" }),
      call("RoleGrantPermission", { name: "r" }),
      grant("missing", { key: "a" }),
      grant("r", { key: "" }),
      grant("r", { key: "", range_end: "\0" }),
      grant("r", { key: "b", range_end: "a" }),
      grant("r", { key: "b", range_end: "b" }),
      grant("r", { key: "b", range_end: "\0" }),
      grant("r", { key: "b", range_end: "c", permType: WRITE }),
      grant("r", { key: "a", permType: READWRITE }),
      grant("r", { key: "a", permType: READ }),
      call("RoleGet", { role: "r" }),
      call("RoleRevokePermission", { role: "r", key: "b" }),
      call("RoleRevokePermission", { role: "missing", key: "b" }),
      call("RoleRevokePermission", { role: "r", key: "b", range_end: "c" }),
      call("RoleGet", { role: "r" }),
      call("AuthStatus", {}),
    ]));

  test("authentication and token invalidation behave as in etcd", () =>
    assertSameAsEtcd([
      call("UserAdd", { name: "certificate", options: { no_password: true } }),
      ...authSetup,
      call("AuthEnable", {}),
      call("Authenticate", { name: "ann", password: "wrong" }),
      call("Authenticate", { name: "nobody", password: "a" }),
      call("Authenticate", { name: "certificate", password: "a" }),
      call("Authenticate", {}),
      call("Range", { key: "a" }),
      callAs({ token: "guessed.1" }, "Range", { key: "a" }),
      callAs({ token: "guessed" }, "Put", { key: "b" }),
      callAs({ authorization: "<token 1>" }, "Range", { key: "a" }),
      callAs({ authorization: "Bearer <token 1>" }, "Range", { key: "a" }),
      callAs(ROOT, "UserDelete", { name: "root" }),
      callAs(ROOT, "UserRevokeRole", { name: "root", role: "root" }),
      callAs(ROOT, "RoleDelete", { role: "root" }),
      callAs(ROOT, "UserChangePassword", { name: "ann", password: "b" }),
      callAs(ANN, "Range", { key: "a" }),
      call("Authenticate", { name: "ann", password: "a" }),
      call("Authenticate", { name: "ann", password: "b" }),
      callAs({ token: "<token 2>" }, "Range", { key: "a" }),
      callAs(ROOT, "UserDelete", { name: "ann" }),
      callAs({ token: "<token 2>" }, "Range", { key: "a" }),
      callAs(ROOT, "AuthDisable"),
      callAs(ROOT, "Range", { key: "a" }),
      call("Range", { key: "a" }),
      call("AuthStatus", {}),
    ]));

  test("every RPC behaves as in etcd for a restricted user, root and an unauthenticated client", () => {
    const calls: [string, Fields][] = [
      ["AuthStatus", {}],
      ["AuthEnable", {}],
      ["AuthDisable", {}],
      ["UserAdd", { name: "new" }],
      ["UserGet", { name: "ann" }],
      ["UserGet", { name: "root" }],
      ["UserList", {}],
      ["UserDelete", { name: "missing" }],
      ["UserChangePassword", { name: "ann", password: "a" }],
      ["UserGrantRole", { user: "ann", role: "root" }],
      ["UserRevokeRole", { name: "ann", role: "missing" }],
      ["RoleAdd", { name: "new" }],
      ["RoleGet", { role: "some" }],
      ["RoleGet", { role: "root" }],
      ["RoleList", {}],
      ["RoleDelete", { role: "missing" }],
      ["RoleGrantPermission", { name: "some", perm: { key: "z" } }],
      ["RoleRevokePermission", { role: "some", key: "missing" }],
      ["Status", {}],
      ["Alarm", {}],
      ["Alarm", { action: 1, memberID: 5, alarm: 1 }],
      ["Alarm", { action: 2, memberID: 5, alarm: 1 }],
      ["Hash", {}],
      ["HashKV", {}],
      ["Defragment", {}],
      ["Snapshot", {}],
      ["MoveLeader", { targetID: 5 }],
      ["Downgrade", { action: 2 }],
      ["MemberList", {}],
      ["MemberAdd", { peerURLs: ["<peer url>"] }],
      ["MemberRemove", { ID: 5 }],
      ["MemberUpdate", { ID: 5, peerURLs: ["http://127.0.0.1:1"] }],
      ["MemberPromote", { ID: 5 }],
      ["Compact", { revision: 1 }],
      ["LeaseGrant", { ID: 9, TTL: 5000 }],
      ["LeaseLeases", {}],
    ];
    const except = (names: string[]) => calls.filter(([name]) => !names.includes(name));
    return assertSameAsEtcd([
      ...authSetup,
      ...calls.map(([name, request]) => call(name, request)),
      ...calls.map(([name, request]) => callAs(ANN, name, request)),
      ...except(["AuthDisable", "UserGrantRole"]).map(([name, request]) =>
        callAs(ROOT, name, request),
      ),
    ]);
  });

  test("read and write permissions on keys are enforced as in etcd", () =>
    assertSameAsEtcd([
      ...authSetup,
      ...keyRequests().map(([name, request]) => callAs(ANN, name, request)),
      ...["a", "b", "c", "x", "y"].flatMap((key) => [
        callAs(ANN, "Put", { key }),
        callAs(ANN, "Put", { key, prev_kv: true }),
        callAs(ANN, "Put", { key, lease: 2 }),
        callAs(ANN, "Put", { key, lease: 3 }),
        callAs(ANN, "Put", { key, lease: 77 }),
      ]),
    ]));

  test("a transaction requires the permissions of all its operations", () =>
    assertSameAsEtcd([
      ...authSetup,
      callAs(ANN, "Txn", {}),
      callAs(ANN, "Txn", { compare: [equal("a")] }),
      callAs(ANN, "Txn", { compare: [equal("z")] }),
      callAs(ANN, "Txn", { compare: [{ ...equal("a"), range_end: "z" }] }),
      ...["success", "failure"].flatMap((branch) => [
        callAs(ANN, "Txn", { [branch]: [range("a")] }),
        callAs(ANN, "Txn", { [branch]: [range("z")] }),
        callAs(ANN, "Txn", { [branch]: [put("b"), range("c")] }),
        callAs(ANN, "Txn", { [branch]: [put("c", { prev_kv: true })] }),
        callAs(ANN, "Txn", { [branch]: [put("b", { lease: 2 })] }),
        callAs(ANN, "Txn", { [branch]: [nested(put("b"), nested(put("z")))] }),
        callAs(ANN, "Txn", { [branch]: [nested(put("b"), nested(put("x")))] }),
        callAs(ANN, "Txn", { [branch]: [{ request_delete_range: { key: "b", range_end: "z" } }] }),
      ]),
      callAs(ROOT, "Range", { key: "\0", range_end: "\0" }),
    ]));

  test("a lease requires write permission on all its keys", () =>
    assertSameAsEtcd([
      ...authSetup,
      ...[1, 2, 3, 77].flatMap((ID) => [
        callAs(ANN, "LeaseTimeToLive", { ID }),
        callAs(ANN, "LeaseTimeToLive", { ID, keys: true }),
        {
          do: "open",
          stream: `k${ID}`,
          path: methodPath("LeaseKeepAlive"),
          metadata: ANN,
        } as const,
        { do: "send", stream: `k${ID}`, request: { ID }, isLast: true } as const,
        { do: "untilEnded", stream: `k${ID}` } as const,
        callAs(ANN, "LeaseRevoke", { ID }),
      ]),
      callAs(ROOT, "LeaseLeases"),
      callAs(ROOT, "LeaseRevoke", { ID: 2 }),
      callAs(ANN, "LeaseLeases"),
    ]));

  test("watchers see only keys that their client may read", () =>
    assertSameAsEtcd([
      ...authSetup,
      { do: "open", stream: "w0", path: methodPath("Watch"), metadata: ROOT },
      { do: "send", stream: "w0", request: { create_request: { key: "\0", range_end: "\0" } } },
      { do: "open", stream: "w1", path: methodPath("Watch"), metadata: ANN },
      ...[
        { key: "a" },
        { key: "a", range_end: "c" },
        { key: "a", range_end: "\0" },
        { key: "c" },
        { key: "x", range_end: "\0" },
        { key: "x" },
      ].map(
        (create_request) => ({ do: "send", stream: "w1", request: { create_request } }) as const,
      ),
      { do: "open", stream: "w2", path: methodPath("Watch") },
      { do: "send", stream: "w2", request: { create_request: { key: "a" } } },
      { do: "open", stream: "w3", path: methodPath("Watch"), metadata: { token: "guessed.1" } },
      { do: "send", stream: "w3", request: { create_request: { key: "a" } } },
      ...["a", "b", "c", "x", "y"].map((key) => callAs(ROOT, "Put", { key, value: "seen" })),
    ]));

  test("a watcher without a key starts at the smallest key, if its client may read it", () =>
    assertSameAsEtcd([
      ...authSetup,
      callAs(ROOT, "RoleGrantPermission", {
        name: "some",
        perm: { permType: READ, key: "\0", range_end: "\0" },
      }),
      { do: "open", stream: "w0", path: methodPath("Watch"), metadata: ANN },
      { do: "send", stream: "w0", request: { create_request: { key: "" } } },
      { do: "send", stream: "w0", request: { create_request: { range_end: "\0" } } },
      callAs(ROOT, "Put", { key: "y", value: "seen" }),
    ]));

  test("locks and elections use the caller's permissions", () =>
    assertSameAsEtcd([
      ...authSetup,
      callAs(ANN, "Lock", { name: "a", lease: 3 }),
      callAs(ANN, "Lock", { name: "z", lease: 3 }),
      callAs(ANN, "Campaign", { name: "b", lease: 3, value: "v" }),
      callAs(ANN, "Leader", { name: "b" }),
      callAs(ANN, "Leader", { name: "z" }),
      callAs(ANN, "Unlock", { key: "z" }),
      call("Lock", { name: "b", lease: 3 }),
    ]));
});
