/** Tests that a killed leader is replaced without an election timeout. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { Cluster } from "../harness/cluster.ts";
import { serverKind } from "../harness/server-kind.ts";

const skip = serverKind() === "etcd" && "etcd waits for the election timeout";

test("the followers replace a killed leader, and retry the writes that it lost", {
  skip,
}, async (t) => {
  const cluster = await Cluster.start({ size: 3, flags: { "election-timeout": "3000" } });
  t.after(() => cluster.dispose());
  const leader = await cluster.leader();
  const followers = cluster.members.filter((member) => member !== leader);
  const clients = followers.map((member) => cluster.clientOf(member));
  for (const client of clients) await client.get("k").string();

  leader.pause();
  const writes = clients.map(async (client) => client.put("k").value("v"));
  // A response on the same connection shows that the write has arrived.
  for (const client of clients) await client.maintenance.status();
  await leader.kill();
  await Promise.all(writes);
  assert.equal((await clients[0]!.get("k").exec()).kvs[0]?.version, "2");
  assert.ok(followers.some((member) => member.hasLogged("suspects that leader")));
});
