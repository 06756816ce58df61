/**
 * Estimates the disk space used by one day of history at 100 writes per second, with a compaction every five
 * minutes as in Kubernetes. Writes two of the day's 288 periods at full speed and extrapolates.
 */
import { randomBytes } from "node:crypto";
import { readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { type Client, createClient } from "@kvorum/client";
import { Cluster } from "../../test/harness/cluster.ts";
import { type Metric, emptySamples, type Benchmark } from "../benchmark.ts";

const WRITES_PER_SECOND = 100;
const PERIOD_SECONDS = 5 * 60;
const PERIODS = 2;
const DAY_SECONDS = 24 * 60 * 60;
const KEYS = 50;
const CLIENTS = 50;
const GB = 1e9;

type ValueGenerator = (write: number) => Buffer;

/** A Kubernetes node lease, renewed every ten seconds: 460 bytes in which only the timestamp changes. */
const lease: ValueGenerator = (write) => {
  const renewTime = new Date(1_800_000_000_000 + write * 10).toISOString();
  const spec = { holderIdentity: `node-${write % KEYS}`, leaseDurationSeconds: 40, renewTime };
  const text = JSON.stringify({ kind: "Lease", apiVersion: "coordination.k8s.io/v1", spec });
  return Buffer.from(text.padEnd(460, "uid 0f3c7a52 "));
};

const halfRandom: ValueGenerator = () => Buffer.concat([randomBytes(512), Buffer.alloc(512, "x")]);

async function writePeriod(client: Client, generateValue: ValueGenerator): Promise<void> {
  let remaining = WRITES_PER_SECOND * PERIOD_SECONDS;
  const write = async (): Promise<void> => {
    while (remaining > 0) {
      const number = remaining--;
      await client.kv.put({
        key: Buffer.from(`/day/${number % KEYS}`),
        value: generateValue(number),
      });
    }
  };
  await Promise.all(Array.from({ length: CLIENTS }, write));
  const { header } = await client.kv.range({ key: Buffer.from("/day/0") });
  await client.kv.compact({ revision: header?.revision ?? 0, physical: true });
}

async function gigabytesPerDay(generateValue: ValueGenerator): Promise<number> {
  const cluster = await Cluster.start({ size: 1, kind: "kvorum" });
  const client = createClient({ endpoints: [cluster.endpoints] });
  try {
    for (let period = 0; period < PERIODS; period++) await writePeriod(client, generateValue);
    const dir = join(cluster.member(0).dataDir, "member/history");
    const bytes = readdirSync(dir).reduce((sum, name) => sum + statSync(join(dir, name)).size, 0);
    return (bytes / (PERIODS * PERIOD_SECONDS)) * (DAY_SECONDS / GB);
  } finally {
    client.close();
    await cluster.dispose();
  }
}

export const historyDayBenchmark: Benchmark = {
  name: "history-day",
  async run(): Promise<Metric[]> {
    const values = {
      "Kubernetes leases, 460 B": lease,
      "1 KiB values, half random": halfRandom,
    };
    const metrics: Metric[] = [];
    for (const [name, generateValue] of Object.entries(values)) {
      const samples = emptySamples();
      samples.kvorum.push({ value: await gigabytesPerDay(generateValue) });
      const title = `history size per day at ${WRITES_PER_SECOND} writes/s: ${name}`;
      metrics.push({ title, unit: "GB", goals: [], samples });
    }
    return metrics;
  },
};
