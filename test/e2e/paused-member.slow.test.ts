/**
 * Pauses a member's process, as on a suspended host, and then resumes it. Its clients keep their leases, and
 * it reports the true outcome of requests that it accepted while isolated.
 */
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { KV } from "@kvorum/proto";
import { createClient } from "@kvorum/client";
import { Cluster } from "../harness/cluster.ts";
import { serverKind } from "../harness/server-kind.ts";
import { waitFor } from "../harness/wait-for.ts";

const isKvorum = serverKind() === "kvorum";

test("a lease that is kept alive survives a pause longer than its TTL", async (t) => {
  if (!isKvorum) return t.skip("etcd revokes the lease after a pause");
  const cluster = await Cluster.start({ size: 1 });
  after(() => cluster.dispose());
  const member = cluster.member(0);
  const client = cluster.clientOf(member);
  const granted = await client.leaseClient.leaseGrant({ TTL: 4, ID: 0 });
  const lease = granted.ID;
  await client.put("held").value("1").lease(lease);

  member.pause();
  await sleep(5_000);
  member.resume();
  const { TTL } = await client.leaseClient.leaseTimeToLive({ ID: lease });
  assert.ok(Number(TTL) >= 0, "the lease has expired");
  assert.equal(await client.get("held").string(), "1");

  // The lease still expires when no client keeps it alive.
  await waitFor(async () => (await client.get("held").string()) === null, "the lease to expire");
});

test("a write whose log entry was replaced is retried, and takes effect once", async (t) => {
  if (!isKvorum) return t.skip("etcd leaves the request pending until it times out");
  const cluster = await Cluster.start({ size: 3 });
  after(() => cluster.dispose());
  const oldLeader = await cluster.leader();
  const others = cluster.members.filter((member) => member !== oldLeader);
  // Unlike the `etcd3` npm client, this client does not retry a failed put.
  const client = createClient({ endpoints: [oldLeader.endpoint] });
  after(() => client.close());
  const key = Buffer.from("lost");
  await client.call(KV.range, { key, serializable: true });
  for (const other of others) other.pause();
  const outcome = client.call(KV.put, { key, value: Buffer.from("1") }).then(
    () => "the put succeeded",
    (error: Error) => error.message,
  );
  // This call follows the put on the same connection, so the member has received the put.
  await client.call(KV.range, { key, serializable: true });
  // Killing the others also drops the entry, which is still in their socket buffers.
  await Promise.all(others.map((other) => other.kill()));
  oldLeader.pause();
  for (const other of others) other.spawn();
  const [next] = others;
  assert.ok(next);
  await waitFor(() => cluster.clientOf(next).put("next").value("1"), "another leader");
  oldLeader.resume();

  assert.equal(await outcome, "the put succeeded");
  const [retried] = (await client.call(KV.range, { key })).kvs;
  const [intervening] = (await client.call(KV.range, { key: Buffer.from("next") })).kvs;
  assert.equal(retried?.version, 1);
  assert.ok(retried.modRevision > intervening!.modRevision);
});
