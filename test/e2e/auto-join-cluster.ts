/** Members with `--auto-join`, mTLS and auth. Each has a loopback address of its own, and a certificate for only that. */
import { type Client, createClient } from "@kvorum/client";
import { makeTempDir } from "../harness/cleanup.ts";
import { ClusterCertificates } from "../harness/cluster-certificates.ts";
import type { Ctl } from "../harness/ctl.ts";
import { freePorts } from "../harness/free-ports.ts";
import { dataDirOf, Member } from "../harness/member.ts";
import { launcher } from "../harness/server-kind.ts";

type MembersOf<Names extends string[]> = { [Position in keyof Names]: Member };

/** One CA issues all certificates, so this name keeps those of users off the peer port. */
const PEER_NAME = "member.kvorum.test";

export class AutoJoinCluster {
  readonly directory: string = makeTempDir("auto-join");
  readonly members: Member[] = [];
  readonly #certificates = new ClusterCertificates(this.directory);
  readonly #clients: Client[] = [];
  readonly #flags: Record<string, string>;
  readonly #programs: string | undefined;

  /** `programs` is the directory of another build's launchers. */
  constructor(flags: Record<string, string> = {}, programs?: string) {
    this.#flags = flags;
    this.#programs = programs;
  }

  /** Adds members to every `--initial-cluster`. Does not start them. */
  async list<Names extends string[]>(...names: Names): Promise<MembersOf<Names>> {
    const added: Member[] = [];
    for (const name of names) {
      const member = await this.create(name);
      added.push(member);
      this.members.push(member);
    }
    const initial = this.members.map((member) => `${member.name}=${peerUrl(member)}`).join(",");
    for (const member of this.members) member.flags["initial-cluster"] = initial;
    return added as MembersOf<Names>;
  }

  async create(name: string, label: string = name): Promise<Member> {
    const [clientPort = 0, peerPort = 0, metricsPort = 0] = await freePorts(3);
    const host = `127.0.0.${10 + this.members.length}`;
    const files = this.#certificates.ca.issueFiles(this.directory, label, {
      commonName: label,
      hosts: [host, PEER_NAME],
    });
    const dataDir = dataDirOf(this.directory, label);
    const flags: Record<string, string> = {
      name,
      "auto-join": "true",
      "initial-auth": "true",
      "data-dir": dataDir,
      "listen-peer-urls": `https://${host}:${peerPort}`,
      "listen-client-urls": `https://${host}:${clientPort}`,
      "listen-metrics-urls": `http://127.0.0.1:${metricsPort}`,
      // Connections within the loopback network all come from 127.0.0.1.
      "peer-skip-client-san-verification": "true",
      "peer-cert-allowed-hostname": PEER_NAME,
      ...this.#flags,
      ...this.#certificates.memberFlags(files),
    };
    return new Member({
      name,
      command: launcher("kvorum", this.#programs),
      flags,
      clientPort,
      peerPort,
      dataDir,
    });
  }

  /** Connects as root. */
  client(members: readonly Member[] = this.members): Client {
    const tls = this.#certificates.rootTls();
    const client = createClient({ endpoints: members.map(clientUrl), tls });
    this.#clients.push(client);
    return client;
  }

  ctl(members: readonly Member[] = this.members): Ctl {
    return this.#certificates.rootCtl(members.map(clientUrl).join(","), [], this.#programs);
  }

  async dispose(): Promise<void> {
    for (const client of this.#clients) client.close();
    await killAll(this.members);
  }
}

export function peerUrl({ flags }: Member): string {
  return flags["listen-peer-urls"]!;
}

function clientUrl({ flags }: Member): string {
  return flags["listen-client-urls"]!;
}

export async function startAll(members: readonly Member[]): Promise<void> {
  for (const member of members) member.spawn();
  await Promise.all(members.map((member) => member.ready(120_000)));
}

export async function killAll(members: readonly Member[]): Promise<void> {
  await Promise.all(members.filter(({ running }) => running).map((member) => member.kill()));
}

export async function probe({ flags }: Member, path: string): Promise<[number, string]> {
  const response = await fetch(`${flags["listen-metrics-urls"]}${path}`);
  return [response.status, await response.text()];
}
