/** `--storage-engine`: a mixed cluster with mTLS and auth, and every way to create a data directory. */
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, before, describe, test } from "node:test";
import { type Client, createClient } from "@kvorum/client";
import { startMember } from "../../packages/server/src/daemon/embed/start-member.ts";
import { skipWithoutRocks } from "../../packages/server/src/store/storage/testing/rocks-available.ts";
import { bootstrapFlags } from "../backup/archive-commands.ts";
import { makeTempDir } from "../harness/cleanup.ts";
import { Cluster } from "../harness/cluster.ts";
import { type Ctl, kvorumctl } from "../harness/ctl.ts";
import { InitHost } from "../harness/init-host.ts";
import type { Member } from "../harness/member.ts";
import { createSecureCluster } from "../harness/secure-cluster.ts";
import { serverKind, testEngine } from "../harness/server-kind.ts";
import { waitFor } from "../harness/wait-for.ts";
import { connect } from "../soak/deployment.ts";
import { joinError, memberFromCommand, waitForPromotion } from "./invitation-helpers.ts";

const skip =
  ((serverKind() !== "kvorum" || testEngine() !== undefined) && "chooses its own engines") ||
  skipWithoutRocks();

function storeFiles(dataDir: string): string[] {
  const member = join(dataDir, "member");
  const store = join(member, readFileSync(join(member, "STORE"), "utf8").trim());
  return readdirSync(store).map((name) => join(store, name));
}

/** Tells the engine from a file that only RocksDB itself writes. */
const engineOf = (dataDir: string): string =>
  storeFiles(dataDir).some((path) => path.endsWith("/IDENTITY")) ? "rocksdb" : "leveldb";

async function enginesInStatus(ctl: Ctl): Promise<Record<string, string>> {
  const { stdout } = await ctl.run(["status", "-w", "json"]);
  const { members } = JSON.parse(stdout) as { members: { name: string; storageEngine: string }[] };
  return Object.fromEntries(members.map(({ name, storageEngine }) => [name, storageEngine]));
}

describe("a cluster of both engines", { skip }, () => {
  const ENGINES = { m0: "leveldb", m1: "rocksdb", m2: "rocksdb" };
  const LONG_NAMES = [5000, 32_000].flatMap((n) => ["a", "b"].map((end) => "r".repeat(n) + end));
  const SNAPSHOT_ROUNDS_MAX = 5;
  let cluster: Cluster;
  let ctl: Ctl;
  let root: Client;
  const endpointOf = (member: Member): string => `https://${member.endpoint}`;

  before(async () => {
    const flags = { "snapshot-count": "50", "snapshot-catchup-entries": "10" };
    const secure = await createSecureCluster({ size: 3, flags });
    ({ cluster } = secure);
    for (const member of cluster.members.slice(1)) member.flags["storage-engine"] = "rocksdb";
    await cluster.startAll();
    const endpoints = cluster.members.map(endpointOf);
    ctl = secure.ctl.withEndpoints(endpoints.join());
    await ctl.out("user", "add", "root", "--no-password");
    await ctl.out("auth", "enable");
    root = connect(endpoints, secure.caFile, secure.issue("root"));
  });
  after(async () => {
    root.close();
    await cluster.dispose();
  });

  async function churn(through: Member): Promise<void> {
    const endpoint = endpointOf(through);
    const put = (i: number) => () =>
      root.kv.put({ key: `k${i % 150}`, value: randomBytes(10 ** (1 + (i % 4))) }, { endpoint });
    await Promise.all(Array.from({ length: 200 }, (_none, i) => waitFor(put(i), "a put")));
    const { header } = await root.kv.deleteRange({ key: "k3", rangeEnd: "k4" }, { endpoint });
    await root.kv.compact({ revision: header!.revision - 20, physical: true }, { endpoint });
  }

  /** Compares the hashes of the keys, and those of whole snapshot files, which include the roles. */
  async function assertEqualHashes(): Promise<void> {
    const dir = makeTempDir("engines");
    const found: string[] = [];
    for (const member of cluster.members) {
      const one = ctl.withEndpoints(endpointOf(member));
      await waitFor(() => one.out("get", "k0", "--keys-only"), `${member.name} to catch up`);
      const [{ HashKV }] = await one.json<[{ HashKV: { hash: number } }]>("endpoint", "hashkv");
      const { roles } = await one.json<{ roles: string[] }>("role", "list");
      assert.ok(LONG_NAMES.every((name) => roles.includes(name)));
      const file = join(dir, member.name);
      await one.out("snapshot", "save", file);
      found.push(`${HashKV.hash} ${await one.out("hashkv", file)}`);
    }
    assert.equal(new Set(found).size, 1, found.join());
  }

  test("status shows each member's engine", async () => {
    assert.deepEqual(await enginesInStatus(ctl), ENGINES);
    assert.match((await ctl.run(["status"])).stdout, /ENGINE\nm0 .* leveldb\nm1 .* rocksdb\n/);
  });

  test("killed members restart without the flag, with equal hashes and long role names", async () => {
    for (const name of LONG_NAMES) await ctl.out("role", "add", name);
    await churn(cluster.member(1));
    await Promise.all(cluster.members.map((member) => member.kill()));
    for (const member of cluster.members) delete member.flags["storage-engine"];
    await cluster.startAll();
    assert.deepEqual(await enginesInStatus(ctl), ENGINES);
    await assertEqualHashes();
  });

  test("a member that receives a snapshot keeps its engine", async () => {
    for (const lagging of cluster.members.slice(0, 2)) {
      // The leader releases its log at a checkpoint. Until then, the member catches up without a snapshot.
      for (let round = 1; !lagging.hasLogged("applied snapshot"); round++) {
        assert.ok(round <= SNAPSHOT_ROUNDS_MAX, `${lagging.name} received no snapshot`);
        await lagging.stop();
        for (let burst = 0; burst <= round; burst++) await churn(cluster.member(2));
        await lagging.start();
      }
    }
    assert.deepEqual(await enginesInStatus(ctl), ENGINES);
    await assertEqualHashes();
  });

  test("a conflicting flag is rejected, and changes nothing", async () => {
    for (const [index, flag] of ["rocksdb", "leveldb"].entries()) {
      const member = cluster.member(index);
      await member.stop();
      const files = storeFiles(member.dataDir);
      member.flags["storage-engine"] = flag;
      member.spawn();
      assert.equal((await member.exited()).code, 1);
      assert.match(
        member.logTail(1),
        new RegExp(`--storage-engine is ${flag}, but .*remove that setting`),
      );
      assert.deepEqual(storeFiles(member.dataDir), files);
    }
  });
});

test("a restore and a join change the engine, and a corrupt blob is repaired", {
  skip,
}, async (t) => {
  const cluster = await Cluster.start({ size: 1 });
  t.after(() => cluster.dispose());
  const member = cluster.member(0);
  const ctl = kvorumctl(member.endpoint);
  const client = cluster.clientOf(member);
  await Promise.all(
    Array.from({ length: 300 }, (_none, i) => client.put(`key-${i}`).value(`${i}`)),
  );
  const expected = await ctl.out("get", "--prefix", "key-");
  const file = join(cluster.dir, "snapshot.db");
  await ctl.out("snapshot", "save", file);
  await member.stop();
  member.wipe();
  const restore = ["snapshot", "restore", file, ...bootstrapFlags(member)];
  const refused = await ctl.run([...restore, "--storage-engine=bolt"]);
  assert.match(
    refused.stderr,
    /^Error: --storage-engine must be leveldb or rocksdb, not "bolt"\n$/,
  );
  await ctl.out(...restore, "--storage-engine=rocksdb");
  assert.equal(engineOf(member.dataDir), "rocksdb");

  const blob = storeFiles(member.dataDir).find((path) => /\/\d+\.blob$/.test(path))!;
  const bytes = readFileSync(blob);
  bytes[bytes.indexOf("key-1")]! ^= 1;
  writeFileSync(blob, bytes);
  await member.start();
  assert.ok(member.log.some((line) => line.includes("repaired") && line.includes(blob)));
  await ctl.out("defrag");
  await ctl.out("snapshot", "save", join(cluster.dir, "after.db"));
  assert.equal(await ctl.out("get", "--prefix", "key-"), expected);

  const { peerUrl, clientUrl } = await cluster.newMember("unused");
  const invitation = (await ctl.out("member", "invite", "--name=joined")).trim();
  const line = `${invitation} --listen-peer-urls=${peerUrl} --initial-advertise-peer-urls=${peerUrl} --listen-client-urls=${clientUrl} --advertise-client-urls=${clientUrl}`;
  assert.match(
    await joinError(`${line} --storage-engine=leveldb --data-dir=${member.dataDir}`),
    /uses rocksdb/,
  );
  const joined = memberFromCommand(`${line} --storage-engine=rocksdb`);
  t.after(() => joined.kill());
  await joined.start();
  await waitForPromotion(ctl, "joined");
  assert.deepEqual(await enginesInStatus(ctl), { m0: "rocksdb", joined: "rocksdb" });
  assert.equal(await kvorumctl(clientUrl).out("get", "--prefix", "key-"), expected);
});

test("init creates a RocksDB store, and a rerun rejects another engine", { skip }, async () => {
  const host = await InitHost.create();
  for (let run = 0; run < 2; run++) {
    const { code, stderr } = await host.init("--storage-engine=rocksdb");
    assert.equal(code, 0, stderr);
  }
  assert.equal(engineOf(host.dataDir), "rocksdb");
  const { code, stderr } = await host.init("--storage-engine=leveldb");
  assert.equal(code, 1);
  assert.match(stderr, /^Error: --storage-engine is leveldb, but .* uses rocksdb.*\n$/);
});

test("startMember takes the engine, and finds it again", { skip }, async () => {
  const dataDir = makeTempDir("embedded");
  const values: string[] = [];
  for (const storageEngine of ["rocksdb", undefined] as const) {
    const member = await startMember({ dataDir, storageEngine });
    const client = createClient({ endpoints: [member.endpoint] });
    try {
      const { prevKv } = await client.kv.put({ key: "key", value: "kept", prevKv: true });
      values.push(String(prevKv?.value));
    } finally {
      client.close();
      await member.stop();
    }
  }
  assert.deepEqual([engineOf(dataDir), values], ["rocksdb", ["undefined", "kept"]]);
  await assert.rejects(startMember({ dataDir, storageEngine: "leveldb" }), /uses rocksdb/);
});
