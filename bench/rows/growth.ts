/** Measures put throughput in stores of 10,000, 100,000 and 1,000,000 keys. */
import { rmSync } from "node:fs";
import { Cluster } from "../../test/harness/cluster.ts";
import type { ServerKind } from "../../test/harness/server-kind.ts";
import { fill, KEY_BYTES } from "../setup.ts";
import { measureLoad } from "../measure.ts";
import { type Load, runLoad } from "../load.ts";
import {
  type Metric,
  SERVER_KINDS,
  emptySamples,
  type RunConfig,
  type Benchmark,
  type Samples,
} from "../benchmark.ts";

const SIZES = [10_000, 100_000, 1_000_000];
const VALUE_BYTES = 64;
const WARM_UP = 20_000;

const formatKeyCount = (keys: number): string =>
  keys < 1e6 ? `${keys / 1000} k` : `${keys / 1e6} M`;

interface Target {
  readonly kind: ServerKind;
  readonly keys: number;
  readonly cluster: Cluster;
  readonly total: number;
}

const put = (keys: number): Load => ({
  tool: "benchmark",
  conns: 10,
  clients: 100,
  args: (total) => [
    "put",
    `--key-space-size=${keys}`,
    `--key-size=${KEY_BYTES}`,
    `--val-size=${VALUE_BYTES}`,
    `--total=${total}`,
  ],
});

async function start(kind: ServerKind, keys: number, seconds: number): Promise<Target> {
  const flags = { "quota-backend-bytes": String(8 * 1024 ** 3) };
  const cluster = await Cluster.start({ size: 1, kind, flags });
  await fill(cluster, { keys, puts: keys, valueBytes: VALUE_BYTES });
  const warmUp = await runLoad(put(keys), cluster.endpoints, WARM_UP);
  return { kind, keys, cluster, total: Math.ceil((WARM_UP / warmUp.seconds) * seconds) };
}

function createMetric(keys: number, base: Samples): Metric {
  const title = `put, 10 connections, 100 clients, ${formatKeyCount(keys)} keys in the store`;
  if (keys === SIZES[0]) return { title, unit: "op/s", goals: [], samples: base };
  const goals = [{ of: "value", atLeast: 0.8, comparedWith: "base" } as const];
  return { title, unit: "op/s", goals, samples: emptySamples(), base, baseName: "with 10 k" };
}

export const storeSizeBenchmark: Benchmark = {
  name: "growth",
  isSlow: true,
  async run(config: RunConfig): Promise<Metric[]> {
    const base = emptySamples();
    const metrics = new Map(SIZES.map((keys) => [keys, createMetric(keys, base)]));
    const targets: Target[] = [];
    try {
      for (const kind of SERVER_KINDS) {
        for (const keys of SIZES) targets.push(await start(kind, keys, config.seconds / 2));
      }
      for (let round = 0; round < config.runs; round++) {
        for (const target of targets) {
          const { kind, keys, cluster, total } = target;
          metrics.get(keys)!.samples[kind].push(await measureLoad(cluster, put(keys), total));
        }
      }
    } finally {
      for (const { cluster } of targets) {
        await cluster.dispose();
        rmSync(cluster.dir, { recursive: true, force: true });
      }
    }
    return [...metrics.values()];
  },
};
