/** Follows an operator's procedure on etcd and on Kvorum, with etcdctl, and compares what the operator sees. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { ClusterCertificates } from "../../harness/cluster-certificates.ts";
import { Cluster, type ClusterOptions } from "../../harness/cluster.ts";
import { Ctl } from "../../harness/ctl.ts";
import { freePorts } from "../../harness/free-ports.ts";
import { goTools } from "../../harness/go-tools.ts";
import type { Member } from "../../harness/member.ts";
import { minimalEnv, runCommand } from "../../harness/run-command.ts";
import { engineFlags, launcher, type ServerKind } from "../../harness/server-kind.ts";
import { waitFor } from "../../harness/wait-for.ts";

type Flags = Readonly<Record<string, string>>;
type Tools = Readonly<Record<"etcdctl" | "etcdutl", string>>;
type Procedure = (site: Site) => Promise<void>;

export const WAIT = { timeoutMs: 60_000, intervalMs: 250 };

export const peerUrlOf = ({ flags }: Member): string => flags["listen-peer-urls"]!;
export const toHttps = (url: string): string => url.replace("http:", "https:");
export const newUrl = async (): Promise<string> => `http://127.0.0.1:${(await freePorts(1))[0]}`;

export function peerUrlFlags(url: string): Flags {
  return { "listen-peer-urls": url, "initial-advertise-peer-urls": url };
}

export function clientUrlFlags(url: string): Flags {
  return { "listen-client-urls": url, "advertise-client-urls": url };
}

/** One cluster, its operator's tools, and the transcript that is compared. */
export class Site {
  readonly cluster: Cluster;
  readonly certificates: ClusterCertificates;
  readonly transcript: string[] = [];
  /** Passed to every etcdctl command. */
  credentials: readonly string[] = [];
  readonly #tools: Tools;
  #writes = 0;

  constructor(cluster: Cluster, tools: Tools) {
    this.cluster = cluster;
    this.certificates = new ClusterCertificates(cluster.dir);
    this.#tools = tools;
  }

  get running(): Member[] {
    return this.cluster.members.filter(({ running }) => running);
  }

  /** Uses the first running member by default. */
  ctl(member: Member = this.running[0]!): Ctl {
    const command = [this.#tools.etcdctl, ...this.credentials];
    return new Ctl("etcdctl", command, member.flags["advertise-client-urls"]!);
  }

  /** Runs the server's own tool for files, because the data directories differ. */
  async offline(...args: string[]): Promise<string> {
    const engine = args.includes("restore") ? engineFlags() : [];
    const [program = "", ...rest] =
      this.cluster.kind === "etcd"
        ? [this.#tools.etcdutl, ...args]
        : [...launcher("kvorumctl"), ...args, ...engine];
    const { code, stdout, stderr } = await runCommand(program, rest, { env: minimalEnv() });
    assert.equal(code, 0, stderr);
    return stdout;
  }

  /** Records the outcome of a command, without IDs, ports and durations. Resolves to true if it succeeded. */
  async see(args: readonly string[], member?: Member): Promise<boolean> {
    const { code, stdout, stderr } = await this.ctl(member).run(args);
    const lines = `${stdout}${/^Error: .*/m.exec(stderr)?.[0] ?? ""}`
      .replaceAll(/ *\b[0-9a-f]{12,20}\b/g, " ID")
      .replaceAll(/:\d{4,5}\b|took .*/g, "")
      .split("\n");
    this.transcript.push(`${args[0]}: exit ${code}: ${lines.sort().join("|")}`);
    return code === 0;
  }

  /** Reruns a command, because members refuse a reconfiguration until they have been connected for some seconds. */
  async retry(args: readonly string[], member?: Member): Promise<string> {
    const attempt = async () => ({ stdout: await this.ctl(member).out(...args) });
    return (await waitFor(attempt, args.join(" "), WAIT)).stdout;
  }

  /** Writes through every running member, and records the keys that each then reads. */
  async checkServing(): Promise<void> {
    for (const member of this.running)
      await this.retry(["put", `step/${this.#writes++}`, "x"], member);
    for (const member of this.running) {
      this.transcript.push(await this.retry(["get", "step/", "--prefix", "--keys-only"], member));
    }
  }

  async idOf({ name }: Member): Promise<string> {
    const rows = (await this.retry(["member", "list"])).split("\n").map((row) => row.split(", "));
    return rows.find((row) => row[2] === name)![0]!;
  }

  async update(member: Member, url: string): Promise<void> {
    await this.retry(["member", "update", await this.idOf(member), `--peer-urls=${url}`]);
  }

  /** Adds the member and gives it the printed settings, but does not start it. Resolves to its ID. */
  async add(member: Member, ...flags: string[]): Promise<string> {
    const output = await this.retry([
      "member",
      "add",
      member.name,
      `--peer-urls=${peerUrlOf(member)}`,
      ...flags,
    ]);
    for (const [, name = "", value = ""] of output.matchAll(/^ETCD_(\w+)="(.*)"$/gm)) {
      member.flags[name.toLowerCase().replaceAll("_", "-")] = value;
    }
    return /Member +(\w+)/.exec(output)![1]!;
  }

  /** Does not wait for the member to serve, because it may have no quorum. */
  async restart(member: Member, flags: Flags = {}): Promise<void> {
    if (member.running) await member.stop();
    Object.assign(member.flags, flags);
    member.spawn();
  }

  async roll(getFlags: (member: Member) => Flags): Promise<void> {
    for (const member of this.running) {
      await this.restart(member, getFlags(member));
      await this.checkServing();
    }
  }

  async killAll(): Promise<void> {
    await Promise.all(this.running.map((member) => member.kill()));
  }

  /** Issues a certificate, and returns the flags for mTLS on both ports. */
  tlsFlags({ name }: Member): Flags {
    const { certificates, cluster } = this;
    return certificates.memberFlags(certificates.ca.issueFiles(cluster.dir, name));
  }
}

async function follow(
  procedure: Procedure,
  options: ClusterOptions,
  tools: Tools,
): Promise<string[]> {
  const site = new Site(await Cluster.start(options), tools);
  try {
    await site.checkServing();
    await procedure(site);
    await site.checkServing();
    await site.see(["member", "list"]);
    return site.transcript;
  } catch (error) {
    console.error(`the procedure failed on ${options.kind}\n${site.cluster.logs(12)}`);
    throw error;
  } finally {
    await site.cluster.dispose();
  }
}

/** Declares a test. It starts on three members without TLS, and all running members must serve at its end. */
export function runbook(
  name: string,
  procedure: Procedure,
  options: Partial<ClusterOptions> = {},
): void {
  test(name, async (t) => {
    const tools = await goTools("etcd", "etcdctl", "etcdutl");
    if (tools.skip !== false) return t.skip(tools.skip);
    const followOn = (kind: ServerKind) =>
      follow(procedure, { size: 3, ...options, kind }, tools.path);
    const [kvorum, etcd] = [followOn("kvorum"), followOn("etcd")];
    await Promise.allSettled([kvorum, etcd]);
    assert.deepEqual(await kvorum, await etcd);
  });
}
