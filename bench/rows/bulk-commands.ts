/**
 * Runs kvorumctl's bulk commands on 20,000 and 200,000 keys of 1 KiB. The goal for the larger run is at most twelve
 * times the CPU time of the smaller one, and at most 250 MB of memory. etcdctl has no such commands, so the etcd column
 * shows kvorumctl run against etcd, for the commands that etcd supports.
 */
import { rmSync } from "node:fs";
import { open } from "node:fs/promises";
import { join } from "node:path";
import { createClient } from "@kvorum/client";
import { Cluster } from "../../test/harness/cluster.ts";
import type { ServerKind } from "../../test/harness/server-kind.ts";
import { measureCtl } from "../measure-ctl.ts";
import { cpuSeconds, exitedChildrenCpuSeconds } from "../process-usage.ts";
import {
  type Metric,
  SERVER_KINDS,
  emptySamples,
  type Benchmark,
  type Sample,
} from "../benchmark.ts";

const [FEW, MANY] = [20_000, 200_000];
const VALUE_BYTES = 1024;
const CPU_FACTOR_MAX = 12;
const MEMORY_MIB_MAX = 250e6 / 2 ** 20;
const TIMEOUT_MS = 900_000;
/** Coprime to both key counts, so that keys are written in scattered order. */
const STRIDE = 7919;

async function writeInput(path: string, keys: number): Promise<void> {
  const file = await open(path, "w");
  for (let start = 0; start < keys; start += 1000) {
    const lines = Array.from({ length: 1000 }, (_, i) => {
      const number = ((start + i) * STRIDE) % keys;
      const value = `replicas: ${number}\nname: shop\nnote: `.padEnd(VALUE_BYTES, "abc ");
      return `${JSON.stringify({ key: `/app/${number % 100}/key-${number}`, value })}\n`;
    });
    await file.writeFile(lines.join(""));
  }
  await file.close();
}

/** A sample's value is the combined CPU time of kvorumctl and the member. */
async function measure(kind: ServerKind, keys: number): Promise<Map<string, Sample>> {
  const flags = { "quota-backend-bytes": String(8 * 1024 ** 3) };
  const cluster = await Cluster.start({ size: 1, kind, flags });
  const client = createClient({ endpoints: [cluster.endpoints] });
  const [input = "", yaml = ""] = ["in.jsonl", "out.yaml"].map((name) => join(cluster.dir, name));
  const samples = new Map<string, Sample>();
  const memberCpu = (): number => cpuSeconds([cluster.member(0).pid]);
  const cpu = (): number => memberCpu() + exitedChildrenCpuSeconds();
  const ctl = async (title: string, ...args: string[]): Promise<void> => {
    const [before, memberBefore] = [cpu(), memberCpu()];
    const global = [`--endpoints=${cluster.endpoints}`, "--command-timeout=120s"];
    const { peakMiB } = await measureCtl(cluster.dir, [...global, ...args]);
    samples.set(title, { value: cpu() - before, peakMiB });
    if (args[0] !== "history") return;
    samples.set(`${title}, server only`, { value: memberCpu() - memberBefore });
  };
  const revision = async (): Promise<number> =>
    (await client.kv.range({ key: "x" })).header?.revision ?? 0;
  try {
    await writeInput(input, keys);
    await ctl("import", "import", input);
    const revisionAfterImport = String(await revision());
    await ctl("export as YAML", "export", "/app/", "--format=yaml", "--output", yaml);
    await ctl("mv --prefix", "mv", "--prefix", "/app/", "/moved/");
    await ctl("undo --prefix", "undo", "--prefix", "/app/", "--to", revisionAfterImport);
    await ctl("del --prefix", "del", "--prefix", "/app/");
    await ctl("apply of the exported YAML", "apply", yaml, "--prune");
    if (kind === "etcd") return samples;
    await ctl("history --prefix", "history", "--prefix", "/app/");
    await client.kv.compact(
      { revision: await revision(), physical: true },
      { timeoutMs: TIMEOUT_MS },
    );
    await ctl("history --prefix after a compaction", "history", "--prefix", "/app/");
    return samples;
  } finally {
    client.close();
    await cluster.dispose();
    rmSync(cluster.dir, { recursive: true, force: true });
  }
}

export const bulkCommandsBenchmark: Benchmark = {
  name: "bulk-commands",
  isSlow: true,
  async run(): Promise<Metric[]> {
    const metrics = new Map<string, Metric>();
    for (const kind of SERVER_KINDS) {
      const [few, many] = [await measure(kind, FEW), await measure(kind, MANY)];
      for (const [title, sample] of many) {
        const metric: Metric = metrics.get(title) ?? {
          title: `kvorumctl ${title}, 200,000 keys of 1 KiB: CPU time`,
          unit: "s",
          goals: [{ of: "value", atMost: CPU_FACTOR_MAX, comparedWith: "base" }],
          samples: emptySamples(),
          base: emptySamples(),
          baseName: "20,000 keys",
        };
        metric.samples[kind].push({ value: sample.value });
        metric.base?.[kind].push(few.get(title)!);
        metrics.set(title, metric);
        if (sample.peakMiB === undefined) continue;
        const memory: Metric = metrics.get(`${title} memory`) ?? {
          title: "… peak memory of kvorumctl",
          unit: "MiB",
          goals: [{ of: "value", atMost: Math.floor(MEMORY_MIB_MAX), comparedWith: "unit" }],
          samples: emptySamples(),
        };
        memory.samples[kind].push({ value: sample.peakMiB });
        metrics.set(`${title} memory`, memory);
      }
    }
    return [...metrics.values()];
  },
};
