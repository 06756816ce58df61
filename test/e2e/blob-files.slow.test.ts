// @repeat rocksdb
/** Large values on three members with mTLS and auth: crashes, backups, space reclamation, erasure and corruption. */
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { after, test } from "node:test";
import { corruptValue } from "../harness/corrupt-value.ts";
import type { Member } from "../harness/member.ts";
import { serverKind } from "../harness/server-kind.ts";
import { waitFor } from "../harness/wait-for.ts";
import { deploy } from "../soak/deployment.ts";

const skip = serverKind() !== "kvorum";
const { cluster, root, app, ctl } = await deploy({}, { appPrefix: "/app/" });
after(async () => {
  root.close();
  app.close();
  await cluster.dispose();
});

const SIZES = [300, 3000, 9000, 70_000, 600_000];
const KEYS = 50;
/** A member starts no pass for less garbage, and a pass that began during the compaction can leave this much. */
const TOLERATED_BYTES = 16 * 1024 * 1024;
const acknowledged = new Map<string, Buffer>();

const endpointOf = (member: Member): string => `https://${member.endpoint}`;

function blobFiles({ dataDir }: Member): string[] {
  const names = readdirSync(dataDir, { recursive: true, encoding: "utf8" });
  return names.filter((name) => name.endsWith(".blob")).map((name) => join(dataDir, name));
}

/** Overwrites the keys whose number is not a multiple of `keptEvery`, and returns the last revision. */
async function overwrite(keptEvery = Infinity, through = cluster.member(0)): Promise<number> {
  const numbers = Array.from({ length: KEYS }, (_none, number) => number + 1);
  const puts = numbers
    .filter((number) => number % keptEvery !== 0)
    .map(async (number) => {
      const key = `/app/${String(number).padStart(3, "0")}`;
      const value = Buffer.from(randomBytes(SIZES[number % SIZES.length]! / 2).toString("hex"));
      const { header } = await app.kv.put({ key, value }, { endpoint: endpointOf(through) });
      acknowledged.set(key, value);
      return header!.revision;
    });
  return Math.max(...(await Promise.all(puts)));
}

async function assertServed(member: Member): Promise<void> {
  const range = { key: "/app/", rangeEnd: "/app0" };
  const read = () => app.kv.range(range, { endpoint: endpointOf(member) });
  const { kvs } = await waitFor(read, `${member.name} to serve a range`);
  const wrong = kvs.filter(({ key, value }) => !acknowledged.get(String(key))?.equals(value));
  assert.deepEqual([kvs.length, wrong.map(({ key }) => String(key))], [KEYS, []], member.name);
}

test("large values go to blob files and survive killing every member", { skip }, async () => {
  await overwrite();
  await waitFor(async () => {
    await overwrite(3);
    return cluster.members.every((member) => blobFiles(member).length > 0);
  }, "blob files");
  await Promise.all(cluster.members.map((member) => member.kill()));
  await cluster.startAll();
  for (const member of cluster.members) await assertServed(member);
});

test("a backup is complete although the files that it reads are rewritten", { skip }, async () => {
  const first = ctl.withEndpoints(endpointOf(cluster.member(0)));
  const revision = await overwrite(7);
  const file = join(cluster.dir, "backup.db");
  const reclaim = async (): Promise<void> => {
    await root.kv.compact({ revision, physical: true });
    await first.out("defrag");
  };
  await Promise.all([first.out("snapshot", "save", file), reclaim()]);
  const backup = readFileSync(file);
  const missing = [...acknowledged].filter(([, value]) => !backup.includes(value));
  assert.deepEqual(
    missing.map(([key]) => key),
    [],
  );
});

test("the space of compacted values is reclaimed without a defragmentation", { skip }, async () => {
  for (const keptEvery of [2, 3, 4, 6, 2, 3, 4, 6]) await overwrite(keptEvery);
  await root.kv.compact({ revision: await overwrite(7), physical: true });
  const liveBytes = [...acknowledged.values()].reduce((sum, { length }) => sum + length, 0);
  const blobBytes = (member: Member): number =>
    blobFiles(member).reduce((sum, path) => sum + statSync(path).size, 0);
  for (const member of cluster.members) {
    const isReclaimed = (): boolean => {
      const bytes = blobBytes(member);
      assert.ok(bytes < 1.25 * liveBytes + TOLERATED_BYTES, `${bytes} bytes for ${liveBytes}`);
      return true;
    };
    await waitFor(isReclaimed, `${member.name} to reclaim space`);
    await assertServed(member);
  }
});

test("an erased value is in no blob file", { skip }, async () => {
  const secret = acknowledged.get("/app/003")!;
  const hasSecret = (member: Member): boolean =>
    blobFiles(member).some((path) => readFileSync(path).includes(secret));
  assert.deepEqual(cluster.members.map(hasSecret), [true, true, true]);
  const value = Buffer.from("replaced");
  const { header } = await app.kv.put({ key: "/app/003", value });
  acknowledged.set("/app/003", value);
  await root.kv.compact({ revision: header!.revision, physical: true });
  for await (const { error } of root.history.erase({ force: true })) assert.equal(error, "");
  assert.deepEqual(cluster.members.map(hasSecret), [false, false, false]);
});

test("a flipped bit in a blob file fails only the reads of that value", { skip }, async () => {
  const member = cluster.member(2);
  await member.stop();
  corruptValue(member, String(acknowledged.get("/app/002")));
  await member.start();
  const get = (key: string) => app.kv.range({ key }, { endpoint: endpointOf(member) });
  const { kvs } = await waitFor(() => get("/app/001"), "an intact value");
  assert.deepEqual(Buffer.from(kvs[0]!.value), acknowledged.get("/app/001"));
  await assert.rejects(get("/app/002"), /\/app\/002/);
  const status = await ctl.run(["status"]);
  assert.equal(status.code, 7, status.stderr);
  assert.match(status.stdout, /m2: 1 record is corrupt on its disk/);
});
