/** A Kubernetes cluster with a real control plane and emulated nodes. This process needs private network and mount namespaces. */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { connect, type Server } from "node:net";
import { networkInterfaces } from "node:os";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { makeTempDir } from "../../harness/cleanup.ts";
import { runCommand } from "../../harness/run-command.ts";
import { PermanentError } from "../../harness/wait-for.ts";
import { ContainerHost, type Image } from "../containers.ts";
import { ControlPlane } from "./control-plane.ts";
import { Kubelet } from "./kubelet.ts";
import { Services, splice } from "./services.ts";

/** Reserved for documentation. */
const SERVICE_RANGES = { 4: "198.51.100.0/24", 6: "2001:db8:1::/112" };
const SYNC_MS = 400;

export interface ClusterOptions {
  readonly image: Image;
  readonly kubeApiserver: string;
  readonly family: 4 | 6;
  readonly domain: string;
  /** The zone of each node. */
  readonly zones: readonly (string | undefined)[];
  /** A loopback port of this process's namespace that every pod also has on its own loopback. */
  readonly forwardedPort?: number;
}

export interface EmulatedCluster {
  readonly api: ControlPlane;
  readonly kubelet: Kubelet;
  readonly services: Services;
  readonly domain: string;
}

async function mustRun(program: string, ...args: string[]): Promise<void> {
  const { code, stderr } = await runCommand(program, args);
  assert.equal(code, 0, stderr);
}

/** A helper process opens the listening socket in the other namespace, and passes it to this one. */
async function forwardPort(namespacePath: string, port: number): Promise<void> {
  const script = `const s = net.createServer().listen(${port}, "127.0.0.1", () => process.send("", s, () => process.exit()))`;
  const args = [`--net=${namespacePath}`, process.execPath, "-e", script];
  const child = spawn("nsenter", args, { stdio: ["ignore", "ignore", "inherit", "ipc"] });
  const [, server] = (await once(child, "message")) as [unknown, Server];
  server.on("connection", (client) => splice(client, connect(port, "127.0.0.1")));
}

export async function startCluster(options: ClusterOptions): Promise<EmulatedCluster> {
  const { family, domain, forwardedPort } = options;
  assert.deepEqual(Object.keys(networkInterfaces()), ["lo"], "needs a private network namespace");
  const host = await ContainerHost.start(options.image, { family, sharesNetwork: true });
  const { address } = host.hostNetwork;
  await mustRun("ip", "route", "add", "local", SERVICE_RANGES[family], "dev", "lo");
  const resolvConf = join(makeTempDir("dns"), "resolv.conf");
  writeFileSync(resolvConf, `nameserver ${address}\n`);
  await mustRun("mount", "--bind", resolvConf, "/etc/resolv.conf");
  const api = new ControlPlane();
  const services = new Services(api, domain);
  await services.serveDns(address);
  await api.start(options.kubeApiserver, SERVICE_RANGES[family], address);
  const kubelet = new Kubelet(api, host, {
    domain,
    prepareNetwork: async (network) => {
      if (forwardedPort === undefined) return;
      await forwardPort(host.namespacePath(network), forwardedPort);
    },
  });
  for (const [index, zone] of options.zones.entries()) await kubelet.addNode(`node-${index}`, zone);
  for (const part of [kubelet, services]) void keepSyncing(part);
  return { api, kubelet, services, domain };
}

async function keepSyncing(part: { sync: () => Promise<void> }): Promise<void> {
  for (; ; await pause(SYNC_MS)) {
    await part.sync().catch((error: unknown) => {
      if (error instanceof PermanentError) throw error;
      console.log(`retrying after ${String(error)}`);
    });
  }
}
