/**
 * An ordinary day on three members with mTLS and auth: no load, or an open-loop load at a fixed rate. The members are
 * restarted once they hold the data, and get no warm-up, so that no burst has optimized their code or grown their heaps.
 */
import { setTimeout as pause } from "node:timers/promises";
import {
  type Benchmark,
  emptySamples,
  type Goal,
  type Metric,
  type RunConfig,
  type Sample,
  type Samples,
} from "../benchmark.ts";
import type { Load } from "../load.ts";
import { loadWorkload, restart } from "../measure.ts";
import { anonymousMiB, cpuSeconds } from "../process-usage.ts";
import { fillListedKeys } from "../setup.ts";
import { pinTo, type SecureTarget, startSecure, withTargets } from "../target.ts";

const MEMORY_SAMPLE_MS = 500;
/** Enough that a request is late only if the server stalls for this many intervals. */
const CLIENTS = 60;

interface FixedRateOptions {
  readonly name: string;
  readonly title: string;
  readonly keys: number;
  readonly valueBytes: number;
  readonly rate: number;
  /** Further flags of `load overwrite`. */
  readonly flags: readonly string[];
  /** Default: all members get requests. */
  readonly roles?: readonly ("leader" | "follower")[];
  readonly goals: readonly Goal[];
}

async function alternate(
  targets: readonly SecureTarget[],
  runs: number,
  measure: (target: SecureTarget) => Promise<Sample>,
): Promise<Samples> {
  const samples = emptySamples();
  for (let round = 0; round < runs; round++) {
    for (const target of targets) samples[target.cluster.kind].push(await measure(target));
  }
  return samples;
}

/** Returns the result of `work`, the members' CPU time during it, and their peak anonymous memory. */
async function observe<T>({ cluster }: SecureTarget, work: () => Promise<T>) {
  const pids = cluster.members.map(({ pid }) => pid);
  let peak = anonymousMiB(pids);
  const sampler = setInterval(() => (peak = Math.max(peak, anonymousMiB(pids))), MEMORY_SAMPLE_MS);
  const before = cpuSeconds(pids);
  const result = await work().finally(() => clearInterval(sampler));
  return { result, seconds: cpuSeconds(pids) - before, anonymousMiB: peak };
}

async function measureIdle(targets: readonly SecureTarget[], config: RunConfig): Promise<Metric[]> {
  const samples = await alternate(targets, config.runs, async (target) => {
    const { seconds, anonymousMiB } = await observe(target, () => pause(config.seconds * 1000));
    return { value: (1000 * seconds) / config.seconds, anonymousMiB };
  });
  const title = "idle, 3 members, mTLS: CPU time per second";
  return [{ title, unit: "ms", goals: [{ of: "value", atMost: 1 }], samples }];
}

async function measureFixedRate(
  target: SecureTarget,
  { keys, valueBytes, rate, flags }: FixedRateOptions,
  { seconds }: RunConfig,
): Promise<Sample> {
  const { certFile, keyFile } = target.deployment.rootFiles;
  const args = (total: number) => [
    "overwrite",
    `--keys=${keys}`,
    `--value-bytes=${valueBytes}`,
    "--values=random",
    `--rate=${rate}`,
    `--root-cert=${certFile}`,
    `--root-key=${keyFile}`,
    `--total=${total}`,
    ...flags,
  ];
  const conns = target.selectEndpoints === undefined ? target.cluster.members.length : 1;
  const load: Load = { tool: "load", conns, clients: CLIENTS, args };
  const workload = loadWorkload(target, load);
  await workload.prepare?.();
  const total = rate * seconds;
  const { result, ...usage } = await observe(target, () => workload.run(total));
  const cpuMicros = (usage.seconds * 1e6) / total;
  return { value: result.p50Ms, p99Ms: result.p99Ms, cpuMicros, anonymousMiB: usage.anonymousMiB };
}

function createFixedRateBenchmark(options: FixedRateOptions): Benchmark {
  const { name, keys, valueBytes, goals, roles = [undefined] } = options;
  const measure = async (targets: readonly SecureTarget[], config: RunConfig) => {
    for (const target of targets) await fillListedKeys(target, keys, valueBytes, "random");
    for (const { cluster } of targets) await restart(cluster);
    const metrics: Metric[] = [];
    for (const role of roles) {
      const samples = await alternate(targets, config.runs, (target) =>
        measureFixedRate(role ? pinTo(role, target) : target, options, config),
      );
      const title = `${options.title}${role ? `, to the ${role}` : ""}: p50`;
      metrics.push({ title, unit: "ms", isMedian: true, goals, samples });
    }
    return metrics;
  };
  const run = (config: RunConfig) => withTargets(startSecure, (both) => measure(both, config));
  return { name, isSlow: true, fullConfig: { runs: 3, seconds: 20 }, run };
}

export const lightLoadBenchmarks: readonly Benchmark[] = [
  {
    name: "idle",
    isSlow: true,
    fullConfig: { runs: 3, seconds: 20 },
    run: (config) => withTargets(startSecure, (targets) => measureIdle(targets, config)),
  },
  createFixedRateBenchmark({
    name: "light",
    title: "20 puts and gets a second on 200 k × 100 B",
    keys: 200_000,
    valueBytes: 100,
    rate: 20,
    flags: ["--reads", "--compact-every=0"],
    roles: ["leader", "follower"],
    goals: [
      { of: "value", atMost: 1 },
      { of: "p99Ms", atMost: 1 },
      { of: "cpuMicros", atMost: 1 },
    ],
  }),
  createFixedRateBenchmark({
    name: "moderate",
    title: "300 puts a second on 10 k × 3 KB, watched and compacted",
    keys: 10_000,
    valueBytes: 3000,
    rate: 300,
    flags: ["--watchers=3", "--compact-every=3000", "--retain=3000"],
    goals: [
      { of: "value", atMost: 1 },
      { of: "cpuMicros", atMost: 0.8 },
      { of: "anonymousMiB", atMost: 120, comparedWith: "unit" },
    ],
  }),
];
