/** Real members whose peer ports are behind nginx, HAProxy or a thin link. */
import assert from "node:assert/strict";
import { spawn, spawnSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { test, type TestContext } from "node:test";
import { createClient } from "@kvorum/client";
import { makeTempDir, trackChild } from "../harness/cleanup.ts";
import { Cluster } from "../harness/cluster.ts";
import { ClusterCertificates } from "../harness/cluster-certificates.ts";
import { freePorts } from "../harness/free-ports.ts";
import { startLinkRelay } from "../harness/link-relay.ts";
import { skipWithoutNginx, spawnNginx } from "../harness/nginx.ts";
import { Writer } from "../harness/writer.ts";
import { findSkipReason, withCluster } from "../migration/mixed-cluster.ts";

const nginxSkip = skipWithoutNginx();
const haproxySkip = spawnSync("haproxy", ["-v"]).status !== 0 && "HAProxy is not installed";

/** Makes the members advertise these ports in place of their own. */
function advertise({ members }: Cluster, ports: readonly number[], scheme = "http"): void {
  const urls = ports.map((port) => `${scheme}://127.0.0.1:${port}`);
  const initial = members.map(({ name }, i) => `${name}=${urls[i]}`).join();
  for (const [i, { flags }] of members.entries()) {
    Object.assign(flags, { "initial-advertise-peer-urls": urls[i], "initial-cluster": initial });
  }
}

/** By default, nginx strips the upgrade, speaks HTTP/1.0 to the member, and buffers requests and responses. */
async function startNginx(
  t: TestContext,
  cluster: Cluster,
  directives = "",
  tls = "",
): Promise<void> {
  const ports = await freePorts(cluster.members.length);
  const servers = cluster.members.map(
    ({ flags }, i) =>
      `server { listen 127.0.0.1:${ports[i]} ${tls && "ssl"}; ${tls}
        location / { proxy_pass ${flags["listen-peer-urls"]}; ${directives} } }`,
  );
  spawnNginx(t, servers);
  advertise(cluster, ports, tls ? "https" : "http");
}

/** nginx verifies the members' certificates, and presents its own in both directions. */
function startTlsNginx(t: TestContext, cluster: Cluster, reencrypts: boolean): Promise<void> {
  const { ca, caFile, root } = new ClusterCertificates(cluster.dir);
  for (const { flags, name, peerPort } of cluster.members) {
    const { certFile, keyFile } = ca.issueFiles(cluster.dir, name, { commonName: name });
    Object.assign(flags, {
      "peer-cert-file": certFile,
      "peer-key-file": keyFile,
      "peer-trusted-ca-file": caFile,
      "peer-client-cert-auth": "true",
    });
    if (reencrypts) flags["listen-peer-urls"] = `https://127.0.0.1:${peerPort}`;
  }
  const identity = (prefix: string): string =>
    `${prefix}_certificate ${root.certFile}; ${prefix}_certificate_key ${root.keyFile};`;
  const tls = `${identity("ssl")} ssl_client_certificate ${caFile}; ssl_verify_client on;`;
  return startNginx(t, cluster, identity("proxy_ssl"), tls);
}

/** HAProxy relays the upgrade, unless a directive rejects it. The options are those of docs/guides/network.md. */
async function startHaproxy(t: TestContext, cluster: Cluster, directives = ""): Promise<void> {
  const file = join(makeTempDir("haproxy"), "haproxy.cfg");
  const ports = await freePorts(cluster.members.length);
  const timeouts = ["connect 5s", "client 50s", "server 50s"].map((rest) => `timeout ${rest}`);
  const sections = cluster.members.flatMap(({ name, peerPort }, i) => [
    `listen ${name}`,
    `bind 127.0.0.1:${ports[i]}`,
    directives,
    `server member 127.0.0.1:${peerPort}`,
  ]);
  const lines = [
    "global",
    "maxconn 500",
    "defaults",
    "mode http",
    "option http-no-delay",
    "retries 0",
    ...timeouts,
    ...sections,
  ];
  writeFileSync(file, `${lines.join("\n")}\n`);
  const haproxy = spawn("haproxy", ["-db", "-f", file], { stdio: "ignore" });
  trackChild(haproxy);
  t.after(() => haproxy.kill("SIGKILL"));
  advertise(cluster, ports);
}

async function startRelays(
  t: TestContext,
  cluster: Cluster,
  roundTripMs: number,
  bitsPerSecond = Infinity,
): Promise<void> {
  const relays = await Promise.all(
    cluster.members.map(({ peerPort: port }) =>
      startLinkRelay({ host: "127.0.0.1", port }, { roundTripMs, bitsPerSecond }),
    ),
  );
  t.after(() => Promise.all(relays.map((relay) => relay.close())));
  advertise(
    cluster,
    relays.map(({ port }) => port),
  );
}

type StartProxy = (t: TestContext, cluster: Cluster) => Promise<void>;

async function replaceLeader(t: TestContext, startProxy: StartProxy): Promise<void> {
  const flags = {
    "snapshot-count": "10",
    "snapshot-catchup-entries": "10",
    // On a busy host, the default timeout can elect a leader before the closed port is detected.
    "election-timeout": "5000",
  };
  const cluster = await Cluster.create({ size: 3, flags });
  t.after(() => cluster.dispose());
  await startProxy(t, cluster);
  await cluster.startAll();
  const leader = await cluster.leader();
  await leader.kill();
  const writer = Writer.to(cluster, { concurrency: 8, valueBytes: 10_000 });
  await writer.waitForPuts(1_000);
  await writer.stop();
  assert.ok(cluster.members.some((member) => member.hasLogged("suspects that leader")));
  // A restart drops the log that the other members have kept.
  for (const member of cluster.members) if (member.running) await member.stop();
  await cluster.startAll();
  assert.equal(new Set((await cluster.hashes()).values()).size, 1);
  assert.ok(leader.hasLogged("restored snapshot"));
}

const PROXIES: readonly (readonly [name: string, skip: string | false, start: StartProxy])[] = [
  ["nginx", nginxSkip, startNginx],
  ["nginx that terminates TLS", nginxSkip, (t, cluster) => startTlsNginx(t, cluster, false)],
  ["nginx that re-encrypts", nginxSkip, (t, cluster) => startTlsNginx(t, cluster, true)],
  ["HAProxy", haproxySkip, startHaproxy],
  [
    "HAProxy that rejects upgrades like Envoy",
    haproxySkip,
    (t, cluster) => startHaproxy(t, cluster, "http-request deny if { hdr(upgrade) -m found }"),
  ],
];

for (const [name, skip, start] of PROXIES) {
  test(
    `behind ${name}, a killed leader is replaced and catches up from a snapshot`,
    { skip },
    (t) => replaceLeader(t, start),
  );
}

test("a takeover of etcd behind nginx keeps writing", {
  skip: nginxSkip || (await findSkipReason("3.7")),
}, (t) => {
  const directives =
    "proxy_http_version 1.1; proxy_buffering off; if ($http_upgrade) { return 403; }";
  return withCluster(
    { prepare: (cluster) => startNginx(t, cluster, directives) },
    async (mixed) => {
      const writer = Writer.to(mixed.cluster, { intervalMs: 5 });
      try {
        for (const member of mixed.members) {
          await mixed.adopt(member);
          await writer.waitForPuts(20, `with ${member.name} converted`);
          await mixed.moveLeader(member);
          await writer.waitForPuts(20, `with ${member.name} as the leader`);
          await mixed.checkHashes();
        }
      } finally {
        await writer.stop();
      }
    },
  );
});

test("entries that take longer than an election timeout to send depose no leader", async (t) => {
  const cluster = await Cluster.create({ size: 3, flags: { "election-timeout": "2000" } });
  t.after(() => cluster.dispose());
  await startRelays(t, cluster, 60, 4_000_000);
  await cluster.startAll();
  const leader = await cluster.leader();
  const { endpoint } = cluster.members.find((member) => member !== leader)!;
  const client = createClient({ endpoints: [endpoint], commandTimeoutMs: 60_000 });
  t.after(() => client.close());
  const { header: before } = await client.kv.put({ key: "small", value: "" });
  for (const key of ["a", "b"]) await client.kv.put({ key, value: Buffer.alloc(1_500_000) });
  const { header: after } = await client.kv.put({ key: "small", value: "" });
  assert.equal(after!.raftTerm, before!.raftTerm);
});
