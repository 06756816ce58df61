/** Creates and updates ConfigMaps through a real kube-apiserver, on three members with mTLS and auth. */
import { randomBytes, randomUUID } from "node:crypto";
import {
  type ConfigMap,
  findKubeApiserver,
  KubeApiserver,
} from "../../test/soak/kube-apiserver.ts";
import { alternateRuns } from "../alternate-runs.ts";
import type { Benchmark, Metric, RunConfig, Sample } from "../benchmark.ts";
import type { LoadReport } from "../load.ts";
import type { Workload } from "../measure.ts";
import { percentile } from "../statistics.ts";
import { type SecureTarget, startSecure, withTargets } from "../target.ts";

const CLIENTS = 32;
const PAYLOAD_BYTES = 3072;
/** A client creates a ConfigMap, updates it until it has this many versions, and then creates the next. */
const VERSIONS = 10;
/** With the default of five minutes, no compaction would fall within the benchmark. */
const COMPACTION_INTERVAL_MS = 2000;
/** In the first few thousand writes, V8's compiler takes over a quarter of the CPU time. */
const WARM_UP_WRITES = 10_000;
const UNAVAILABLE = "kube-apiserver is unavailable; install micromamba or set KUBE_APISERVER";

async function writeConfigMaps(apiserver: KubeApiserver, total: number): Promise<LoadReport> {
  const latenciesMs: number[] = [];
  let started = 0;
  const runClient = async (): Promise<void> => {
    let metadata: ConfigMap["metadata"] = { name: "" };
    for (let version = 0; started++ < total; version++) {
      if (version % VERSIONS === 0) metadata = { name: randomUUID() };
      const data = { payload: randomBytes(PAYLOAD_BYTES / 2).toString("hex") };
      const beginMs = performance.now();
      const { name, resourceVersion } = (await apiserver.store({ metadata, data })).metadata;
      latenciesMs.push(performance.now() - beginMs);
      metadata = { name, resourceVersion };
    }
  };
  const startMs = performance.now();
  await Promise.all(Array.from({ length: CLIENTS }, runClient));
  return {
    operations: total,
    seconds: (performance.now() - startMs) / 1000,
    p50Ms: percentile(latenciesMs, 0.5),
    p99Ms: percentile(latenciesMs, 0.99),
    slowestMs: percentile(latenciesMs, 1),
  };
}

/** The store's client is kube-apiserver, whose CPU time is not measured. */
function withoutClientCpu(sample: Sample): Sample {
  return { ...sample, loadCpuMicros: undefined };
}

async function measureApiservers(
  targets: readonly SecureTarget[],
  config: RunConfig,
): Promise<Metric[]> {
  const program = await findKubeApiserver();
  if (program === undefined) throw new Error(UNAVAILABLE);
  const apiservers: KubeApiserver[] = [];
  try {
    const workloads: Workload[] = [];
    for (const { cluster, deployment } of targets) {
      const apiserver = new KubeApiserver(deployment);
      apiservers.push(apiserver);
      await apiserver.start(program, COMPACTION_INTERVAL_MS);
      workloads.push({
        cluster,
        run: (total) => writeConfigMaps(apiserver, total),
        // Each compaction goes up to the revision of the previous one, so the last write takes two intervals.
        lingerMs: 2 * COMPACTION_INTERVAL_MS,
      });
    }
    const { etcd, kvorum } = await alternateRuns(workloads, config, { initial: WARM_UP_WRITES });
    return [
      {
        title: "kube-apiserver writes, 3 members, mTLS",
        unit: "op/s",
        goals: [
          { of: "value", atLeast: 1 },
          { of: "cpuMicros", atMost: 0.8 },
        ],
        samples: { etcd: etcd.map(withoutClientCpu), kvorum: kvorum.map(withoutClientCpu) },
      },
    ];
  } finally {
    for (const apiserver of apiservers) apiserver.stop();
  }
}

export const kubeApiserverBenchmark: Benchmark = {
  name: "kube-apiserver",
  isSlow: true,
  fullConfig: { runs: 3, seconds: 10 },
  skipReason: async () => ((await findKubeApiserver()) === undefined ? UNAVAILABLE : undefined),
  run: (config) => withTargets(startSecure, (targets) => measureApiservers(targets, config)),
};
