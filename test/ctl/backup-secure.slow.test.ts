/** Restores from an encrypted archive into three members with mTLS and auth. */
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, test } from "node:test";
import { pathToFileURL } from "node:url";
import { bytes, text } from "../client/connect.ts";
import { makeTempDir } from "../harness/cleanup.ts";
import { kvorumctl } from "../harness/ctl.ts";
import { waitFor } from "../harness/wait-for.ts";
import { deploy } from "../soak/deployment.ts";

/** A key pair from age-keygen that protects nothing but this test's data. */
const RECIPIENT = "age1p27kl5l5228segl8ddagf8exe4lezw9he4re7cymklepqtqlzfxq20ahp4";
const IDENTITY = "AGE-SECRET-KEY-1FD06EFYVGPN3TW96U73MMCD0TXZU4ZEPNU2DUARDK3HLRR4K2TAQC6PDYJ";

const directory = makeTempDir("backup");
const archive = join(directory, "archive");
const identityFile = join(directory, "key.txt");
// Windows PowerShell redirects the output of age-keygen as UTF-16.
writeFileSync(identityFile, `\ufeff${IDENTITY}`, "utf16le");
const { cluster, ctl, root, app, endpoints, caFile, appFiles } = await deploy(
  { "backup-to": pathToFileURL(archive).href, "backup-recipients": RECIPIENT },
  { appPrefix: "/app/" },
);
after(async () => {
  for (const client of [root, app]) client.close();
  await cluster.dispose();
});

const put = async (value: string): Promise<number> =>
  (await app.kv.put({ key: bytes("/app/a"), value: bytes(value) })).header!.revision;
const get = async (): Promise<string> =>
  text((await app.kv.range({ key: bytes("/app/a") })).kvs[0]?.value);

const revision = await put("old");
await waitFor(
  async () => ((await root.backup.status()).status?.progress?.restorableRevision ?? 0) >= revision,
  "the write to be archived",
);
const RESTORE = ["backup", "restore", "--live", `--to=${revision}`, "--yes"];

test("a user without the root role can write back its prefix, but cannot replace everything", async () => {
  await put("new");
  const tls = [`--cacert=${caFile}`, `--cert=${appFiles.certFile}`, `--key=${appFiles.keyFile}`];
  const asApp = (...args: string[]) =>
    kvorumctl(endpoints.join()).run([...tls, ...RESTORE, "--from", archive, ...args], {
      env: { KVORUMCTL_IDENTITY: identityFile },
    });
  assert.match((await asApp("--no-save-previous")).stderr, /--live requires the root role/);
  assert.equal(await get(), "new");
  const { code, stderr } = await asApp("--prefix=/app/");
  assert.equal(code, 0, stderr);
  assert.equal(await get(), "old");
});

test("a dry run without the key says what it could not check", async () => {
  const args = [...RESTORE, "--dry-run", "--no-save-previous"];
  const { code, stdout, stderr } = await ctl.run(args);
  assert.equal(code, 0, stderr);
  assert.match(stdout, /^Would replace .*Not checked without --identity/s);
  assert.match(stderr, /the restore itself needs --identity/);
  const removed = async (...more: string[]): Promise<unknown> =>
    (await ctl.json<{ usersRemoved: unknown }>(...args, ...more)).usersRemoved;
  assert.deepEqual([await removed(), await removed("--identity", identityFile)], [null, []]);
  const prefix = await ctl.run([...RESTORE, "--dry-run", "--prefix=/app/"]);
  assert.match(prefix.stderr, /Error: .*encrypted.*--identity/);
});

test("a live restore needs the key, and works while a member is down", async () => {
  await put("new");
  await ctl.out("user", "add", "later", "--no-password");
  const args = [...RESTORE, "--save-previous", join(directory, "previous.db")];
  assert.match((await ctl.run(args)).stderr, /encrypted.*--identity/);
  assert.equal(await get(), "new");
  await cluster.member(0).kill();
  const { code, stderr } = await ctl.run([...args, "--identity", "-"], {
    input: IDENTITY,
    timeoutMs: 60_000,
  });
  assert.equal(code, 0, stderr);
  assert.equal(await get(), "old");
  assert.equal(await ctl.out("user", "list"), "app\nroot\n");
});
