/** Breaks continuous backup, and follows the advice until the archive restores the data again. */
import assert from "node:assert/strict";
import { existsSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, test } from "node:test";
import { startCluster } from "../../client/connect.ts";
import { makeTempDir } from "../../harness/cleanup.ts";
import { kvorumctl } from "../../harness/ctl.ts";
import { waitFor } from "../../harness/wait-for.ts";
import { findCommand, unwrap, WAIT, waitForFinding, waitUntilCleared } from "./operator.ts";

const dir = makeTempDir("archive");
const archive = join(dir, "archive");
const flags = { "backup-to": `file://${archive}` };
const cluster = await startCluster({ after }, { size: 1, kind: "kvorum", flags });
const ctl = kvorumctl(cluster.endpoints);
await waitUntilCleared(ctl, "archive");

async function paste(advice: string, start: string, expectedCode = 0): Promise<string> {
  const [, ...args] = await findCommand(advice, `kvorumctl ${start}`);
  const { code, stdout, stderr } = await ctl.run(args, WAIT);
  assert.equal(code, expectedCode, stdout + stderr);
  return stdout + stderr;
}

async function waitUntilGone(finding: RegExp): Promise<void> {
  const isGone = async (): Promise<boolean> => {
    const { stdout } = await ctl.run(["status"], WAIT);
    return /^Backup to .* lag none/m.test(stdout) && !finding.test(unwrap(stdout));
  };
  await waitFor(isGone, `the end of ${finding}`, WAIT);
}

async function assertRestorable(name: string): Promise<void> {
  const file = join(dir, name);
  await ctl.out("backup", "restore", `--from=${archive}`, `--output=${file}`);
  await ctl.out("snapshot", "save", `${file}.live`);
  await kvorumctl("").out("diff", file, `${file}.live`);
}

test("archiving resumes once the location is writable again", async () => {
  renameSync(archive, `${archive}.away`);
  writeFileSync(archive, "");
  await ctl.out("put", "during", "the outage");
  await waitForFinding(ctl, /continuous backup is failing.* resumes by itself/);
  rmSync(archive);
  renameSync(`${archive}.away`, archive);
  await waitUntilGone(/continuous backup/);
  await waitUntilCleared(ctl, "archive");
  await assertRestorable("resumed.db");
});

for (const suffix of ["db", "json"]) {
  test(`a corrupt snapshot .${suffix} ends with a new chain`, async () => {
    await ctl.out("put", "before", "the damage");
    // Retention now spares the chain that is about to be damaged.
    await ctl.out("backup", "verify");
    const names = readdirSync(archive, { recursive: true, encoding: "utf8" });
    const path = join(
      archive,
      names.find((name) => name.includes("/snapshots/") && name.endsWith(suffix))!,
    );
    writeFileSync(path, readFileSync(path).fill(7, 100, 110));
    assert.notEqual((await ctl.run(["backup", "verify"], WAIT)).code, 0);
    const advice = await waitForFinding(ctl, /the last verification of the backup failed/);
    assert.match(await paste(advice, "backup verify", 1), new RegExp(`${suffix} is corrupt`));
    await paste(advice, "backup now");
    await waitForFinding(
      ctl,
      /verify again .* "backup verify --latest" and then "backup prune --retention-count"/,
    );
    await ctl.out("backup", "verify", "--latest");
    assert.match((await ctl.run(["backup", "list"], WAIT)).stdout, /is corrupt/);
    // Retention keeps all that precedes the last snapshot that the archiver has read back.
    const prune = async (): Promise<boolean> => {
      await ctl.out("backup", "prune", "--retention-count=1", "--yes");
      return !existsSync(path);
    };
    await waitFor(prune, "the removal of the corrupt snapshot", WAIT);
    await paste(advice, "backup verify");
    // The gap is still reported for a day.
    await waitUntilGone(/the last verification|the archive is damaged/);
    await assertRestorable(`repaired-${suffix}.db`);
  });
}
