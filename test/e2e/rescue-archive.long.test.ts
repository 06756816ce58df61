/** Tests `kvorumctl cluster rescue` on a survivor that is behind the backup archive. */
import assert from "node:assert/strict";
import { cpSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test, type TestContext } from "node:test";
import { waitUntilArchived } from "../backup/archive-commands.ts";
import { directoryLocation } from "../backup/archive-location.ts";
import { readPairs } from "../backup/contents.ts";
import { TEST_KEY } from "../backup/test-key.ts";
import { connect, startCluster } from "../client/connect.ts";
import { kvorumctl } from "../harness/ctl.ts";
import { waitFor } from "../harness/wait-for.ts";

interface Report {
  readonly archive: { state: string; missingWrites?: number; restoreCommand?: string };
  readonly recoveredWrites: number;
}

/** Starts three members, and stops one once it knows the archive. `lose` kills the others. */
async function setUp(t: TestContext, flags: Record<string, string> = {}) {
  const location = directoryLocation();
  const options = { size: 3, flags: { "backup-to": location.url, ...flags } };
  const cluster = await startCluster(t, options);
  const [survivor, others] = [cluster.member(0), cluster.members.slice(1)];
  const client = connect(t, cluster);
  await waitUntilArchived(client, 1);
  await cluster.clientOf(survivor).put("before").value("1");
  await survivor.stop();
  client.setEndpoints(others.map(({ endpoint }) => endpoint));
  const ctl = kvorumctl(survivor.endpoint);
  const write = async (count: number): Promise<number> => {
    let revision = 0;
    for (let i = 0; i < count; i++) {
      revision = (await client.kv.put({ key: `orders/${i}`, value: "paid" })).header!.revision;
    }
    await waitUntilArchived(client, revision);
    return revision;
  };
  const lose = (): Promise<unknown> => Promise.all(others.map((member) => member.kill()));
  const rescue = ["cluster", "rescue", survivor.dataDir];
  return { location, cluster, survivor, others, client, ctl, write, lose, rescue };
}

test("archived writes are recovered with their revisions, and an invitation is revoked", async (t) => {
  const { location, cluster, survivor, client, ctl, write, lose, rescue } = await setUp(t, {
    "backup-recipients": TEST_KEY.recipient,
  });
  await survivor.start();
  await ctl.out("member", "invite");
  await survivor.stop();
  await write(10);
  const pairs = await readPairs(client);
  await lose();

  const refused = await ctl.run([...rescue, "--yes"]);
  assert.equal(refused.code, 1);
  assert.match(refused.stdout, /holds about 10 acknowledged writes that m0 lacks/);
  assert.match(refused.stdout, /backup restore --live .* --identity FILE/);
  assert.match(refused.stderr, /^Error: nothing was changed.*--identity.*--skip-archive/);

  const identity = join(cluster.dir, "identity.txt");
  writeFileSync(identity, TEST_KEY.identity);
  const moved = join(cluster.dir, "moved");
  renameSync(location.path, moved);
  assert.equal((await ctl.json<Report>(...rescue, "--dry-run")).archive.state, "unreachable");
  const report = await ctl.json<Report>(
    ...rescue,
    "--yes",
    "--from",
    moved,
    "--identity",
    identity,
  );
  assert.deepEqual([report.archive.state, report.recoveredWrites], ["recoverable", 10]);
  cpSync(moved, location.path, { recursive: true });
  await survivor.start();
  client.setEndpoints([survivor.endpoint]);
  assert.deepEqual(await readPairs(client), pairs);
  assert.match(await ctl.out("member", "invitation", "list"), /revoked/);
});

test("after a live restore that the survivor missed, the printed command brings back the data", async (t) => {
  const { survivor, others, client, ctl, write, lose, rescue } = await setUp(t);
  const revision = await write(2);
  await write(3);
  const running = ctl.withEndpoints(others[0]!.endpoint);
  await running.out(
    "backup",
    "restore",
    "--live",
    "--yes",
    "--no-save-previous",
    `--to=${revision}`,
  );
  await write(1);
  const pairs = await readPairs(client);
  await lose();

  survivor.spawn();
  const compareRunning = async (): Promise<string | undefined> => {
    const { stdout } = await ctl.run(["cluster", "rescue", survivor.endpoint, "-w", "json"]);
    return stdout === "" ? undefined : (JSON.parse(stdout) as Report).archive.state;
  };
  await waitFor(async () => (await compareRunning()) === "ahead", "the comparison by endpoint");
  await survivor.stop();

  const { archive } = await ctl.json<Report>(...rescue, "--dry-run");
  assert.equal(archive.state, "ahead");
  await ctl.out(...rescue, "--yes", "--skip-archive");
  await survivor.start();
  await ctl.out(...archive.restoreCommand!.split(" ").slice(1), "--yes", "--no-save-previous");
  client.setEndpoints([survivor.endpoint]);
  assert.deepEqual(await readPairs(client), pairs);
});

test("an outdated copy of a single member gets the archived writes, and loses its invitation", async (t) => {
  const flags = { "backup-to": directoryLocation().url };
  const cluster = await startCluster(t, { size: 1, flags });
  const [member, client] = [cluster.member(0), connect(t, cluster)];
  const ctl = kvorumctl(member.endpoint);
  const write = async (key: string): Promise<void> => {
    const { header } = await client.kv.put({ key, value: "paid" });
    await waitUntilArchived(client, header!.revision);
  };
  await write("orders/1");
  await ctl.out("member", "invite");
  await member.stop();
  const copy = join(cluster.dir, "copy");
  cpSync(member.dataDir, copy, { recursive: true });
  await member.start();
  await write("orders/2");
  const pairs = await readPairs(client);
  await member.kill();
  rmSync(member.dataDir, { recursive: true });
  renameSync(copy, member.dataDir);

  const rescue = ["cluster", "rescue", member.dataDir];
  assert.equal((await ctl.json<Report>(...rescue, "--yes")).recoveredWrites, 1);
  // A second run has nothing to confirm.
  assert.equal((await ctl.json<Report>(...rescue)).archive.state, "current");
  await member.start();
  assert.deepEqual(await readPairs(client), pairs);
  assert.match(await ctl.out("member", "invitation", "list"), /revoked/);
  await write("orders/3");
  await ctl.out("backup", "verify");
});
