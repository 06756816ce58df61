/** A secure cluster with an encrypted archive and an informer, and the model of what it and its backups must hold. */
import { randomBytes } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { type Client, createClient } from "@kvorum/client";
import type { Random } from "../../diff/random.ts";
import { startCommand } from "../../harness/run-command.ts";
import { createMachines } from "../../hosts/fault-cluster.ts";
import type { Host, Workstation } from "../../hosts/network.ts";
import { addMember, initCluster, useEndpoints } from "../../hosts/secure-setup.ts";
import { TEST_KEY } from "../test-key.ts";

export const WATCHED_PREFIX = "/app/";
export const PREFIXES: readonly string[] = ["/app/a/", "/app/it's $b/", "/app/ü/"];
/** Every watched value contains this, so the archive must not. */
export const SECRET = "confidential";
/** These values of 1 MiB make a snapshot span many chunks, and fill a disk in a few saves. */
const LARGE_VALUES = 6;

export type Keys = ReadonlyMap<string, string>;
export type Step = (site: Site, random: Random) => Promise<void>;

export interface Backup {
  /** A file's path or the archive's URL. */
  readonly location: string;
  /** Set for the archive. */
  readonly timeline?: string;
  readonly keys: Keys;
  readonly settings: Readonly<Record<string, string>>;
  /** The number of clusters that were lost before it was made. */
  readonly generation: number;
}

export class Site {
  readonly operator: Workstation;
  readonly machines: readonly Host[];
  hosts: readonly Host[];
  /** The hosts that have kept their data from before the last `init --restore`. */
  oldHosts: readonly Host[] = [];
  isOldMemberHeard = false;
  keys: Map<string, string> = new Map();
  settings: Backup["settings"];
  generation = 0;
  /** The confirmed snapshots that must exist, oldest first. */
  files: readonly Backup[] = [];
  /** The informer's cache, or why it has exited. */
  informed: Readonly<Record<string, string>> | string = {};
  #writes = 0;

  private constructor(machines: readonly Host[], operator: Workstation) {
    this.machines = machines;
    this.operator = operator;
    this.hosts = machines.slice(0, 3);
    this.settings = {
      "backup-to": `file://${this.path("archive")}`,
      "backup-recipients": TEST_KEY.recipient,
      "backup-retention": "720h",
      "backup-retention-count": "50",
      "backup-snapshot-interval": "6h",
      "backup-upload-interval": "200ms",
    };
  }

  static async create(informer: string): Promise<Site> {
    const machines = [...(await createMachines()).disks.keys()];
    const operator = await initCluster(machines[0]!);
    const site = new Site(machines, operator);
    writeFileSync(site.path("key"), TEST_KEY.identity);
    await operator.out("cert", "save-ca", "ca.age", `--recipients=${TEST_KEY.recipient}`);
    await site.addOtherMembers();
    for (let i = 0; i < LARGE_VALUES; i++) {
      await site.put(`/large/${i}`, randomBytes(768 * 1024).toString("base64"));
    }
    await operator.out("config", "set", ...Object.entries(site.settings).flat());
    await operator.out("backup", "now");
    site.#startInformer(informer);
    return site;
  }

  /** Returns a path on the workstation. */
  path(name: string): string {
    return join(this.operator.dir, name);
  }

  get tls(): { ca: Buffer; cert: Buffer; key: Buffer } {
    const read = (name: string): Buffer => readFileSync(this.path(`kvorum/${name}.pem`));
    return { ca: read("ca"), cert: read("root"), key: read("root-key") };
  }

  async addOtherMembers(): Promise<void> {
    for (const host of this.hosts.slice(1)) await addMember(this.operator, host);
    await useEndpoints(this.operator, this.hosts);
  }

  async withClient<T>(work: (client: Client) => Promise<T>, hosts = this.hosts): Promise<T> {
    const endpoints = hosts.map(({ clientUrl }) => clientUrl);
    const client = createClient({ endpoints, tls: this.tls, commandTimeoutMs: 60_000 });
    return work(client).finally(() => client.close());
  }

  async put(key: string, value: string, hosts = this.hosts): Promise<void> {
    await this.withClient(({ kv }) => kv.put({ key, value }), hosts);
    this.keys.set(key, value);
  }

  /** Deletes a key and changes one under each prefix. No write is repeated after a failure. */
  async write(random: Random, hosts = this.hosts): Promise<void> {
    const key = random.pick(PREFIXES) + random.below(5);
    await this.withClient(({ kv }) => kv.deleteRange({ key }), hosts);
    this.keys.delete(key);
    for (const prefix of PREFIXES) {
      await this.put(prefix + random.below(5), `${SECRET} ${this.#writes++}`, hosts);
    }
  }

  /** Returns the model of a backup that has every acknowledged write. */
  describe(location: string): Backup {
    return {
      location,
      keys: new Map(this.keys),
      settings: this.settings,
      generation: this.generation,
    };
  }

  /** Returns the flags that select and decrypt a backup. */
  sourceFlags({ timeline }: Backup): string[] {
    return [`--identity=${this.path("key")}`, ...(timeline ? [`--timeline=${timeline}`] : [])];
  }

  #startInformer(program: string): void {
    const endpoints = this.machines.map(({ clientUrl }) => clientUrl).join();
    const files = ["-cacert=ca.pem", "-cert=root.pem", "-key=root-key.pem"];
    const args = [`-endpoints=${endpoints}`, ...files, "-cache", WATCHED_PREFIX];
    const child = startCommand(program, args, { cwd: this.path("kvorum") });
    child.stderr!.pipe(process.stderr);
    createInterface({ input: child.stdout! }).on("line", (line) => {
      if (line.startsWith("{")) this.informed = JSON.parse(line) as Record<string, string>;
    });
    child.once("close", (code) => (this.informed = `exit status ${code}`));
  }
}
