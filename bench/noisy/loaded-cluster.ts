/** Three members with auth and a filled store, and the two users of the noisy-client benchmark. */
import type { Cluster } from "../../test/harness/cluster.ts";
import { Ctl, kvorumctl } from "../../test/harness/ctl.ts";
import { goTools } from "../../test/harness/go-tools.ts";
import { runCommand } from "../../test/harness/run-command.ts";
import { launcher, type ServerKind } from "../../test/harness/server-kind.ts";
import { waitFor } from "../../test/harness/wait-for.ts";
import { asRealtime } from "../scheduling.ts";
import { disposeTarget, startPlain } from "../target.ts";
import { Generator, type Tally, type VictimTally } from "./generator.ts";
import type { Shape } from "./noises.ts";

export const NOISY_USER = "noisy";
export const VICTIM_USER = "victim";
const PASSWORD = "benchmark";
const FILL_TIMEOUT_MS = 1_800_000;

export interface StoreSize {
  readonly keys: number;
  readonly valueBytes: number;
}

/** The members to which a client connects. */
export const ROUTES = ["leader", "follower", "all"] as const;
export type Route = (typeof ROUTES)[number];

export class LoadedCluster {
  readonly cluster: Cluster;
  /** kvorumctl as root. */
  readonly ctl: Ctl;
  readonly #program: string;
  readonly #size: StoreSize;

  private constructor(cluster: Cluster, program: string, size: StoreSize) {
    this.cluster = cluster;
    this.#program = program;
    this.#size = size;
    const command = [...launcher("kvorumctl"), `--user=root:${PASSWORD}`];
    this.ctl = new Ctl("kvorumctl", command, cluster.endpoints);
  }

  static async start(kind: ServerKind, size: StoreSize): Promise<LoadedCluster> {
    const tools = await goTools("noisy");
    if (tools.skip !== false) throw new Error(tools.skip);
    const { cluster } = await startPlain(kind, 3);
    await enableAuth(cluster);
    const loaded = new LoadedCluster(cluster, tools.path.noisy, size);
    const [program = "", ...args] = await loaded.#command("fill", NOISY_USER, "leader");
    const { code, stderr } = await runCommand(program, args, { timeoutMs: FILL_TIMEOUT_MS });
    if (code !== 0) throw new Error(`cannot fill the store: ${stderr}`);
    return loaded;
  }

  async startVictim(route: Route): Promise<Generator<VictimTally>> {
    return Generator.start(asRealtime(await this.#command("victim", VICTIM_USER, route)));
  }

  /** Resolves to a function that starts the noise without delay. */
  async prepareNoise(
    name: string,
    shape: Shape,
    route: Route,
  ): Promise<() => Promise<Generator<Tally>>> {
    const { clients, conns = route === "all" ? 3 : 1, ranges = 1, rangeKeys = 1 } = shape;
    const command = [
      ...(await this.#command(name, NOISY_USER, route)),
      `--clients=${clients}`,
      `--conns=${conns}`,
      `--ranges=${ranges}`,
      `--range-keys=${rangeKeys}`,
    ];
    return () => Generator.start(command);
  }

  /** Waits for a leader that all running members follow. A new term means that there was an election. */
  leadership(): Promise<{ endpoint: string; term: number }> {
    const find = async () => {
      const running = this.cluster.members.filter((member) => member.running);
      const ctl = this.ctl.withEndpoints(running.map(({ endpoint }) => endpoint).join());
      const statuses = await ctl.json<EndpointStatus[]>("endpoint", "status");
      const leader = statuses.find(({ Status }) => Status.header.member_id === Status.leader);
      if (leader === undefined) return undefined;
      const term = leader.Status.raftTerm;
      const isAgreed = statuses.every(({ Status }) => Status.raftTerm === term);
      return isAgreed ? { endpoint: leader.Endpoint, term } : undefined;
    };
    return waitFor(find, `a leader of ${this.cluster.kind}`, { timeoutMs: 120_000 });
  }

  dispose(): Promise<void> {
    return disposeTarget(this);
  }

  async #command(name: string, user: string, route: Route): Promise<string[]> {
    const { endpoint: leader } = await this.leadership();
    const followers = this.cluster.endpoints.split(",").filter((endpoint) => endpoint !== leader);
    const endpoints = {
      leader: [leader],
      follower: followers.slice(0, 1),
      all: [leader, ...followers],
    };
    return [
      this.#program,
      name,
      `--endpoints=${endpoints[route].join()}`,
      `--user=${user}`,
      `--password=${PASSWORD}`,
      `--prefix=/${user}/`,
      `--keys=${this.#size.keys}`,
      `--value-bytes=${this.#size.valueBytes}`,
    ];
  }
}

interface EndpointStatus {
  readonly Endpoint: string;
  readonly Status: {
    readonly header: { readonly member_id: number };
    readonly leader: number;
    readonly raftTerm: number;
  };
}

/** Each user may read and write the prefix with its name. */
async function enableAuth(cluster: Cluster): Promise<void> {
  const ctl = kvorumctl(cluster.endpoints);
  const lines = [VICTIM_USER, NOISY_USER].flatMap((user) => [
    `user add ${user}:${PASSWORD}`,
    `role add ${user}`,
    `role grant-permission ${user} readwrite /${user}/ --prefix`,
    `user grant-role ${user} ${user}`,
  ]);
  for (const line of [...lines, `user add root:${PASSWORD}`, "auth enable"]) {
    await ctl.out(...line.split(" "));
  }
}
