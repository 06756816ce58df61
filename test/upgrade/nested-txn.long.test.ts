/** Releases up to 0.7.0 commit a transaction that is nested too deeply for them to decode from the log. */
import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { type Client, createClient } from "@kvorum/client";
import { KV, putOp, RequestOp, TxnRequest } from "@kvorum/proto";
import { ArchiveCommands, waitUntilArchived } from "../backup/archive-commands.ts";
import { directoryLocation } from "../backup/archive-location.ts";
import { Cluster } from "../harness/cluster.ts";
import type { Member } from "../harness/member.ts";
import { launcher } from "../harness/server-kind.ts";
import { releasedBuild } from "./released-build.ts";
import { RELEASES } from "./releases.ts";

const build = await releasedBuild(RELEASES.find(({ version }) => version === "0.7.0")!);
const { skip } = build;
const command = build.skip === false ? build.command : [];

function nestedPut(key: string, nesting: number): TxnRequest {
  let request = TxnRequest.create({ success: [putOp(key, "nested")] });
  for (let level = 0; level < nesting; level++) {
    request = TxnRequest.create({ success: [RequestOp.create({ requestTxn: request })] });
  }
  return request;
}

function connect(t: TestContext, member: Member): Client {
  const client = createClient({ endpoints: [member.endpoint] });
  t.after(() => client.close());
  return client;
}

async function assertAllHave(cluster: Cluster, key: string): Promise<void> {
  for (const member of cluster.members) {
    assert.equal(await cluster.clientOf(member).get(key).string(), "nested");
  }
}

test("members that such an entry has ended start again, and apply it", { skip }, async (t) => {
  const cluster = await Cluster.start({ size: 3, command });
  t.after(() => cluster.dispose());
  const leader = await cluster.leader();
  const [first, second] = cluster.members.filter((member) => member !== leader);
  await connect(t, leader).call(KV.txn, nestedPut("a", 49));
  for (const member of [first!, second!]) {
    await member.exited();
    assert.ok(member.hasLogged("nested more than 100 deep"));
  }
  await leader.kill();
  for (const member of cluster.members) member.command = launcher("kvorum");
  await cluster.startAll();
  await assertAllHave(cluster, "a");
  assert.equal(new Set((await cluster.hashes()).values()).size, 1);
});

test("an archive that holds such an entry is verified and restored", { skip }, async (t) => {
  const location = directoryLocation();
  const cluster = await Cluster.start({ size: 1, command, flags: { "backup-to": location.url } });
  t.after(() => cluster.dispose());
  const client = connect(t, cluster.member(0));
  await waitUntilArchived(client, 1);
  const { header } = await client.call(KV.txn, nestedPut("a", 49));
  const archive = new ArchiveCommands(location);
  await waitUntilArchived(client, header!.revision);
  await archive.verify();
  assert.ok((await archive.restore()).pairs.has("a"));
});

test("a member proposes only the nesting that a peer of 0.7.0 can decode", { skip }, async (t) => {
  const cluster = await Cluster.create({ size: 2 });
  t.after(() => cluster.dispose());
  cluster.member(1).command = command;
  await cluster.startAll();
  const client = connect(t, cluster.member(0));
  await assert.rejects(client.call(KV.txn, nestedPut("a", 49)), /nested more than 48 deep/);
  await client.call(KV.txn, nestedPut("a", 48));
  await assertAllHave(cluster, "a");
});
