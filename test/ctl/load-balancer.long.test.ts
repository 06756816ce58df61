/** kvorumctl against members that all advertise one client URL, so that it reaches only the first of them. */
import assert from "node:assert/strict";
import { readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { after, test } from "node:test";
import { pathToFileURL } from "node:url";
import { makeTempDir } from "../harness/cleanup.ts";
import { Cluster } from "../harness/cluster.ts";
import { kvorumctl } from "../harness/ctl.ts";
import { waitFor } from "../harness/wait-for.ts";

const flags = { "backup-to": pathToFileURL(makeTempDir("archive")).href };
const cluster = await Cluster.create({ size: 3, flags });
after(() => cluster.dispose());
const sharedUrl = cluster.member(0).flags["advertise-client-urls"]!;
for (const member of cluster.members) member.flags["advertise-client-urls"] = sharedUrl;
await cluster.startAll();
const ctl = kvorumctl(sharedUrl);

test("healthy members are confirmed through the one that responds", async () => {
  assert.match(await ctl.out("member", "wait", "m2", "--timeout=25s"), /is a running voter/);
  await waitFor(() => ctl.out("backup", "status"), "backup status to pass");
  assert.match(await ctl.out("status"), /No problems found.*\nNot checked on m1, m2 /);
});

test("a fault of a hidden member is reported", async () => {
  const wal = join(cluster.member(2).dataDir, "member/wal");
  const segment = readdirSync(wal).find((name) => name.endsWith(".wal"))!;
  rmSync(join(wal, segment));
  await waitFor(async () => {
    const { code, stdout } = await ctl.run(["status"]);
    assert.match(stdout, /^m2: .*\.wal/ms);
    return code === 7;
  }, "status to report the deleted file");
  assert.equal((await ctl.run(["member", "wait", "m2", "--timeout=3s"])).code, 1);
});
