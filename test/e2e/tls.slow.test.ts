/** Tests real members and clients over TLS: client and peer certificates, renewal, and self-signed certificates. */
import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, before, describe, test } from "node:test";
import { connect } from "node:tls";
import type { MemberDetails } from "@kvorum/proto";
import { Etcd3 } from "etcd3";
import {
  TestCa,
  type IssuedFiles,
  toDer,
  writePair,
} from "../../packages/server/src/transport/tls/testing/test-ca.ts";
import { makeTempDir } from "../harness/cleanup.ts";
import { Cluster } from "../harness/cluster.ts";
import { type CtlName, kvorumctl, openCtl } from "../harness/ctl.ts";
import { freePorts } from "../harness/free-ports.ts";
import type { Member } from "../harness/member.ts";
import { runCommand } from "../harness/run-command.ts";
import { waitFor } from "../harness/wait-for.ts";

const dir = makeTempDir("tls");
const testCa = new TestCa();
const ca = testCa.writeFile(dir);
const memberCert = testCa.issueFiles(dir, "member");
/** grpc-js would send the IP address as the server name, which Node.js 26 rejects. */
const grpcOptions = { "grpc.ssl_target_name_override": "localhost" };

/** Switches the members' client or peer URLs from `http:` to `https:`. */
function useHttps({ members }: Cluster, side: "client" | "peer"): void {
  const names = {
    client: ["listen-client-urls", "advertise-client-urls"],
    peer: ["listen-peer-urls", "initial-advertise-peer-urls", "initial-cluster"],
  };
  for (const { flags } of members) {
    for (const name of names[side]) flags[name] = flags[name]!.replaceAll("http:", "https:");
  }
}

/** Resolves to true if a client with this certificate gets a response. */
type Probe = (endpoint: string, pair: IssuedFiles | undefined) => Promise<boolean>;

function probeWith(name: CtlName): Probe {
  return async (endpoint, pair) => {
    const opened = await openCtl(name, `https://${endpoint}`);
    assert.ok(opened.skip === false);
    const clientCert = pair ? [`--cert=${pair.certFile}`, `--key=${pair.keyFile}`] : [];
    // etcdctl retries a rejected handshake until its timeout, while kvorumctl fails immediately.
    const timeout = `--command-timeout=${name === "etcdctl" ? 1 : 5}s`;
    const args = [`--cacert=${ca}`, ...clientCert, timeout, "put", name, "here"];
    return (await opened.ctl.run(args)).code === 0;
  };
}

const probeWithCurl: Probe = async (endpoint, pair) => {
  const clientCert = pair ? ["--cert", pair.certFile, "--key", pair.keyFile] : [];
  const args = ["-sS", "--cacert", ca, ...clientCert, `https://${endpoint}/health`];
  return (await runCommand("curl", args)).stdout.includes('"health":"true"');
};

const probeWithEtcd3: Probe = async (endpoint, pair) => {
  const clientCert = pair && {
    privateKey: readFileSync(pair.keyFile),
    certChain: readFileSync(pair.certFile),
  };
  const credentials = { rootCertificate: readFileSync(ca), ...clientCert };
  const client = new Etcd3({ hosts: `https://${endpoint}`, credentials, grpcOptions });
  const response = client.get("x").then(
    () => true,
    () => false,
  );
  return response.finally(() => client.close());
};

async function curlSkipReason(): Promise<string | false> {
  const found = runCommand("curl", ["--version"]);
  return found.then(
    () => false,
    () => "no curl on this machine",
  );
}

const CLIENTS: [name: string, skip: string | false, ask: Probe][] = [
  ["etcdctl", (await openCtl("etcdctl", "")).skip, probeWith("etcdctl")],
  ["kvorumctl", false, probeWith("kvorumctl")],
  ["curl", await curlSkipReason(), probeWithCurl],
  ["npm's etcd3", false, probeWithEtcd3],
];

describe("a member that requires client certificates", () => {
  let cluster: Cluster;
  const allowedHost = { hosts: ["client.example"] };
  const revoked = testCa.issue(allowedHost);
  const crl = join(dir, "revoked.crl");
  writeFileSync(crl, toDer(testCa.revoke([revoked.serial])));
  const pairs: [name: string, pair: IssuedFiles | undefined, isServed: boolean][] = [
    ["a good certificate", testCa.issueFiles(dir, "good", allowedHost), true],
    ["none", undefined, false],
    ["one from another CA", new TestCa("another").issueFiles(dir, "other", allowedHost), false],
    ["a revoked one", writePair(dir, "revoked", revoked), false],
    ["one of another name", testCa.issueFiles(dir, "unnamed"), false],
  ];

  let metricsUrl = "";
  before(async () => {
    const [port] = await freePorts(1);
    metricsUrl = `http://127.0.0.1:${port}`;
    const flags = {
      "listen-metrics-urls": metricsUrl,
      "cert-file": memberCert.certFile,
      "key-file": memberCert.keyFile,
      "trusted-ca-file": ca,
      "client-cert-auth": "true",
      "client-crl-file": crl,
      "client-cert-allowed-hostname": "client.example",
    };
    cluster = await Cluster.create({ size: 1, flags });
    useHttps(cluster, "client");
    await cluster.startAll();
  });
  after(() => cluster.dispose());

  for (const [name, skip, probe] of CLIENTS) {
    for (const [certificate, pair, isServed] of pairs) {
      const outcome = isServed ? "is served" : "is refused";
      test(`${name} with ${certificate} ${outcome}`, { skip }, async () => {
        assert.equal(await probe(cluster.member(0).endpoint, pair), isServed);
      });
    }
  }

  test("reports its release and the remaining validity of its certificates", async () => {
    const { endpoint } = cluster.member(0);
    const ctl = kvorumctl(`https://${endpoint}`);
    const { certFile, keyFile } = testCa.issueFiles(dir, "asking", allowedHost);
    const clientCert = [`--cacert=${ca}`, `--cert=${certFile}`, `--key=${keyFile}`];
    const [status] = await ctl.json<[{ Kvorum: MemberDetails }]>(
      "endpoint",
      "status",
      ...clientCert,
    );
    const { version, clusterVersion, certificates } = status.Kvorum;
    assert.equal(clusterVersion, version);
    // Issued yesterday for thirty days.
    const expected = ["server", "authority"].map((use) => ({ side: "client", use, daysLeft: 28 }));
    assert.deepEqual(certificates, expected);
    const fields = await ctl.out("endpoint", "status", ...clientCert, "-w", "fields");
    assert.match(fields, /^"KvorumCertificateDaysLeft client server" : 28$/m);
    await cluster.member(0).waitForLog("a certificate expires soon");
    const metrics = await fetch(`${metricsUrl}/metrics`).then((response) => response.text());
    assert.match(metrics, /^kvorum_certificate_days_left\{side="client",use="server"\} 28$/m);
    assert.ok(metrics.includes(`kvorum_cluster_version{cluster_version="${version}"} 1`));
    assert.ok(metrics.includes(`kvorum_server_version{server_version="${version}"} 1`));
  });

  test("logs which clients it rejected, and why", () => {
    const rejections = cluster.member(0).log.filter((line) => line.includes("rejected connection"));
    const reasons = [
      "tls: client didn't provide a certificate",
      "x509: certificate signed by unknown authority",
      " revoked",
      "client certificate authentication failed",
    ];
    for (const reason of reasons) {
      assert.ok(
        rejections.some((line) => line.includes(reason)),
        reason,
      );
    }
  });
});

/** Returns the serial number of the certificate that the member presents to a new client. */
function presentedSerial(member: Member): Promise<string> {
  return new Promise((resolve, reject) => {
    const socket = connect({ port: member.clientPort, host: "127.0.0.1", ca: testCa.cert });
    socket.once("secureConnect", () => {
      resolve(socket.getPeerCertificate().serialNumber);
      socket.destroy();
    });
    socket.once("error", reject);
  });
}

test("a certificate is renewed while clients are connected", async () => {
  const pair = testCa.issueFiles(dir, "renewed");
  const flags = { "cert-file": pair.certFile, "key-file": pair.keyFile };
  const cluster = await Cluster.create({ size: 1, flags });
  after(() => cluster.dispose());
  useHttps(cluster, "client");
  await cluster.startAll();
  const member = cluster.member(0);
  const credentials = { rootCertificate: readFileSync(ca) };
  const client = new Etcd3({ hosts: `https://${member.endpoint}`, credentials, grpcOptions });
  after(() => client.close());
  const watcher = await client.watch().key("k").create();
  const seen = new Promise<string>((resolve) => {
    watcher.on("put", ({ value }) => resolve(value.toString()));
  });

  const first = await presentedSerial(member);
  testCa.issueFiles(dir, "renewed");
  await waitFor(async () => (await presentedSerial(member)) !== first, "the new certificate");
  assert.ok(member.hasLogged("certificates were renewed"));
  await client.put("k").value("v");
  assert.equal(await seen, "v");
  await watcher.cancel();
});

test("members communicate over mutual TLS", async () => {
  const flags = {
    "snapshot-count": "50",
    "snapshot-catchup-entries": "20",
    "peer-cert-file": memberCert.certFile,
    "peer-key-file": memberCert.keyFile,
    "peer-trusted-ca-file": ca,
    "peer-client-cert-auth": "true",
  };
  const cluster = await Cluster.create({ size: 3, flags });
  after(() => cluster.dispose());
  useHttps(cluster, "peer");
  await cluster.startAll();
  const client = cluster.newClient();
  after(() => client.close());
  for (let i = 0; i < 200; i++) await client.put(`k${i}`).value("v");

  // The new member fetches the membership from the others, and receives a snapshot because their logs are compacted.
  const joining = await cluster.newMember("joining");
  const peerURLs = [joining.peerUrl.replace("http:", "https:")];
  const admin = cluster.clientOf(cluster.member(0)).cluster;
  // Members count as healthy only after they have been connected for a while.
  await waitFor(() => admin.memberAdd({ peerURLs }), "the member to be added");
  const urls = cluster.members.map(({ name, peerUrl }) => `${name}=${peerUrl}`);
  Object.assign(joining.flags, {
    "initial-cluster": urls.join(","),
    "initial-cluster-state": "existing",
  });
  useHttps(cluster, "peer");
  await joining.start();
  assert.ok(joining.hasLogged("applied snapshot"));

  const leader = await cluster.leader();
  await leader.kill();
  await waitFor(() => cluster.leader(), "another leader");
  await leader.start();
  const hashes = await cluster.hashes();
  assert.equal(hashes.size, 4);
  assert.equal(new Set(hashes.values()).size, 1);

  const { peerPort } = cluster.member(0);
  const plaintext = await runCommand(process.execPath, [
    "-e",
    `require("http").get("http://127.0.0.1:${peerPort}/members").on("error", () => process.exit(3))`,
  ]);
  assert.equal(plaintext.code, 3);
});

test("members generate their own certificates and reuse them after a restart", async () => {
  const flags = { "auto-tls": "true", "peer-auto-tls": "true" };
  const cluster = await Cluster.create({ size: 3, flags });
  after(() => cluster.dispose());
  useHttps(cluster, "client");
  useHttps(cluster, "peer");
  await cluster.startAll();
  const member = cluster.member(0);
  const generated = join(member.dataDir, "fixtures", "client", "cert.pem");
  const ctl = kvorumctl(`https://${member.endpoint}`);
  const put = ["--cacert", generated, "put", "k", "v"];
  assert.equal(await ctl.out(...put), "OK\n");
  const before = readFileSync(generated, "utf8");
  await member.stop();
  await member.start();
  assert.equal(await ctl.out(...put), "OK\n");
  assert.equal(readFileSync(generated, "utf8"), before);
});

const BAD_TLS_FLAGS: [flags: Record<string, string>, text: string][] = [
  [{ "cert-file": "/nope" }, "open /nope: no such file or directory"],
  [{ "key-file": join(dir, "good-key.pem") }, "tls: private key does not match public key"],
  [{ "trusted-ca-file": memberCert.keyFile }, "there is no certificate in"],
];
for (const [badFlags, text] of BAD_TLS_FLAGS) {
  test(`a member does not start with an invalid --${Object.keys(badFlags).join()}`, async () => {
    const pair = { "cert-file": memberCert.certFile, "key-file": memberCert.keyFile };
    const cluster = await Cluster.create({ size: 1, flags: { ...pair, ...badFlags } });
    useHttps(cluster, "client");
    const [program = "", ...args] = cluster.member(0).argv;
    const result = await runCommand(program, args);
    assert.equal(result.code, 1);
    assert.match(result.stderr, /listener failed/);
    assert.ok(result.stderr.includes(text), result.stderr);
  });
}
