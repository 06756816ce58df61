/** A cluster created with `kvorum init` and invitations, operated through the context that init saved. */
import assert from "node:assert/strict";
import { freePorts } from "../harness/free-ports.ts";
import type { Member } from "../harness/member.ts";
import { OperatorHost } from "../harness/operator-host.ts";
import type { RunResult } from "../harness/run-command.ts";
import { waitFor } from "../harness/wait-for.ts";

export interface ManagedOptions {
  /** The loopback addresses of m1 to m3. Default: 127.0.0.1 for all. */
  readonly hosts?: readonly string[];
  readonly initFlags?: readonly string[];
  /** The directory of the launchers that create the cluster, for an earlier release. */
  readonly bin?: string;
}

export class ManagedCluster extends OperatorHost {
  /** The client URLs, by member name. */
  readonly urls: Map<string, string> = new Map();
  /** The peer URLs that the members were created with. */
  readonly peerUrls: Map<string, string> = new Map();
  readonly #args = new Map<string, readonly string[]>();
  /** Each member's latest process. */
  readonly #members = new Map<string, Member>();

  get logs(): Map<string, string> {
    return new Map([...this.#members].map(([name, { log }]) => [name, log.join("\n")]));
  }

  /** Starts m1, which is the signer, m2 and m3. Each data directory is named after its member. */
  static async start({
    hosts = [],
    initFlags = [],
    bin,
  }: ManagedOptions = {}): Promise<ManagedCluster> {
    const cluster = new ManagedCluster();
    cluster.bin = bin;
    const first = await cluster.#hostFlags("m1", hosts[0]);
    const init = ["init", "--name=m1", "--config-file=m1.yml", ...first, ...initFlags];
    const { code, stderr } = await cluster.run("kvorum", init);
    assert.equal(code, 0, stderr);
    cluster.#args.set("m1", ["--config-file=m1.yml"]);
    await cluster.startMember("m1");
    for (const [index, name] of ["m2", "m3"].entries()) {
      const { token } = await cluster.json<{ token: string }>("member", "invite", "--name", name);
      cluster.#args.set(name, [
        `--join=${token}`,
        ...(await cluster.#hostFlags(name, hosts[index + 1])),
      ]);
      await cluster.startMember(name);
      await waitFor(async () => !/true$/m.test(await cluster.out("member", "list")), "promotion");
    }
    return cluster;
  }

  async startMember(name: string, ...flags: string[]): Promise<void> {
    this.spawn(name, [...(this.#args.get(name) ?? []), ...flags]);
    await this.waitForLog(name, /published local member/);
  }

  /** Starts a process with only these arguments, and does not wait. */
  spawn(name: string, flags: readonly string[]): void {
    this.#members.set(name, this.spawnMember(name, flags));
  }

  /** Fails if the member exits first. */
  async waitForLog(name: string, pattern: RegExp): Promise<void> {
    const log = (): string => this.logs.get(name) ?? "";
    const isDone = (): boolean => pattern.test(log()) || !this.#members.get(name)?.running;
    await waitFor(isDone, `${name} to log`, { timeoutMs: 60_000 }).catch(() => undefined);
    assert.match(log(), pattern);
  }

  /** Returns the output without its line wrapping. */
  async advice(command: "status" | "doctor"): Promise<string> {
    return (await this.ctl(command)).stdout.replaceAll(/\s+/g, " ");
  }

  /** Waits until `status` finds nothing. */
  async waitUntilHealthy(): Promise<void> {
    let last: RunResult | undefined;
    const isHealthy = async (): Promise<boolean> => (last = await this.ctl("status")).code === 0;
    await waitFor(isHealthy, "a healthy cluster", { timeoutMs: 60_000 }).catch(() => undefined);
    const tails = [...this.logs].map(([name, log]) => `${name}:\n${log.slice(-6_000)}`);
    assert.equal(last?.code, 0, [last?.stdout, last?.stderr, ...tails].join("\n"));
  }

  async stopMember(name: string): Promise<void> {
    const member = this.#members.get(name);
    if (member?.running) await member.kill();
  }

  async stop(): Promise<void> {
    await Promise.all([...this.#members.keys()].map((name) => this.stopMember(name)));
  }

  ctl(...args: string[]): Promise<RunResult> {
    return this.run("kvorumctl", args);
  }

  async #hostFlags(name: string, host = "127.0.0.1"): Promise<readonly string[]> {
    const [client, peer] = (await freePorts(2)).map((port) => `https://${host}:${port}`);
    this.urls.set(name, client ?? "");
    this.peerUrls.set(name, peer ?? "");
    return [
      `--data-dir=${name}`,
      `--listen-client-urls=${client}`,
      `--advertise-client-urls=${client}`,
      `--listen-peer-urls=${peer}`,
      `--initial-advertise-peer-urls=${peer}`,
    ];
  }
}
