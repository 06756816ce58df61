/** The servers' CPU time and memory with thousands of connections, watchers, leases or lock waiters. */
import type { ServerKind } from "../../test/harness/server-kind.ts";
import {
  type Benchmark,
  emptySamples,
  type Metric,
  type RunConfig,
  type Sample,
} from "../benchmark.ts";
import type { Load } from "../load.ts";
import { loadWorkload, measure } from "../measure.ts";
import {
  pinTo,
  type SecureTarget,
  startPlain,
  startSecure,
  type Target,
  withTargets,
} from "../target.ts";

interface Row {
  readonly title: string;
  readonly total: number;
  readonly load: Load;
  readonly start?: (kind: ServerKind) => Promise<Target>;
}

function fleetLoad(conns: number, clients: number, ...args: string[]): Load {
  return { tool: "load", conns, clients, args: (total) => [...args, `--total=${total}`] };
}

const ROWS: readonly Row[] = [
  {
    title: "3,000 mTLS clients connect at once",
    total: 3000,
    load: fleetLoad(1, 1, "connect"),
    start: async (kind) => pinTo("leader", await startSecure(kind)),
  },
  { title: "50,000 watchers", total: 50_000, load: fleetLoad(500, 20, "watch", "--keys=500") },
  { title: "30,000 leases", total: 30_000, load: fleetLoad(100, 500, "leases") },
  { title: "1,500 waiters on a `concurrency.Mutex`", total: 1500, load: fleetLoad(50, 1, "mutex") },
  { title: "1,500 waiters on the Lock service", total: 1500, load: fleetLoad(50, 1, "lock") },
];

/** Undefined for a single member, which cannot lose an election. */
async function getTerm(target: Target | SecureTarget): Promise<number | undefined> {
  if (!("deployment" in target)) return undefined;
  const { ctl } = target.deployment;
  const statuses = await ctl.json<{ Status: { raftTerm: number } }[]>("endpoint", "status");
  return Math.max(...statuses.map(({ Status }) => Status.raftTerm));
}

async function measureRun(target: Target, { load, total }: Row): Promise<Sample> {
  const termBefore = await getTerm(target);
  const sample = await measure(loadWorkload(target, load), total);
  const { cpuMicros = 0, p50Ms = 0, p99Ms = 0, peakMiB = 0 } = sample;
  const result = { value: (cpuMicros * total) / 1e6, p50Ms, p99Ms, peakMiB };
  if (termBefore === undefined) return result;
  return { ...result, elections: (await getTerm(target))! - termBefore };
}

async function run({ runs }: RunConfig): Promise<Metric[]> {
  const metrics: Metric[] = [];
  for (const row of ROWS) {
    const samples = emptySamples();
    await withTargets(row.start ?? startPlain, async (targets) => {
      for (let round = 0; round < runs; round++) {
        for (const target of targets) {
          samples[target.cluster.kind].push(await measureRun(target, row));
        }
      }
    });
    const title = `${row.title}: CPU time`;
    metrics.push({ title, unit: "s", goals: [{ of: "value", atMost: 1 }], samples });
  }
  return metrics;
}

export const fleetBenchmark: Benchmark = {
  name: "fleet",
  isSlow: true,
  fullConfig: { runs: 3, seconds: 1 },
  run,
};
