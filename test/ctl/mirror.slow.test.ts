/** Tests `make-mirror` when source and destination are the same cluster, or two clusters with the same ID. */
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { startCluster } from "../client/connect.ts";
import { Cluster } from "../harness/cluster.ts";
import { type Ctl, kvorumctl } from "../harness/ctl.ts";
import { ContextRunner } from "./context-runner.ts";

const cluster = await startCluster({ after }, { size: 1 });
const ctl = kvorumctl(cluster.endpoints);
await ctl.out("put", "a/key", "value");

async function getClusterId(target: Ctl): Promise<string | undefined> {
  return /"cluster_id":\d+/.exec(await target.out("get", "a", "-w", "json"))?.[0];
}

for (const flags of [[], ["--prefix=a/"], ["--prefix=a/", "--dest-prefix=a/copy/"]]) {
  test(`a mirror ${flags.join(" ")} onto its own cluster is rejected`, async () => {
    const { code, stderr } = await ctl.run(["make-mirror", ...flags, cluster.endpoints]);
    assert.match(stderr, /^Error: the destination is the source cluster, .* --dest-prefix .*\n$/);
    assert.equal(code, 128);
    assert.equal(await ctl.out("count"), "1\n");
  });
}

test("keys are copied to another prefix in the same cluster", async () => {
  await ctl.out("make-mirror", "--once", "--prefix=a/", "--dest-prefix=b/", cluster.endpoints);
  assert.equal(await ctl.out("get", "b/key", "--print-value-only"), "value\n");
});

test("keys are copied only once to a destination under the source prefix", async () => {
  const flags = ["--once", "--prefix=a", "--dest-prefix=a-copy"];
  await ctl.out("make-mirror", ...flags, cluster.endpoints);
  assert.equal(await ctl.out("get", "a-copy", "--prefix", "--keys-only"), "a-copy/key\n\n");
});

test("mirroring to an unresponsive destination fails within --command-timeout", async () => {
  const { stderr } = await ctl.run([
    "make-mirror",
    "--once",
    "--command-timeout=300ms",
    "127.0.0.1:1",
  ]);
  assert.match(
    stderr,
    /^Error: 127\.0\.0\.1:1: connection refused.*\nError: context deadline exceeded\n$/,
  );
});

test("mirroring to another cluster with the same ID is allowed", async (t) => {
  const sameIdCluster = await Cluster.create({ size: 1 });
  t.after(() => sameIdCluster.dispose());
  const names = ["initial-advertise-peer-urls", "initial-cluster", "initial-cluster-token"];
  const { flags } = cluster.member(0);
  for (const name of names) sameIdCluster.member(0).flags[name] = flags[name] ?? "";
  await sameIdCluster.startAll();
  const destination = kvorumctl(sameIdCluster.endpoints);
  assert.equal(await getClusterId(destination), await getClusterId(ctl));
  await ctl.out("make-mirror", "--once", "--prefix=a/key", sameIdCluster.endpoints);
  assert.equal(await destination.out("get", "a/key", "--print-value-only"), "value\n");
});

test("the advice in a destination's refusal names the destination", async (t) => {
  const { endpoints } = await startCluster(t, { size: 1 });
  const source = new ContextRunner();
  await source.use("source", `--endpoints=${cluster.endpoints}`);
  const start = (await cluster.statusOf(cluster.member(0))).revision + 1;
  for (const key of [1, 2, 3]) await source.out(`put p/${key} v`);
  await source.out("del p/ --prefix");
  await source.run(`protect set p/ --max-deletes=2 --endpoints=${endpoints}`);
  // The member refuses one transaction, and kvorumctl a revision that needs several.
  for (const ops of [128, 2]) {
    const flags = `--context=source --prefix=p/ --dest-prefix=p/ --rev=${start} --max-txn-ops=${ops}`;
    const { stderr } = await source.run(`make-mirror ${flags} ${endpoints}`);
    assert.match(stderr, new RegExp(`kvorumctl .*--endpoints=${endpoints}`));
    assert.doesNotMatch(stderr, /--context/);
  }
});

test("a backlog is replayed in few transactions, up to the revision that a protection rejects", async () => {
  const client = cluster.clientOf(cluster.member(0));
  const getRevision = async (): Promise<number> =>
    (await cluster.statusOf(cluster.member(0))).revision;
  const start = (await getRevision()) + 1;
  await Promise.all(
    Array.from({ length: 300 }, (_, i) => client.put(`from/${i}`).value("v").exec()),
  );
  // The protection allows each of these deletions, but not all of them in one transaction.
  for (let i = 0; i < 5; i++) await client.delete().key(`from/${i}`);
  await client.delete().prefix("from/");
  await ctl.out("protect", "set", "to/", "--max-deletes=2");
  const before = await getRevision();
  const flags = ["--prefix=from/", "--dest-prefix=to/", `--rev=${start}`];
  const { stderr } = await ctl.run(["make-mirror", ...flags, cluster.endpoints]);
  assert.match(stderr, /this deletes 295 keys under the protected prefix/);
  assert.equal(await ctl.out("count", "to/"), "295\n");
  assert.ok((await getRevision()) - before < 20);
});
