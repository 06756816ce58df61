/** The ways in which continuous backups fail that need running members to test. */
import assert from "node:assert/strict";
import { readdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test, type TestContext } from "node:test";
import { type Client, WatchCompactedError } from "@kvorum/client";
import { longTest } from "../../packages/server/src/testing/long-test.ts";
import { ArchiveCommands, waitForProgress, waitUntilArchived } from "../backup/archive-commands.ts";
import { directoryLocation, readObjects } from "../backup/archive-location.ts";
import { readPairs } from "../backup/contents.ts";
import { overflowSpool, SMALL_SPOOL } from "../backup/spool-overflow.ts";
import { TEST_KEY } from "../backup/test-key.ts";
import { connect, startCluster } from "../client/connect.ts";
import { Cluster } from "../harness/cluster.ts";
import { kvorumctl } from "../harness/ctl.ts";
import { listMembers } from "./invitation-helpers.ts";

async function start(t: TestContext, flags: Record<string, string> = {}, size = 1) {
  const location = directoryLocation();
  const cluster = await startCluster(t, { size, flags: { "backup-to": location.url, ...flags } });
  const client = connect(t, cluster);
  const { snapshotIndex } = await waitUntilArchived(client, 1);
  const [ctl, commands] = [kvorumctl(cluster.endpoints), new ArchiveCommands(location)];
  return { location, cluster, client, ctl, commands, snapshotIndex };
}

async function put(client: Client, value: string): Promise<number> {
  return (await client.kv.put({ key: "k", value })).header!.revision;
}

async function putAndArchive(client: Client, value: string): Promise<number> {
  const revision = await put(client, value);
  await waitUntilArchived(client, revision);
  return revision;
}

longTest("a full spool blocks no write, and its gap is recorded, shown and refused", async (t) => {
  const { location, client, ctl } = await start(t, SMALL_SPOOL);
  await overflowSpool(location, client, ctl);
});

test("the archiver notices a lost log object by itself, and starts a new chain", async (t) => {
  const { location, cluster, client, commands, snapshotIndex } = await start(t);
  await putAndArchive(client, "lost");
  await cluster.member(0).stop();
  const [timeline] = readdirSync(join(location.path, "timelines"));
  rmSync(join(location.path, "timelines", timeline!, "log"), { recursive: true });
  await cluster.member(0).start();
  const { gapsTotal, lastGap } = await waitForProgress(
    client,
    "a new snapshot",
    (progress) => progress.snapshotIndex > snapshotIndex,
  );
  assert.equal(gapsTotal, 1);
  assert.match(lastGap!.reason, /objects are missing/);
  await putAndArchive(client, "later");
  assert.deepEqual((await commands.restore()).pairs, await readPairs(client));
});

test("a trial restore with production's flags writes to a timeline of its own", async (t) => {
  const { location, client, commands } = await start(t);
  await putAndArchive(client, "production");
  const [production] = await commands.list();
  const flags = { "backup-to": location.url, "backup-retention": "1ms" };
  const trial = await Cluster.create({ size: 1, flags });
  t.after(() => trial.dispose());
  await commands.restoreMember(trial.member(0));
  await trial.startAll();
  const trialClient = connect(t, trial);
  await putAndArchive(trialClient, "trial");
  await waitForProgress(trialClient, "a verification", ({ verifiedTime }) => verifiedTime > 0);
  await putAndArchive(client, "production again");

  const [first, second] = await commands.list();
  assert.deepEqual(
    [first!.id, first!.spans[0]!.start],
    [production!.id, production!.spans[0]!.start],
  );
  assert.deepEqual([second!.parent, first!.current, second!.current], [first!.id, true, true]);
  assert.match(await commands.refusal(), /2 timelines are current: .* --timeline/);
  const { pairs } = await commands.restore(`--timeline=${first!.id}`);
  assert.deepEqual(pairs, await readPairs(client));
});

test("a member that has lost its recipients adds no plaintext to an encrypted archive", async (t) => {
  const { location, cluster, client } = await start(t, { "backup-recipients": TEST_KEY.recipient });
  const member = cluster.member(0);
  const restart = async (recipients: string): Promise<void> => {
    await member.stop();
    member.flags["backup-recipients"] = recipients;
    await member.start();
  };
  await putAndArchive(client, "known value 1");
  await restart("");
  const revision = await put(client, "known value 2");
  await waitForProgress(client, "an error", ({ error }) => error.includes("--backup-recipients"));
  await restart(TEST_KEY.recipient);
  await waitUntilArchived(client, revision);
  const pairs = await readPairs(client);
  await member.stop();
  for (const [name, bytes] of await readObjects(location)) {
    assert.ok(!bytes.includes("known value"), name);
  }
  const identityFile = join(cluster.dir, "identity.txt");
  writeFileSync(identityFile, TEST_KEY.identity);
  assert.deepEqual((await new ArchiveCommands(location, identityFile).restore()).pairs, pairs);
});

test("a live restore tells watchers to list again, and keeps the running membership", async (t) => {
  const { cluster, client, ctl, commands } = await start(t, {}, 3);
  const revision = await put(client, "old");
  const old = await readPairs(client);
  const { id } = (await listMembers(ctl)).find(({ name }) => name === "m2")!;
  await ctl.out(
    "member",
    "update",
    id,
    `--peer-urls=http://localhost:${cluster.member(2).peerPort}`,
  );
  const members = await ctl.out("member", "list");
  const undone = await putAndArchive(client, "new");
  const watchers = cluster.members.map(({ endpoint }) => client.watch({ key: "k", endpoint }));
  for (const watcher of watchers) await watcher.next();
  const told = watchers.map((watcher) => assert.rejects(watcher.next(), WatchCompactedError));

  await ctl.out("backup", "restore", "--live", `--to=${revision}`, "--yes", "--no-save-previous");
  await Promise.all(told);
  assert.deepEqual(await readPairs(client), old);
  assert.equal(await ctl.out("member", "list"), members);
  assert.equal(new Set((await cluster.hashes()).values()).size, 1);
  await putAndArchive(client, "after");
  assert.deepEqual((await commands.restore()).pairs, await readPairs(client));
  assert.equal((await commands.restore(`--to=${undone}`)).revision, undone);
});
