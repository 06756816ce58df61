/** The ways in which clients reach the members. No proxy has health checks, so the client has to avoid a failed member. */
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { connect } from "node:net";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { balanceConnections } from "../backup/balancers.ts";
import { makeTempDir } from "../harness/cleanup.ts";
import type { ClusterCertificates } from "../harness/cluster-certificates.ts";
import { freePorts } from "../harness/free-ports.ts";
import { goTools } from "../harness/go-tools.ts";
import { skipWithoutHaproxy, spawnHaproxy } from "../harness/haproxy.ts";
import { startLinkRelay } from "../harness/link-relay.ts";
import { skipWithoutNginx, spawnNginx } from "../harness/nginx.ts";
import { startCommand } from "../harness/run-command.ts";
import { serverCommand } from "../harness/server-kind.ts";
import { waitFor } from "../harness/wait-for.ts";

/** A member's certificate must be valid for these. */
export const MEMBER_HOSTS = ["127.0.0.1", "localhost", "*.members.test"];

export interface Frontend {
  readonly endpoints: readonly string[];
  /** The options of Node.js that a command needs to reach the endpoints. */
  readonly nodeFlags?: readonly string[];
}

/** `ports` lead to the members, of which the first is used first. */
type Start = (
  t: TestContext,
  ports: readonly number[],
  tls?: ClusterCertificates,
) => Promise<Frontend>;

const toAddress = (port: number): string => `127.0.0.1:${port}`;

async function waitForListeners(ports: readonly number[]): Promise<Frontend> {
  for (const port of ports) {
    await waitFor(() => {
      const socket = connect(port, "127.0.0.1");
      return once(socket, "connect").finally(() => socket.destroy());
    }, "a proxy to listen");
  }
  return { endpoints: ports.map(toAddress) };
}

const publishName: Start = async (t, ports) => {
  const [shared = 0] = await freePorts(1);
  for (const [i, port] of ports.entries()) {
    const listen = { host: `127.0.0.${i + 1}`, port: shared };
    const relay = await startLinkRelay({ host: "127.0.0.1", port }, { roundTripMs: 0 }, listen);
    t.after(() => relay.close());
  }
  const resolver = new URL("loopback-names.js", import.meta.url).href;
  await import(resolver);
  return {
    endpoints: [`${ports.length}.members.test:${shared}`],
    nodeFlags: [`--import=${resolver}`],
  };
};

/** Each group gets an endpoint, which sends each call to the group's next port. With TLS, nginx logs in as root. */
async function startNginx(
  t: TestContext,
  groups: readonly (readonly number[])[],
  tls?: ClusterCertificates,
): Promise<Frontend> {
  const listeners = await freePorts(groups.length);
  // Without `keepalive`, each call costs a TLS handshake.
  const servers = groups.map(
    (ports, i) =>
      `upstream group${i} { ${ports.map((port) => `server ${toAddress(port)};`).join(" ")} keepalive 32; }
      server { listen ${toAddress(listeners[i]!)} http2 ${tls ? "ssl" : ""};
        location / { grpc_pass ${tls ? "grpcs" : "grpc"}://group${i}; } }`,
  );
  const identities = ["ssl", "grpc_ssl"].flatMap((side) =>
    tls
      ? `${side}_certificate ${tls.root.certFile}; ${side}_certificate_key ${tls.root.keyFile};`
      : [],
  );
  spawnNginx(t, [...identities, ...servers]);
  return waitForListeners(listeners);
}

/** HAProxy sends each call to the next port, and resets the streams of a member that it loses. With TLS, it logs in as root. */
const startHaproxy: Start = async (t, ports, tls) => {
  const [listener = 0] = await freePorts(1);
  let protocol = "proto h2";
  if (tls) {
    const identity = join(makeTempDir("haproxy"), "root.pem");
    const parts = [tls.root.certFile, tls.root.keyFile].map((file) => readFileSync(file));
    writeFileSync(identity, parts.join("\n"), { mode: 0o600 });
    protocol = `ssl crt ${identity} alpn h2 verify none`;
  }
  spawnHaproxy(t, [
    "option redispatch",
    ...["connect 5s", "client 1h", "server 1h"].map((rest) => `timeout ${rest}`),
    "listen members",
    `bind ${toAddress(listener)} ${protocol}`,
    "balance roundrobin",
    ...ports.map((port) => `server port${port} ${toAddress(port)} ${protocol}`),
  ]);
  return waitForListeners([listener]);
};

const startGrpcProxies: Start = async (t, ports) => {
  const [etcd = ""] = await serverCommand("etcd");
  const listeners = await freePorts(ports.length);
  for (const [i, address] of listeners.map(toAddress).entries()) {
    const flags = [`--listen-addr=${address}`, `--advertise-client-url=${address}`];
    const proxy = startCommand(etcd, [
      "grpc-proxy",
      "start",
      `--endpoints=${toAddress(ports[i]!)}`,
      ...flags,
    ]);
    proxy.stderr?.resume();
    t.after(() => proxy.kill("SIGKILL"));
  }
  return waitForListeners(listeners);
};

export const TOPOLOGIES = {
  "a list": (_t, ports) => Promise.resolve({ endpoints: ports.map(toAddress) }),
  "one name": publishName,
  "a TCP balancer": async (t, ports) => ({
    endpoints: [
      await balanceConnections(
        t,
        ports.map((clientPort) => ({ clientPort })),
      ),
    ],
  }),
  "one nginx": (t, ports, tls) => startNginx(t, [ports], tls),
  "one HAProxy": startHaproxy,
  "nginx per member": (t, ports, tls) =>
    startNginx(
      t,
      ports.map((port) => [port]),
      tls,
    ),
  "grpc-proxy per member": startGrpcProxies,
} satisfies Record<string, Start>;

export type Topology = keyof typeof TOPOLOGIES;

export async function findSkipReason(topology: Topology): Promise<string | false> {
  if (topology === "grpc-proxy per member") return (await goTools("etcd")).skip;
  if (topology === "one HAProxy") return skipWithoutHaproxy();
  return topology.includes("nginx") && skipWithoutNginx();
}
