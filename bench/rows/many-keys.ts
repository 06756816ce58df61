/**
 * Inserts millions of keys in random order, then measures the restart after `kill -9`. `KVORUM_BENCH_KEYS`
 * sets the number of keys.
 */
import { rmSync } from "node:fs";
import { Cluster } from "../../test/harness/cluster.ts";
import { goTools } from "../../test/harness/go-tools.ts";
import { minimalEnv, runCommand } from "../../test/harness/run-command.ts";
import type { ServerKind } from "../../test/harness/server-kind.ts";
import { runLoad } from "../load.ts";
import { cpuSeconds, peakMiB } from "../process-usage.ts";
import {
  type Metric,
  type Goal,
  SERVER_KINDS,
  emptySamples,
  type Benchmark,
} from "../benchmark.ts";

const KEYS = Number(process.env["KVORUM_BENCH_KEYS"] ?? 10_000_000);
const TXN_KEYS = 100;
const CLIENTS = 20;
const START_TIMEOUT_MS = 300_000;

interface ManyKeysMetrics {
  readonly fill: Metric;
  readonly fillCpu: Metric;
  readonly memory: Metric;
  readonly start: Metric;
  readonly startCpu: Metric;
}

function createMetrics(): ManyKeysMetrics {
  const keys = `${KEYS / 1_000_000} M new keys of 64 B in random order`;
  const metric = (title: string, unit: string, atMost: number): Metric => {
    const goals: Goal[] = [{ of: "value", atMost }];
    return { title, unit, goals, samples: emptySamples() };
  };
  return {
    fill: metric(`${keys}, ${TXN_KEYS} a transaction`, "s", 1),
    fillCpu: metric("… server CPU time", "s", 1),
    memory: metric("… peak memory", "MiB", 1),
    start: metric("… time to first read after kill -9", "s", 0.1),
    startCpu: metric("… CPU time of that restart", "s", 0.1),
  };
}

async function measure(kind: ServerKind, metrics: ManyKeysMetrics): Promise<void> {
  const tools = await goTools("load");
  if (tools.skip !== false) throw new Error(tools.skip);
  const flags = { "quota-backend-bytes": String(8 * 1024 ** 3) };
  const cluster = await Cluster.start({ size: 1, kind, flags });
  try {
    const member = cluster.member(0);
    const scatter = {
      tool: "load" as const,
      conns: 1,
      clients: CLIENTS,
      args: (total: number) => ["scatter", `--keys=${total}`],
    };
    const before = cpuSeconds([member.pid]);
    const { seconds } = await runLoad(scatter, cluster.endpoints, KEYS);
    metrics.fill.samples[kind].push({ value: seconds });
    metrics.fillCpu.samples[kind].push({ value: cpuSeconds([member.pid]) - before });
    metrics.memory.samples[kind].push({ value: peakMiB([member.pid]) });
    await member.kill();
    const startMs = performance.now();
    member.spawn();
    const firstRead = ["first-read", `--endpoints=${member.endpoint}`];
    const options = { env: minimalEnv(), timeoutMs: START_TIMEOUT_MS };
    const { code, stderr } = await runCommand(tools.path.load, firstRead, options);
    if (code !== 0) throw new Error(stderr);
    metrics.start.samples[kind].push({ value: (performance.now() - startMs) / 1000 });
    metrics.startCpu.samples[kind].push({ value: cpuSeconds([member.pid]) });
  } finally {
    await cluster.dispose();
    rmSync(cluster.dir, { recursive: true, force: true });
  }
}

export const manyKeysBenchmark: Benchmark = {
  name: "many-keys",
  isSlow: true,
  async run(): Promise<Metric[]> {
    const metrics = createMetrics();
    for (const kind of SERVER_KINDS) await measure(kind, metrics);
    return Object.values(metrics);
  },
};
