/** Three members of etcd or Kvorum with mTLS, auth and a memory limit. All clients are root, as kube-apiserver must be. */
import assert from "node:assert/strict";
import { rmSync } from "node:fs";
import { type Client, createClient } from "@kvorum/client";
import type { IssuedFiles } from "../../packages/server/src/transport/tls/testing/test-ca.ts";
import { makeTempDir } from "../harness/cleanup.ts";
import { Cluster } from "../harness/cluster.ts";
import { ClusterCertificates } from "../harness/cluster-certificates.ts";
import { freePorts } from "../harness/free-ports.ts";
import type { Member } from "../harness/member.ts";
import type { ServerKind } from "../harness/server-kind.ts";
import { waitFor } from "../harness/wait-for.ts";
import { Evidence } from "./evidence.ts";
import { createLocalHost, type Host } from "./host.ts";

export const MIB: number = 1024 * 1024;
const ELECTION_TIMEOUT_MS = 2000;
const PATIENCE_MS = 90_000;
const SCRAPE_TIMEOUT_MS = 2000;

export interface TestbedOptions {
  readonly kind: ServerKind;
  readonly command: readonly string[];
  readonly limitMib: number;
  /** Multiplies the timeouts and intervals of members and applications, for an emulated processor. */
  readonly slowdown?: number;
  /** The time after which a step counts as hung. */
  readonly patienceMs?: number;
  /** Lists the addresses of the three voters and of a replica. The default is loopback. */
  readonly addresses?: readonly string[];
  /** Names the server in the output. The default is its kind. */
  readonly label?: string;
  readonly evidence?: Evidence;
  /** Changes the flags of each voter before its first start. */
  readonly configure?: (voter: Member) => void;
}

export const clientUrlOf = ({ flags }: Member): string => flags["advertise-client-urls"]!;
export const peerUrlOf = ({ flags }: Member): string => flags["initial-advertise-peer-urls"]!;

async function scrape({ flags }: Member, signal: AbortSignal | null = null): Promise<string> {
  const headers = { connection: "close" };
  return (await fetch(`${flags["listen-metrics-urls"]}/metrics`, { headers, signal })).text();
}

export class Testbed {
  readonly cluster: Cluster;
  readonly label: string;
  readonly evidence: Evidence;
  readonly voters: Member[] = [];
  readonly limitBytes: number;
  readonly slowdown: number;
  readonly patienceMs: number;
  readonly caFile: string;
  readonly rootFiles: IssuedFiles;
  host!: Host;
  client!: Client;
  readonly #addresses: readonly string[];
  readonly #certificates: ClusterCertificates;

  private constructor(cluster: Cluster, options: TestbedOptions) {
    const { limitMib, slowdown = 1, patienceMs = PATIENCE_MS, addresses = [] } = options;
    this.cluster = cluster;
    this.label = options.label ?? options.kind;
    this.evidence = options.evidence ?? new Evidence();
    this.limitBytes = limitMib * MIB;
    this.slowdown = slowdown;
    this.patienceMs = patienceMs;
    this.#addresses = addresses;
    const dir = makeTempDir("secrets");
    this.#certificates = new ClusterCertificates(dir);
    this.caFile = this.#certificates.caFile;
    const hosts = ["127.0.0.1", ...addresses];
    this.rootFiles = this.#certificates.ca.issueFiles(dir, "all", { commonName: "root", hosts });
  }

  static async start(options: TestbedOptions): Promise<Testbed> {
    const { kind, command, limitMib } = options;
    const bed = new Testbed(await Cluster.create({ size: 0, kind, command }), options);
    for (const name of ["m0", "m1", "m2"]) bed.voters.push(await bed.newMember(name));
    for (const voter of bed.voters) options.configure?.(voter);
    bed.host = createLocalHost(bed.voters, limitMib);
    await bed.startVoters();
    const { endpoints, patienceMs } = bed;
    const ctl = bed.#certificates.rootCtl(endpoints.join(), ["--dial-timeout=25s"]);
    await ctl.out("user", "add", "root", "--no-password");
    await ctl.out("auth", "enable");
    const tls = bed.#certificates.rootTls();
    bed.client = createClient({
      endpoints,
      tls,
      commandTimeoutMs: patienceMs,
      dialTimeoutMs: patienceMs,
    });
    return bed;
  }

  get endpoints(): string[] {
    return this.voters.map(clientUrlOf);
  }

  /** The TLS flags of the Go clients. */
  get tlsFlags(): string[] {
    return this.#toTlsFlags(this.rootFiles);
  }

  /** Issues a certificate for another user. */
  tlsFlagsOf(user: string): string[] {
    const { ca } = this.#certificates;
    return this.#toTlsFlags(ca.issueFiles(this.cluster.dir, user, { commonName: user }));
  }

  #toTlsFlags({ certFile, keyFile }: IssuedFiles): string[] {
    return [`--cacert=${this.caFile}`, `--cert=${certFile}`, `--key=${keyFile}`];
  }

  async newMember(name: string): Promise<Member> {
    const { members } = this.cluster;
    const address = this.#addresses[members.length] ?? "127.0.0.1";
    const member = await this.cluster.newMember(name);
    for (const [flag, value] of Object.entries(member.flags)) {
      member.flags[flag] = value.replace("http://127.0.0.1", `https://${address}`);
    }
    Object.assign(member.flags, this.#certificates.memberFlags(this.rootFiles), {
      "peer-cert-allowed-hostname": "127.0.0.1",
      "listen-metrics-urls": `http://${address}:${(await freePorts(1))[0]}`,
      "election-timeout": String(ELECTION_TIMEOUT_MS * this.slowdown),
      "heartbeat-interval": String((ELECTION_TIMEOUT_MS * this.slowdown) / 10),
    });
    const initial = members.map((each) => `${each.name}=${peerUrlOf(each)}`).join();
    for (const each of members) if (!each.running) each.flags["initial-cluster"] = initial;
    return member;
  }

  /** Starts those that are not running. */
  async startVoters(): Promise<void> {
    const stopped = this.voters.filter(({ running }) => !running);
    for (const member of stopped) member.spawn();
    await Promise.all(stopped.map((member) => member.ready(this.patienceMs)));
  }

  async stop(member: Member): Promise<void> {
    await this.host.signal(member, "TERM");
    await member.exited(this.patienceMs);
  }

  until<T>(condition: () => T | Promise<T>, description: string): Promise<NonNullable<T>> {
    const options = { timeoutMs: this.patienceMs, intervalMs: 200 * this.slowdown };
    return waitFor(condition, description, options);
  }

  /** Resolves to the voters, beginning with the leader. */
  votersFromLeader(): Promise<Member[]> {
    return this.until(async () => {
      const leads = await Promise.all(
        this.voters.map((voter) => this.metric(voter, "etcd_server_is_leader")),
      );
      const index = leads.indexOf(1);
      return index < 0 ? undefined : [...this.voters.slice(index), ...this.voters.slice(0, index)];
    }, "a leader");
  }

  /** Resolves to the values of the series in one scrape. */
  async metrics(member: Member, ...series: string[]): Promise<number[]> {
    const lines = (await scrape(member)).split("\n");
    return series.map((each) => {
      const line = lines.find((text) => text.startsWith(`${each} `));
      assert.ok(line, `${member.name} has no metric ${each}`);
      return Number(line.slice(each.length));
    });
  }

  async metric(member: Member, series: string): Promise<number> {
    return (await this.metrics(member, series))[0]!;
  }

  /** Adds the members' logs and metrics to the evidence. A member that is down or paused has only its log. */
  async collectEvidence(): Promise<void> {
    const collect = async (member: Member): Promise<void> => {
      for (const [, message] of member.log.join("\n").matchAll(/"msg":"((?:[^"\\]|\\.)*)"/g)) {
        this.evidence.addLog(message!);
      }
      const signal = AbortSignal.timeout(SCRAPE_TIMEOUT_MS * this.slowdown);
      this.evidence.addMetrics(await scrape(member, signal).catch(() => ""));
    };
    await Promise.all(this.cluster.members.map(collect));
  }

  async dispose(): Promise<void> {
    this.client.close();
    await this.cluster.dispose();
    // A voter's data may be on a tmpfs, which stays mounted until the process exits.
    for (const { flags } of this.voters)
      rmSync(flags["data-dir"]!, { recursive: true, force: true });
  }
}
