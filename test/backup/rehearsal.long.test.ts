/** `kvorum dev --restore` beside a secure cluster: its sources, its verdicts, its isolation and its cleanup. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import * as fs from "node:fs";
import { createServer } from "node:net";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { gzipSync } from "node:zlib";
import { lowDiskBytes, measureDisk } from "../../packages/proto/src/disk/disk-space.ts";
import { createEncryptor } from "../../packages/server/src/base/age/age.ts";
import { parseLogName } from "../../packages/server/src/store/archive/layout.ts";
import { goTools } from "../harness/go-tools.ts";
import { InitHost } from "../harness/init-host.ts";
import type { Member } from "../harness/member.ts";
import { RehearsalHost, waitForExit } from "../harness/rehearsal-host.ts";
import { minimalEnv, runCommand } from "../harness/run-command.ts";
import { S3Server } from "../harness/s3-server.ts";
import { launcher } from "../harness/server-kind.ts";
import { SmallDisk } from "../harness/small-disk.ts";
import { waitFor } from "../harness/wait-for.ts";
import { TEST_KEY } from "./test-key.ts";

const ETCD_SNAPSHOT = join(
  import.meta.dirname,
  "../../packages/server/src/store/snapshot-file/testdata/etcd-3.7.1.db.gz",
);
const IDENTITY = "--identity=key";
const NOBODY = 65_534;

const production = await InitHost.create();
const productionUrl = `https://127.0.0.1:${production.clientPort}`;
const at = (name: string): string => join(production.dir, name);
const host = new RehearsalHost(production.dir, {
  ETCD_CONFIG_FILE: production.configFile,
  ETCD_AUDIT_LOG: at("stray"),
  ETCD_BACKUP_TO: `file://${at("stray")}`,
  KVORUMCTL_CONTEXTS: production.contextsFile,
});
const list = (name: string): string[] =>
  fs.readdirSync(at(name), { recursive: true, encoding: "utf8" }).toSorted();
const saveCa = (name: string) =>
  production.ctl("cert", "save-ca", name, "--recipients", TEST_KEY.recipient);
const tlsFlags = (ca: string, user: string): string[] => [
  `--cacert=${ca}/ca.pem`,
  `--cert=${user}/root.pem`,
  `--key=${user}/root-key.pem`,
];
let member: Member;

before(async () => {
  fs.writeFileSync(at("key"), TEST_KEY.identity);
  member = production.spawnMember("m1", [...production.initArgs, "--start"]);
  await member.waitForLog("published local member");
  await production.ctl(
    "config",
    "set",
    "backup-to",
    `file://${at("archive")}`,
    "backup-recipients",
    TEST_KEY.recipient,
  );
  await production.ctl("backup", "now");
  for (const value of ["1", "2", "3"]) {
    await production.ctl("put", "a", value);
    await production.ctl("snapshot", "save", "saved/");
    const archived = new RegExp(`Restorable to +revision ${Number(value) + 1}`);
    await waitFor(async () => archived.test(await production.ctl("backup", "status")), "the log");
  }
  await production.ctl("config", "set", "backup-to", "none");
  await saveCa("ca.age");
  await production.ctl("snapshot", "save", "backup.db");
  await production.ctl("put", "a", "production");
});
after(() => member.running && member.stop());

test("files, pipes and directories pass on both engines", async () => {
  const encryptor = await createEncryptor([TEST_KEY.recipient]);
  const packed = await encryptor.encrypt(gzipSync(fs.readFileSync(at("backup.db"))));
  const piped = await host.verify(["-", IDENTITY, "--storage-engine=rocksdb"], packed);
  assert.match(piped.stdout, /^Verified stdin\n {2}restored: 1 key at revision 4 /, piped.stderr);
  const { source, caBackup } = await host.report("saved", IDENTITY, "--ca-backup=ca.age");
  assert.equal(source, join("saved", list("saved").at(-1)!));
  assert.deepEqual(caBackup, { path: "ca.age", matches: true });
});

test("the job may delete a file that is being verified", {
  skip: process.platform !== "linux" && "needs Linux",
}, async () => {
  fs.copyFileSync(at("backup.db"), at("expiring.db"));
  const report = host.report("expiring.db");
  const isRestoring = (name: string): boolean =>
    ["init.tmp/data", "member"].some((path) => fs.existsSync(join(host.tmp, name, "data", path)));
  await waitFor(() => host.directories().some(isRestoring), "the restore", { intervalMs: 1 });
  fs.rmSync(at("expiring.db"));
  assert.equal((await report)["verified"], true);
});

test("an S3 prefix yields its newest snapshot", async (t) => {
  const s3 = await S3Server.start("rclone");
  if (s3.skip !== false) return t.skip(s3.skip);
  const { server } = s3;
  t.after(() => server.kill());
  const [program, ...args] = [...launcher("kvorumctl"), "snapshot", "save", server.url("job/")];
  const env = minimalEnv({ ...server.environment, KVORUMCTL_CONTEXTS: production.contextsFile });
  for (const flags of [[], ["--compress"]]) await runCommand(program, [...args, ...flags], { env });
  const { source } = await new RehearsalHost(production.dir, env).report(server.url("job"));
  assert.match(String(source), /^s3:\/\/backups\/job\/kvorum-.*\.db\.gz$/);
});

test("an archive is only read, and a missing object fails unless the point precedes it", async () => {
  const names = list("archive");
  assert.equal((await host.report("archive", IDENTITY))["revision"], 4);
  assert.equal((await host.report("archive", IDENTITY, "--to=3"))["revision"], 3);
  assert.deepEqual(list("archive"), names);
  await host.refuses(["archive", IDENTITY, "--to=2 days ago"], /before the oldest backup/);
  const logs = names.filter((name) => name.includes("/log/"));
  fs.cpSync(at("archive"), at("damaged"), { recursive: true });
  fs.rmSync(at(`damaged/${logs.at(-2)}`));
  await host.refuses(["damaged", IDENTITY], /missing/);
  // The archiver may have merged objects, so only their names say which revisions precede the missing one.
  const intact = parseLogName(logs.at(-3) ?? "", 0)?.revision ?? 1;
  const { revision, warnings } = await host.report("damaged", IDENTITY, `--to=${intact}`);
  assert.equal(revision, intact);
  assert.match(String(warnings), /missing/);
});

test("bad input fails with one line", async () => {
  const bytes = fs.readFileSync(at("backup.db"));
  fs.writeFileSync(at("short.db"), bytes.subarray(0, -4096 - 32));
  fs.writeFileSync(at("corrupt.db"), bytes.fill(7, 9000, 9001));
  await host.refuses(["-"], /stdin is empty/);
  await host.refuses(["ca.age", IDENTITY], /ca\.age is a CA backup.*--ca-backup/);
  await host.refuses(["key", "--skip-hash-check"], /key is not a snapshot/);
  await host.refuses(["short.db"], /truncated/);
  await host.refuses(["corrupt.db"], /corrupt\.db.*sha256/);
  await host.refuses(["backup.db", "--members=3"], /omit --members/);
  await host.refuses(["backup.db", `--data-dir=${production.dataDir}`], /omit --data-dir/);
  await host.refuses(["backup.db", `--port=${production.clientPort}`], /omit --port/);
  await host.refuses(["backup.db", "--to=2"], /omit --to/);
  await host.refuses(["backup.db", "--ca-backup="], /is empty/);
  await host.refuses([ETCD_SNAPSHOT, IDENTITY, "--ca-backup=ca.age"], /no record of its CA/);
  const { stdout } = await host.verify(["absent.db", "-w", "json"]);
  assert.match(stdout, /^\{"verified":false,"error":".*does not exist/);
});

for (const name of ["kvorumctl", "etcdctl"] as const) {
  test(`the banner leads ${name} away from production, also after the rehearsal`, async (t) => {
    const tools = name === "etcdctl" ? await goTools(name) : undefined;
    if (tools !== undefined && tools.skip !== false) return t.skip(tools.skip);
    const get = [...(tools ? [tools.path.etcdctl] : launcher("kvorumctl")), "get", "a"];
    const env = {
      KVORUMCTL_CONTEXT: "kvorum",
      KVORUMCTL_ENDPOINTS: productionUrl,
      ETCDCTL_ENDPOINTS: productionUrl,
      ETCDCTL_USER: "app",
      ETCDCTL_PASSWORD: "secret",
    };
    const copy = await host.serve(t, "backup.db");
    const { stdout, stderr } = await copy.shell(get, env);
    assert.deepEqual([stdout, stderr], ["a\n3\n", ""]);
    copy.child.kill();
    await waitForExit(copy.child);
    assert.match((await copy.shell(get, env)).stderr, /kvorum-rehearsal-.*no such file/);
  });
}

test("the copy and production share no credentials, members, archive or snapshots", async (t) => {
  const copy = await host.serve(t, "backup.db", IDENTITY, "--ca-backup=ca.age");
  const [own, original] = [join(host.tmp, host.directories()[0]!), at("home/kvorum")];
  for (const [url, ca, user] of [
    [productionUrl, original, own],
    [copy.endpoint, own, original],
  ] as const) {
    const get = ["get", "a", `--endpoints=${url}`, "--command-timeout=2s"];
    assert.notEqual((await production.run("kvorumctl", [...get, ...tlsFlags(ca, user)])).code, 0);
    assert.equal((await production.run("kvorumctl", [...get, ...tlsFlags(ca, ca)])).code, 0);
  }
  for (const args of [
    ["config", "set", "backup-to", `file://${at("stray")}`],
    ["member", "add", "m2", "--learner", `--peer-urls=${productionUrl}`],
    ["member", "invite"],
    ["snapshot", "save", "backup.db"],
  ]) {
    const { code, stderr } = await copy.ctl(...args);
    assert.ok(code !== 0 && stderr.includes("a rehearsal"), `${args.join(" ")}: ${stderr}`);
  }
  assert.ok(!fs.existsSync(at("stray")));
  const saved = list("saved");
  await copy.ctl("snapshot", "save", "saved/", "--keep=1");
  assert.equal(list("saved").length, saved.length + 1);
  assert.equal((await host.report("saved"))["source"], join("saved", saved.at(-1)!));
  const added = list("saved").find((name) => !saved.includes(name));
  assert.match((await host.verify([`saved/${added}`])).stderr, /^Error: .* from a rehearsal/);
});

test("a live restore into the copy saves a marked file, which undoes it", async (t) => {
  const copy = await host.serve(t, "backup.db");
  await copy.ctl("put", "rehearsed", "1");
  for (const [file, previous, expected] of [
    ["backup.db", "undo.db", ""],
    ["undo.db", "redo.db", "rehearsed\n1\n"],
  ] as const) {
    const flags = ["--live", "--yes", `--save-previous=${previous}`];
    const { code, stderr } = await copy.ctl("snapshot", "restore", file, ...flags);
    assert.equal(code, 0, stderr);
    assert.equal((await copy.ctl("get", "rehearsed")).stdout, expected);
    assert.match((await copy.ctl("snapshot", "status", previous)).stderr, /from a rehearsal/);
  }
  assert.notEqual((await copy.ctl("snapshot", "save", "job.db", "--require-quorum")).code, 0);
});

test("another user reads nothing, even without auth", {
  skip: process.geteuid?.() !== 0 && "needs root",
}, async (t) => {
  fs.chmodSync(host.tmp, 0o755);
  const copy = await host.serve(t, "backup.db");
  assert.equal((await copy.ctl("auth", "disable")).code, 0);
  const directory = join(host.tmp, host.directories()[0]!);
  const run = (uid: number, program: string, ...args: string[]) =>
    spawnSync(program, args, { uid, gid: uid, env: minimalEnv(), encoding: "utf8" });
  assert.equal(run(NOBODY, "ls", host.tmp).status, 0);
  assert.match(run(NOBODY, "ls", directory).stderr, /Permission denied/);
  const range = ["-sfk", "-d", '{"key":"YQ=="}', `${copy.endpoint}/v3/kv/range`];
  const root = ["--cert", `${directory}/root.pem`, "--key", `${directory}/root-key.pem`];
  assert.match(run(0, "curl", ...range, ...root).stdout, /"kvs"/);
  for (const args of [
    range,
    range.map((arg) => arg.replace("https", "http")),
    [...range, ...root],
  ]) {
    assert.equal(run(NOBODY, "curl", ...args).stdout, "");
  }
});

test("restored leases and revisions stay, while new leases expire", async (t) => {
  const source = await host.serve(t, "backup.db");
  await source.ctl(
    "config",
    "set",
    "auto-compaction-mode",
    "periodic",
    "auto-compaction-retention",
    "1s",
  );
  await waitFor(async () => {
    await source.ctl("put", "leased", "kept", "--ttl=3s");
    await source.ctl("snapshot", "save", "leased.db");
    return (await source.ctl("get", "leased")).stdout !== "";
  }, "a snapshot with a leased key");
  const copy = await host.serve(t, "leased.db");
  assert.equal((await copy.ctl("put", "new", "1", "--ttl=6s")).code, 0);
  await waitFor(async () => (await copy.ctl("get", "new")).stdout === "", "the new lease's expiry");
  assert.equal((await copy.ctl("get", "leased")).stdout, "leased\nkept\n");
  assert.equal((await copy.ctl("get", "a", "--rev=2")).stdout, "a\n1\n");
  assert.match((await copy.ctl("config", "list")).stdout, /auto-compaction-retention.*1s/);
});

test("a signal or a closed output deletes the data, also during the restore", async (t) => {
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP", undefined] as const) {
    const child = host.spawn(t, "-", "--verify");
    child.stdin?.write(randomBytes(4096));
    const spool = (name: string): string => join(host.tmp, name, "data/init.tmp/snapshot.db");
    await waitFor(() => host.directories().map(spool).some(fs.existsSync), "the partial copy");
    if (signal === undefined) child.stdout?.destroy();
    else child.kill(signal);
    assert.deepEqual([await waitForExit(child), host.directories()], [signal ?? 1, []]);
  }
});

test("a later run removes what a killed one left, and spares a running one", async (t) => {
  const running = await host.serve(t, "backup.db");
  const kept = host.directories();
  const { child } = await host.serve(t, "backup.db");
  child.kill("SIGKILL");
  await waitForExit(child);
  assert.equal(host.directories().length, 2);
  await host.report("backup.db");
  assert.deepEqual(host.directories(), kept);
  assert.equal((await running.ctl("put", "b", "1")).code, 0);
});

test("a rehearsal leaves a local member the space that it needs", async (t) => {
  const disk = SmallDisk.create(256);
  if (typeof disk === "string") return t.skip(disk);
  const local = await InitHost.create();
  const args = [...local.initArgs, `--data-dir=${disk.dir}/data`, "--start"];
  const neighbor = local.spawnMember("m1", args);
  t.after(() => neighbor.stop());
  await neighbor.waitForLog("published local member");
  const need = 2 * lowDiskBytes(await measureDisk(disk.dir));
  fs.writeFileSync(at("large.gz"), gzipSync(Buffer.alloc(256 << 20)));
  const shared = new RehearsalHost(production.dir, { TMPDIR: disk.dir });
  await shared.refuses(["large.gz"], new RegExp(`needs ${need >> 20} MiB free.*set TMPDIR`));
  const { child } = await shared.serve(t, "backup.db");
  const { freeBytes } = await measureDisk(disk.dir);
  fs.writeFileSync(join(disk.dir, "other"), Buffer.alloc(freeBytes - need * 0.75));
  assert.deepEqual([await waitForExit(child), shared.directories()], [1, []]);
});

test("restored rate limits do not fail a verification", async () => {
  await production.ctl("put", "large", "x".repeat(100_000));
  await production.ctl("user", "add", "job:secret");
  await production.ctl("user", "grant-role", "job", "root");
  await production.ctl("limit", "set", "user", "root", "--requests=1", "--bytes=1kB");
  await production.ctl("snapshot", "save", "limited.db", "--user=job:secret");
  await production.ctl("limit", "unset", "user", "root");
  assert.equal((await host.report("limited.db"))["keys"], 2);
});

test("a CA backup from before a rotation fails", async () => {
  const { stdout, stderr } = await production.run("kvorumctl", ["cert", "rotate-ca"]);
  const advice = /kvorumctl (cert save-ca.*)"/.exec(stdout + stderr)![1]!;
  await production.ctl(...advice.replace("PUBLIC_KEY", TEST_KEY.recipient).split(" "));
  await waitFor(async () => {
    await production.ctl("snapshot", "save", "rotated.db");
    return fs.readFileSync(at("rotated.db")).includes("overlapping");
  }, "a snapshot with the rotation");
  const args = ["rotated.db", IDENTITY, "--ca-backup=ca.age"];
  await host.refuses(args, /ca\.age was saved before the cluster moved/);
  const { caBackup } = await host.report(...args, "--allow-other-ca");
  assert.deepEqual(caBackup, { path: "ca.age", matches: false });
});

test("nothing connects to the addresses of the backup's members", async (t) => {
  const urls = (await production.ctl("member", "list")).match(/https:\/\/[\d.:]+/g)!;
  await member.stop();
  const contacted: string[] = [];
  for (const url of urls) {
    const server = createServer((socket) => {
      contacted.push(url);
      socket.destroy();
    }).listen(Number(new URL(url).port), "127.0.0.1");
    t.after(() => server.close());
  }
  const copy = await host.serve(t, "saved");
  const status = await copy.ctl("status");
  assert.equal(status.code, 0, status.stdout);
  assert.doesNotMatch(status.stdout, /backup-to/);
  await copy.ctl("doctor");
  await host.report("archive", IDENTITY);
  assert.deepEqual([urls.length, contacted], [2, []]);
});
