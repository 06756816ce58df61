/**
 * Snapshots are portable between etcd and Kvorum: a file saved by one restores on the other, with every key
 * and revision.
 */
import assert from "node:assert/strict";
import { join } from "node:path";
import { after, test } from "node:test";
import { restoreSnapshot } from "@kvorum/server/offline";
import { makeTempDir } from "../harness/cleanup.ts";
import { Cluster } from "../harness/cluster.ts";
import { Ctl } from "../harness/ctl.ts";
import { goTools } from "../harness/go-tools.ts";
import type { Member } from "../harness/member.ts";
import { runCommand } from "../harness/run-command.ts";
import { waitFor } from "../harness/wait-for.ts";
import { statusOf } from "./files.ts";

const tools = await goTools("etcd", "etcdctl", "etcdutl");
const skip = tools.skip === false ? false : tools.skip;
const path = tools.skip === false ? tools.path : { etcd: "", etcdctl: "", etcdutl: "" };
const dir = makeTempDir("backup");

function etcdctl(member: Member): Ctl {
  return new Ctl("etcdctl", [path.etcdctl], member.endpoint);
}

async function etcdutl(...args: string[]): Promise<string> {
  const result = await runCommand(path.etcdutl, args);
  assert.equal(result.code, 0, `etcdutl ${args.join(" ")}:\n${result.stderr}`);
  return result.stdout;
}

/** Builds up history: overwrites, deletions, leases and a compaction. */
async function populate(cluster: Cluster): Promise<void> {
  const client = cluster.clientOf(cluster.member(0));
  const ctl = etcdctl(cluster.member(0));
  for (let round = 0; round < 3; round++) {
    await Promise.all(
      Array.from({ length: 300 }, (_, index) =>
        client.put(`key-${index}`).value("v".repeat((index * 17 * round) % 900)),
      ),
    );
  }
  const granted = await ctl.out("lease", "grant", "3000");
  const lease = /lease ([0-9a-f]+) granted/.exec(granted)?.[1] ?? "";
  await ctl.out("put", "leased", "x", `--lease=${lease}`);
  await ctl.out("del", "key-2", "key-3");
  await ctl.out("compact", "450", "--physical");
}

/** Reads everything that a client can see: keys, values, revisions and leases. */
async function readContents(member: Member, ...extraArgs: string[]): Promise<unknown> {
  const ctl = etcdctl(member);
  const { kvs } = await ctl.json<{ kvs: unknown }>("get", "", "--prefix", ...extraArgs);
  const { leases } = await ctl.json<{ leases: unknown }>("lease", "list");
  return { kvs, leases };
}

async function revisionOf(member: Member): Promise<number> {
  const { header } = await etcdctl(member).json<{ header: { revision: number } }>("get", "x");
  return header.revision;
}

/** Restores the file with kvorumctl for every member of a cluster that has not started yet. */
async function restoreAll(cluster: Cluster, file: string, bumpRevision = 0n): Promise<void> {
  for (const { name, dataDir, flags, peerUrl } of cluster.members) {
    await restoreSnapshot({
      snapshotPath: file,
      name,
      dataDir,
      walDir: "",
      initialCluster: flags["initial-cluster"] ?? "",
      initialClusterToken: flags["initial-cluster-token"] ?? "",
      initialAdvertisePeerUrls: [peerUrl],
      skipHashCheck: false,
      bumpRevision,
      markCompacted: bumpRevision > 0n,
      log: () => undefined,
    });
  }
}

async function restoreWithEtcdutl(
  member: Member,
  file: string,
  ...extraArgs: string[]
): Promise<void> {
  await etcdutl(
    ...["snapshot", "restore", file, "--data-dir", member.dataDir, "--name", member.name],
    ...["--initial-cluster", String(member.flags["initial-cluster"])],
    ...["--initial-cluster-token", String(member.flags["initial-cluster-token"])],
    ...["--initial-advertise-peer-urls", member.peerUrl, ...extraArgs],
  );
}

test("an etcd snapshot restores to three Kvorum members, and a fourth can join", {
  skip,
}, async () => {
  const source = await Cluster.start({ size: 1, kind: "etcd" });
  after(() => source.dispose());
  await populate(source);
  const file = join(dir, "from-etcd.db");
  await etcdctl(source.member(0)).out("snapshot", "save", file);
  const expected = await readContents(source.member(0));
  const expectedHistorical = await readContents(source.member(0), "--rev=500");

  const cluster = await Cluster.create({ size: 3, kind: "kvorum" });
  after(() => cluster.dispose());
  await restoreAll(cluster, file);
  await cluster.startAll();
  for (const member of cluster.members) {
    assert.deepEqual(await readContents(member), expected, member.name);
    assert.deepEqual(await readContents(member, "--rev=500"), expectedHistorical, member.name);
  }
  const historical = await etcdctl(cluster.member(0)).run(["get", "key-1", "--rev=449"]);
  assert.match(historical.stderr, /required revision has been compacted/);

  const joiner = await cluster.newMember("late");
  const ctl = etcdctl(cluster.member(0));
  // A member can be added only after the others have been connected for five seconds.
  const add = ["member", "add", "late", `--peer-urls=${joiner.peerUrl}`];
  await waitFor(() => ctl.out(...add), "the fourth member to be added", { intervalMs: 500 });
  joiner.flags["initial-cluster-state"] = "existing";
  joiner.flags["initial-cluster"] = cluster.members
    .map((member) => `${member.name}=${member.peerUrl}`)
    .join(",");
  await joiner.start();
  assert.deepEqual(await readContents(joiner), expected);
  assert.equal(new Set((await cluster.hashes()).values()).size, 1, "members disagree");
});

test("a Kvorum snapshot restores to etcd", { skip }, async () => {
  const source = await Cluster.start({ size: 1, kind: "kvorum" });
  after(() => source.dispose());
  await populate(source);
  const file = join(dir, "from-kvorum.db");
  await etcdctl(source.member(0)).out("snapshot", "save", file);
  const status = await statusOf(file);
  assert.deepEqual(JSON.parse(await etcdutl("snapshot", "status", file, "-w", "json")), status);

  const cluster = await Cluster.create({ size: 1, kind: "etcd" });
  after(() => cluster.dispose());
  const member = cluster.member(0);
  await restoreWithEtcdutl(member, file);
  await cluster.startAll();
  assert.deepEqual(await readContents(member), await readContents(source.member(0)));
  assert.equal(await revisionOf(member), await revisionOf(source.member(0)));
});

test("a revision bumped by either tool is compacted, and writes continue", { skip }, async () => {
  const source = await Cluster.start({ size: 1, kind: "etcd" });
  after(() => source.dispose());
  await populate(source);
  const file = join(dir, "bump.db");
  await etcdctl(source.member(0)).out("snapshot", "save", file);
  const revision = await revisionOf(source.member(0));
  const expected = await readContents(source.member(0));

  const cluster = await Cluster.create({ size: 1, kind: "kvorum" });
  after(() => cluster.dispose());
  const member = cluster.member(0);
  await restoreAll(cluster, file, 1_000_000n);
  await cluster.startAll();
  assert.equal(await revisionOf(member), revision + 1_000_000);
  assert.deepEqual(await readContents(member), expected);
  const historical = await etcdctl(member).run(["get", "key-1", `--rev=${revision}`]);
  assert.match(historical.stderr, /required revision has been compacted/);
  await member.stop();
  await member.start();
  assert.equal(await revisionOf(member), revision + 1_000_000);
  assert.deepEqual(await readContents(member), expected);
});

/** Returns HashKV at the latest revision, with the revision range that it covers. */
async function hashOf(member: Member): Promise<unknown> {
  const [response] = await etcdctl(member).json<{ HashKV: Record<string, unknown> }[]>(
    ...["endpoint", "hashkv"],
  );
  const { hash, hash_revision, compact_revision } = response!.HashKV;
  return { hash, hash_revision, compact_revision };
}

test("etcd and Kvorum report the same HashKV after a revision bump and in later snapshots", {
  skip,
}, async () => {
  const source = await Cluster.start({ size: 1, kind: "etcd" });
  after(() => source.dispose());
  await populate(source);
  const file = join(dir, "hashes.db");
  await etcdctl(source.member(0)).out("snapshot", "save", file);

  const etcd = await Cluster.create({ size: 1, kind: "etcd" });
  const kvorum = await Cluster.create({ size: 1, kind: "kvorum" });
  const restored = await Cluster.create({ size: 1, kind: "kvorum" });
  after(() => Promise.all([etcd, kvorum, restored].map((cluster) => cluster.dispose())));
  await restoreWithEtcdutl(etcd.member(0), file, "--bump-revision=1000", "--mark-compacted");
  await restoreAll(kvorum, file, 1000n);
  await Promise.all([etcd.startAll(), kvorum.startAll()]);
  const members = [etcd.member(0), kvorum.member(0)];
  const assertSameHash = async (when: string): Promise<unknown> => {
    const [expected, actual] = await Promise.all(members.map(hashOf));
    assert.deepEqual(actual, expected, when);
    return expected;
  };
  await assertSameHash("after the restore");
  for (const member of members) {
    const ctl = etcdctl(member);
    await ctl.out("put", "key-1", "after");
    await ctl.out("put", "key-1", "once more");
    await ctl.out("compact", String((await revisionOf(member)) - 1), "--physical");
  }
  const expected = await assertSameHash("after a compaction");

  const saved = join(dir, "hashes-again.db");
  for (const member of members) {
    await etcdctl(member).out("snapshot", "save", `${saved}.${member.name}`);
  }
  await restoreAll(restored, `${saved}.${etcd.member(0).name}`);
  await restored.startAll();
  assert.deepEqual(await hashOf(restored.member(0)), expected, "hash of etcd's snapshot");
  const fileHashJson = await etcdutl("hashkv", `${saved}.${kvorum.member(0).name}`, "-w", "json");
  const { hash } = JSON.parse(fileHashJson) as { hash: number };
  assert.equal(hash, (expected as { hash: number }).hash, "hash of Kvorum's snapshot");
});
