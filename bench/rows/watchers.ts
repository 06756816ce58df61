/**
 * Measures 100,000 watchers on distinct keys: memory per watcher, and the longest event-loop stall while they
 * are created and while they are all dropped at once.
 */
import { setTimeout as pause } from "node:timers/promises";
import { Cluster } from "../../test/harness/cluster.ts";
import type { ServerKind } from "../../test/harness/server-kind.ts";
import { IdleWatchers } from "../idle-watchers.ts";
import { peakMiB, residentMiB, resetPeak } from "../process-usage.ts";
import {
  type Metric,
  type Goal,
  SERVER_KINDS,
  emptySamples,
  type RunConfig,
  type Benchmark,
} from "../benchmark.ts";
import { withStallProbe, stallsSince } from "../stalls.ts";

const WATCHERS = 100_000;
const STREAMS = 100;
const KIB = 1024;
const SETTLE_MS = 3000;
const ROUNDS_MAX = 3;

async function start(kind: ServerKind): Promise<Cluster> {
  const cluster = await Cluster.create({ size: 1, kind });
  if (kind === "kvorum") withStallProbe(cluster, cluster.member(0));
  await cluster.startAll();
  const warmUpWatchers = await IdleWatchers.create(cluster.endpoints, WATCHERS / 100, STREAMS);
  await warmUpWatchers.close();
  await pause(SETTLE_MS);
  return cluster;
}

interface Memory {
  readonly residentKiB: number;
  readonly peakKiB: number;
}

/**
 * Measures memory per watcher. Each measurement starts a new server, because a server reuses freed memory for
 * later watchers.
 */
async function measureMemory(kind: ServerKind): Promise<Memory> {
  const cluster = await start(kind);
  try {
    const pids = [cluster.member(0).pid];
    resetPeak(pids);
    const before = residentMiB(pids);
    const perWatcher = (mib: number): number => ((mib - before) * KIB) / WATCHERS;
    const idle = await IdleWatchers.create(cluster.endpoints, WATCHERS, STREAMS);
    await pause(SETTLE_MS);
    const memory = {
      residentKiB: perWatcher(residentMiB(pids)),
      peakKiB: perWatcher(peakMiB(pids)),
    };
    await idle.close();
    return memory;
  } finally {
    await cluster.dispose();
  }
}

/** Measures the stalls with all watchers on one stream. */
async function measureStalls(): Promise<{
  readonly createStallMs: number;
  readonly dropStallMs: number;
}> {
  const cluster = await start("kvorum");
  try {
    const member = cluster.member(0);
    const createStartMs = Date.now();
    const idle = await IdleWatchers.create(cluster.endpoints, WATCHERS, 1);
    await pause(SETTLE_MS);
    const { cpuMs: createStallMs } = stallsSince(member, createStartMs);
    const dropStartMs = Date.now();
    await idle.close();
    await pause(SETTLE_MS);
    return { createStallMs, dropStallMs: stallsSince(member, dropStartMs).cpuMs };
  } finally {
    await cluster.dispose();
  }
}

function metric(title: string, unit: string, goal: Goal): Metric {
  return { title, unit, goals: [goal], samples: emptySamples() };
}

export const watchersBenchmark: Benchmark = {
  name: "watchers-100k",
  isSlow: true,
  async run(config: RunConfig): Promise<Metric[]> {
    const atMostEtcd = { of: "value", atMost: 1 } as const;
    const stallGoal = { of: "value", atMost: 10, comparedWith: "unit" } as const;
    const resident = metric("100 k watchers on distinct keys: memory", "KiB each", atMostEtcd);
    const peak = metric("… peak during creation", "KiB each", atMostEtcd);
    const created = metric("… created on one stream: longest stall", "ms", stallGoal);
    const dropped = metric("… dropped with their stream: longest stall", "ms", stallGoal);
    for (let round = 0; round < Math.min(config.runs, ROUNDS_MAX); round++) {
      for (const kind of SERVER_KINDS) {
        const { residentKiB, peakKiB } = await measureMemory(kind);
        resident.samples[kind].push({ value: residentKiB });
        peak.samples[kind].push({ value: peakKiB });
      }
      const { createStallMs, dropStallMs } = await measureStalls();
      created.samples.kvorum.push({ value: createStallMs });
      dropped.samples.kvorum.push({ value: dropStallMs });
    }
    return [resident, peak, created, dropped];
  },
};
