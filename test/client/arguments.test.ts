/** Misuses every public method as a JavaScript caller might. No call may get as far as sending a request. */
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { KeyValue } from "@kvorum/proto";
import * as lib from "@kvorum/client";
import { connect, startCluster } from "./connect.ts";

type Untyped = Record<string, (...args: unknown[]) => unknown>;
const untyped = (value: unknown) => value as never;

const members = await startCluster({ after }, { size: 1 });
const SENT = new Error("the request was accepted");
let isGuarded = false;
const client = connect({ after }, members, {
  guard: () => {
    if (isGuarded) throw SENT;
  },
});
const session = await client.session();
isGuarded = true;

async function invoke(target: object, method: string, args: readonly unknown[]): Promise<void> {
  const result = await (target as Untyped)[method]!(...args);
  await (result as Partial<AsyncGenerator> | undefined)?.next?.();
}

const work = (): Promise<void> => Promise.resolve();
const [key, endpoint] = [{ key: "k" }, client.endpoints[0]];

/** The valid arguments that precede the options. A method with `null` takes no options, or has tests of its own. */
const API: readonly (readonly [object, Record<string, readonly unknown[] | null>])[] = [
  [
    client.kv,
    {
      get: ["k"],
      range: [key],
      rangeStream: [key],
      put: [key],
      deleteRange: [key],
      txn: [{}],
      compact: [{ revision: 1 }],
    },
  ],
  [
    client.lease,
    {
      grant: [{ TTL: 5 }],
      revoke: [1n],
      timeToLive: [{ ID: 1n }],
      leases: [],
      keepAliveOnce: [1n],
      keepAlive: null,
      within: null,
    },
  ],
  [
    client.history,
    {
      changes: [key],
      rangeAt: [key],
      rangeAtStream: [key],
      revisionAt: [{}],
      purge: [key],
      erase: [{}],
    },
  ],
  [client.backup, { status: [], snapshot: [], restore: [{}] }],
  [
    client.auth,
    {
      enable: [],
      disable: [],
      status: [],
      userAdd: ["u", "p"],
      userGet: ["u"],
      userList: [],
      userDelete: ["u"],
      userChangePassword: ["u", "p"],
      userGrantRole: ["u", "r"],
      userRevokeRole: ["u", "r"],
      roleAdd: ["r"],
      roleGet: ["r"],
      roleList: [],
      roleDelete: ["r"],
      roleGrantPermission: ["r", "read", "k"],
      roleRevokePermission: ["r", "k"],
    },
  ],
  [
    client.cluster,
    {
      identify: [],
      readClusterId: [],
      memberAdd: [{}],
      memberAddReplica: [[]],
      memberNames: [],
      memberRemove: [1n],
      memberUpdate: [{}],
      memberList: [],
      memberPromote: [1n],
      memberInvite: [{}],
      invitationList: [],
      invitationRevoke: [[]],
      changeSettings: [{}],
      settings: [],
    },
  ],
  [
    client.maintenance,
    {
      alarm: [{}],
      status: [endpoint],
      defragment: [endpoint],
      hash: [endpoint],
      hashKV: [endpoint, 1],
      moveLeader: [endpoint, 1n],
      downgrade: [{}],
      recordBackup: [1n, endpoint],
      snapshot: [endpoint],
    },
  ],
  [
    client.traffic,
    {
      top: [{}],
      clientList: [{}],
      clientKill: [{}],
      clientUnblock: [{}],
      limitSet: [{ target: {} }],
      limitUnset: [{}],
      limitList: [],
      protectionSet: [{}],
      protectionUnset: ["p"],
      protectionList: [],
    },
  ],
  [
    client,
    {
      syncEndpoints: [],
      call: [lib.KvService.put, key],
      stream: [lib.KvService.rangeStream, key],
      setEndpoints: null,
      close: null,
    },
  ],
  [
    client.namespace("n"),
    {
      session: [],
      cache: ["p"],
      withLock: ["l", work],
      withReadLock: ["l", work],
      withWriteLock: ["l", work],
      withSemaphore: ["l", 2, work],
      withLeadership: ["l", work],
      stm: [work],
      namespace: null,
    },
  ],
  [
    new lib.RwLock(session, "l").read,
    { lock: [], tryLock: [], unlock: null, acquire: null, isOwner: null },
  ],
  [
    new lib.Election(session, "e"),
    { campaign: ["v"], proclaim: ["v"], resign: [], leader: [], observe: [], acquire: null },
  ],
  [
    new lib.Queue(session, "q"),
    { add: ["v"], take: [], tryTake: [], process: [work], tryProcess: [work] },
  ],
  [new lib.Barrier(client, "b"), { hold: [], release: [], wait: [] }],
  [new lib.DoubleBarrier(session, "d", 2), { enter: [], leave: [] }],
];

const BAD_OPTIONS = [
  Promise.resolve({}),
  new AbortController().signal,
  { timeout: 5 },
  { timeoutMS: 5 },
  { timeoutMs: "5000" },
  { timeoutMs: NaN },
  1,
  "SIGTERM",
  null,
  { signal: new AbortController() },
];

for (const [target, methods] of API) {
  test(`each method of ${target.constructor.name} rejects bad arguments`, async () => {
    const declared = Object.entries(Object.getOwnPropertyDescriptors(Object.getPrototypeOf(target)))
      .filter(([name, { value }]) => name !== "constructor" && typeof value === "function")
      .map(([name]) => name);
    assert.deepEqual(Object.keys(methods).sort(), declared.sort());
    for (const [method, args] of Object.entries(methods)) {
      if (args === null) continue;
      // A missing `await` makes an argument a promise.
      const calls = [
        ...BAD_OPTIONS.map((options) => [...args, options]),
        ...args.map((arg, index) => args.with(index, Promise.resolve(arg))),
      ];
      for (const [index, call] of calls.entries()) {
        const expected = { name: /^(Type|Range)Error$/, message: /must be|unknown field/ };
        await assert.rejects(invoke(target, method, call), expected, `${method}, case ${index}`);
      }
    }
  });
}

test("the error names the argument and the remedy", async () => {
  const { kv, lease, cluster, auth } = client;
  const cases: readonly (readonly [object, string, readonly unknown[], RegExp])[] = [
    [lease, "grant", [600], /an object with fields of \{ TTL, ID \}, got a number/],
    [lease, "grant", [{ ttl: 600 }], /unknown field ttl; set TTL/],
    [lease, "grant", [{ TTL: NaN }], /TTL must be a number, got NaN/],
    [lease, "revoke", [7], /ID must be a bigint/],
    [lease, "revoke", ["694d7a"], /BigInt\("0x" \+ hex\)/],
    [cluster, "memberRemove", [undefined], /ID must be a bigint.*got undefined/],
    [lease, "keepAlive", [1], /ID must be a bigint/],
    [lease, "keepAlive", ["1f"], /ID must be a bigint/],
    [lease, "keepAlive", [undefined], /ID must be a bigint/],
    [kv, "range", [{ key: "k", limit: "10k" }], /limit must be a number/],
    [client, "watch", ["k"], /watch takes an object/],
    [client, "watch", [Buffer.of(1)], /watch takes an object/],
    [client, "watch", [undefined], /watch takes an object/],
    [client, "watch", [{ prefix: "p" }], /prefixRange/],
    [client, "watch", [{ key: "p", prefix: true }], /prefixRange/],
    [client, "watch", [{ key: 1 }], /must be a string/],
    [client, "watch", [{ key: "k", startRevision: "1st" }], /startRevision must be a number/],
    [client, "watch", [{ key: "k", filters: 1n }], /filters must be an array/],
    [kv, "put", [{ key: [1] }], /key must be a string/],
    [kv, "put", [{ key: "k", lease: "123" }], /lease must be a bigint/],
    [kv, "put", [{ key: "k", prevKv: 1 }], /prevKv must be true or false/],
    [kv, "range", [{ key: "k", limit: "10" }], /limit must be a number/],
    [kv, "range", [{ key: "k", revision: "latest" }], /revision must be a number/],
    [kv, "range", [{ key: "k", sortOrder: "ASCEND" }], /1 \(ASCEND\)/],
    [cluster, "memberAdd", [{ peerURLs: new Set(["http://a"]) }], /must be an array/],
    [client, "session", [{ ttlSeconds: "10" }], /ttlSeconds must be a number/],
    [client, "withLeadership", ["l", work, { again: true }], /set requeue/],
    [lease, "keepAlive", [1n, { graceMs: "5" }], /graceMs must be a number/],
    [lib, "createClient", [{ endpoints: [endpoint], dialTimeoutMs: "5" }], /must be a number/],
    [lib, "createClient", [{ endpoints: [endpoint], tls: true }], /tls must be an object/],
    [lib, "createClient", [{ endpoints: [endpoint], tls: { key: [{ pem: "" }] } }], /must be PEM/],
    [lib, "putOp", ["k", "v", 1n], /\{ lease \}/],
    [kv, "get", [undefined], /key must be a string or a Uint8Array/],
    [kv, "get", ["k", { prefix: true }], /prefixRange/],
    [kv, "put", ["k", "v"], /\{ key, value, lease/],
    [kv, "put", [{ key: "k", vaule: "v" }], /set value/],
    [kv, "put", [{ key: "k", ttl: 5 }], /lease.grant/],
    [kv, "put", [key, { lease: 1n }], /lease is not an option/],
    [kv, "deleteRange", [{ key: "k", range_end: "l" }], /set rangeEnd/],
    [kv, "range", [{ key: "k", sortOrder: "DESCEND" }], /2 \(DESCEND\)/],
    [kv, "txn", [{ if: [lib.keyMissing("k")] }], /set compare/],
    [kv, "txn", [{ success: lib.getOp("k") }], /success must be an array/],
    [kv, "txn", [{ success: [{ requestPut: key }] }], /putOp/],
    [client, "txn", [{ success: [] }], /kv.txn/],
    [client, "session", [{ ttl: 5 }], /set ttlSeconds/],
    [client, "stm", [work, { isolation: "Serializable" }], /isolation must be spelled/],
    [cluster, "memberAdd", [{ peerUrls: ["http://a"] }], /set peerURLs/],
    [cluster, "invitationRevoke", ["id"], /ids must be an array/],
    [auth, "userDelete", [undefined], /name must be a string/],
    [session, "onLost", ["stop"], /listener must be a function/],
    [lib, "putOp", ["k", "v", { leaseId: 1n }], /set lease/],
    [lib, "deleteOp", [{ prefix: "p" }], /prefixRange/],
    [lib, "createClient", [{ endpoints: [endpoint], TLS: {} }], /set tls/],
  ];
  for (const [target, method, args, message] of cases) {
    await assert.rejects(invoke(target, method, args), { name: "TypeError", message });
  }
  assert.throws(() => new lib.Mutex(session, untyped(undefined)), /name must be a string/);
  assert.throws(() => new lib.Barrier(untyped(session), "b"), /session.client/);
});

test("an object may have unrelated fields", async () => {
  const { kv, lease } = client;
  const stored = KeyValue.create({ key: Buffer.of(1), modRevision: 3, version: 2, lease: 1n });
  const both = { key: "k", timeoutMs: 5000 };
  const cases: readonly (readonly [object, string, ...unknown[]])[] = [
    [kv, "put", stored],
    [kv, "range", stored],
    [kv, "put", both, both],
    [kv, "range", { key: "k", signal: new AbortController().signal }],
    [kv, "put", { key: "k", lease: 123n, ttl: 5, id: 1 }],
    [kv, "range", { ...lib.prefixRange("p"), prefix: "p" }],
    [kv, "get", "k", { endpoints: [endpoint], limit: 1, prefix: false }],
    [kv, "get", "k", new AbortController()],
    [lease, "timeToLive", { ID: undefined }],
    [kv, "get", "k", { endpoints: [endpoint] }],
    [kv, "get", "k", { host: "h", prefix: "app/", timeout: 5 }],
    [kv, "range", { key: undefined, rangeEnd: "z" }],
    [kv, "put", { key: "k", owner: "me", ttl: 5 }],
  ];
  for (const [target, method, ...args] of cases) {
    await assert.rejects(invoke(target, method, args), (error) => error === SENT);
  }
});
