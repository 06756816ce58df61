/** Members from before a restore that return, with each kind of restore and of certificates. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { cpSync, readdirSync, renameSync, writeFileSync } from "node:fs";
import { type AddressInfo, connect, createServer } from "node:net";
import { join } from "node:path";
import { test } from "node:test";
import { makeTempDir } from "../harness/cleanup.ts";
import { goTools } from "../harness/go-tools.ts";
import { startLinkRelay } from "../harness/link-relay.ts";
import { minimalEnv, runCommand } from "../harness/run-command.ts";
import { launcher, serverCommand } from "../harness/server-kind.ts";
import { waitFor } from "../harness/wait-for.ts";
import { type Finding, SAME_CA, Site } from "./old-members-site.ts";

const [PROD, NEW] = ["--context=prod", "--context=new"];
const RESTORE = "--restore=b.db";

async function startProduction(site: Site): Promise<void> {
  await site.init("prod", 0);
  await site.invite(PROD, "old1", 1);
  await site.out("snapshot", "save", "b.db", PROD);
}

async function saveWrites(site: Site, { next }: Finding, name: string): Promise<void> {
  const line = /^save the writes.*:\n(.*)$/m.exec(next.join("\n"))![1]!;
  const [program, ...args] = line.replace("DATA_DIR", name).split(" ");
  if (program === "kvorumctl") await site.out(...args);
  else assert.equal((await runCommand(program!, args, { cwd: site.dir })).code, 0);
}

test("same CA: the old side keeps serving until the operator follows the advice", async (t) => {
  const site = await Site.create(t, "https");
  await startProduction(site);
  await site.invite(PROD, "later", 2);
  await site.out("get", "a", PROD);
  await site.kill("prod");
  const { stdout, stderr } = await site.init("new", 0, [RESTORE, ...SAME_CA]);
  assert.match(stdout, /still running[^]* old1 \(\w+\) at https:[^]*kvorum dev --restore/);
  assert.match(stderr, /old1 on 127\.0\.0\.1/);
  await site.kill("new");
  site.respawn("new");
  const finding = await site.waitForFinding(NEW, /later at https:.*, old1 at https:/);
  assert.ok(await site.find(NEW, "doctor"));

  const files = [
    "cacert=home/prod/ca.pem",
    "cert=home/prod/root.pem",
    "key=home/prod/root-key.pem",
  ];
  await site.out("context", "add", "old", site.endpoints(1), ...files.map((flag) => `--${flag}`));
  await site.out("put", "stray", "1", "--context=old");
  const { next } = await site.waitForFinding("--context=old", /two clusters are running/);
  assert.doesNotMatch(next.join(), /systemctl/);
  for (const name of ["old1", "later"]) await site.members.get(name)!.stop();
  await saveWrites(site, finding, "old1");
  renameSync(join(site.dir, "old1"), join(site.dir, "kept"));
  await site.waitForHealth(NEW);
  assert.match((await site.run("kvorumctl", ["diff", "b.db", "old.db"])).stdout, /stray/);
});

test("a new invitation starts no old member, and the advice lets its host join", async (t) => {
  const site = await Site.create(t, "https");
  await startProduction(site);
  await site.kill("prod", "old1");
  await site.init("new", 0, [RESTORE, ...SAME_CA]);
  const { token } = await site.json<{ token: string }>("member", "invite", "--name=old1", NEW);
  const [program, ...args] = [...launcher("kvorum"), "--config-file=old.yml"];
  // A member that --initial-cluster created has no saved settings.
  cpSync(join(site.dir, "old1/member"), join(site.dir, "static/member"), { recursive: true });
  for (const name of ["old1", "prod", "static"]) {
    writeFileSync(join(site.dir, "old.yml"), `data-dir: ${name}`);
    for (const { code, stderr } of [
      await site.run("kvorum", ["--config-file=old.yml", `--join=${token}`]),
      await runCommand(program, args, { cwd: site.dir, env: minimalEnv({ ETCD_JOIN: token }) }),
    ]) {
      assert.equal(code, 1, stderr);
      assert.match(stderr, /another cluster, for example from before a restore/);
      assert.match(stderr, /move the directory aside/);
    }
  }
  renameSync(join(site.dir, "old1"), join(site.dir, "kept"));
  site.spawn("old1", 1, [`--join=${token}`]);
  await site.out("member", "wait", "old1", NEW);
});

test("a learned address is reported only if an old member responds there", async (t) => {
  const site = await Site.create(t, "https");
  await startProduction(site);
  await site.out("status", PROD);
  const [home, saved] = [join(site.dir, "home"), join(site.dir, "saved")];
  await site.kill("prod", "old1");
  await site.init("new", 0, [RESTORE, ...SAME_CA]);
  cpSync(home, saved, { recursive: true });
  const run = (...args: string[]) => {
    // Each command replaces the addresses that the context has learned.
    cpSync(saved, home, { recursive: true });
    return site.run("kvorumctl", [...args, PROD]);
  };
  for (const command of ["status", "doctor"]) {
    const { code, stdout } = await run(command);
    assert.doesNotMatch(stdout, /not a member/);
    assert.equal(code, (await site.run("kvorumctl", [command, NEW])).code, stdout);
  }
  assert.match((await run("status", site.endpoints(0, 1))).stdout, /not a member of this cluster/);
  site.respawn("old1");
  await site.waitForFinding(NEW, /old1 at /);
  const { code, stdout } = await run("status");
  assert.notEqual(code, 0);
  assert.match(stdout, /old members from before the restore|two clusters are running/);
});

test("new CA: an invited member at an old address hears old members", async (t) => {
  const site = await Site.create(t, "https");
  await startProduction(site);
  await site.invite(PROD, "later", 2);
  await site.kill("prod");
  assert.match((await site.init("new", 3, [RESTORE])).stderr, /old1 on/);
  await site.invite(NEW, "new2", 0);
  await site.waitForFinding(NEW, /later at .*, old1 at /);
});

test("two restores: only the later one reports the other, and a staging copy nothing", async (t) => {
  const site = await Site.create(t, "https");
  await startProduction(site);
  await site.kill("prod", "old1");
  assert.match((await site.init("first", 0, [RESTORE, ...SAME_CA])).stdout, /No old member/);
  await site.invite("--context=first", "first2", 2);
  assert.match((await site.init("staging", 3, [RESTORE, ...SAME_CA])).stderr, /first on/);
  for (const address of [0, 3, 0, 3, 0, 3, 0, 3]) {
    const scanner = connect(site.peerPort(address), "127.0.0.1").on("error", () => undefined);
    await once(scanner.end("GET / HTTP/1.0\r\n\r\n").resume(), "close");
  }
  for (const name of ["first", "staging"]) await site.out("status", `--context=${name}`);
  await site.kill("first", "staging");
  await site.init("new", 0, [RESTORE, ...SAME_CA]);
  await site.waitForFinding(NEW, /: first2 at 127\.0\.0\.1$/);
  assert.ok(!site.members.get("first2")!.hasLogged("from before the restore is still running"));
});

test("etcd: old members beside a plaintext and a secured restore", {
  skip: (await goTools("etcd")).skip,
}, async (t) => {
  const site = await Site.create(t, "http");
  site.program = await serverCommand("etcd");
  await site.bootstrap(3);
  site.program = undefined;
  await site.kill("old0");
  await site.restore("plain", 0);
  await site.waitForFinding(site.endpoints(0), /old1 at .*, old2 at /);
  await site.kill("plain");
  await site.out("put", "stray", "1", site.endpoints(1));
  assert.match((await site.init("new", 0, [RESTORE])).stdout, /disable --now etcd/);
  const finding = await site.waitForFinding(NEW, /old1 at .*, old2 at /);
  await site.members.get("old1")!.stop();
  await saveWrites(site, finding, "old1");
  const diff = await site.run("kvorumctl", ["diff", "b.db", "old.db"]);
  assert.match(diff.stdout, /stray/, diff.stderr);
});

test("own PKI: certificates that name no member", async (t) => {
  const site = await Site.create(t, "https");
  const key = "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes";
  const leaf = "-addext subjectAltName=IP:127.0.0.1 -addext basicConstraints=CA:FALSE";
  for (const args of [
    "-keyout ca.key -out ca.pem -subj /CN=ca",
    `-keyout m.key -out m.pem -subj /CN=root -CA ca.pem -CAkey ca.key ${leaf}`,
  ]) {
    const { code } = await runCommand("openssl", `${key} ${args}`.split(" "), { cwd: site.dir });
    assert.equal(code, 0);
  }
  const files = ["cert-file=m.pem", "key-file=m.key", "trusted-ca-file=ca.pem"];
  const client = ["--cacert=ca.pem", "--cert=m.pem", "--key=m.key"];
  await site.out("context", "add", "own", site.endpoints(0), ...client);
  await site.out("context", "use", "own");
  await site.bootstrap(
    2,
    files.flatMap((flag) => [`--${flag}`, `--peer-${flag}`]),
  );
  await site.kill("old0");
  assert.match((await site.init("staging", 3, [RESTORE])).stdout, /could not be identified/);
  const ca = ["--ca-file=ca.pem", "--ca-key-file=ca.key"];
  assert.match((await site.init("new", 0, [RESTORE, ...ca])).stderr, /old1 on/);
  await site.waitForFinding(NEW, /old1 at https:/);
});

test("archive and auto-join: old members keep their data and serve", async (t) => {
  const site = await Site.create(t, "http");
  const archive = `file://${makeTempDir("archive")}`;
  await site.bootstrap(3, ["--auto-join"]);
  await site.out("config", "set", "backup-to", archive, site.endpoints(0));
  await waitFor(() => site.out("backup", "verify", `--from=${archive}`), "a backup", {
    intervalMs: 1000,
  });
  await site.kill("old0");
  await site.restore("first", 0, ["backup", "restore", `--from=${archive}`]);
  await site.waitForFinding(site.endpoints(0), /old1 at .*, old2 at /);
  await site.kill("first", "old1", "old2");
  const list = `--initial-cluster=old0=${site.peerUrl(0)}`;
  renameSync(join(site.dir, "old0"), join(site.dir, "lost"));
  site.spawn("old0", 0, ["--auto-join", list, `--initial-restore-from=${archive}`]);
  await site.ready("old0");
  site.respawn("old1", "old2");
  await site.waitForFinding(site.endpoints(0), /old1 at .*, old2 at /);
  await waitFor(() => site.out("put", "a", "1", site.endpoints(1, 2)), "the old side to serve");
  assert.match((await site.init("new", 3, [`--restore=${archive}`])).stderr, /old1 on .*old2 on/);
});

test("init finds a distant member, but not a silent host or another cluster", async (t) => {
  const site = await Site.create(t, "http");
  await site.bootstrap(2);
  const target = { host: "127.0.0.1", port: site.peerPort(0) };
  const relay = await startLinkRelay(target, { roundTripMs: 300 });
  const silent = createServer((socket) => socket.resume()).listen(0, "127.0.0.1");
  await once(silent, "listening");
  t.after(() => relay.close());
  t.after(() => silent.close());
  const urls = [relay, silent.address() as AddressInfo].map(
    ({ port }) => `http://127.0.0.1:${port}`,
  );
  await site.out("member", "update", "old0", `--peer-urls=${urls.join()}`, site.endpoints(0));
  await site.out("snapshot", "save", "b.db", site.endpoints(0));
  await site.kill("old1");
  site.spawn("other", 1, [`--initial-cluster=other=${site.peerUrl(1)}`]);
  await site.ready("other");
  assert.match((await site.init("new", 3, [RESTORE])).stderr, /\(old0 on 127\.0\.0\.1\)/);
});

test("contexts: no command goes to the old side unnoticed", async (t) => {
  const site = await Site.create(t, "http");
  await site.bootstrap(3);
  for (const [name, addresses] of Object.entries({ idle: [0], job: [1], used: [0, 1, 2] })) {
    await site.out("context", "add", name, site.endpoints(...addresses));
    for (const value of ["1", "2"]) await site.out("put", "a", value, `--context=${name}`);
  }
  const assertRefused = async (context: string, pattern: RegExp): Promise<void> => {
    for (const line of ["put a 3", "get a", "snapshot save job.db"]) {
      const { code, stderr } = await site.run("kvorumctl", [...line.split(" "), context]);
      assert.notEqual(code, 0, `${line}: ${stderr}`);
      assert.match(stderr, pattern, `${line}: ${stderr}`);
      assert.doesNotMatch(stderr, /CtlError/);
    }
  };
  await site.restore("elsewhere", 3);
  await site.out("status", site.endpoints(3));
  await site.waitForFinding(site.endpoints(3, 1), /still running.*: old1 at /);
  await site.waitForFinding(site.endpoints(1, 3), /two clusters are running/);
  await site.kill("old0", "old1", "old2", "elsewhere");
  await site.restore("new", 0);
  await site.out("put", "a", "new", "--context=used");
  site.respawn("old1", "old2");
  await waitFor(() => site.out("put", "a", "old", site.endpoints(1, 2)), "the old side to serve");
  await assertRefused("--context=idle", /serves a restored cluster/);
  const save = ["snapshot", "save", "job.db", "--context=job", "--require-quorum=false"];
  // The save does not wait for the learned addresses, and this one is very short.
  const warns = async (): Promise<boolean> =>
    /Warning: .* serves a restored cluster/.test((await site.run("kvorumctl", save)).stderr);
  await waitFor(warns, "the job's warning");
  await site.waitForFinding("--context=idle", /two clusters are running/);
  await site.waitForFinding("--context=used", /old1 at .*, old2 at /);
  assert.equal(await site.out("get", "a", "--context=used"), "a\nnew\n");
  await site.kill("new");
  await assertRefused("--context=used", /belongs to cluster/);
  site.respawn("old0");
  await waitFor(() => site.out("get", "a", site.endpoints(0)), "old0 to serve");
  await assertRefused("--context=used", /used before a restore/);
  await site.out("context", "add", "used", site.endpoints(0, 1, 2));
  assert.equal(await site.out("get", "a", "--context=used"), "a\nold\n");
});

test("endpoints: no command advises removing the restored member", async (t) => {
  const site = await Site.create(t, "http");
  await site.bootstrap(3);
  await site.out("context", "add", "all", site.endpoints(0, 1, 2));
  await site.out("put", "a", "1", "--context=all");
  await site.kill("old0");
  const peers = [0, 4].map((i) => `new${i}=${site.peerUrl(i)}`).join();
  const restore = ["snapshot", "restore", "b.db", "--auto-bump", `--initial-cluster=${peers}`];
  for (const i of [0, 4]) {
    const url = `--initial-advertise-peer-urls=${site.peerUrl(i)}`;
    await site.out(...restore, `--name=new${i}`, `--data-dir=new${i}`, url);
    site.spawn(`new${i}`, i);
  }
  await site.ready("new0", "new4");
  const run = (line: string, target: string) => site.run("kvorumctl", [...line.split(" "), target]);
  const job = "snapshot save mix/ --keep=2 --require-quorum -q";
  assert.match((await run(job, site.endpoints(1, 2, 4))).stderr, /^Error: .*two clusters/m);
  // Once the restored member has lost its quorum, the client prefers the old ones.
  await site.kill("new4");
  await waitFor(
    async () => (await run("get a", site.endpoints(0, 1, 2))).stdout !== "",
    "old data",
  );
  for (const target of [site.endpoints(0, 1, 2), site.endpoints(1, 2, 0), "--context=all"]) {
    const { code, stderr } = await run(job, target);
    assert.notEqual(code, 0, stderr);
    assert.match(stderr, /serves a restored cluster.* status/);
    assert.doesNotMatch(stderr, /remove it/);
  }
  assert.deepEqual(readdirSync(join(site.dir, "mix")), []);
  for (const line of ["get a", "snapshot save old.db"]) {
    const { stderr } = await run(line, site.endpoints(0, 1, 2));
    assert.match(stderr, /two clusters are running.* status/);
    assert.doesNotMatch(stderr, /remove it|list the endpoints/);
  }
  site.spawn("other", 3, [`--initial-cluster=other=${site.peerUrl(3)}`]);
  await site.ready("other");
  const { code, stderr } = await run(job, site.endpoints(1, 2, 3));
  assert.equal(code, 0, stderr);
  assert.match(stderr, /belongs to cluster/);
});

test("a save suggests --data-dir for a stopped member, but not for an untrusted one", async (t) => {
  const site = await Site.create(t, "https");
  await site.init("prod", 0);
  const save = async (...flags: string[]): Promise<string> =>
    (await site.run("kvorumctl", ["snapshot", "save", "b.db", ...flags])).stderr;
  await site.init("other", 1);
  const untrusted = await save(site.endpoints(0), "--cacert=home/other/ca.pem");
  assert.match(untrusted, /certificate/);
  assert.doesNotMatch(untrusted, /--data-dir/);
  await site.kill("prod");
  assert.match(await save(PROD), /use --data-dir/);
});

test("a restored member is recognized before its first quorum", async (t) => {
  const site = await Site.create(t, "http");
  await site.bootstrap(3);
  await site.kill("old0");
  const all = site.endpoints(0, 1, 2);
  const job = ["snapshot", "save", "job.db", "--require-quorum", all];
  await site.out(...job);
  const peers = [0, 1, 2].map((i) => `old${i}=${site.peerUrl(i)}`).join();
  const member = [`--initial-cluster=${peers}`, `--initial-advertise-peer-urls=${site.peerUrl(0)}`];
  const restore = ["snapshot", "restore", "b.db", "--auto-bump", "--name=old0", "--data-dir=new"];
  await site.out(...restore, ...member);
  site.spawn("new", 0, ["--name=old0"]);
  await site.waitForFinding(all, /two clusters are running/);
  assert.doesNotMatch((await site.run("kvorumctl", ["status", all])).stdout, /member replace/);
  await assert.rejects(site.out(...job), /nothing was saved, because two clusters/);
});
