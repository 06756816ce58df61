/** `cert save-ca` and `kvorum init --restore`: the sources, the certificates that come back, and the refusals. */
import assert from "node:assert/strict";
import { X509Certificate } from "node:crypto";
import * as fs from "node:fs";
import { get } from "node:https";
import { dirname, join } from "node:path";
import { test } from "node:test";
import { gzipSync } from "node:zlib";
import { createEncryptor } from "../../packages/server/src/base/age/age.ts";
import { createAgeKey } from "../../packages/server/src/base/age/testing/age-key.ts";
import {
  fail,
  KEYS,
  mock,
  page,
} from "../../packages/server/src/base/object-store/s3/testing/mock-s3.ts";
import { createNodeEnv } from "../../packages/server/src/base/env/node-env.ts";
import { initCluster } from "../../packages/server/src/daemon/init/init-cluster.ts";
import { parseInitOptions } from "../../packages/server/src/daemon/init/init-options.ts";
import { TestCa } from "../../packages/server/src/transport/tls/testing/test-ca.ts";
import { freePorts } from "../harness/free-ports.ts";
import { InitHost } from "../harness/init-host.ts";
import { waitFor } from "../harness/wait-for.ts";

const ETCD_SNAPSHOT = join(
  import.meta.dirname,
  "../../packages/server/src/store/snapshot-file/testdata/etcd-3.7.1.db.gz",
);
const old = await InitHost.create();
const at = (name: string): string => join(old.dir, name);
const { identity, recipient } = await createAgeKey();
const crlIssuer = new TestCa();
let oldInvitation = "";

const serve = (host: InitHost, use: () => Promise<void>) =>
  host.withMember(["--config-file", host.configFile], use);
const saveCa = (name: string) => old.ctl("cert", "save-ca", name, "--recipients", recipient);
const from = (data: string, ca: string): string[] => [
  `--restore=${at(data)}`,
  `--ca-backup=${at(ca)}`,
  `--identity=${at("key")}`,
];

/** A member records a change shortly after it. */
async function saveSnapshotWith(name: string, text: string): Promise<void> {
  await waitFor(async () => {
    await old.ctl("snapshot", "save", name);
    return fs.readFileSync(at(name)).includes(text);
  }, `a snapshot with ${text}`);
}

async function restore(...args: string[]) {
  const host = await InitHost.create();
  const result = await host.init(...args);
  assert.equal(result.code, 0, result.stderr);
  return { host, ...result };
}

/** Reports whether a port serves the holder of `NAME.pem`, who trusts only the CAs in `caFile`. */
function admits(port: number, name: string, caFile = "app/ca.pem"): Promise<boolean> {
  const [ca, cert, key] = [caFile, `${name}.pem`, `${name}-key.pem`].map((file) =>
    fs.readFileSync(at(file)),
  );
  return new Promise((resolve) => {
    get({ host: "127.0.0.1", port, path: "/version", ca, cert, key, agent: false }, (response) =>
      resolve(response.resume().statusCode === 200),
    ).on("error", () => resolve(false));
  });
}

function writeConfig({ configFile, dataDir }: InitHost, more: string): void {
  fs.mkdirSync(dirname(configFile), { recursive: true });
  fs.writeFileSync(configFile, `data-dir: ${dataDir}\n${more}\n`);
}

async function joinArgs(host: InitHost, line: string) {
  const [clientPort = 0, peerPort = 0] = await freePorts(2);
  const [client, peer] = [clientPort, peerPort].map((port) => `https://127.0.0.1:${port}`);
  const args = [
    ...line.trim().split(" ").slice(1),
    `--data-dir=${host.dir}/joiner-${peerPort}`,
    `--listen-client-urls=${client}`,
    `--advertise-client-urls=${client}`,
    `--listen-peer-urls=${peer}`,
    `--initial-advertise-peer-urls=${peer}`,
  ];
  return { args, clientPort, peerPort };
}

test("a cluster saves its CA and its data around a revocation and a rotation", async () => {
  fs.writeFileSync(at("key"), identity);
  fs.writeFileSync(at("crl.pem"), crlIssuer.revoke([]));
  writeConfig(old, `client-crl-file: ${at("crl.pem")}`);
  await old.withMember([...old.initArgs, "--start"], async () => {
    await old.ctl(
      "config",
      "set",
      "backup-to",
      `file://${at("archive")}`,
      "backup-recipients",
      recipient,
    );
    await old.ctl("put", "a", "1");
    for (const name of ["app", "revoked"]) {
      await old.ctl("cert", "issue", "root", "--output-dir", name);
    }
    await old.ctl("cert", "issue-member", "m3", "--hosts=127.0.0.1");
    fs.cpSync(join(old.dataDir, "joined"), at("survivor/joined"), { recursive: true });
    fs.copyFileSync(at("survivor/joined/peer-cert-file.pem"), at("m1.pem"));
    fs.copyFileSync(at("survivor/joined/peer-key-file.pem"), at("m1-key.pem"));
    oldInvitation = await old.ctl("member", "invite", "--name=m2");
    await saveCa("first.age");
    await assert.rejects(saveCa("first.age"), /already exists; use --force/);
    for (const [key, error] of [
      [identity, /is a secret key/],
      ["age1qq", /mistyped/],
    ] as const) {
      await assert.rejects(old.ctl("cert", "save-ca", "x.age", "--recipients", key), error);
    }
    const { serialNumber } = new X509Certificate(fs.readFileSync(at("revoked/root.pem")));
    const crl = crlIssuer.revoke([Buffer.from(serialNumber, "hex")]);
    fs.writeFileSync(at("crl.pem"), crl);
    await saveSnapshotWith("first.db", crl.split("\n").at(-4)!);
    await old.ctl("cert", "rotate-ca");
    await old.ctl("cert", "issue", "root", "--output-dir=new");
    await saveCa("rotating.age");
    await saveSnapshotWith("rotating.db", "overlapping");
    await old.ctl("cert", "rotate-ca", "--finish", "--force");
    await saveSnapshotWith("rotated.db", "complete");
    await saveCa("rotated.age");
    await old.ctl("put", "a", "2");
  });
  for (const name of ["first.age", "first.db", "rotated.db"]) {
    assert.ok(!fs.readFileSync(at(name)).includes("PRIVATE KEY"), name);
  }
});

test("clients come back on every member, but no revoked certificate, old member or invitation", async () => {
  const [peerPort = 0] = await freePorts(1);
  const { clientPort } = old;
  const { host, stderr } = await restore(
    ...from("first.db", "first.age"),
    `--client-port=${clientPort}`,
    `--peer-port=${peerPort}`,
  );
  assert.equal(stderr, "");
  // A surviving signer issues certificates that are newer than the restore.
  await old.ctl("cert", "issue-member", "m4", "--hosts=127.0.0.1", "--data-dir=survivor");
  await serve(host, async () => {
    const refused = await host.run("kvorum", (await joinArgs(host, oldInvitation)).args);
    assert.equal(refused.code, 1, refused.stderr);
    assert.match(refused.stderr, /invitation/);
    await host.ctl("cert", "issue-member", "m5", "--hosts=127.0.0.1", `--output-dir=${at("m5")}`);
    const joiner = await joinArgs(host, await host.ctl("member", "invite", "--name=m2"));
    await host.withMember(joiner.args, async () => {
      await host.ctl("member", "wait", "m2");
      for (const port of [clientPort, joiner.clientPort]) {
        assert.equal(await admits(port, "app/root"), true);
        assert.equal(await admits(port, "revoked/root"), false);
      }
      // The rotation renews both members, and the old CA stays trusted.
      for (const command of ["status", "rotate-ca"]) {
        await host.ctl("cert", command);
        for (const port of [clientPort, peerPort, joiner.clientPort, joiner.peerPort]) {
          const results = await Promise.all(
            ["m1", "m3", "m4", "m5/m5"].map((name) => admits(port, name)),
          );
          assert.deepEqual(results, [false, false, false, true]);
        }
      }
    });
  });
});

test("a rotation in progress keeps both CAs, and can be finished", async () => {
  const { host, stderr } = await restore(...from("rotating.db", "rotating.age"));
  assert.match(stderr, /rotation is in progress/);
  await serve(host, async () => {
    assert.equal(await admits(host.clientPort, "app/root"), true);
    await host.ctl("cert", "rotate-ca");
    await host.ctl("cert", "rotate-ca", "--finish", "--force");
    assert.equal(await admits(host.clientPort, "new/root", "new/ca.pem"), true);
    assert.equal(await admits(host.clientPort, "app/root", "new/ca.pem"), false);
  });
});

for (const [data, ca, value] of [
  ["archive", "rotating.age", 2],
  ["first.db", "rotated.age", 1],
] as const) {
  test(`a retired CA stays retired, and the old context works: ${data} with ${ca}`, async () => {
    const { host, stderr } = await restore(...from(data, ca), `--client-port=${old.clientPort}`);
    assert.equal(stderr, "");
    await serve(host, async () => {
      assert.equal(await old.ctl("get", "a"), `a\n${value}\n`);
      await old.ctl("put", "b", "1");
      await assert.rejects(old.ctl("get", "a", "--rev=1000000"), /compacted/);
      assert.equal(await admits(old.clientPort, "app/root", "new/ca.pem"), false);
    });
  });
}

test("bad input gets one line, and changes nothing", async () => {
  fs.writeFileSync(at("other-key"), (await createAgeKey()).identity);
  fs.writeFileSync(at("cut.age"), fs.readFileSync(at("first.age")).subarray(0, -9));
  fs.writeFileSync(at("cut.db"), fs.readFileSync(at("first.db")).subarray(0, -4096));
  fs.writeFileSync(at("cut.gz"), fs.readFileSync(ETCD_SNAPSHOT).subarray(0, -99));
  fs.writeFileSync(at("foreign-key.pem"), crlIssuer.key);
  fs.writeFileSync(at("empty-crl.pem"), crlIssuer.revoke([]));
  const foreign = [
    `--ca-file=${crlIssuer.writeFile(old.dir)}`,
    `--ca-key-file=${at("foreign-key.pem")}`,
  ];
  const good = from("first.db", "first.age");
  const host = await InitHost.create();
  writeConfig(host, `client-crl-file: ${at("empty-crl.pem")}`);
  const cases: [string[], RegExp, InitHost?][] = [
    [from("rotated.db", "first.age"), /was saved before the cluster moved to CA/],
    [from("rotating.db", "first.age"), /was saved before the cluster moved to CA/],
    [[good[0]!, ...foreign], /does not hold CA/],
    [[...good.slice(0, 2), `--identity=${at("other-key")}`], /holds no key that decrypts/],
    [[...good, `--identity=${identity}`], /takes a file name, not a key/],
    [good.slice(0, 2), /needs --identity/],
    [good.slice(1), /requires --restore/],
    [from("first.db", "cut.age"), /truncated/],
    [from("cut.db", "first.age"), /cut\.db is truncated/],
    [from("first.age", "first.age"), /is a CA backup/],
    [from("cut.gz", "first.age"), /truncated/],
    [from("missing.db", "first.age"), /does not exist/],
    [from("app", "first.age"), /holds no backups/],
    [[`--restore=${at("archive")}`], /--identity/],
    [good, /would readmit the revoked certificate/],
    [good, /already holds a member's files/, old],
  ];
  for (const [args, expected, target = host] of cases) {
    const before = target.files();
    const { code, stderr } = await target.init(...args);
    assert.equal(code, 1, stderr);
    assert.match(stderr, expected);
    assert.match(stderr, /^Error: .*\n$/);
    assert.deepEqual(target.files(), before);
  }
  const { stderr } = await restore(...from("rotated.db", "first.age"), "--allow-other-ca");
  assert.match(stderr, /^Warning: .* was saved before/);
});

test("etcd's snapshot gets auth, and the peer port rejects earlier certificates of the operator's CA", async () => {
  const ca = new TestCa("own");
  fs.writeFileSync(at("own-key.pem"), ca.key);
  ca.issueFiles(old.dir, "etcd");
  const [peerPort = 0] = await freePorts(1);
  const files = [`--ca-file=${ca.writeFile(old.dir)}`, `--ca-key-file=${at("own-key.pem")}`];
  const { host, stdout, stderr } = await restore(
    `--restore=${ETCD_SNAPSHOT}`,
    `--peer-port=${peerPort}`,
    ...files,
  );
  assert.match(stdout, /The peer port rejects those of the old members/);
  assert.match(stderr, /--peer-cert-allowed-cn[^]*auth was disabled[^]*has no record of its CA/);
  await serve(host, async () => {
    assert.match(await host.ctl("auth", "status"), /Status: true/);
    assert.equal(await admits(host.clientPort, "etcd", "own.pem"), true);
    assert.equal(await admits(peerPort, "etcd", "own.pem"), false);
  });
});

test("an unconfirmed snapshot gets a warning, and a new CA is announced", async () => {
  await old.ctl("snapshot", "save", "stopped.db", "--data-dir", old.dataDir);
  const { stdout, stderr } = await restore(
    `--restore=${at("stopped.db")}`,
    "--storage-engine=rocksdb",
  );
  assert.match(
    stderr,
    /^Warning: .* gets a new CA.* CA_BACKUP\nWarning: .* was taken without a quorum/,
  );
  assert.match(stdout, /The CA is new/);
});

test("an S3 URL names an encrypted snapshot, or else an archive", async (t) => {
  const object = await (await createEncryptor([recipient])).encrypt(
    gzipSync(fs.readFileSync(at("first.db"))),
  );
  const { endpoint, files } = await mock(t, ({ url = "" }, response) => {
    if (url.includes("list-type")) return response.end(page([]));
    return url.endsWith("/a.db") ? response.end(object) : fail(response, 404, "NoSuchKey");
  });
  const host = await InitHost.create();
  const init = (name: string) => {
    const args = [
      `--restore=s3://bucket/${name}?endpoint=${endpoint}`,
      `--identity=${at("key")}`,
      "--bump-revision=7",
    ];
    const options = parseInitOptions([...host.initArgs, ...args], { ...KEYS, ...files }, 0);
    return initCluster(options, createNodeEnv({ logLevel: "error" }));
  };
  await assert.rejects(init("prod"), /prod does not exist/);
  const { time = "", backupSettings, ...restored } = (await init("a.db")).restored!;
  assert.ok(backupSettings);
  assert.match(time, /^\d{4}-.*Z$/);
  assert.deepEqual(restored, {
    revision: 2,
    keys: 1,
    newRevision: 9,
    source: "s3://bucket/a.db",
    keptCa: false,
    oldMembers: { listed: 1, running: [], unidentified: [] },
    warnings: [],
  });
});

test("a killed restore starts nothing, and its rerun leaves all files to the directory's owner", async () => {
  const host = await InitHost.create();
  const lib = dirname(host.dataDir);
  fs.mkdirSync(lib);
  if (process.getuid?.() === 0) fs.chownSync(lib, 4321, 4321);
  writeConfig(host, `wal-dir: ${lib}/wal`);
  const args = from("first.db", "first.age");
  for (const path of [
    join(host.dataDir, "init.tmp"),
    join(host.dataDir, "member"),
    host.contextsFile,
  ]) {
    const init = host.spawnMember("init", [...host.initArgs, ...args]);
    await waitFor(() => fs.existsSync(path), path, { intervalMs: 1 });
    await init.kill();
    assert.match(
      (await host.run("kvorum", ["--config-file", host.configFile])).stderr,
      /init has not finished/,
    );
    assert.match((await host.init()).stderr, /run init with --restore again/);
  }
  assert.equal((await host.init(...args)).stderr, "");
  assert.deepEqual(fs.readdirSync(host.dataDir).sort(), ["joined", "member"]);
  const names = fs.readdirSync(lib, { recursive: true, encoding: "utf8" });
  assert.deepEqual(
    names.filter((name) => fs.statSync(join(lib, name)).uid !== fs.statSync(lib).uid),
    [],
  );
  for (const name of names) fs.chownSync(join(lib, name), process.getuid!(), process.getgid!());
  await serve(host, async () => assert.equal(await host.ctl("get", "a"), "a\n1\n"));
});
