/** Follows the commands that waiting members and the rescue print. Each test ends healthy, with its data. */
import assert from "node:assert/strict";
import { cpSync, readdirSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { pathToFileURL } from "node:url";
import { Ctl } from "../harness/ctl.ts";
import type { Member } from "../harness/member.ts";
import { launcher } from "../harness/server-kind.ts";
import { killAll, startAll } from "./auto-join-cluster.ts";
import {
  assertHealthy,
  follow,
  getValue,
  loseDisks,
  startCluster,
  WAIT,
} from "./auto-join-steps.ts";

/** Has no certificate. */
const offline = new Ctl("kvorumctl", launcher("kvorumctl"), "127.0.0.1:1");

function attachVolume(member: Member): void {
  member.wipe();
  renameSync(`${member.dataDir}-volume`, member.dataDir);
}

async function stopAll(members: readonly Member[]): Promise<void> {
  await Promise.all(members.map((member) => member.stop()));
}

test("a volume that returns to an empty cluster is kept, and the original cluster resumes", async (t) => {
  const { cluster, members } = await startCluster(t, ["a", "b", "c"]);
  const [a, b, c] = members;
  await getValue(cluster, c);
  await stopAll(members);
  for (const { dataDir } of members) renameSync(dataDir, `${dataDir}-volume`);
  await startAll(members);
  await c.kill();
  attachVolume(c);
  c.spawn();
  await c.waitForLog("stop the others and start them on their original volumes");
  assert.match(
    c.logTail(),
    /\(1 key, revision 2, last write .*\(0 keys, revision 1.* runs on a, b/,
  );
  await stopAll([a, b]);
  for (const member of [a, b]) attachVolume(member);
  await startAll([a, b]);
  await assertHealthy(cluster, members);
});

test("a removed member keeps writes that the cluster lacks, and setting its data aside loses none", async (t) => {
  const { cluster, members } = await startCluster(
    t,
    ["a", "b", "c"],
    ({ name, flags, dataDir }) => {
      if (name === "c") flags["wal-dir"] = `${dataDir} wal`;
    },
  );
  const [a, b, c] = members;
  await stopAll([a, b]);
  for (const { dataDir } of [a, b]) cpSync(dataDir, `${dataDir}-volume`, { recursive: true });
  await startAll([a, b]);
  const { header } = await cluster.client([c]).kv.put({ key: "only-on-c", value: "" });
  await stopAll(members);
  for (const member of [a, b]) attachVolume(member);
  await startAll([a, b]);
  const ctl = cluster.ctl([a]);
  await ctl.out("put", "other", "history");
  await ctl.out("member", "remove", header!.memberId.toString(16));
  c.spawn();
  await follow(c, "may lack some of its writes");
  c.spawn();
  await assertHealthy(cluster, members);
  const kept = readdirSync(c.dataDir).find((name) => name.startsWith("kept-"))!;
  const [before, after] = [join(cluster.directory, "old.db"), join(cluster.directory, "new.db")];
  await offline.out("snapshot", "save", before, "--data-dir", join(c.dataDir, kept));
  await ctl.out("snapshot", "save", after);
  assert.match((await offline.run(["diff", after, before])).stdout, /only-on-c/);
});

test("a rescue under mTLS succeeds beside a waiting member, and a fenced member rejoins", async (t) => {
  const { cluster, members } = await startCluster(t, ["a", "b", "c"]);
  const [a, b, c] = members;
  await getValue(cluster, a);
  await killAll([a]);
  await loseDisks([b]);
  b.spawn();
  await b.waitForLog("waiting for a leader");
  const rescue = ["cluster", "rescue", a.dataDir];
  assert.match(
    (await offline.run([...rescue, "--yes"])).stderr,
    /still running \(c at [^,]*\): stop them/,
  );
  await c.kill();

  // A directory of release 0.4.0 does not name its certificate.
  const copy = `${a.dataDir}-copy`;
  cpSync(a.dataDir, copy, { recursive: true });
  rmSync(join(copy, "member/AUTO-JOIN"));
  const dryRun = ["cluster", "rescue", copy, "--dry-run"];
  assert.match((await offline.run(dryRun)).stderr, /peer certificate with --cert and --key/);
  const env = { ETCDCTL_CERT: a.flags["peer-cert-file"]!, ETCDCTL_KEY: a.flags["peer-key-file"]! };
  await offline.out(...dryRun, "--cert", env.ETCDCTL_CERT, "--key", env.ETCDCTL_KEY);
  assert.equal((await offline.run(dryRun, { env })).code, 0);

  const steps = await offline.out(...rescue, c.dataDir, "--yes");
  assert.match(steps, /Empty members with --auto-join then join it/);
  const [rescued, fenced] = steps.includes("Start a with") ? [a, c] : [c, a];
  rescued.spawn();
  fenced.spawn();
  await fenced.exited(WAIT.timeoutMs);
  assert.match(fenced.logTail(), /move its data directory and any --wal-dir aside/);
  renameSync(fenced.dataDir, `${fenced.dataDir}-aside`);
  fenced.spawn();
  await assertHealthy(cluster, members);
});

test("an initial restore says how to resume the backups that it ends", async (t) => {
  const { cluster, members } = await startCluster(t, ["a"]);
  const [a] = members;
  const ctl = cluster.ctl();
  const archive = pathToFileURL(join(cluster.directory, "archive")).href;
  await ctl.out("config", "set", "backup-to", archive);
  await ctl.out("backup", "now");
  await loseDisks([a]);
  a.flags["initial-restore-from"] = archive;
  await startAll([a]);
  await follow(a, "the cluster makes no backups", ctl);
  await ctl.out("backup", "now");
  await assertHealthy(cluster, members);
});
