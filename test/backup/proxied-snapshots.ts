/** Saves snapshots through balancing proxies while one of three members is cut off. */
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { Cluster, type ClusterOptions } from "../harness/cluster.ts";
import { Ctl, kvorumctl } from "../harness/ctl.ts";
import { PeerNetwork } from "../migration/peer-network.ts";
import { balanceCalls, balanceConnections } from "./balancers.ts";

export async function checkProxiedSnapshots(
  t: TestContext,
  server: Omit<ClusterOptions, "size">,
  isThorough: boolean,
): Promise<void> {
  const [cluster, network] = [await Cluster.create({ ...server, size: 3 }), new PeerNetwork()];
  t.after(() => {
    network.close();
    return cluster.dispose();
  });
  await network.attach(cluster);
  await cluster.startAll();
  const leader = await cluster.leader();
  const cutOff = cluster.members.find((member) => member !== leader)!;
  const client = cluster.clientOf(leader);
  const file = join(cluster.dir, "backup.db");
  const save = (endpoint: string) =>
    kvorumctl(endpoint).run(["snapshot", "save", file, "--require-quorum", "-q"]);
  const pipe = (endpoint: string) =>
    new Ctl(
      "kvorumctl",
      ["sh", "-c", 'exec "$@" >"$0"', file, ...kvorumctl("").command],
      endpoint,
    ).run(["snapshot", "save", "-", "--require-quorum", "-q"]);
  const assertHolds = async (saving: ReturnType<typeof save>, text: string): Promise<void> => {
    const { code, stderr } = await saving;
    assert.deepEqual([code, stderr], [0, ""]);
    assert.ok(readFileSync(file).includes(text), `the snapshot lacks ${text}`);
  };
  const readMemberName = async (): Promise<unknown> =>
    JSON.parse(await kvorumctl(leader.endpoint).out("snapshot", "status", file, "-ojson"))
      .memberName;
  // A pipe has received data by the time that a file of this size proves stale.
  for (const key of ["large-1", "large-2"]) await client.put(key).value(randomBytes(1_000_000));

  if (isThorough) {
    const load = new AbortController();
    const write = async (): Promise<void> => {
      while (!load.signal.aborted) await client.put("load").value("1");
    };
    const writers = Promise.all([write(), write(), write()]);
    try {
      const all = await balanceCalls(t, () => cluster.members);
      for (const run of [save, pipe, save]) await assertHolds(run(all), "large-2");
      if (server.kind === "etcd") assert.equal(await readMemberName(), null);
      // No member advertises this address.
      await assertHolds(save(await balanceConnections(t, [leader])), "large-2");
      assert.equal(await readMemberName(), leader.name);
    } finally {
      load.abort();
      await writers;
    }
  }

  await cluster.clientOf(cutOff).get("load");
  network.isolate(cutOff, BigInt((await cluster.statusOf(cutOff)).id));
  // This write raises no revision.
  await client.role("latest-role").create();
  const balanced = await balanceCalls(t, () => [cutOff, leader]);
  await assertHolds(pipe(balanced), "latest-role");
  await kvorumctl(balanced).out("snapshot", "status", file);
  await assertHolds(save(await balanceConnections(t, [cutOff, leader])), "latest-role");
  if (!isThorough) return;

  await client.put("latest-key").value("1");
  await assertHolds(save(balanced), "latest-key");
  const before = readFileSync(file);
  const foreign = await Cluster.start({ ...server, size: 1 });
  t.after(() => foreign.dispose());
  for (const [source, others] of [
    [cutOff, leader],
    [leader, foreign.member(0)],
  ] as const) {
    const refused = await save(
      await balanceCalls(t, (path) => [path.endsWith("/Snapshot") ? source : others]),
    );
    assert.match(refused.stderr, /no quorum confirmed|several clusters/);
    assert.ok(refused.code !== 0 && readFileSync(file).equals(before));
  }

  const admin = kvorumctl(leader.endpoint);
  await admin.out("user", "add", "root:secret");
  await admin.out("auth", "enable");
  // The first login goes to a member that does not answer it.
  const pinned = kvorumctl(await balanceConnections(t, [cutOff, leader]));
  await pinned.out("snapshot", "save", file, "--require-quorum", "--user=root:secret");
  assert.ok(readFileSync(file).includes("root"));
}
