/**
 * A cluster of real processes on this host, with its own ports and a temporary directory for its data.
 *
 *     const cluster = await Cluster.start({ size: 3 });
 *     after(() => cluster.dispose());
 */
import { randomBytes } from "node:crypto";
import { createRequire } from "node:module";
import type { Etcd3, IOptions } from "etcd3";
import { makeTempDir } from "./cleanup.ts";
import { freePorts } from "./free-ports.ts";
import { dataDirOf, Member } from "./member.ts";
import { serverCommand, serverKind, type ServerKind } from "./server-kind.ts";
import { waitFor } from "./wait-for.ts";

export interface ClusterOptions {
  readonly size: number;
  readonly kind?: ServerKind;
  /** Overrides the command for `kind`, for example with an earlier release. */
  readonly command?: readonly string[];
  /** Flags for every member, which extend or override the defaults. */
  readonly flags?: Readonly<Record<string, string>>;
}

/** Loads etcd3 on first use, because it is slow to load and many suites do not need it. */
function createEtcd3(options: IOptions): Etcd3 {
  const library = createRequire(import.meta.url)("etcd3") as { Etcd3: typeof Etcd3 };
  return new library.Etcd3(options);
}

/** Calls the stub directly, because etcd3's own `hashKV` uses a misspelled method name. */
function hashKv(client: Etcd3, revision: number): Promise<{ hash: number }> {
  const { maintenance } = client as unknown as { maintenance: { client: Stub } };
  return maintenance.client.exec("Maintenance", "hashKv", { revision });
}

interface Stub {
  exec<T>(service: string, method: string, payload: object): Promise<T>;
}

export class Cluster {
  readonly kind: ServerKind;
  readonly dir: string;
  readonly members: Member[] = [];
  readonly #command: readonly string[];
  readonly #flags: Readonly<Record<string, string>>;
  /** Isolates the cluster from leftover processes of an earlier cluster that used the same ports. */
  readonly #token: string = randomBytes(6).toString("hex");
  readonly #clients = new Map<string, Etcd3>();

  private constructor(kind: ServerKind, command: readonly string[], options: ClusterOptions) {
    this.kind = kind;
    this.dir = makeTempDir("cluster");
    this.#command = command;
    this.#flags = options.flags ?? {};
  }

  /** Creates the members of a new cluster without starting them. */
  static async create(options: ClusterOptions): Promise<Cluster> {
    const kind = options.kind ?? serverKind();
    const cluster = new Cluster(kind, options.command ?? (await serverCommand(kind)), options);
    for (let i = 0; i < options.size; i++) await cluster.newMember(`m${i}`);
    const initial = cluster.members.map((member) => `${member.name}=${member.peerUrl}`).join(",");
    for (const member of cluster.members) member.flags["initial-cluster"] = initial;
    return cluster;
  }

  /** Creates a cluster, starts all members and waits until they are ready. */
  static async start(options: ClusterOptions): Promise<Cluster> {
    const cluster = await Cluster.create(options);
    await cluster.startAll();
    return cluster;
  }

  /** Creates a member with its own ports and data directory. The caller sets its initial cluster flags. */
  async newMember(name: string): Promise<Member> {
    const [clientPort = 0, peerPort = 0] = await freePorts(2);
    const clientUrl = `http://127.0.0.1:${clientPort}`;
    const peerUrl = `http://127.0.0.1:${peerPort}`;
    const dataDir = dataDirOf(this.dir, name);
    const flags = {
      name,
      "data-dir": dataDir,
      "listen-client-urls": clientUrl,
      "advertise-client-urls": clientUrl,
      "listen-peer-urls": peerUrl,
      "initial-advertise-peer-urls": peerUrl,
      "initial-cluster": `${name}=${peerUrl}`,
      "initial-cluster-state": "new",
      "initial-cluster-token": this.#token,
      ...this.#flags,
    };
    const command = this.#command;
    const member = new Member({ name, command, flags, clientPort, peerPort, dataDir });
    this.members.push(member);
    return member;
  }

  async startAll(): Promise<void> {
    const stopped = this.members.filter((member) => !member.running);
    for (const member of stopped) member.spawn();
    try {
      await Promise.all(stopped.map((member) => member.ready()));
    } catch (error) {
      console.error(this.logs());
      await this.dispose();
      throw error;
    }
  }

  member(index: number): Member {
    const member = this.members[index];
    if (member === undefined) throw new Error(`the cluster has no member ${index}`);
    return member;
  }

  /** The endpoints of all members, in the format of `--endpoints`. */
  get endpoints(): string {
    return this.members.map((member) => member.endpoint).join(",");
  }

  /** Returns an etcd3 (npm) client for this member only. It is closed with the cluster. */
  clientOf(member: Member): Etcd3 {
    let client = this.#clients.get(member.endpoint);
    if (client === undefined) {
      client = createEtcd3({
        hosts: member.clientUrl,
        defaultCallOptions: (context) =>
          context.isStream ? {} : { deadline: Date.now() + 5_000, waitForReady: true },
      });
      this.#clients.set(member.endpoint, client);
    }
    return client;
  }

  /** Returns a client for all members. The caller closes it. */
  newClient(): Etcd3 {
    return createEtcd3({ hosts: this.members.map((member) => member.clientUrl) });
  }

  /** Waits until a member reports itself as leader and a majority of the running members agree. */
  leader(): Promise<Member> {
    return waitFor(async () => {
      const running = this.members.filter((member) => member.running);
      const statuses = await Promise.all(
        running.map(async (member) => ({ member, ...(await this.statusOf(member)) })),
      );
      const leaderStatus = statuses.find((response) => response.leader === response.id);
      const agreeing = statuses.filter((response) => response.leader === leaderStatus?.id);
      return agreeing.length * 2 > statuses.length ? leaderStatus?.member : undefined;
    }, "a leader");
  }

  /** Returns the member's ID, its leader's ID ("0" for none) and its revision. */
  async statusOf(member: Member): Promise<{ id: string; leader: string; revision: number }> {
    const status = await this.clientOf(member).maintenance.status();
    const { member_id: id, revision } = status.header;
    return { id, leader: status.leader, revision: Number(revision) };
  }

  /** Returns every running member's HashKV at the same revision, once all have applied it. */
  async hashes(): Promise<Map<string, number>> {
    const running = this.members.filter((member) => member.running);
    const revisions = await Promise.all(
      running.map(async (member) => (await this.statusOf(member)).revision),
    );
    const revision = Math.max(...revisions);
    const hashes = new Map<string, number>();
    for (const member of running) {
      const response = await waitFor(
        () => hashKv(this.clientOf(member), revision),
        `${member.name} to reach revision ${revision}`,
      );
      hashes.set(member.name, response.hash);
    }
    return hashes;
  }

  /** The last log lines of every member, for a failure message. */
  logs(lines?: number): string {
    return this.members
      .map((member) => `--- log of ${member.name} ---\n${member.logTail(lines)}`)
      .join("\n");
  }

  /** Kills all members. The directory is removed when the test process exits. */
  async dispose(): Promise<void> {
    for (const client of this.#clients.values()) client.close();
    const running = this.members.filter((member) => member.running);
    await Promise.all(running.map((member) => member.kill()));
  }
}
