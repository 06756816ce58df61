/** Causes each finding about an open port, and follows its advice. */
import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { TestCa } from "../../../packages/server/src/transport/tls/testing/test-ca.ts";
import { makeTempDir } from "../../harness/cleanup.ts";
import { ClusterCertificates } from "../../harness/cluster-certificates.ts";
import { Cluster } from "../../harness/cluster.ts";
import { freePorts } from "../../harness/free-ports.ts";
import { choosePorts, InitCluster, loopbackUrl } from "../../harness/init-cluster.ts";
import type { Member } from "../../harness/member.ts";
import { startRestartService } from "../../harness/restart-service.ts";
import { waitFor } from "../../harness/wait-for.ts";
import { findCommand, unwrap, WAIT, waitForFinding } from "./operator.ts";

function replaceInFlags({ flags }: Member, pattern: RegExp, from: string, to: string): void {
  for (const [name, value] of Object.entries(flags)) {
    if (pattern.test(name)) flags[name] = value.replaceAll(from, to);
  }
}

const usePeerHttps = (member: Member): void =>
  replaceInFlags(member, /peer-urls$|^initial-cluster$/, "http:", "https:");

/** Starts three members with mTLS and auth on the client port, and returns the advice for their peer port. */
async function start(t: TestContext, configure: (member: Member) => void) {
  const cluster = await Cluster.create({ size: 3, kind: "kvorum" });
  t.after(() => cluster.dispose());
  const { dir, members } = cluster;
  const certificates = new ClusterCertificates(dir);
  const hosts = ["127.0.0.1"];
  for (const member of members) {
    const files = certificates.ca.issueFiles(dir, member.name, { commonName: member.name, hosts });
    for (const [name, value] of Object.entries(certificates.memberFlags(files))) {
      if (!name.startsWith("peer-")) member.flags[name] = value;
    }
    replaceInFlags(member, /client-urls$/, "http:", "https:");
    configure(member);
    member.spawn();
  }
  await Promise.all(members.map((member) => member.ready(WAIT.timeoutMs)));
  const ctl = certificates.rootCtl(members.map(({ endpoint }) => `https://${endpoint}`).join(), []);
  await ctl.out("put", "key", "value");
  await ctl.out("user", "add", "root", "--no-password");
  await ctl.out("auth", "enable");
  const advice = await waitForFinding(ctl, /the peer port of m0, m1, m2 accepts/);

  const giveCertificates = (): void => {
    const [ca, peerDir] = [new TestCa(), makeTempDir("peer-ca")];
    const caFile = ca.writeFile(peerDir);
    for (const { name, flags } of members) {
      const { certFile, keyFile } = ca.issueFiles(peerDir, name, { commonName: name, hosts });
      flags["peer-cert-file"] = certFile;
      flags["peer-key-file"] = keyFile;
      flags["peer-trusted-ca-file"] = caFile;
    }
  };
  const assertSecure = async (): Promise<void> => {
    assert.match(await waitFor(() => ctl.out("status"), "a healthy cluster", WAIT), /All is well/);
    assert.equal(await ctl.out("get", "key"), "key\nvalue\n");
  };
  return { members, ctl, advice, giveCertificates, assertSecure };
}

test("a plaintext peer port is secured with two rolls", async (t) => {
  // A plaintext port on loopback is no finding.
  const { members, ctl, advice, giveCertificates, assertSecure } = await start(t, (member) =>
    replaceInFlags(member, /^listen-peer-urls$/, "127.0.0.1", "0.0.0.0"),
  );
  const service = await startRestartService(async (wanted) => {
    const member = members.find(({ name }) => name === wanted)!;
    await member.stop();
    member.spawn();
  });
  t.after(service.close);
  const follow = async (args: readonly string[]): Promise<void> => {
    const { code, stdout, stderr } = await ctl.run(args, { timeoutMs: 300_000 });
    assert.equal(code, 0, stdout + stderr);
  };
  const roll = await findCommand(advice, "cluster roll");
  const restart = [...roll.slice(0, roll.indexOf("--")), "--settle=0", ...service.command];

  assert.match(unwrap(advice), /--listen-peer-urls with both http:\/\/ and https:\/\//);
  giveCertificates();
  for (const { flags } of members) {
    flags["listen-peer-urls"] += `,${flags["listen-peer-urls"]!.replace("http:", "https:")}`;
  }
  await follow(restart);
  for (const { index } of advice.matchAll(/member update/g)) {
    await follow(await findCommand(advice.slice(index), "member update"));
  }
  members.forEach(usePeerHttps);
  await follow(restart);
  await assertSecure();
});

test("a peer port with --peer-auto-tls is secured by restarting all members together", async (t) => {
  const { members, advice, giveCertificates, assertSecure } = await start(t, (member) => {
    usePeerHttps(member);
    member.flags["peer-auto-tls"] = "true";
  });
  assert.match(unwrap(advice), /in place of any --peer-auto-tls then restart all members at the/);
  giveCertificates();
  for (const { flags } of members) delete flags["peer-auto-tls"];
  await Promise.all(members.map((member) => member.stop()));
  for (const member of members) member.spawn();
  await assertSecure();
});

for (const hasTlsListener of [true, false]) {
  test(`a cluster from init names a member with ${hasTlsListener ? "an extra" : "only a"} plaintext listener`, async (t) => {
    const cluster = await InitCluster.start(t);
    const { client, peer } = await choosePorts();
    const [extra] = await freePorts(1);
    const urlFlags = (scheme: string): string[] =>
      hasTlsListener
        ? [`--listen-client-urls=${loopbackUrl(client)},${scheme}://0.0.0.0:${extra}`]
        : [
            `--listen-client-urls=${scheme}://0.0.0.0:${extra}`,
            `--advertise-client-urls=${scheme}://127.0.0.1:${extra}`,
          ];
    const { token } = await cluster.host.json<{ token: string }>("member", "invite", "--name=m2");
    await cluster.startNew("m2", { client, peer }, [
      `--join=${token}`,
      `--initial-advertise-peer-urls=${loopbackUrl(peer)}`,
      ...urlFlags("http"),
    ]);
    const { stdout } = await cluster.host.run("kvorumctl", ["status"]);
    assert.match(unwrap(stdout), /m2: \w+ plaintext at http:.* restart it with https:/);
    assert.doesNotMatch(stdout, /--user=root|--client-cert-auth/);
    await cluster.restart("m2", urlFlags("https"));
    await waitFor(() => cluster.host.ctl("status"), "a healthy cluster", WAIT);
    await assert.rejects(fetch(`http://127.0.0.1:${extra}/version`));
  });
}
