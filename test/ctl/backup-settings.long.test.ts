/** Continuous backup that is configured with `config set`, on three members. The tests build on one another. */
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, test } from "node:test";
import { pathToFileURL } from "node:url";
import { startCluster } from "../client/connect.ts";
import { makeTempDir } from "../harness/cleanup.ts";
import { kvorumctl } from "../harness/ctl.ts";
import { waitFor } from "../harness/wait-for.ts";

const directory = makeTempDir("backup-settings");
const location = (name: string): string => pathToFileURL(join(directory, name)).href;
const ARCHIVE = location("production-archive");
const cluster = await startCluster({ after }, { size: 3 });
const ctl = kvorumctl(cluster.endpoints);

async function waitForStatus(code: number, expected: RegExp): Promise<void> {
  await waitFor(async () => {
    const result = await ctl.run(["backup", "status"]);
    assert.match(result.stdout.replaceAll(/\n +/g, " "), expected);
    return result.code === code;
  }, `backup status to exit with ${code}`);
}

test("config set refuses a location that cannot be written, and starts the backup with one that can", async () => {
  writeFileSync(join(directory, "file"), "");
  const refused = await ctl.run(["config", "set", "backup-to", location("file/archive")]);
  assert.match(refused.stderr, /^Error: the settings are unchanged, .*\n$/);
  await waitForStatus(7, /not enabled/);
  await ctl.out("config", "set", "backup-to", ARCHIVE, "backup-retention", "2d");
  await waitForStatus(0, /All is well/);
  assert.match(await ctl.out("config", "list"), /^backup-retention +48h +cluster, not 168h/m);
});

test("a member that is down is unknown, and one with other flags is named", async () => {
  const member = cluster.member(2);
  await member.stop();
  await waitForStatus(7, /m2: whether it could continue the backup is unknown/);
  member.flags["backup-retention-count"] = "3";
  await member.start();
  await waitForStatus(
    7,
    /--backup-retention-count differs between members: 0 \(m0, m1\), 3 \(m2\)/,
  );
  await ctl.out("config", "set", "backup-retention-count", "0");
  await waitForStatus(0, /All is well/);
});
