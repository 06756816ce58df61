/** Members of a cluster from `kvorum init` on one host, which the test stops when it ends. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { connect } from "node:tls";
import { freePorts } from "./free-ports.ts";
import { InitHost } from "./init-host.ts";
import type { Member } from "./member.ts";

export interface Ports {
  readonly client: number;
  readonly peer: number;
}

export async function choosePorts(): Promise<Ports> {
  const [client = 0, peer = 0] = await freePorts(2);
  return { client, peer };
}

export const loopbackUrl = (port: number): string => `https://127.0.0.1:${port}`;

export class InitCluster {
  readonly host: InitHost;
  readonly members: Map<string, Member> = new Map();

  private constructor(host: InitHost) {
    this.host = host;
  }

  /** `bin` selects another release's launchers, until `host.bin` is reset. */
  static async start(
    t: TestContext,
    initArgs: readonly string[] = [],
    bin?: string,
  ): Promise<InitCluster> {
    const cluster = new InitCluster(await InitHost.create());
    t.after(async () => {
      for (const member of cluster.members.values()) if (member.running) await member.kill();
    });
    cluster.host.bin = bin;
    const { code, stderr } = await cluster.host.init(...initArgs);
    assert.equal(code, 0, stderr);
    await cluster.restart("m1");
    return cluster;
  }

  async restart(name: string, args: readonly string[] = []): Promise<void> {
    const old = this.members.get(name);
    if (old?.running) await old.stop();
    const location = name === "m1" ? `--config-file=${this.host.configFile}` : `--data-dir=${name}`;
    const member = this.host.spawnMember(name, [location, ...args]);
    this.members.set(name, member);
    await member.waitForLog("published local member");
  }

  async startNew(name: string, { client, peer }: Ports, args: readonly string[]): Promise<void> {
    await this.restart(name, [
      `--listen-client-urls=${loopbackUrl(client)}`,
      `--advertise-client-urls=${loopbackUrl(client)}`,
      `--listen-peer-urls=${loopbackUrl(peer)}`,
      ...args,
    ]);
    await this.host.ctl("member", "wait", name);
  }

  async invite(name: string): Promise<Ports> {
    const ports = await choosePorts();
    const { token } = await this.host.json<{ token: string }>("member", "invite", `--name=${name}`);
    await this.startNew(name, ports, [
      `--join=${token}`,
      `--initial-advertise-peer-urls=${loopbackUrl(ports.peer)}`,
    ]);
    return ports;
  }

  /** Reports whether a TLS client that expects `servername` accepts the certificate on a port. */
  async serves(port: number, servername: string): Promise<boolean> {
    const ca = readFileSync(join(this.host.dataDir, "joined/trusted-ca-file.pem"));
    const socket = connect({ host: "127.0.0.1", port, servername, ca });
    try {
      await once(socket, "secureConnect");
      return true;
    } catch (error) {
      assert.equal((error as NodeJS.ErrnoException).code, "ERR_TLS_CERT_ALTNAME_INVALID");
      return false;
    } finally {
      socket.destroy();
    }
  }
}
