/** A few addresses on one host, at which an original cluster and its restores take turns. */
import assert from "node:assert/strict";
import type { TestContext } from "node:test";
import { freePorts } from "../harness/free-ports.ts";
import type { Member } from "../harness/member.ts";
import { OperatorHost } from "../harness/operator-host.ts";
import type { RunResult } from "../harness/run-command.ts";
import { waitFor } from "../harness/wait-for.ts";

export const SAME_CA: readonly string[] = [
  "--ca-file=prod/joined/trusted-ca-file.pem",
  "--ca-key-file=prod/joined/authority-key-file.pem",
];
const ADDRESSES = 5;

export interface Finding {
  readonly check: string;
  readonly problem: string;
  readonly next: readonly string[];
}

export class Site extends OperatorHost {
  readonly members: Map<string, Member> = new Map();
  scheme: "http" | "https" = "https";
  #ports: readonly number[] = [];

  static async create(t: TestContext, scheme: Site["scheme"]): Promise<Site> {
    const site = new Site("home/contexts.json");
    site.scheme = scheme;
    site.#ports = await freePorts(2 * ADDRESSES);
    t.after(() => site.kill(...site.members.keys()));
    return site;
  }

  peerPort(address: number): number {
    return this.#ports[ADDRESSES + address]!;
  }

  peerUrl(address: number): string {
    return `${this.scheme}://127.0.0.1:${this.peerPort(address)}`;
  }

  clientUrl(address: number): string {
    return `${this.scheme}://127.0.0.1:${this.#ports[address]}`;
  }

  endpoints(...addresses: number[]): string {
    return `--endpoints=${addresses.map((address) => this.clientUrl(address)).join()}`;
  }

  /** The member's name is also its data directory. */
  spawn(name: string, address: number, args: readonly string[] = []): Member {
    const member = this.spawnMember(name, [
      `--name=${name}`,
      `--data-dir=${name}`,
      `--listen-client-urls=${this.clientUrl(address)}`,
      `--advertise-client-urls=${this.clientUrl(address)}`,
      `--listen-peer-urls=${this.peerUrl(address)}`,
      `--initial-advertise-peer-urls=${this.peerUrl(address)}`,
      ...args,
    ]);
    this.members.set(name, member);
    return member;
  }

  async ready(...names: string[]): Promise<void> {
    for (const name of names) await this.members.get(name)!.waitForLog("published local member");
  }

  async kill(...names: string[]): Promise<void> {
    const running = names.map((name) => this.members.get(name)!).filter((item) => item.running);
    await Promise.all(running.map((member) => member.kill()));
  }

  respawn(...names: string[]): void {
    for (const name of names) this.members.get(name)!.spawn();
  }

  /** Starts old0, old1 and so on at the first addresses, and saves b.db. */
  async bootstrap(size: number, args: readonly string[] = []): Promise<void> {
    const names = Array.from({ length: size }, (_, i) => `old${i}`);
    const list = names.map((name, i) => `${name}=${this.peerUrl(i)}`).join();
    for (const [i, name] of names.entries())
      this.spawn(name, i, [`--initial-cluster=${list}`, ...args]);
    await this.ready(...names);
    await this.out("snapshot", "save", "b.db", this.endpoints(0));
  }

  /** Restores a single member by hand, and starts it. */
  async restore(
    name: string,
    address: number,
    command: readonly string[] = ["snapshot", "restore", "b.db"],
  ): Promise<void> {
    const url = this.peerUrl(address);
    const member = [`--initial-cluster=${name}=${url}`, `--initial-advertise-peer-urls=${url}`];
    await this.out(...command, `--name=${name}`, `--data-dir=${name}`, ...member);
    this.spawn(name, address);
    await this.ready(name);
  }

  /** Runs `kvorum init`, and starts the member. Its name is also that of its context. */
  async init(name: string, address: number, args: readonly string[] = []): Promise<RunResult> {
    const result = await this.run("kvorum", [
      "init",
      ...["name", "context", "data-dir"].map((flag) => `--${flag}=${name}`),
      `--config-file=${name}.yml`,
      `--contexts-file=${this.contextsFile}`,
      "--advertise-address=127.0.0.1",
      `--client-port=${this.#ports[address]}`,
      `--peer-port=${this.peerPort(address)}`,
      ...args,
    ]);
    assert.equal(result.code, 0, result.stderr);
    this.members.set(name, this.spawnMember(name, [`--config-file=${name}.yml`]));
    await this.ready(name);
    return result;
  }

  /** `target` is the flag that selects the cluster. */
  async invite(target: string, name: string, address: number): Promise<void> {
    const invite = ["member", "invite", `--name=${name}`, target];
    const { token } = await this.json<{ token: string }>(...invite);
    this.spawn(name, address, [`--join=${token}`]);
    await this.out("member", "wait", name, target);
  }

  async find(target: string, command = "status"): Promise<Finding | undefined> {
    const { code, stdout } = await this.run("kvorumctl", [command, target, "-o", "json"]);
    const { findings } = JSON.parse(stdout) as { findings: Finding[] };
    const finding = findings.find(({ check }) => check === "old-members");
    assert.ok(finding === undefined || code !== 0);
    return finding;
  }

  waitForFinding(target: string, pattern: RegExp): Promise<Finding> {
    const matches = async (): Promise<Finding | undefined> => {
      const finding = await this.find(target);
      assert.match(finding?.problem ?? "", pattern);
      return finding;
    };
    return waitFor(matches, "the finding", { intervalMs: 500, timeoutMs: 40_000 });
  }

  async waitForHealth(target: string): Promise<void> {
    const options = { intervalMs: 1000, timeoutMs: 40_000 };
    await waitFor(() => this.out("status", target), "status to pass", options);
  }
}
