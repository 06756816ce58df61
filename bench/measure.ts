/** Measures one run against a cluster, including the background work that the run causes. */
import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import type { Cluster } from "../test/harness/cluster.ts";
import type { Member } from "../test/harness/member.ts";
import { waitFor } from "../test/harness/wait-for.ts";
import type { Sample } from "./benchmark.ts";
import { flushedDiskBytes } from "./disk-writes.ts";
import { type Load, type LoadReport, runLoad } from "./load.ts";
import {
  cpuSeconds,
  exitedChildrenCpuSeconds,
  mainThreadSeconds,
  peakMiB,
  resetPeak,
} from "./process-usage.ts";
import type { Target } from "./target.ts";

/** A cluster has settled when its members use less than this fraction of a core each, for a whole window. */
const IDLE_CPU = 0.04;
const IDLE_WINDOW_MS = 1000;
const SETTLE_TIMEOUT_MS = 300_000;

/** A load that is bound to a cluster. */
export interface Workload {
  readonly cluster: Cluster;
  readonly run: (total: number) => Promise<LoadReport>;
  /** Runs before each run, and is not measured. */
  readonly prepare?: () => Promise<void>;
  readonly isReadOnly?: boolean | undefined;
  /** How long after a run a timer can still start background work for it. */
  readonly lingerMs?: number;
}

export function loadWorkload({ cluster, tlsFlags, selectEndpoints }: Target, load: Load): Workload {
  let { endpoints } = cluster;
  return {
    cluster,
    isReadOnly: load.isReadOnly,
    prepare: async () => {
      endpoints = (await selectEndpoints?.()) ?? endpoints;
    },
    run: (total) => runLoad(load, endpoints, total, tlsFlags),
  };
}

/** Waits until the cluster has finished its background work, such as compaction and space reclamation. */
export async function settle(cluster: Cluster, idleWindows = 1): Promise<void> {
  const pids = cluster.members.filter(({ running }) => running).map(({ pid }) => pid);
  const isIdle = async (): Promise<boolean> => {
    for (let window = 0; window < idleWindows; window++) {
      const before = cpuSeconds(pids);
      await pause(IDLE_WINDOW_MS);
      if (cpuSeconds(pids) - before >= (IDLE_CPU * pids.length * IDLE_WINDOW_MS) / 1000)
        return false;
    }
    return true;
  };
  const options = { timeoutMs: SETTLE_TIMEOUT_MS, intervalMs: 0 };
  await waitFor(isIdle, `${cluster.kind} to become idle`, options);
}

export function listHistoryFiles({ dataDir }: Member): string[] {
  const history = join(dataDir, "member/history");
  return existsSync(history) ? readdirSync(history) : [];
}

/** A timer starts the copy of the history's linked segments, so a member can look idle before it. */
export async function waitForHistoryCopy(member: Member): Promise<void> {
  const isCopied = (): boolean => !listHistoryFiles(member).some((name) => name.endsWith(".tmp"));
  const options = { timeoutMs: SETTLE_TIMEOUT_MS, intervalMs: 100 };
  await waitFor(isCopied, "the history to copy its linked segments", options);
}

/** Empties the servers' own caches. The operating system's page cache stays warm for both. */
export async function restart(cluster: Cluster): Promise<void> {
  for (const member of cluster.members) await member.stop();
  await cluster.startAll();
  await settle(cluster);
}

/** Waits for the background work of the workload's last run. */
export async function finish({
  cluster,
  isReadOnly = false,
  lingerMs = 0,
}: Workload): Promise<void> {
  if (isReadOnly) return;
  await pause(lingerMs);
  for (const member of cluster.members) await waitForHistoryCopy(member);
  await settle(cluster);
}

/**
 * Runs the workload once. Throughput and latency cover the run itself. Server CPU time, memory and disk writes also
 * cover the background work after it, which would otherwise be missed and would slow down the other server's run.
 */
export async function measure(workload: Workload, total: number): Promise<Sample> {
  const { cluster } = workload;
  const pids = cluster.members.map((member) => member.pid);
  await workload.prepare?.();
  const diskBefore = await flushedDiskBytes(cluster.dir);
  resetPeak(pids);
  const before = cpuSeconds(pids);
  const mainThreadsBefore = pids.map(mainThreadSeconds);
  const loadBefore = exitedChildrenCpuSeconds();
  const { operations, seconds, p50Ms, p99Ms, bytesPut } = await workload.run(total);
  const loadCpuMicros = ((exitedChildrenCpuSeconds() - loadBefore) * 1e6) / total;
  await finish(workload);
  const mainThreads = pids.map((pid, i) => mainThreadSeconds(pid) - mainThreadsBefore[i]!);
  const sample = {
    value: operations / seconds,
    cpuMicros: ((cpuSeconds(pids) - before) * 1e6) / total,
    mainThreadMicros: (Math.max(...mainThreads) * 1e6) / total,
    loadCpuMicros,
    peakMiB: peakMiB(pids),
    p50Ms,
    p99Ms,
  };
  const diskAfter = await flushedDiskBytes(cluster.dir);
  if (bytesPut === undefined || diskBefore === undefined || diskAfter === undefined) return sample;
  return { ...sample, writeAmplification: (diskAfter - diskBefore) / pids.length / bytesPut };
}

/** Measures one run of a load generator against a cluster without TLS. */
export function measureLoad(cluster: Cluster, load: Load, total: number): Promise<Sample> {
  return measure(loadWorkload({ cluster }, load), total);
}
