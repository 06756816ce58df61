/**
 * Tests invitations with mTLS and auth. The first member has the CA key, and the others get everything
 * through their join command.
 */
import assert from "node:assert/strict";
import { chmodSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, before, describe, test } from "node:test";
import { createClient, passwordToken } from "@kvorum/client";
import { TestCa } from "../../packages/server/src/transport/tls/testing/test-ca.ts";
import { makeTempDir } from "../harness/cleanup.ts";
import { Cluster } from "../harness/cluster.ts";
import { Ctl, kvorumctl } from "../harness/ctl.ts";
import type { Member } from "../harness/member.ts";
import { serverKind } from "../harness/server-kind.ts";
import { Writer } from "../harness/writer.ts";
import {
  listMembers,
  waitForPromotion,
  joinError,
  removeMember,
  memberFromCommand,
} from "./invitation-helpers.ts";

const skip = serverKind() !== "kvorum" && "etcd does not support invitations";
const dir = makeTempDir("authority");
const testCa = new TestCa();
const ca = testCa.writeFile(dir);
const keyFile = join(dir, "authority-key.pem");
writeFileSync(keyFile, testCa.key, { mode: 0o600 });
const memberCert = testCa.issueFiles(dir, "member");
const adminCert = testCa.issueFiles(dir, "admin", { commonName: "admin" });

const TLS_FLAGS = {
  "cert-file": memberCert.certFile,
  "key-file": memberCert.keyFile,
  "trusted-ca-file": ca,
  "client-cert-auth": "true",
  "peer-cert-file": memberCert.certFile,
  "peer-key-file": memberCert.keyFile,
  "peer-trusted-ca-file": ca,
  "peer-client-cert-auth": "true",
};

async function startSecureCluster(flags: Readonly<Record<string, string>>): Promise<Cluster> {
  const cluster = await Cluster.create({ size: 1, flags: { ...TLS_FLAGS, ...flags } });
  const own = cluster.member(0).flags;
  for (const name of Object.keys(own)) own[name] = own[name]!.replaceAll("http:", "https:");
  await cluster.startAll();
  return cluster;
}

/** Returns kvorumctl with the operator's certificate and credentials. */
async function operatorCtl(endpoint: string, ...extraArgs: string[]): Promise<Ctl> {
  const { name, command, endpoints } = kvorumctl(`https://${endpoint}`);
  const pair = [`--cert=${adminCert.certFile}`, `--key=${adminCert.keyFile}`, `--cacert=${ca}`];
  return new Ctl(name, [...command, ...pair, ...extraArgs], endpoints);
}

describe("invitations with TLS and auth", { skip }, () => {
  let cluster: Cluster;
  let ctl: Ctl;
  before(async () => {
    cluster = await startSecureCluster({ "ca-key-file": keyFile });
    const first = await operatorCtl(cluster.member(0).endpoint);
    await first.out("user", "add", "root:secret");
    await first.out("user", "grant-role", "root", "root");
    await first.out("auth", "enable");
    ctl = await operatorCtl(
      cluster.member(0).endpoint,
      "--user=root:secret",
      "--dial-timeout=20s",
      "--command-timeout=20s",
    );
  });
  after(() => cluster.dispose());

  test("the cluster grows to three members and shrinks back to one under write load", async () => {
    const client = createClient({
      endpoints: [`https://${cluster.member(0).endpoint}`],
      tls: {
        ca: readFileSync(ca),
        cert: readFileSync(adminCert.certFile),
        key: readFileSync(adminCert.keyFile),
      },
      authToken: (own) => passwordToken(own, { name: "root", password: "secret" }, 20_000),
    });
    after(() => client.close());
    const puts = new Writer(client, { isStrict: true, intervalMs: 10, timeoutMs: 5_000 });
    const joiners: Member[] = [];
    after(async () => {
      for (const member of joiners) if (member.running) await member.kill();
    });
    for (const name of ["m2", "m3"]) {
      const member = memberFromCommand(await ctl.out("member", "invite"));
      joiners.push(member);
      member.spawn();
      const { clientURLs } = await waitForPromotion(ctl, name);
      assert.match(clientURLs[0] ?? "", /^https:/);
      await puts.waitForPuts(20);
    }
    // Any member can invite: the newest member signs the certificate of the next.
    const [last] = (await listMembers(ctl)).filter(({ name }) => name === "m3");
    const endpoint = (last?.clientURLs[0] ?? "").replace("https://", "");
    const newestCtl = await operatorCtl(
      endpoint,
      "--user=root:secret",
      "--dial-timeout=20s",
      "--command-timeout=20s",
    );
    const line = await newestCtl.out("member", "invite", "--name=m4");
    assert.doesNotMatch(line, /FILE/);

    for (const name of ["m2", "m3"]) {
      await removeMember(ctl, await waitForPromotion(ctl, name));
      await puts.waitForPuts(20);
    }
    await Promise.all(joiners.map((member) => member.exited()));
    assert.equal((await listMembers(ctl)).length, 1);
    await puts.stop();
  });

  test("a token for another CA is rejected before any secret is sent", async () => {
    const line = (await ctl.out("member", "invite")).trim();
    const [start = "", encoded = ""] = line.split("kvorum1_");
    const token = JSON.parse(Buffer.from(encoded, "base64url").toString()) as object;
    const changed = Buffer.from(JSON.stringify({ ...token, a: "00".repeat(32) }));
    const reason = await joinError(`${start}kvorum1_${changed.toString("base64url")}`);
    assert.match(reason, /^the CA at https:/);
  });

  test("a member without an invitation is rejected", async () => {
    const joinCommand = `kvorum --name=x --join=https://${cluster.member(0).endpoint}`;
    const own = `--cert-file=${memberCert.certFile} --key-file=${memberCert.keyFile} --trusted-ca-file=${ca}`;
    assert.match(await joinError(`${joinCommand} ${own}`), /new members need an invitation: /);
  });
});

test("without the CA key, the join command requires certificates", { skip }, async () => {
  const cluster = await startSecureCluster({});
  after(() => cluster.dispose());
  const ctl = await operatorCtl(cluster.member(0).endpoint);
  const { stdout, stderr } = await ctl.run(["member", "invite"]);
  assert.match(stderr, /^The cluster cannot sign certificates/);
  const files: Readonly<Record<string, string>> = TLS_FLAGS;
  const line = stdout.replaceAll(/--([\w-]+)=FILE/g, (_all, flag: string) => {
    return `--${flag}=${files[flag]}`;
  });
  assert.doesNotMatch(line, /FILE/);
  const member = memberFromCommand(line);
  after(() => (member.running ? member.kill() : undefined));
  member.spawn();
  await waitForPromotion(ctl, "m2");
});

test("a member joins a cluster that uses self-signed certificates", { skip }, async () => {
  const cluster = await Cluster.create({
    size: 1,
    flags: { "auto-tls": "true", "peer-auto-tls": "true" },
  });
  after(() => cluster.dispose());
  const own = cluster.member(0).flags;
  for (const name of Object.keys(own)) own[name] = own[name]!.replaceAll("http:", "https:");
  await cluster.startAll();
  const { name, command, endpoints } = kvorumctl(`https://${cluster.member(0).endpoint}`);
  const ctl = new Ctl(name, [...command, "--insecure-skip-tls-verify"], endpoints);
  const member = memberFromCommand(await ctl.out("member", "invite"));
  after(() => (member.running ? member.kill() : undefined));
  member.spawn();
  await waitForPromotion(ctl, "m2");
});

test("a CA key that is readable by others, or matches no CA, is rejected", {
  skip,
}, async () => {
  const worldReadableKey = join(dir, "open-key.pem");
  writeFileSync(worldReadableKey, testCa.key);
  chmodSync(worldReadableKey, 0o644);
  const otherCaKey = join(dir, "another-key.pem");
  writeFileSync(otherCaKey, new TestCa("another").key, { mode: 0o600 });
  const line = `kvorum --data-dir=unused --peer-trusted-ca-file=${ca} --ca-key-file=`;
  assert.match(
    await joinError(line + worldReadableKey),
    /other users can read the CA key .*chmod 600/,
  );
  assert.match(await joinError(line + otherCaKey), /another-key.pem is not the key of a CA in/);
});
