/**
 * Tests writes that the page cache accepts but the full disk cannot store. After a restart the member reads that data
 * from the cache, and must make it durable before relying on it.
 */
import assert from "node:assert/strict";
import { join } from "node:path";
import { after, test, type TestContext } from "node:test";
import type { Etcd3 } from "etcd3";
import { makeTempDir } from "../harness/cleanup.ts";
import { Cluster } from "../harness/cluster.ts";
import { serverKind } from "../harness/server-kind.ts";
import { ThinDisk } from "../harness/thin-disk.ts";
import { waitFor } from "../harness/wait-for.ts";

const skip = serverKind() !== "kvorum" && "etcd does not guarantee this";
const value = "x".repeat(300_000);

/** Uses a new client, because a client is slow to reconnect after a member has died. */
async function withClient<T>(cluster: Cluster, query: (client: Etcd3) => Promise<T>): Promise<T> {
  const client = cluster.newClient();
  try {
    return await query(client);
  } finally {
    client.close();
  }
}

/**
 * Runs `write` while the disk is full, restarts the member, and drops the page cache. Then checks that every key that
 * was acknowledged or read is still present.
 */
async function checkDurabilityAfterFullDisk(
  t: TestContext,
  flags: Readonly<Record<string, string>>,
  write: (put: (key: string) => Promise<void>) => Promise<unknown>,
): Promise<void> {
  // A used disk could still report the errors of the previous test.
  const disk = ThinDisk.create();
  if (typeof disk === "string") return t.skip(disk);
  const dataDir = join(disk.dir, "data");
  const cluster = await Cluster.start({ size: 1, flags: { ...flags, "data-dir": dataDir } });
  after(() => cluster.dispose());
  const member = cluster.member(0);
  const acknowledged: string[] = [];
  const put = async (key: string): Promise<void> => {
    await withClient(cluster, (client) => client.put(key).value(value).exec());
    acknowledged.push(key);
  };
  const getKeys = (): Promise<string[]> => withClient(cluster, (client) => client.getAll().keys());
  await put("before");
  disk.fill();
  await write(put);
  // The store may recover if it finds other free disk blocks.
  const hasRecovered = (): boolean => member.hasLogged("disk space is available again");
  await waitFor(() => hasRecovered() || !member.running, "the member to exit or recover");
  if (member.running) await member.kill();
  else assert.notEqual((await member.exited()).code, 0);
  disk.freeSpace();

  await member.start();
  const seen = await getKeys();
  // If the member has raised the NOSPACE alarm, the alarm stays active for a few seconds after space is freed.
  await waitFor(() => put("after").then(() => true), "the alarm to clear");
  await member.kill();
  disk.dropCache();

  await member.start();
  // Read one key at a time, because all values together can exceed the client's message size limit.
  for (const key of new Set([...acknowledged, ...seen])) {
    const stored = await withClient(cluster, (client) => client.get(key).string());
    assert.ok(stored === value, `${key} is lost`);
  }
  await member.stop();
}

test("no acknowledged or read key is lost after a failed WAL write", { skip }, (t) =>
  checkDurabilityAfterFullDisk(t, {}, (put) => assert.rejects(put("during"))),
);

test("no acknowledged or read key is lost after a failed checkpoint", { skip }, (t) => {
  const flags = { "wal-dir": join(makeTempDir("wal"), "wal") };
  // The store may have a little space left. Once a checkpoint has failed, puts are rejected.
  const putMany = async (put: (key: string) => Promise<void>): Promise<void> => {
    for (let number = 0; number < 100; number++) await put(`during ${number}`);
  };
  return checkDurabilityAfterFullDisk(t, flags, (put) => putMany(put).catch(() => undefined));
});
