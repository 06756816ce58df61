/** Writes of each kind and protocol, whose clients give up while their member has no leader. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { allKeys } from "@kvorum/client";
import { EtcdErrors, KV, PutRequest } from "@kvorum/proto";
import { bytes, connect, text } from "../client/connect.ts";
import { RawChannel } from "../diff/raw-grpc.ts";
import { Cluster } from "../harness/cluster.ts";
import { waitFor } from "../harness/wait-for.ts";
import { PeerNetwork } from "../migration/peer-network.ts";

const GIVE_UP_MS = 500;
const [kept, added] = [btoa("kept"), btoa("added")];
const WRITES: Readonly<Record<string, object>> = {
  "kv/put": { key: added },
  "kv/deleterange": { key: kept, range_end: btoa("z") },
  "kv/txn": { success: [{ request_put: { key: added } }] },
  "kv/compaction": { revision: 2 },
  "lease/grant": { ID: 2, TTL: 600 },
  "lease/revoke": { ID: 1 },
  "lock/lock": { name: added, lease: 1 },
  "lock/unlock": { key: kept },
  "election/campaign": { name: added },
  "auth/role/add": { name: "added" },
  "auth/user/add": { name: "added", password: "secret" },
  "maintenance/alarm": { action: "ACTIVATE", alarm: "NOSPACE", memberID: 1 },
  "kvorum/replicas/add": { peer_urls: ["http://127.0.0.1:1"] },
};

test("abandoned writes are not proposed when the member finds a leader", async (t) => {
  const flags = { "enable-v2": "true", "strict-reconfig-check": "false", "bcrypt-cost": "4" };
  const cluster = await Cluster.create({ size: 3, flags });
  const network = new PeerNetwork();
  t.after(() => cluster.dispose().finally(() => network.close()));
  await network.attach(cluster);
  await cluster.startAll();
  const leader = await cluster.leader();
  const member = cluster.members.find((other) => other !== leader)!;
  const client = connect(t, cluster, { endpoints: [leader.endpoint] });
  const post = (path: string, body: object, signal: AbortSignal | null = null): Promise<Response> =>
    fetch(`${member.clientUrl}/v3/${path}`, { method: "POST", body: JSON.stringify(body), signal });
  const putV2 = (key: string, signal: AbortSignal | null = null): Promise<Response> =>
    fetch(`${member.clientUrl}/v2/keys/${key}?value=1`, { method: "PUT", signal });
  await post("lease/grant", { ID: 1, TTL: 600 });
  await client.kv.put({ key: "kept", lease: 1n });
  network.isolate(member, BigInt((await cluster.statusOf(member)).id));
  await waitFor(async () => (await cluster.statusOf(member)).leader === "0", "the leader's loss");

  const addition = await post("cluster/member/add", { peerURLs: ["http://127.0.0.1:2"] });
  assert.ok((await addition.text()).includes(EtcdErrors.noLeader.message));
  const channel = new RawChannel(member.endpoint);
  t.after(() => channel.close());
  const [expired, canceled] = [{ "grpc-timeout": `${GIVE_UP_MS}m` }, {}].map((metadata) => {
    const call = channel.open(KV.put.path, metadata, () => undefined);
    call.send(Buffer.from(PutRequest.encode(PutRequest.create({ key: bytes("grpc") }))));
    call.halfClose();
    return call;
  });
  const signal = AbortSignal.timeout(GIVE_UP_MS);
  await Promise.all([
    ...Object.entries(WRITES).map(([path, body]) => assert.rejects(post(path, body, signal), path)),
    assert.rejects(putV2("v2", signal)),
    expired!.finished,
  ]);
  canceled!.cancel();
  await cluster.statusOf(member);
  const awaited = putV2("awaited");
  network.heal();
  assert.equal((await awaited).status, 201);

  const { kvs } = await client.kv.range(allKeys());
  assert.deepEqual(
    kvs.map(({ key }) => text(key)),
    ["/awaited", "kept"],
  );
  await assert.doesNotReject(client.kv.range({ key: "kept", revision: 1 }));
  assert.deepEqual((await client.lease.leases()).leases, [{ ID: 1n }]);
  for (const path of [
    "auth/role/list",
    "auth/user/list",
    "maintenance/alarm",
    "cluster/member/list",
  ]) {
    const response = await post(path, {});
    assert.equal(response.status, 200);
    assert.doesNotMatch(await response.text(), /added|NOSPACE|isLearner/);
  }
});
