/** The `cert` commands on a cluster with mTLS and auth. The tests share the cluster and run in order. */
import assert from "node:assert/strict";
import { readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { longTest } from "../../packages/server/src/testing/long-test.ts";
import { joinError } from "./invitation-helpers.ts";
import { ManagedCluster } from "./managed-cluster.ts";

let cluster: ManagedCluster;
before(async () => void (cluster = await ManagedCluster.start()));
after(() => cluster.stop());

const AS_APP = ["--cacert=tls/ca.pem", "--cert=tls/app.pem", "--key=tls/app-key.pem"];
const ISSUE_APP = ["cert", "issue", "app", "--output-dir=tls"];

async function fails(args: readonly string[], expected: RegExp): Promise<void> {
  const { code, stdout, stderr } = await cluster.ctl(...args);
  assert.notEqual(code, 0, stdout);
  assert.match((stdout + stderr).replaceAll(/\s+/g, " "), expected);
}

const changes = async (...args: string[]): Promise<boolean> =>
  (await cluster.json<{ changed: boolean }>("cert", ...args)).changed;

const countContextCas = (): number =>
  readFileSync(join(cluster.dir, "kvorum/ca.pem"), "utf8").split("BEGIN CERTIFICATE").length - 1;

test("a user gets a certificate through a member that is not a signer", async () => {
  await fails(ISSUE_APP, /user app does not exist.*user add app/);
  await cluster.out("user", "add", "app", "--no-password");
  await cluster.out("user", "grant-role", "app", "root");
  const files = ["--cacert=kvorum/ca.pem", "--cert=kvorum/root.pem", "--key=kvorum/root-key.pem"];
  await cluster.out(...ISSUE_APP, ...files, `--endpoints=${cluster.urls.get("m3")}`);
  await cluster.out("put", "a", "1", ...AS_APP);
  await fails(ISSUE_APP, /--force/);
  assert.match(await cluster.out("status"), /All is well/);
});

test("a lost admin certificate is replaced on the signer's host", async () => {
  rmSync(join(cluster.dir, "kvorum"), { recursive: true });
  await cluster.out("cert", "issue", "root", "--data-dir=m1", "--update-context");
  await cluster.out("get", "a");
});

test("a member with a plaintext peer URL cannot join or replace another", async () => {
  const url = "http://127.0.0.1:1";
  await fails(
    ["member", "replace", "m3", "--name=m4", `--peer-urls=${url}`],
    /use https:\/\/ in --peer-urls/,
  );
  const { command } = await cluster.json<{ command: string }>("member", "invite");
  assert.match(
    await joinError(`${command} --initial-advertise-peer-urls=${url}`),
    /the members use TLS/,
  );
  assert.equal((await cluster.out("member", "list")).trim().split("\n").length, 3);
});

test("a directory that cannot be created is an error", {
  skip: process.platform !== "linux",
}, async () => {
  await fails(["cert", "issue", "root", "--output-dir=/proc/kvorum"], /mkdir \/proc\/kvorum/);
});

test("adding a signer is idempotent", async () => {
  assert.deepEqual(
    [await changes("add-signer", "m2"), await changes("add-signer", "m2")],
    [true, false],
  );
});

test("a rotation updates the context, and finishes once the clients have moved", async () => {
  await fails(["cert", "rotate-ca", "--finish"], /no CA rotation/);
  assert.deepEqual([await changes("rotate-ca"), await changes("rotate-ca")], [true, false]);
  assert.equal(countContextCas(), 2);
  await cluster.out("get", "a", ...AS_APP);
  assert.match(await cluster.out("cert", "status"), /app at 127\.0\.0\.1/);
  await fails(["cert", "rotate-ca", "--finish"], /app at 127\.0\.0\.1/);
  await cluster.out(...ISSUE_APP, "--force");
  await cluster.out("get", "a", ...AS_APP);

  await cluster.stopMember("m3");
  await fails(["cert", "status"], /Not checked on m3/);
  await fails(["cert", "rotate-ca", "--finish"], /clients of m3 are unknown/);
  await fails(
    ["cert", "rotate-ca", "--finish", "--force", "--timeout=1s"],
    /timed out waiting for m3/,
  );
  await cluster.startMember("m3");
  assert.deepEqual(
    [await changes("rotate-ca", "--finish"), await changes("rotate-ca", "--finish")],
    [true, false],
  );
  assert.equal(countContextCas(), 1);
  assert.match(await cluster.out("status"), /All is well/);
});

longTest("a forced finish completes although it locks out the caller", async () => {
  await cluster.out("cert", "rotate-ca", ...AS_APP);
  await fails(
    ["cert", "rotate-ca", "--finish", ...AS_APP],
    /your own certificate is from the old CA/,
  );
  assert.match(
    await cluster.out("cert", "rotate-ca", "--finish", "--force", ...AS_APP),
    /complete/,
  );
  await fails(["get", "a", "--command-timeout=1s", ...AS_APP], /certificate/);
  await cluster.out("cert", "issue", "--data-dir=m1", "--update-context", "--force");
  assert.equal(countContextCas(), 1);
});

longTest("a rotation replaces a lost key", async () => {
  for (const name of ["m1", "m2"]) {
    await cluster.stopMember(name);
    rmSync(join(cluster.dir, name, "joined/authority-key-file.pem"));
    await cluster.startMember(name);
  }
  await fails(["status"], /no running signer/);
  assert.match(
    await cluster.out("cert", "rotate-ca", "--signers=m3"),
    /Signers: m3\.\n[^]*need the new CA file/,
  );
  await cluster.out("cert", "rotate-ca", "--finish");
  assert.match(await cluster.out("status"), /All is well/);
});

longTest("a removed signer calls for a rotation", async () => {
  await cluster.out("member", "remove", "m3");
  await fails(["doctor"], /rotate the certificate authority \(CA\)/);
});
