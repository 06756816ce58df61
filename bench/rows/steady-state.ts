/**
 * Overwrites a fixed set of keys on three members with mTLS and auth, with watchers and regular compaction. Unlike in
 * the other put benchmarks, the servers must also remove old versions and reclaim their space.
 */
import { alternateWorkloads } from "../alternate-runs.ts";
import { type Benchmark, ROCKSDB_GOAL, type RunConfig } from "../benchmark.ts";
import { loadWorkload, type Workload } from "../measure.ts";
import { fillListedKeys, MIXED_SIZES, type ValueContent } from "../setup.ts";
import { type SecureTarget, startSecure, withTargets } from "../target.ts";

/** With mixed sizes, this is about 100 MB of live data. */
const KEYS = 23_000;
const COMPACT_EVERY = 2500;
const RETAINED_REVISIONS = 10_000;
/** Each member has one watcher of all keys, as it would with a kube-apiserver beside it. */
const WATCHERS = 3;

/** Whole compaction intervals give every run of either server the same number of compactions per put. */
const OPERATIONS = { initial: 8 * COMPACT_EVERY, multipleOf: COMPACT_EVERY };

function overwrite(target: SecureTarget, content: ValueContent): Workload {
  const { certFile, keyFile } = target.deployment.rootFiles;
  const args = (total: number) => [
    "overwrite",
    `--keys=${KEYS}`,
    `--values=${content}`,
    `--value-bytes=${MIXED_SIZES}`,
    `--watchers=${WATCHERS}`,
    `--compact-every=${COMPACT_EVERY}`,
    `--retain=${RETAINED_REVISIONS}`,
    `--root-cert=${certFile}`,
    `--root-key=${keyFile}`,
    `--total=${total}`,
  ];
  return loadWorkload(target, { tool: "load", conns: 12, clients: 120, args });
}

function createSteadyStateBenchmark(content: ValueContent, label: string): Benchmark {
  const title = `steady state, ${label}, 3 members, mTLS`;
  const measure = async (targets: readonly SecureTarget[], config: RunConfig) => {
    for (const target of targets) await fillListedKeys(target, KEYS, MIXED_SIZES, content);
    const workloads = targets.map((target) => overwrite(target, content));
    const [etcd = [], kvorum = [], rocksdb] = await alternateWorkloads(
      workloads,
      config,
      OPERATIONS,
    );
    const goals = [
      { of: "value", atLeast: 1 },
      { of: "p99Ms", atMost: 1 },
      { of: "cpuMicros", atMost: 0.8 },
      ROCKSDB_GOAL,
    ] as const;
    return [{ title, unit: "op/s", goals, samples: { etcd, kvorum }, rocksdb }];
  };
  const run = (config: RunConfig) =>
    withTargets(startSecure, (targets) => measure(targets, config), startSecure);
  return { name: `steady-${content}`, isSlow: true, fullConfig: { runs: 3, seconds: 5 }, run };
}

export const steadyStateBenchmarks: readonly Benchmark[] = [
  createSteadyStateBenchmark("random", "incompressible values"),
  createSteadyStateBenchmark("json", "JSON objects"),
];
