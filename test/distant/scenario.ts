/** The steps of `pnpm test distant`. All hosts are far apart. The writer is near m1, and the operator is on m2's host. */
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { type Client, createClient, prefixRange } from "@kvorum/client";
import { minimalEnv, runCommand } from "../harness/run-command.ts";
import { launcher } from "../harness/server-kind.ts";
import type { LinkProfile } from "../hosts/link-profile.ts";
import { Links } from "../hosts/links.ts";
import { Host, succeeded, type Workstation } from "../hosts/network.ts";
import { PutLoad } from "../hosts/put-load.ts";
import { addApplication, initCluster, joinWith } from "../hosts/secure-setup.ts";

const PUTS_PER_SECOND = 100;
const VALUES_PER_MIB = 16;
const DATA_PREFIX = "/data/";
/** This limit only turns a hang into a failure. */
const COMMAND_TIMEOUT_MS = 3_600_000;

type Hosts = readonly [Host, Host, Host, Host, Host];

function log(line: string): void {
  console.log(`${process.uptime().toFixed(0).padStart(4)}s ${line}`);
}

class Scenario {
  readonly #hosts: Hosts;
  readonly #operator: Workstation;

  constructor(hosts: Hosts, operator: Workstation) {
    this.#hosts = hosts;
    this.#operator = operator;
  }

  /** Runs kvorumctl against m1, and prints its progress lines. */
  async ctl(...args: string[]): Promise<string> {
    const { dir } = this.#operator;
    const pid = this.#hosts[1].member?.pid ?? process.pid;
    const command = [`--net=/proc/${pid}/ns/net`, ...launcher("kvorumctl"), ...args];
    const env = minimalEnv({ KVORUMCTL_CONTEXTS: join(dir, "contexts.json") });
    const result = await runCommand("nsenter", command, {
      env,
      cwd: dir,
      timeoutMs: COMMAND_TIMEOUT_MS,
    });
    process.stdout.write(result.stderr.replace(/^(?=.)/gm, "        "));
    return succeeded(result, `kvorumctl ${args.join(" ")}`);
  }

  async withRoot<T>(host: Host, work: (client: Client) => Promise<T>): Promise<T> {
    const read = (name: string): Buffer => readFileSync(join(this.#operator.dir, "kvorum", name));
    const tls = { ca: read("ca.pem"), cert: read("root.pem"), key: read("root-key.pem") };
    const client = createClient({ endpoints: [host.clientUrl], tls, commandTimeoutMs: 60_000 });
    return work(client).finally(() => client.close());
  }

  /** The values are random, so that no layer can compress them. */
  writeData(count: number): Promise<unknown> {
    let next = 0;
    const write = async ({ kv }: Client): Promise<void> => {
      while (next < count) {
        await kv.put({ key: DATA_PREFIX + next++, value: randomBytes(2 ** 20 / VALUES_PER_MIB) });
      }
    };
    return this.withRoot(this.#hosts[0], (client) =>
      Promise.all(Array.from({ length: 16 }, () => write(client))),
    );
  }

  /** Runs a command that prints an invitation, and starts the member with it. */
  async admit(host: Host, ...args: string[]): Promise<void> {
    const printed = await this.#operator.retry(...args, `--name=${host.name}`, "-o", "json");
    joinWith(host, (JSON.parse(printed) as { token: string }).token);
    await this.#waitFor(host);
  }

  /** etcd's manual steps, for a voter. */
  async add(host: Host): Promise<void> {
    const { name, address, dir, dataDir, peerUrl, clientUrl } = host;
    await this.ctl("cert", "issue-member", name, `--hosts=${address}`, `--output-dir=${dir}`);
    const printed = await this.#operator.retry("member", "add", name, `--peer-urls=${peerUrl}`);
    const tls = [
      `cert-file=${name}.pem`,
      `key-file=${name}-key.pem`,
      "trusted-ca-file=ca.pem",
      "client-cert-auth",
    ];
    host.start([
      `--name=${name}`,
      `--data-dir=${dataDir}`,
      `--initial-cluster=${/ETCD_INITIAL_CLUSTER="(.*)"/.exec(printed)![1]}`,
      "--initial-cluster-state=existing",
      ...["listen", "initial-advertise"].map((kind) => `--${kind}-peer-urls=${peerUrl}`),
      ...["listen", "advertise"].map((kind) => `--${kind}-client-urls=${clientUrl}`),
      ...tls.flatMap((flag) => [`--${flag}`, `--peer-${flag}`]),
    ]);
    await this.#waitFor(host);
  }

  async replace(old: Host, next: Host): Promise<void> {
    const args = ["member", "replace", old.name, `--peer-urls=${next.peerUrl}`];
    await this.admit(next, ...args, "--no-wait");
    await this.ctl(...args, `--name=${next.name}`);
    await old.member!.exited(COMMAND_TIMEOUT_MS);
  }

  async #waitFor({ name, member }: Host): Promise<void> {
    await this.ctl("member", "wait", name);
    const snapshots = member!.logTail(Infinity).match(/"applied snapshot"/g)?.length ?? 0;
    assert.ok(snapshots <= 1, `${name} needed ${snapshots} snapshots`);
  }
}

export async function runScenario(mib: number, link: LinkProfile): Promise<void> {
  const all: Host[] = [];
  for (let number = 1; number <= 5; number++) all.push(await Host.create(number));
  const hosts = all as unknown as Hosts;
  const [m1, m2, m3, m4, m5] = hosts;
  await (await Links.create(hosts)).shape(
    all.map(() => all.map(() => link)),
    1,
  );
  const operator = await initCluster(m1);
  await addApplication(operator);
  await operator.out("cert", "issue", "app", "--output-dir=app-tls");
  const scenario = new Scenario(hosts, operator);
  const load = new PutLoad(join(operator.dir, "app-tls"));
  const step = async (name: string, work: () => Promise<unknown>): Promise<void> => {
    const [startMs, puts, failed] = [
      performance.now(),
      load.acknowledged.length,
      load.errors.length,
    ];
    await work();
    const errors = load.errors.slice(failed);
    const seconds = ((performance.now() - startMs) / 1000).toFixed(0);
    const outcome = [`${errors.length} failed`, ...new Set(errors)].join("; ");
    log(`${name}: ${seconds} s, ${load.acknowledged.length - puts} puts acknowledged, ${outcome}`);
  };
  const count = Math.ceil(mib * VALUES_PER_MIB);
  try {
    await step(`write ${mib} MiB`, () => scenario.writeData(count));
    await load.connect([m1]);
    load.start(PUTS_PER_SECOND);
    await step("--join", () => scenario.admit(m2, "member", "invite"));
    await step("member add", () => scenario.add(m3));
    await step("read replica", () => scenario.admit(m4, "member", "invite", "--read-replica"));
    await step("member replace", () => scenario.replace(m3, m5));
    await step("snapshot save", () => scenario.ctl("snapshot", "save", "saved.db"));
    await load.stop();
    for (const host of [m1, m2, m4, m5]) await load.verify(host);
    await load.connect([m1]);
    load.start(PUTS_PER_SECOND);
    await scenario.ctl("del", `${DATA_PREFIX}0`);
    await step("live restore", () =>
      scenario.ctl("snapshot", "restore", "saved.db", "--live", "--yes"),
    );
    await load.stop();
    const request = { ...prefixRange(DATA_PREFIX), countOnly: true };
    for (const host of [m1, m2, m4, m5]) {
      const restored = await scenario.withRoot(host, ({ kv }) => kv.range(request));
      assert.equal(restored.count, count, `the keys of ${host.name}`);
    }
    await scenario.ctl("status");
  } catch (error) {
    for (const { name, member } of hosts) if (member) log(`--- ${name}\n${member.logTail()}`);
    throw error;
  }
  log("every member has the restored data");
}
