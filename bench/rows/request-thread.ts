/**
 * Measures one member's CPU time per request, and the part of it on Kvorum's request thread. That part bounds the member's
 * throughput on any number of cores, whereas etcd is taken to scale perfectly. All requests go to the leader of three.
 */
import { type Benchmark, emptySamples, type Metric, type RunConfig } from "../benchmark.ts";
import { benchmarkToolLoad, type Load } from "../load.ts";
import { loadWorkload, settle } from "../measure.ts";
import { cpuSeconds, mainThreadSeconds } from "../process-usage.ts";
import { findMember, pinTo, type SecureTarget, startSecure, withTargets } from "../target.ts";

const WATCHERS = 1000;

interface Row {
  readonly name: string;
  readonly load: Load;
  /** The load's operations in one run, and the requests or events in each. */
  readonly total: number;
  readonly perOperation?: number;
}

function ownLoad(conns: number, clients: number, ...args: string[]): Load {
  return { tool: "load", conns, clients, args: (total) => [...args, `--total=${total}`] };
}

const ROWS: readonly Row[] = [
  {
    name: "put of 256 B",
    load: benchmarkToolLoad(30, 300, "put", "--val-size=256", "--key-space-size=100000"),
    total: 30_000,
  },
  {
    name: "linearizable get",
    load: benchmarkToolLoad(30, 300, "range", "key", "--consistency=l"),
    total: 50_000,
  },
  {
    name: "watch event",
    load: ownLoad(10, 100, "fan-out", `--watchers=${WATCHERS}`),
    total: 1000,
    perOperation: WATCHERS,
  },
  { name: "new mTLS client", load: ownLoad(1, 1, "connect"), total: 1000 },
];

/** Resolves to the leader's microseconds per request. */
async function measureLeader(target: SecureTarget, { load, total, perOperation = 1 }: Row) {
  const { pid } = await findMember("leader", target);
  const workload = loadWorkload(pinTo("leader", target), load);
  await workload.prepare?.();
  const before = { all: cpuSeconds([pid]), main: mainThreadSeconds(pid) };
  await workload.run(total);
  await settle(target.cluster);
  const scale = 1e6 / total / perOperation;
  return {
    all: (cpuSeconds([pid]) - before.all) * scale,
    main: (mainThreadSeconds(pid) - before.main) * scale,
  };
}

async function measureRow(
  [etcd, kvorum]: readonly SecureTarget[],
  row: Row,
  runs: number,
): Promise<Metric[]> {
  const [cpu, main, ceiling, cores] = [
    emptySamples(),
    emptySamples(),
    emptySamples(),
    emptySamples(),
  ];
  // V8 optimizes the path during the first run.
  await measureLeader(kvorum!, row);
  for (let round = 0; round < runs; round++) {
    const theirs = await measureLeader(etcd!, row);
    const ours = await measureLeader(kvorum!, row);
    cpu.etcd.push({ value: theirs.all });
    cpu.kvorum.push({ value: ours.all });
    main.kvorum.push({ value: ours.main });
    ceiling.kvorum.push({ value: 1e6 / ours.main });
    cores.kvorum.push({ value: theirs.all / ours.main });
  }
  return [
    { title: `${row.name}: the leader's CPU time`, unit: "µs", goals: [], samples: cpu },
    { title: "… on the request thread", unit: "µs", goals: [], samples: main },
    { title: "… the ceiling that follows (calculated)", unit: "op/s", goals: [], samples: ceiling },
    {
      title: "… cores with which etcd reaches it (calculated)",
      unit: "",
      goals: [],
      samples: cores,
    },
  ];
}

function run({ runs }: RunConfig): Promise<Metric[]> {
  return withTargets(startSecure, async (targets) => {
    const metrics: Metric[] = [];
    for (const row of ROWS) metrics.push(...(await measureRow(targets, row, runs)));
    return metrics;
  });
}

export const requestThreadBenchmark: Benchmark = {
  name: "request-thread",
  isSlow: true,
  needsEtcd: true,
  fullConfig: { runs: 3, seconds: 0 },
  run,
};
