/**
 * Measures a member with a million 256-byte values: memory usage, time from startup to the first read, and
 * backup and restore time.
 */
import { rmSync, statSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { Cluster } from "../../test/harness/cluster.ts";
import { goTools } from "../../test/harness/go-tools.ts";
import { minimalEnv, runCommand } from "../../test/harness/run-command.ts";
import { launcher, type ServerKind } from "../../test/harness/server-kind.ts";
import { type Load, runLoad } from "../load.ts";
import { residentMiB } from "../process-usage.ts";
import {
  type Metric,
  type Goal,
  SERVER_KINDS,
  emptySamples,
  type RunConfig,
  type Benchmark,
  type Sample,
} from "../benchmark.ts";

const KEYS = 1_000_000;
const RESTARTS = 3;
const BACKUPS = 3;
const SETTLE_MS = 5_000;
const COMMAND_TIMEOUT_MS = 300_000;

const fill: Load = {
  tool: "benchmark",
  conns: 20,
  clients: 200,
  args: (total) => [
    "put",
    "--sequential-keys",
    `--key-space-size=${total}`,
    "--key-size=16",
    "--val-size=256",
    `--total=${total}`,
  ],
};

const atMost = (ratio: number): Goal[] => [{ of: "value", atMost: ratio }];

class MetricSet {
  readonly #byTitle = new Map<string, Metric>();

  add(kind: ServerKind, definition: Omit<Metric, "samples">, sample: Sample): void {
    const metric = this.#byTitle.get(definition.title) ?? {
      ...definition,
      samples: emptySamples(),
    };
    metric.samples[kind].push(sample);
    this.#byTitle.set(definition.title, metric);
  }

  get all(): Metric[] {
    return [...this.#byTitle.values()];
  }
}

async function timed(action: () => Promise<unknown>): Promise<Sample> {
  const startMs = performance.now();
  await action();
  return { value: (performance.now() - startMs) / 1000 };
}

async function runOrThrow(argv: readonly string[]): Promise<void> {
  const [program = "", ...args] = argv;
  const options = { env: minimalEnv(), timeoutMs: COMMAND_TIMEOUT_MS };
  const result = await runCommand(program, args, options);
  if (result.code !== 0) throw new Error(`${argv.join(" ")}:\n${result.stdout}${result.stderr}`);
}

async function measure(kind: ServerKind, metrics: MetricSet): Promise<void> {
  const flags = { "quota-backend-bytes": String(8 * 1024 ** 3) };
  const cluster = await Cluster.start({ size: 1, kind, flags });
  try {
    const member = cluster.member(0);
    const { operations, seconds } = await runLoad(fill, cluster.endpoints, KEYS);
    const filled = { title: "1 M keys × 256 B: put, 200 clients", unit: "op/s", goals: [] };
    metrics.add(kind, filled, { value: operations / seconds });
    await pause(SETTLE_MS);
    const goals = atMost(1);
    const resident = { title: "1 M keys × 256 B: resident memory", unit: "MiB", goals };
    metrics.add(kind, resident, { value: residentMiB([member.pid]) });
    await restart(kind, cluster, metrics);
    await backUp(kind, cluster, metrics);
  } finally {
    await cluster.dispose();
    rmSync(cluster.dir, { recursive: true, force: true });
  }
}

async function restart(kind: ServerKind, cluster: Cluster, metrics: MetricSet): Promise<void> {
  const tools = await goTools("load");
  if (tools.skip !== false) throw new Error(tools.skip);
  const member = cluster.member(0);
  const goals = atMost(0.25);
  const start = { title: "1 M keys × 256 B: startup to first read", unit: "s", goals };
  for (let round = 0; round < RESTARTS; round++) {
    await member.stop();
    const firstRead = [tools.path.load, "first-read", `--endpoints=${member.endpoint}`];
    member.spawn();
    metrics.add(kind, start, await timed(() => runOrThrow(firstRead)));
    await member.ready();
  }
  await pause(SETTLE_MS);
  const definition = { title: "… resident memory after a restart", unit: "MiB", goals: atMost(1) };
  metrics.add(kind, definition, { value: residentMiB([member.pid]) });
}

/**
 * Saves both servers' snapshots with etcdctl, so that only the server differs. Each snapshot is restored with
 * the server's own tool.
 */
async function backUp(kind: ServerKind, cluster: Cluster, metrics: MetricSet): Promise<void> {
  const tools = await goTools("etcdctl", "etcdutl");
  if (tools.skip !== false) throw new Error(tools.skip);
  const member = cluster.member(0);
  const file = join(cluster.dir, "backup.db");
  const endpoints = `--endpoints=${cluster.endpoints}`;
  const save = [tools.path.etcdctl, endpoints, "--command-timeout=5m", "snapshot", "save", file];
  const saved = { title: "1 M keys × 256 B: snapshot save", unit: "s", goals: atMost(1) };
  for (let round = 0; round < BACKUPS; round++) {
    metrics.add(kind, saved, await timed(() => runOrThrow(save)));
  }
  const size = { title: "… snapshot size", unit: "MiB", goals: [] };
  metrics.add(kind, size, { value: statSync(file).size / 1024 ** 2 });
  await member.stop();
  const util = kind === "etcd" ? [tools.path.etcdutl] : launcher("kvorumctl");
  await restore(kind, cluster, metrics, [...util, "snapshot", "restore", file]);
}

/**
 * etcd copies the file on restore and parses it at startup, whereas Kvorum parses it on restore. The sum of
 * both phases is therefore reported as well.
 */
async function restore(
  kind: ServerKind,
  cluster: Cluster,
  metrics: MetricSet,
  argv: readonly string[],
): Promise<void> {
  const tools = await goTools("load");
  if (tools.skip !== false) throw new Error(tools.skip);
  const member = cluster.member(0);
  const bootstrapFlags = [
    `--data-dir=${member.dataDir}`,
    `--name=${member.name}`,
    `--initial-cluster=${member.name}=${member.peerUrl}`,
    `--initial-advertise-peer-urls=${member.peerUrl}`,
  ];
  const restored = { title: "1 M keys × 256 B: snapshot restore", unit: "s", goals: atMost(1) };
  const serving = { title: "… restore plus startup to first read", unit: "s", goals: atMost(1) };
  for (let round = 0; round < BACKUPS; round++) {
    member.wipe();
    const first = await timed(() => runOrThrow([...argv, ...bootstrapFlags]));
    metrics.add(kind, restored, first);
    member.spawn();
    const firstRead = [tools.path.load, "first-read", `--endpoints=${member.endpoint}`];
    const second = await timed(() => runOrThrow(firstRead));
    metrics.add(kind, serving, { value: first.value + second.value });
    await member.ready();
    await member.stop();
  }
}

export const millionKeysBenchmark: Benchmark = {
  name: "million-keys",
  isSlow: true,
  needsEtcd: true,
  async run(_config: RunConfig): Promise<Metric[]> {
    const metrics = new MetricSet();
    for (const kind of SERVER_KINDS) await measure(kind, metrics);
    return metrics.all;
  },
};
