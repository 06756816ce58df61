/** Calls every RPC of the schema on a real member with authentication enabled, so that none can omit authorization. */
import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { type Client, createClient, passwordToken } from "@kvorum/client";
import * as rpc from "@kvorum/proto";
import { VERSION } from "@kvorum/proto/version";
import { type RunningMember, startMember } from "../../packages/server/src/daemon/embed/index.ts";

const { Auth, Cluster, Election, EtcdErrors, Health, History, Invitations } = rpc;
const { KV, Lease, Lock, Maintenance, Settings, Traffic, Watch } = rpc;

/** These need no credentials. */
const PUBLIC = [Health.check, Health.watch, Invitations.greet, Auth.authenticate, Auth.authStatus];

/** These need credentials, but no permission. */
const ANY_USER = [
  Lease.leaseGrant,
  Cluster.memberList,
  rpc.Members.listNames,
  Maintenance.status,
  Maintenance.alarm,
  History.revisionAt,
  Settings.list,
  Traffic.top,
  Traffic.clientList,
  Traffic.protectionList,
];

const DENIALS = [
  EtcdErrors.userEmpty.message,
  EtcdErrors.permissionDenied.message,
  "need an invitation",
];
const ID = 7n;
const key = Buffer.from("key");
const leader = rpc.LeaderKey.create({ name: key, key, lease: ID });
const joiner = {
  name: "new",
  peerUrls: ["http://127.0.0.1:1"],
  release: VERSION,
  time: Date.now(),
};

function sample<Request>(
  method: rpc.ApiMethod<Request>,
  request: NoInfer<Partial<Request>>,
): [string, object] {
  return [method.path, request];
}

/** For RPCs that validate their request first, or whose permission depends on it. All others get an empty request. */
const REQUESTS = new Map([
  ...[
    KV.range,
    KV.rangeStream,
    KV.put,
    KV.deleteRange,
    Lock.unlock,
    History.changes,
    History.rangeAt,
    History.purge,
  ].map(({ path }) => [path, { key }] as const),
  sample(KV.txn, { success: [rpc.getOp(key)] }),
  sample(Watch.watch, { createRequest: rpc.WatchCreateRequest.create({ key }) }),
  sample(Lease.leaseRevoke, { ID }),
  sample(Lease.leaseKeepAlive, { ID }),
  sample(Lease.leaseTimeToLive, { ID, keys: true }),
  sample(Election.proclaim, { leader }),
  sample(Election.resign, { leader }),
  sample(Cluster.memberAdd, { peerURLs: joiner.peerUrls }),
  sample(Invitations.preflight, joiner),
  sample(Invitations.join, joiner),
  sample(Auth.authenticate, { name: "nobody", password: "pw" }),
]);

let member: RunningMember;
let anonymous: Client;

function connect(name?: string): Client {
  const authToken = (client: Client) =>
    passwordToken(client, { name: name!, password: "pw" }, 30_000);
  return createClient({ endpoints: [member.endpoint], ...(name !== undefined && { authToken }) });
}

before(async () => {
  member = await startMember({ flags: { "bcrypt-cost": 4 } });
  anonymous = connect();
  await anonymous.call(Lease.leaseGrant, { ID, TTL: 3600 });
  await anonymous.kv.put({ key, lease: ID });
  for (const name of ["root", "nobody"]) {
    await anonymous.call(Auth.userAdd, { name, password: "pw" });
  }
  await anonymous.call(Auth.userGrantRole, { user: "root", role: "root" });
  await anonymous.call(Auth.authEnable, {});
});

after(async () => {
  anonymous.close();
  await member.stop();
});

/** Returns "denied", "served" or another error. On the wire, every kind of RPC can be called as a server stream. */
async function getOutcome(client: Client, method: rpc.ApiMethod): Promise<string> {
  const responses = client.stream(method, REQUESTS.get(method.path) ?? {}, { timeoutMs: 30_000 });
  const failure = await responses.next().then(
    // A rejected watcher leaves its stream open.
    ({ value }) => (value as Partial<rpc.WatchResponse> | undefined)?.cancelReason || undefined,
    String,
  );
  await responses.return();
  if (failure === undefined) return "served";
  return DENIALS.some((text) => failure.includes(text)) ? "denied" : failure;
}

async function assertServesOnly(client: Client, allowed: readonly rpc.ApiMethod[]): Promise<void> {
  const unexpected: string[] = [];
  for (const method of rpc.listMethods()) {
    const expected = allowed.includes(method) ? "served" : "denied";
    const outcome = await getOutcome(client, method);
    if (outcome !== expected) {
      unexpected.push(`${method.path} must be ${expected}, but was: ${outcome}`);
    }
  }
  assert.deepEqual(unexpected, []);
}

test("without credentials, only the public RPCs are served", () =>
  assertServesOnly(anonymous, PUBLIC));

test("a user without permissions is served only the RPCs that need none", (t) => {
  const user = connect("nobody");
  t.after(() => user.close());
  return assertServesOnly(user, [...PUBLIC, ...ANY_USER]);
});
