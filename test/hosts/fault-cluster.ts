/** Three members made by `kvorum init` and joins, with continuous backup and disks that can fill up, and the users who query them. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { type Client, type ClientOptions, createClient } from "@kvorum/client";
import { SmallDisk } from "../harness/small-disk.ts";
import { waitFor } from "../harness/wait-for.ts";
import { Host, LONG_WAIT, type Workstation } from "./network.ts";
import { addApplication, addMember, initCluster, useEndpoints } from "./secure-setup.ts";
import { SharedArchive } from "./shared-archive.ts";

const DISK_MIB = 400;
export const PASSWORD = "confidential-password";
/** Has the permissions of `app`. Only limits and blocks on this user leave the other checks unaffected. */
export const NOISY_USER = "batch";

export interface Caller {
  readonly user: string;
  readonly usesPassword: boolean;
  /** The common name of its certificate. */
  readonly certificate: string;
}

/** The client port requires a certificate, so password users present one whose user has no permissions. */
export const CALLERS = {
  certificate: ["root", "app"].map((user) => ({ user, usesPassword: false, certificate: user })),
  password: ["admin", "dev"].map((user) => ({ user, usesPassword: true, certificate: "guest" })),
} as const;

/** Five hosts can be members, so that one can move while there is a read replica. The sixth runs trial copies. */
export interface Machines {
  readonly disks: ReadonlyMap<Host, SmallDisk>;
  readonly trialHost: Host;
}

export async function createMachines(): Promise<Machines> {
  const disks = new Map<Host, SmallDisk>();
  for (const number of [1, 2, 3, 4, 5]) {
    const disk = SmallDisk.create(DISK_MIB);
    if (typeof disk === "string") throw new Error(disk);
    disks.set(await Host.create(number, disk.dir), disk);
  }
  return { disks, trialHost: await Host.create(6) };
}

export class FaultCluster {
  readonly operator: Workstation;
  readonly archive: SharedArchive;
  readonly disks: ReadonlyMap<Host, SmallDisk>;
  readonly trialHost: Host;
  /** The hosts whose data is given up. `start` ignores them, so that healing a fault does not bring them back. */
  readonly abandoned = new Set<Host>();
  /** Added to each start of a host's member. */
  readonly extraFlags = new Map<Host, readonly string[]>();
  readonly trialTimelines = new Set<string>();
  /** The hosts of the voters. */
  hosts: readonly Host[];
  /** The host of the read replica, in a round that has one. */
  replica: Host | undefined;
  /** The members that the operator and the applications connect to. */
  endpoints: readonly Host[] = [];
  /** The only member that holds the CA key. */
  signer: Host;
  /** The timeline that the members last reported. */
  timeline = "";

  private constructor(machines: Machines, operator: Workstation, archive: SharedArchive) {
    this.hosts = [...machines.disks.keys()].slice(0, 3);
    this.operator = operator;
    this.archive = archive;
    this.disks = machines.disks;
    this.trialHost = machines.trialHost;
    this.signer = this.hosts[0]!;
  }

  /** Erases the machines, and installs `daemon` on those that can be members. */
  static async create(machines: Machines, daemon: readonly string[]): Promise<FaultCluster> {
    for (const host of machines.disks.keys()) {
      await host.erase();
      host.daemon = daemon;
      host.isAudited = true;
    }
    const [first] = machines.disks.keys();
    const archive = new SharedArchive();
    const audit = first!.isCurrent ? [`audit-log: ${first!.auditLog}`] : [];
    const operator = await initCluster(first!, [], [archive.setting, ...audit]);
    const cluster = new FaultCluster(machines, operator, archive);
    for (const host of cluster.others(first!)) await addMember(operator, host);
    await cluster.useEndpoints(cluster.hosts);
    await addApplication(operator);
    await operator.out("user", "add", "guest", "--no-password");
    await operator.out("user", "add", NOISY_USER, "--no-password");
    await operator.out("user", "grant-role", NOISY_USER, "app");
    for (const [user, role] of Object.entries({ admin: "root", dev: "app" })) {
      await operator.out("user", "add", `${user}:${PASSWORD}`);
      await operator.out("user", "grant-role", user, role);
    }
    await cluster.issueCertificates();
    return cluster;
  }

  /** Holds the callers' certificate files. */
  get tlsDir(): string {
    return join(this.operator.dir, "callers");
  }

  /** The hosts of the voters and of the read replica. */
  get members(): readonly Host[] {
    return this.replica === undefined ? this.hosts : [...this.hosts, this.replica];
  }

  /** A host that has no member. */
  get spare(): Host {
    return [...this.disks.keys()].find((host) => !this.members.includes(host))!;
  }

  async issueCertificates(...flags: string[]): Promise<void> {
    for (const user of ["root", "app", "guest", NOISY_USER]) {
      const output = `--output-dir=${this.tlsDir}`;
      await this.operator.retry("cert", "issue", user, output, "--force", ...flags);
    }
  }

  async useEndpoints(hosts: readonly Host[]): Promise<void> {
    this.endpoints = hosts;
    await useEndpoints(this.operator, hosts);
  }

  readTlsFiles(user = "root"): { ca: Buffer; cert: Buffer; key: Buffer } {
    const read = (name: string): Buffer => readFileSync(join(this.tlsDir, `${name}.pem`));
    return { ca: read("ca"), cert: read(user), key: read(`${user}-key`) };
  }

  connect(hosts: readonly Host[], user = "root", options: Partial<ClientOptions> = {}): Client {
    const endpoints = hosts.map(({ clientUrl }) => clientUrl);
    return createClient({
      endpoints,
      tls: this.readTlsFiles(user),
      commandTimeoutMs: 10_000,
      ...options,
    });
  }

  async withClient<T>(
    hosts: readonly Host[],
    work: (client: Client) => Promise<T>,
    user?: string,
  ): Promise<T> {
    const client = this.connect(hosts, user);
    try {
      return await work(client);
    } finally {
      client.close();
    }
  }

  /** Repeats `work` until it succeeds, so it must be idempotent. */
  async retry<T>(
    hosts: readonly Host[],
    work: (client: Client) => Promise<T>,
    user?: string,
  ): Promise<T> {
    const attempt = async () => ({ result: await this.withClient(hosts, work, user) });
    const names = hosts.map(({ name }) => name).join(", ");
    return (await waitFor(attempt, `a response from ${names}`, LONG_WAIT)).result;
  }

  /** Waits until each of `hosts` serves and has applied every acknowledged write. Resolves to the lowest revision. */
  async catchUp(hosts: readonly Host[] = this.endpoints): Promise<number> {
    const read = (host: Host) => this.retry([host], ({ kv }) => kv.range({ key: "/" }));
    const responses = await Promise.all(hosts.map(read));
    return Math.min(...responses.map(({ header }) => header!.revision));
  }

  others(host: Host): Host[] {
    return this.hosts.filter((other) => other !== host);
  }

  /** Starts a member from its data directory unless it is running, without waiting. */
  start(host: Host, ...flags: string[]): void {
    if (host.isRunning || this.abandoned.has(host)) return;
    host.checkNotExited();
    host.start([...this.#flags(host), ...flags]);
  }

  /** Resolves to the output of `kvorum --dry-run` with the member's flags. */
  async dryRun(host: Host): Promise<string> {
    const { stdout, stderr } = await host.run("kvorum", [...this.#flags(host), "--dry-run"]);
    return stdout + stderr;
  }

  #flags(host: Host): string[] {
    return [`--data-dir=${host.dataDir}`, this.archive.flag, ...(this.extraFlags.get(host) ?? [])];
  }

  async restart(host: Host, ...flags: string[]): Promise<void> {
    await host.stop("SIGTERM");
    this.start(host, ...flags);
    await host.member!.ready(LONG_WAIT.timeoutMs);
  }

  leader(): Promise<Host> {
    return this.retry(this.hosts, async ({ maintenance }) => {
      for (const host of this.hosts) {
        const { header, leader } = await maintenance.status(host.clientUrl);
        if (header!.memberId === leader) return host;
      }
      throw new Error("no member is the leader");
    });
  }
}
