/** Three members made by `kvorum init` and joins, each on a disk that can fill up, and the users who query them. */
import { join } from "node:path";
import { SmallDisk } from "../harness/small-disk.ts";
import { waitFor } from "../harness/wait-for.ts";
import { Host, type Workstation } from "./network.ts";
import { addApplication, addMember, initCluster, useEndpoints } from "./secure-setup.ts";

const DISK_MIB = 400;
export const PASSWORD = "confidential-password";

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

export class FaultCluster {
  readonly hosts: readonly Host[];
  readonly operator: Workstation;
  readonly disks: ReadonlyMap<Host, SmallDisk>;
  /** The only member that holds the CA key. */
  signer: Host;

  private constructor(disks: ReadonlyMap<Host, SmallDisk>, operator: Workstation) {
    this.hosts = [...disks.keys()];
    this.operator = operator;
    this.disks = disks;
    this.signer = this.hosts[0]!;
  }

  static async create(): Promise<FaultCluster> {
    const disks = new Map<Host, SmallDisk>();
    for (const number of [1, 2, 3]) {
      const disk = SmallDisk.create(DISK_MIB);
      if (typeof disk === "string") throw new Error(disk);
      disks.set(await Host.create(number, disk.dir), disk);
    }
    const [first, ...others] = disks.keys();
    const operator = await initCluster(first!);
    for (const host of others) await addMember(operator, host);
    const cluster = new FaultCluster(disks, operator);
    await useEndpoints(operator, cluster.hosts);
    await addApplication(operator);
    await operator.out("user", "add", "guest", "--no-password");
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

  async issueCertificates(...flags: string[]): Promise<void> {
    for (const user of ["root", "app", "guest"]) {
      const output = `--output-dir=${this.tlsDir}`;
      await this.operator.out("cert", "issue", user, output, "--force", ...flags);
    }
  }

  others(host: Host): Host[] {
    return this.hosts.filter((other) => other !== host);
  }

  /** Starts a member from its data directory, without waiting. */
  start(host: Host, ...flags: string[]): void {
    host.start([`--data-dir=${host.dataDir}`, ...flags]);
  }

  async restart(host: Host, ...flags: string[]): Promise<void> {
    await host.member!.stop();
    this.start(host, ...flags);
    await host.member!.ready(60_000);
  }

  leader(): Promise<Host> {
    const find = async (): Promise<Host | undefined> => {
      type Status = { members: { name: string; role?: string }[] };
      const { members } = await this.operator.json<Status>("status");
      const name = members.find(({ role }) => role === "leader")?.name;
      return this.hosts.find((host) => host.name === name);
    };
    return waitFor(find, "a leader", { timeoutMs: 60_000 });
  }
}
