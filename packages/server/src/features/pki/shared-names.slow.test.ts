import assert from "node:assert/strict";
import { test } from "node:test";
import { isClientPortOnly } from "../../base/lib/certificate-purpose.ts";
import type { Side } from "./managed-files.ts";
import { listHosts } from "./member-hosts.ts";
import { PkiTestCluster, TTL_MS } from "./testing/pki-cluster.ts";

const leaves = (cluster: PkiTestCluster, side: Side) =>
  [...cluster.members.keys()].map((id) => cluster.keystore(id).sides[side].chain[0]!);
const hosts = (cluster: PkiTestCluster, side: Side = "client") =>
  leaves(cluster, side).map((leaf) => listHosts(leaf).toSorted().join());
const change = (cluster: PkiTestCluster, add: string[], remove: string[] = []) =>
  cluster.member(1n).names.change({ add, remove }, cluster.keystore(1n));

test("a shared name reaches only the client port, through a join, a renewal, a move and a rotation", async () => {
  const cluster = await PkiTestCluster.create(1);
  assert.equal(await change(cluster, ["LB.test"]), true);
  assert.equal(await change(cluster, ["lb.test"]), false);
  await cluster.check();
  await cluster.join(2n, 1n);
  assert.deepEqual(hosts(cluster), ["host1,lb.test", "host2,lb.test"]);
  const before = leaves(cluster, "client").join();
  await cluster.check();
  assert.equal(leaves(cluster, "client").join(), before);
  cluster.member(2n).hosts.splice(0, 1, "host9", "lb.test");
  cluster.member(2n).formerHosts = ["host2"];
  cluster.clock.advance(TTL_MS / 2);
  await cluster.check();
  await cluster.rotate(1n);
  assert.equal((await cluster.rotate(1n, { finish: true })).phase, "complete");
  assert.deepEqual(hosts(cluster), ["host1,lb.test", "host9,lb.test"]);
  assert.deepEqual(hosts(cluster, "peer"), ["host1", "host9"]);
  assert.ok(leaves(cluster, "client").every(isClientPortOnly));
  assert.ok(!leaves(cluster, "peer").some(isClientPortOnly));
});

test("a member that was down catches up, but only once the signer has a quorum", async () => {
  const cluster = await PkiTestCluster.create(2);
  await change(cluster, ["old.test"]);
  await cluster.check();
  cluster.member(2n).isDown = true;
  await change(cluster, ["[FD00::0:1]"], ["old.test"]);
  await cluster.check();
  const own = { leaf: leaves(cluster, "client")[0], hosts: [] };
  assert.deepEqual(cluster.member(1n).names.describe(own).members, [
    { id: "1", missing: [], obsolete: [] },
    { id: "2", missing: [0], obsolete: ["old.test"] },
  ]);
  cluster.member(2n).isDown = false;
  cluster.hasQuorum = false;
  await cluster.check();
  assert.deepEqual(hosts(cluster), ["fd00::1,host1", "host2,old.test"]);
  cluster.hasQuorum = true;
  await cluster.check();
  assert.deepEqual(hosts(cluster), ["fd00::1,host1", "fd00::1,host2"]);
});

test("one invalid name rejects the whole change", async () => {
  const cluster = await PkiTestCluster.create(1);
  const invalid = [
    "",
    "a b",
    "a:2379",
    "https://a",
    "*",
    "a.*.b",
    "0.0.0.0",
    "1.2.3.456",
    "a".repeat(64),
  ];
  for (const name of invalid)
    await assert.rejects(change(cluster, ["ok.test", name]), /invalid host/);
  await assert.rejects(change(cluster, ["ok.test", "HOST1"]), /identifies member m1/);
  await assert.rejects(change(cluster, ["ok.test"], ["typo.test"]), /is not a shared name/);
  const many = Array.from({ length: 101 }, (_, index) => `n${index}`);
  await assert.rejects(change(cluster, many), /at most 100/);
  assert.equal(cluster.settings.size, 0);
});

test("the names of an older init are adopted once, without removed names and peer hosts", async () => {
  const cluster = await PkiTestCluster.create(1);
  const { names } = cluster.member(1n);
  await change(cluster, ["gone.test"]);
  await change(cluster, [], ["gone.test"]);
  await names.adopt(() => Promise.resolve(["lb.test", "gone.test", "host1"]));
  await names.adopt(() => Promise.resolve(["later.test"]));
  assert.deepEqual(names.lists, { shared: ["lb.test"], removed: ["gone.test"] });
});
