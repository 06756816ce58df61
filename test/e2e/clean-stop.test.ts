/**
 * After a clean stop, a member starts from its persisted index. After a kill, it rebuilds the index from all
 * keys. Either way it must have all its data, and each start must reflect the most recent stop.
 */
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { serverKind } from "../harness/server-kind.ts";
import { Cluster } from "../harness/cluster.ts";

const INDEX_LOADED = "loaded the index from its image";

async function readAll(cluster: Cluster): Promise<unknown> {
  const member = cluster.member(0);
  const client = cluster.clientOf(member);
  const { kvs, count, header } = await client.getAll().exec();
  const leases = await client.getAll().prefix("leased/").exec();
  const hashes = await cluster.hashes();
  return {
    count,
    revision: header.revision,
    keys: kvs.map((kv) => [kv.key.toString(), kv.value.toString(), kv.mod_revision, kv.version]),
    leases: leases.kvs.map(({ lease }) => lease),
    hash: [...hashes.values()],
  };
}

const skip = serverKind() !== "kvorum" && "etcd does not persist its key index";
test("a member has all its data after a clean stop, and after a kill", {
  skip,
}, async () => {
  const cluster = await Cluster.start({ size: 1 });
  after(() => cluster.dispose());
  const member = cluster.member(0);
  const client = cluster.clientOf(member);
  const lease = client.lease(600, { autoKeepAlive: false });
  const keys = Array.from({ length: 400 }, (_none, i) => `key/${i}`);
  await Promise.all(keys.map((key) => client.put(key).value(`first of ${key}`)));
  await Promise.all(keys.slice(100, 150).map((key) => client.put(key).value("second")));
  await client.delete().prefix("key/2");
  for (const name of ["a", "b"]) await lease.put(`leased/${name}`).value("held");
  const leaseId = await lease.grant();

  const before = await readAll(cluster);
  await member.stop();
  await member.start();
  const { dbSize } = await client.maintenance.status();
  assert.ok(Number(dbSize) > 0, "the database size is zero, but etcdctl divides by it");
  assert.ok(
    member.hasLogged(INDEX_LOADED),
    "the member rebuilt its index instead of loading the persisted one",
  );
  assert.deepEqual(await readAll(cluster), before);

  await client.put("key/7").value("after the start");
  const changed = await readAll(cluster);
  await member.kill();
  await member.start();
  assert.ok(!member.hasLogged(INDEX_LOADED), "the member loaded a persisted index after a crash");
  assert.deepEqual(await readAll(cluster), changed);

  await member.stop();
  await member.start();
  assert.ok(
    member.hasLogged(INDEX_LOADED),
    "the member rebuilt its index instead of loading the persisted one",
  );
  assert.deepEqual(await readAll(cluster), changed);
  await client.leaseClient.leaseRevoke({ ID: leaseId });
  assert.equal(
    await client.getAll().prefix("leased/").count(),
    0,
    "revoking the lease did not delete its keys",
  );
});
