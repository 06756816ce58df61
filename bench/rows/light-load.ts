/**
 * An ordinary day on three members with mTLS and auth: no load, or an open-loop load at a fixed rate. Each rate is measured
 * after a restart, when no burst has optimized the members' code or grown their heaps, and again after such a burst.
 */
import { setTimeout as pause } from "node:timers/promises";
import { startCommand } from "../../test/harness/run-command.ts";
import {
  type Benchmark,
  emptySamples,
  type Goal,
  type Metric,
  type RunConfig,
  type Sample,
  type Samples,
} from "../benchmark.ts";
import { loadWorkload, restart, settle, type Workload } from "../measure.ts";
import { anonymousMiB, cpuSeconds } from "../process-usage.ts";
import { fillListedKeys } from "../setup.ts";
import { pinTo, type SecureTarget, startSecure, withTargets } from "../target.ts";

const MEMORY_SAMPLE_MS = 500;
/** Enough that a request is late only if the server stalls for this many intervals. */
const CLIENTS = 60;
const WARM_UP_REQUESTS = 30_000;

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
  /** The number of spin loops that compete for the CPUs at normal priority. */
  readonly busyProcesses?: number;
  readonly goals: readonly [afterStart: readonly Goal[], settled: readonly Goal[]];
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

/** A rate of 0 sends the requests as fast as possible. */
function createWorkload(target: SecureTarget, options: FixedRateOptions, rate: number): Workload {
  const { certFile, keyFile } = target.deployment.rootFiles;
  const args = (total: number) => [
    "overwrite",
    `--keys=${options.keys}`,
    `--value-bytes=${options.valueBytes}`,
    "--values=random",
    `--rate=${rate}`,
    `--root-cert=${certFile}`,
    `--root-key=${keyFile}`,
    `--total=${total}`,
    ...options.flags,
  ];
  const conns = target.selectEndpoints === undefined ? target.cluster.members.length : 1;
  return loadWorkload(target, { tool: "load", conns, clients: CLIENTS, args });
}

async function measureFixedRate(
  target: SecureTarget,
  options: FixedRateOptions,
  seconds: number,
): Promise<Sample> {
  const workload = createWorkload(target, options, options.rate);
  await workload.prepare?.();
  const total = options.rate * seconds;
  const busy = Array.from({ length: options.busyProcesses ?? 0 }, () =>
    startCommand("sh", ["-c", "while :; do :; done"]),
  );
  const { result, ...usage } = await observe(target, () => workload.run(total)).finally(() => {
    for (const child of busy) child.kill();
  });
  const cpuMicros = (usage.seconds * 1e6) / total;
  return { value: result.p50Ms, p99Ms: result.p99Ms, cpuMicros, anonymousMiB: usage.anonymousMiB };
}

const PREPARATIONS = {
  "after a start": ({ cluster }) => restart(cluster),
  settled: async (target, options) => {
    await createWorkload(target, options, 0).run(WARM_UP_REQUESTS);
    await settle(target.cluster);
  },
} satisfies Record<string, (target: SecureTarget, options: FixedRateOptions) => Promise<void>>;

function createFixedRateBenchmark(options: FixedRateOptions): Benchmark {
  const { name, keys, valueBytes, roles = [undefined] } = options;
  const measure = async (targets: readonly SecureTarget[], config: RunConfig) => {
    for (const target of targets) await fillListedKeys(target, keys, valueBytes, "random");
    const metrics: Metric[] = [];
    for (const role of roles) {
      for (const state of ["after a start", "settled"] as const) {
        for (const target of targets) await PREPARATIONS[state](target, options);
        // The settled state does not change during a run, so shorter runs suffice.
        const seconds = state === "settled" ? Math.ceil(config.seconds / 2) : config.seconds;
        const samples = await alternate(targets, config.runs, (target) =>
          measureFixedRate(role ? pinTo(role, target) : target, options, seconds),
        );
        const title = `${options.title}${role ? `, to the ${role}` : ""}, ${state}: p50`;
        const goals = options.goals[state === "settled" ? 1 : 0];
        metrics.push({ title, unit: "ms", isMedian: true, goals, samples });
      }
    }
    return metrics;
  };
  const run = (config: RunConfig) => withTargets(startSecure, (both) => measure(both, config));
  return { name, isSlow: true, fullConfig: { runs: 3, seconds: 20 }, run };
}

function limit(p50: number, cpu: number, ...others: Goal[]): Goal[] {
  return [{ of: "value", atMost: p50 }, { of: "cpuMicros", atMost: cpu }, ...others];
}

const P99_GOAL: Goal = { of: "p99Ms", atMost: 1 };
const MEMORY_GOAL: Goal = { of: "anonymousMiB", atMost: 120, comparedWith: "unit" };
const SMALL_PUTS = { keys: 10_000, valueBytes: 256, rate: 250, flags: ["--compact-every=0"] };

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
    goals: [limit(1.25, 1.5), limit(1, 1, P99_GOAL)],
  }),
  createFixedRateBenchmark({
    ...SMALL_PUTS,
    name: "small-puts",
    title: "250 puts a second on 10 k × 256 B",
    goals: [limit(1.25, 1), limit(0.8, 0.7)],
  }),
  createFixedRateBenchmark({
    ...SMALL_PUTS,
    name: "busy-host",
    title: "the same beside four busy processes",
    busyProcesses: 4,
    goals: [limit(1.5, 1), limit(1.5, 1)],
  }),
  createFixedRateBenchmark({
    name: "moderate",
    title: "300 puts a second on 10 k × 3 KB, watched and compacted",
    keys: 10_000,
    valueBytes: 3000,
    rate: 300,
    flags: ["--watchers=3", "--compact-every=3000", "--retain=3000"],
    goals: [limit(1.25, 1, MEMORY_GOAL), limit(1, 0.8)],
  }),
];
