/** Grows a cluster with `kvorumctl member invite`, where the new host needs only one command. */
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { createClient } from "@kvorum/client";
import { makeTempDir } from "../harness/cleanup.ts";
import { Cluster } from "../harness/cluster.ts";
import { kvorumctl } from "../harness/ctl.ts";
import { serverKind } from "../harness/server-kind.ts";
import { Writer } from "../harness/writer.ts";
import {
  listMembers,
  waitForPromotion,
  removeMember,
  memberFromCommand,
} from "./invitation-helpers.ts";

const skip = serverKind() !== "kvorum" && "etcd does not support invitations";

test("the cluster grows to three members and shrinks back to one using only invitations and removals", {
  skip,
}, async () => {
  const flags = { "quota-backend-bytes": "123456789" };
  const cluster = await Cluster.start({ size: 1, flags });
  after(() => cluster.dispose());
  const ctl = kvorumctl(cluster.endpoints);
  const client = createClient({ endpoints: [cluster.endpoints] });
  after(() => client.close());
  const puts = new Writer(client, { isStrict: true, intervalMs: 10, timeoutMs: 5_000 });

  const dir = makeTempDir("invited");
  const second = memberFromCommand(await ctl.out("member", "invite"), dir);
  const third = memberFromCommand(
    await ctl.out("member", "invite", "--name=third", "--ttl=10m"),
    dir,
  );
  after(async () => {
    for (const member of [second, third]) if (member.running) await member.kill();
  });
  second.spawn();
  // A client that already lists its address must not meet a learner.
  await second.waitForLog("ready to serve client requests");
  assert.ok((await client.cluster.memberList()).members.every(({ isLearner }) => !isLearner));
  third.spawn();
  const { clientURLs } = await waitForPromotion(ctl, "third");
  await third.ready();
  await puts.waitForPuts(50);

  // The new member has the same data as the others and uses the cluster's settings.
  const joinerClient = createClient({ endpoints: clientURLs });
  after(() => joinerClient.close());
  const last = puts.acknowledged.at(-1) ?? "";
  assert.ok((await joinerClient.kv.get(last)) !== undefined, `${last} is missing`);
  const { dbSizeQuota } = await joinerClient.maintenance.status(clientURLs[0] ?? "");
  assert.equal(dbSizeQuota, 123456789);

  // A restart needs only the data directory.
  await third.stop();
  third.command = [...third.command.slice(0, -2), "--name=third"];
  third.spawn();
  await third.ready(60_000);
  assert.deepEqual(await joinerClient.kv.get(last), await client.kv.get(last));

  for (const name of ["m2", "third"]) {
    await removeMember(ctl, await waitForPromotion(ctl, name));
    await puts.waitForPuts(20);
  }
  await Promise.all([second.exited(), third.exited()]);
  assert.equal((await listMembers(ctl)).length, 1);
  await puts.stop();
});
