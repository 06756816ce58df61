/** Measures a member whose store has piled up versions: its restart, a compaction, and the usual maintenance job. */
import { Cluster } from "../../test/harness/cluster.ts";
import type { Member } from "../../test/harness/member.ts";
import type { Benchmark, Goal, Metric, RunConfig } from "../benchmark.ts";
import { runLoad } from "../load.ts";
import { settle, waitForHistoryCopy } from "../measure.ts";
import { cpuSeconds, peakMiB } from "../process-usage.ts";
import { backgroundEtcdctl } from "../setup.ts";
import { SteadyPuts } from "../steady-puts.ts";
import { type StartTarget, withTargets } from "../target.ts";

const VERSIONS = 7_300_000;
const HOT_KEYS = 3;
const REVISIONS_PER_VERSION = 3_000_000 / VERSIONS;
const LARGE_VALUES = 400;
const LARGE_VALUE_BYTES = 512 * 1024;
/** V8 chooses this limit in a container of 512 MiB. */
const HEAP_MIB = 256;
const START_TIMEOUT_MS = 600_000;
const NO_WORSE: Goal[] = [{ of: "value", atMost: 1 }];

interface Scenario {
  /** Resolves to one value for each metric. */
  readonly measure: (cluster: Cluster, member: Member) => Promise<number[]>;
  readonly metrics: readonly Pick<Metric, "title" | "unit" | "goals">[];
}

const start: StartTarget = async (kind, flags) => {
  const quota = { "quota-backend-bytes": String(8 * 1024 ** 3) };
  return { cluster: await Cluster.start({ size: 1, kind, flags: { ...quota, ...flags } }) };
};

async function write(
  cluster: Cluster,
  total: number,
  clients: number,
  ...args: string[]
): Promise<void> {
  const load = {
    tool: "benchmark",
    conns: 4,
    clients,
    args: () => [...args, `--total=${total}`],
  } as const;
  await runLoad(load, cluster.endpoints, total);
  await settle(cluster);
}

function restart(versions: number): Scenario {
  const title = `${versions.toLocaleString("en-US")} versions of ${HOT_KEYS} keys`;
  return {
    async measure(cluster, member) {
      const flags = [`--txn-ops=${HOT_KEYS}`, `--key-space-size=${HOT_KEYS}`];
      await write(cluster, Math.ceil(versions / HOT_KEYS), 500, "txn-put", ...flags);
      await member.kill();
      member.env["NODE_OPTIONS"] = `--max-old-space-size=${HEAP_MIB}`;
      const startMs = performance.now();
      member.spawn();
      await member.ready(START_TIMEOUT_MS);
      await backgroundEtcdctl(cluster.endpoints, "put", "restarted", "yes");
      return [(performance.now() - startMs) / 1000, peakMiB([member.pid])];
    },
    metrics: [
      { title: `${title}: restart with a heap of ${HEAP_MIB} MiB`, unit: "s", goals: [] },
      { title: "… peak memory", unit: "MiB", goals: NO_WORSE },
    ],
  };
}

function compaction(revisions: number): Scenario {
  return {
    async measure(cluster, { pid }) {
      await write(cluster, revisions, 500, "put", "--key-space-size=1000", "--val-size=64");
      const puts = await SteadyPuts.start(cluster.endpoints);
      const [startMs, before] = [performance.now(), cpuSeconds([pid])];
      await backgroundEtcdctl(cluster.endpoints, "compact", "--physical", String(revisions + 1));
      const [seconds, cpu] = [(performance.now() - startMs) / 1000, cpuSeconds([pid]) - before];
      const { failed, lost, latenciesMs } = await puts.stop();
      if (failed + lost > 0) throw new Error(`${failed} puts failed, and ${lost} were lost`);
      return [seconds, cpu, latenciesMs.reduce((one, other) => Math.max(one, other))];
    },
    metrics: [
      { title: `compacting ${revisions.toLocaleString("en-US")} revisions`, unit: "s", goals: [] },
      { title: "… CPU time, including the puts", unit: "s", goals: [] },
      { title: "… slowest put", unit: "ms", goals: NO_WORSE },
    ],
  };
}

function maintenance(): Scenario {
  const size = Math.round((LARGE_VALUES * LARGE_VALUE_BYTES) / 1024 ** 2);
  return {
    async measure(cluster, member) {
      const { pid } = member;
      await write(cluster, LARGE_VALUES, 4, "put", `--val-size=${LARGE_VALUE_BYTES}`);
      const [startMs, before] = [performance.now(), cpuSeconds([pid])];
      await backgroundEtcdctl(cluster.endpoints, "compact", String(LARGE_VALUES + 1));
      await backgroundEtcdctl(cluster.endpoints, "defrag");
      const [seconds, cpu] = [(performance.now() - startMs) / 1000, cpuSeconds([pid]) - before];
      await waitForHistoryCopy(member);
      return [seconds, cpu, cpuSeconds([pid]) - before];
    },
    metrics: [
      { title: `compact and defrag, ${size} MiB of old values`, unit: "s", goals: [] },
      { title: "… CPU time", unit: "s", goals: [] },
      { title: "… including the history's later copy", unit: "s", goals: [] },
    ],
  };
}

/** Every run needs a new store, because it removes the versions that it measures. */
async function run({ runs, keys: versions = VERSIONS }: RunConfig): Promise<Metric[]> {
  const revisions = Math.round(versions * REVISIONS_PER_VERSION);
  const results: Metric[] = [];
  for (const { measure, metrics } of [restart(versions), compaction(revisions), maintenance()]) {
    const byServer: number[][][] = [[], [], []];
    for (let round = 0; round < runs; round++) {
      await withTargets(
        start,
        async (targets) => {
          for (const [server, { cluster }] of targets.entries()) {
            byServer[server]!.push(await measure(cluster, cluster.members[0]!));
            await cluster.members[0]!.kill();
          }
        },
        start,
      );
    }
    for (const [position, metric] of metrics.entries()) {
      const [etcd = [], kvorum = [], rocksdb] = byServer.map((rounds) =>
        rounds.map((values) => ({ value: values[position]! })),
      );
      results.push({ ...metric, samples: { etcd, kvorum }, rocksdb });
    }
  }
  return results;
}

export const agedStoreBenchmark: Benchmark = {
  name: "aged-store",
  isSlow: true,
  fullConfig: { runs: 1, seconds: 0 },
  run,
};
