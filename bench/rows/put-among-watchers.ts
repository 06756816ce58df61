/** Measures put throughput on a key with one watcher, while up to 100,000 watchers watch other keys. */
import { Cluster } from "../../test/harness/cluster.ts";
import type { ServerKind } from "../../test/harness/server-kind.ts";
import { IdleWatchers } from "../idle-watchers.ts";
import { measureLoad } from "../measure.ts";
import { type Load, runLoad } from "../load.ts";
import {
  type Metric,
  SERVER_KINDS,
  emptySamples,
  type RunConfig,
  type Benchmark,
  type Sample,
  type Samples,
} from "../benchmark.ts";

const WATCHER_COUNTS = [1, 100, 1000, 10_000, 100_000];
const STREAMS = 100;
const WARM_UP = 20_000;

/** All puts write the first key, which always has exactly one watcher. */
const put: Load = {
  tool: "benchmark",
  conns: 10,
  clients: 100,
  args: (total) => [
    "put",
    "--key-space-size=1",
    "--key-size=16",
    "--val-size=64",
    `--total=${total}`,
  ],
};

interface Target {
  readonly cluster: Cluster;
  readonly total: number;
}

async function start(kind: ServerKind, seconds: number): Promise<Target> {
  const flags = { "quota-backend-bytes": String(8 * 1024 ** 3) };
  const cluster = await Cluster.start({ size: 1, kind, flags });
  const warmUp = await runLoad(put, cluster.endpoints, WARM_UP);
  return { cluster, total: Math.ceil((WARM_UP / warmUp.seconds) * seconds) };
}

async function measure({ cluster, total }: Target, watchers: number): Promise<Sample> {
  const streams = Math.min(STREAMS, watchers);
  const idle = await IdleWatchers.create(cluster.endpoints, watchers, streams);
  const sample = await measureLoad(cluster, put, total);
  await idle.close();
  return sample;
}

function createMetric(watchers: number, base: Samples): Metric {
  const title = `put with 1 watcher on the key, ${watchers - 1} on other keys`;
  if (watchers === WATCHER_COUNTS[0]) return { title, unit: "op/s", goals: [], samples: base };
  const goals = [{ of: "value", atLeast: 0.8, comparedWith: "base" } as const];
  return {
    title,
    unit: "op/s",
    goals,
    samples: emptySamples(),
    base,
    baseName: "without other watchers",
  };
}

export const putAmongWatchersBenchmark: Benchmark = {
  name: "put-among-watchers",
  isSlow: true,
  async run(config: RunConfig): Promise<Metric[]> {
    const base = emptySamples();
    const metrics = new Map(
      WATCHER_COUNTS.map((watchers) => [watchers, createMetric(watchers, base)]),
    );
    const targets = new Map<ServerKind, Target>();
    try {
      for (const kind of SERVER_KINDS) targets.set(kind, await start(kind, config.seconds / 2));
      for (let round = 0; round < config.runs; round++) {
        for (const [watchers, { samples }] of metrics) {
          for (const [kind, target] of targets) {
            samples[kind].push(await measure(target, watchers));
          }
        }
      }
    } finally {
      for (const { cluster } of targets.values()) await cluster.dispose();
    }
    return [...metrics.values()];
  },
};
