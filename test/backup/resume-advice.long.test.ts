/** Pastes the advice to resume a continuous backup, and checks the resulting settings and the stored bytes. */
import assert from "node:assert/strict";
import { existsSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test, type TestContext } from "node:test";
import { pathToFileURL } from "node:url";
import { adviseResume, formatResumeCommand, shellQuote } from "@kvorum/proto/text";
import { startCluster } from "../client/connect.ts";
import { makeTempDir } from "../harness/cleanup.ts";
import { kvorumctl } from "../harness/ctl.ts";
import { findCommand, follow, paste } from "../harness/paste.ts";
import { waitFor } from "../harness/wait-for.ts";
import { findFilesWith } from "./stored-bytes.ts";
import { TEST_KEY } from "./test-key.ts";

const SECRET = "a value that must be encrypted";
const LIMITS = {
  "backup-retention": "2160h",
  "backup-retention-count": "40",
  "backup-snapshot-interval": "6h",
  "backup-upload-interval": "200ms",
};

/** Returns a member with an encrypted backup, and the steps that the tests share. */
async function startOriginal(t: TestContext, source: "flags" | "config set", size = 1) {
  const directory = makeTempDir("resume");
  const [archive, identity] = [join(directory, "it's an archive"), join(directory, "key")];
  writeFileSync(identity, TEST_KEY.identity);
  const url = pathToFileURL(archive).href;
  const location = { "backup-to": url, "backup-recipients": TEST_KEY.recipient };
  const settings = { ...location, ...LIMITS };
  const cluster = await startCluster(t, { size, flags: source === "flags" ? settings : {} });
  const member = cluster.member(0);
  const ctl = kvorumctl(member.endpoint);
  const set = (values: object) => ctl.out("config", "set", ...Object.entries(values).flat());
  if (source === "config set") await set(location);
  await ctl.out("backup", "now");
  // Only the log after the snapshot has these.
  if (source === "config set") await set(LIMITS);
  await ctl.out("put", "a", SECRET);
  await waitFor(
    async () => /to +revision 2\b/.test(await ctl.out("backup", "status")),
    "the upload",
  );
  const stopAndDropFlags = async (): Promise<void> => {
    await member.stop();
    for (const name of Object.keys(settings)) Reflect.deleteProperty(member.flags, name);
  };
  const restore = async (...command: string[]): Promise<string> => {
    await stopAndDropFlags();
    member.wipe();
    const names = ["name", "data-dir", "initial-cluster", "initial-advertise-peer-urls"];
    const flags = names.map((name) => `--${name}=${member.flags[name]}`);
    // `snapshot restore` prints its next steps only on a terminal that has a size.
    const line = `stty cols 100 rows 40; kvorumctl ${[...command, ...flags].map(shellQuote).join(" ")}`;
    const { code, stdout, stderr } = await paste(line, { pty: true });
    assert.equal(code, 0, stdout + stderr);
    await member.start();
    return stdout.replaceAll("\r", "").replaceAll("RESTORED_MEMBER_URL", member.endpoint);
  };
  const resume = async (advice: string): Promise<void> => {
    await follow(advice, "config set backup-to");
    const rows = (await ctl.out("config", "list")).split("\n").map((line) => line.split(/ +/, 2));
    assert.deepEqual(Object.fromEntries(rows.filter(([name]) => name! in settings)), settings);
    await ctl.out("put", "b", SECRET);
    await ctl.out("backup", "now");
    assert.deepEqual(findFilesWith(archive, SECRET), []);
  };
  const fromArchive = ["backup", "restore", "--from", url, "--identity", identity];
  return { directory, archive, url, member, ctl, fromArchive, stopAndDropFlags, restore, resume };
}

for (const source of ["flags", "config set"] as const) {
  test(`backup restore resumes the settings from ${source}`, async (t) => {
    const { archive, ctl, fromArchive, restore, resume } = await startOriginal(t, source);
    const output = await restore(...fromArchive);
    assert.match(output, /only if this cluster replaces the old one/);
    assert.match((await ctl.run(["backup", "status"])).stdout, /not enabled/);
    // An empty location does not refuse plaintext, so only the advice keeps the encryption.
    rmSync(archive, { recursive: true });
    await resume(output);
  });
}

test("after a restore of a snapshot file, nothing is archived, and all commands give the same advice", async (t) => {
  const { directory, archive, member, ctl, restore, resume } = await startOriginal(t, "flags");
  const file = join(directory, "saved.db");
  await ctl.out("snapshot", "save", file);
  const output = await restore("snapshot", "restore", file);
  renameSync(archive, `${archive}.old`);
  const commands = new Set([findCommand(output, "config set backup-to")]);
  for (const args of [["status"], ["doctor"], ["backup", "status"], ["backup", "now"]]) {
    const { stdout, stderr } = await ctl.run(args);
    commands.add(findCommand(stdout + stderr, "config set backup-to"));
  }
  assert.equal(commands.size, 1, [...commands].join("\n"));
  assert.ok(!existsSync(archive), member.logTail());
  await resume([...commands].join());
});

test("a restore to an early point resumes the latest settings", async (t) => {
  const { ctl, fromArchive, restore } = await startOriginal(t, "config set");
  await ctl.out("put", "a", "later");
  await ctl.out("config", "set", "backup-retention", "365d");
  await waitFor(
    async () => (await ctl.out("backup", "status", "-w", "json")).includes("8760h"),
    "the change",
  );
  await ctl.out("backup", "now");
  assert.match(await restore(...fromArchive, "--to", "2"), / backup-retention 8760h /);
  assert.match(await ctl.out("status"), / backup-retention 8760h /);
});

test("a member without backup flags is given all of the archiver's settings", async (t) => {
  const { member, ctl, stopAndDropFlags, resume } = await startOriginal(t, "flags", 3);
  await stopAndDropFlags();
  await member.start();
  const advice = await waitFor(async () => {
    const { stdout } = await ctl.run(["backup", "status"]);
    return stdout.includes("use one location") ? stdout : undefined;
  }, "the finding");
  await resume(advice);
});

test("the placeholder for unknown recipients is refused", async (t) => {
  const { endpoints, dir } = await startCluster(t, { size: 1 });
  const archive = join(dir, "archive");
  const advice = adviseResume({ "backup-to": pathToFileURL(archive).href });
  const { stderr } = await paste(formatResumeCommand(advice, `kvorumctl --endpoints ${endpoints}`));
  assert.match(stderr, /not an age public key/);
  assert.ok(!existsSync(archive));
});
