/** Measures what each noise does to the victim. The servers alternate row by row. */
import { setTimeout as pause } from "node:timers/promises";
import type { ServerKind } from "../../test/harness/server-kind.ts";
import { emptySamples, type Goal, type Metric, type RunConfig, type Sample } from "../benchmark.ts";
import { settle } from "../measure.ts";
import { peakMiB, resetPeak } from "../process-usage.ts";
import { countErrors, type Tally } from "./generator.ts";
import { LoadedCluster, type Route, type StoreSize } from "./loaded-cluster.ts";
import { type Noise, NOISES } from "./noises.ts";

export interface NoisePlan extends Omit<RunConfig, keyof StoreSize>, StoreSize {
  readonly kinds: readonly ServerKind[];
  /** The rows, of which undefined is the quiet one. */
  readonly noises: readonly (Noise | undefined)[];
  readonly noiseRoute: Route;
  readonly victimRoute: Route;
}

export const PUBLISHED_PLAN: NoisePlan = {
  runs: 1,
  seconds: 15,
  keys: 200_000,
  valueBytes: 100,
  kinds: ["etcd", "kvorum"],
  noises: [undefined, ...NOISES],
  noiseRoute: "leader",
  victimRoute: "leader",
};

const UNHARMED: readonly Goal[] = (["errors", "leasesLost", "elections"] as const).map((of) => ({
  of,
  atMost: 0,
  comparedWith: "unit",
}));
const BELOW_ETCD: Goal = { of: "value", atMost: 1 };
const NEAR_QUIET: Goal = { of: "timesQuiet", atMost: 5, comparedWith: "unit" };

function logErrors(label: string, { errors }: Tally): void {
  for (const [message, count] of Object.entries(errors)) {
    console.error(`  ${label}: ${count} × ${message}`);
  }
}

async function measureRow(
  loaded: LoadedCluster,
  noise: Noise | undefined,
  plan: NoisePlan,
): Promise<Sample> {
  const { members, kind } = loaded.cluster;
  const pids = members.map(({ pid }) => pid);
  const before = await loaded.leadership();
  const startNoise = noise && (await loaded.prepareNoise(noise.name, noise.shape, plan.noiseRoute));
  resetPeak(pids);
  const victim = await loaded.startVictim(plan.victimRoute);
  const generator = await startNoise?.();
  await pause(plan.seconds * 1000);
  const [noisy, harmed] = await Promise.all([generator?.stop(), victim.stop()]);
  const crashed = members.find(({ running }) => !running);
  if (crashed !== undefined) {
    throw new Error(`${kind} member ${crashed.name} exited:\n${crashed.logTail()}`);
  }
  logErrors("victim", harmed);
  if (noisy !== undefined) logErrors("noisy client", noisy);
  return {
    value: harmed.p99Ms,
    p50Ms: harmed.p50Ms,
    errors: countErrors(harmed),
    leasesLost: Number(harmed.isLeaseLost),
    elections: (await loaded.leadership()).term - before.term,
    peakMiB: peakMiB(pids),
    noiseRate: noisy && noisy.succeeded / noisy.seconds,
  };
}

function createMetric(noise: Noise | undefined): Metric {
  const latencyGoals = noise?.isAppliedInOrder === true ? [BELOW_ETCD] : [BELOW_ETCD, NEAR_QUIET];
  return {
    title: noise?.describe(noise.shape) ?? "no noise",
    unit: "ms",
    goals: [...UNHARMED, ...(noise === undefined ? [] : latencyGoals)],
    samples: emptySamples(),
  };
}

/** Adds one sample per server to the metric of each row. */
async function measureRun(plan: NoisePlan, metrics: readonly Metric[]): Promise<void> {
  const clusters = new Map<ServerKind, LoadedCluster>();
  const quietMs = new Map<ServerKind, number>();
  try {
    for (const [row, noise] of plan.noises.entries()) {
      for (const kind of plan.kinds) {
        console.error(`${noise?.name ?? "quiet"} on ${kind} …`);
        let loaded = clusters.get(kind);
        if (loaded === undefined) {
          loaded = await LoadedCluster.start(kind, plan);
          clusters.set(kind, loaded);
          await settle(loaded.cluster);
        }
        const sample = await measureRow(loaded, noise, plan);
        const quiet = quietMs.get(kind);
        if (noise === undefined) quietMs.set(kind, sample.value);
        metrics[row]!.samples[kind].push({ ...sample, timesQuiet: quiet && sample.value / quiet });
        if (noise?.spoilsCluster === true) {
          clusters.delete(kind);
          await loaded.dispose();
        } else {
          await settle(loaded.cluster);
        }
      }
    }
  } finally {
    for (const loaded of clusters.values()) await loaded.dispose();
  }
}

export async function measureNoises(plan: NoisePlan): Promise<Metric[]> {
  const metrics = plan.noises.map(createMetric);
  for (let run = 0; run < plan.runs; run++) await measureRun(plan, metrics);
  return metrics;
}
