/**
 * Inserts millions of keys in random order, then measures the restart after `kill -9`. `KVORUM_BENCH_KEYS`
 * sets the number of keys.
 */
import { rmSync } from "node:fs";
import { Cluster } from "../../test/harness/cluster.ts";
import { goTools } from "../../test/harness/go-tools.ts";
import { bareEnvironment, runCommand } from "../../test/harness/run-command.ts";
import type { ServerKind } from "../../test/harness/server-kind.ts";
import { runLoad } from "../load.ts";
import { cpuSeconds, peakMiB } from "../process-usage.ts";
import { type Figure, type Goal, KINDS, noSamples, type Row } from "../row.ts";

const KEYS = Number(process.env["KVORUM_BENCH_KEYS"] ?? 10_000_000);
const TXN_KEYS = 100;
const CLIENTS = 20;
const START_TIMEOUT_MS = 300_000;

interface ManyKeys {
  readonly fill: Figure;
  readonly fillCpu: Figure;
  readonly memory: Figure;
  readonly start: Figure;
  readonly startCpu: Figure;
}

function figures(): ManyKeys {
  const keys = `${KEYS / 1_000_000} M new keys of 64 B in random order`;
  const figure = (title: string, unit: string, atMost: number): Figure => {
    const goals: Goal[] = [{ of: "value", atMost }];
    return { title, unit, goals, samples: noSamples() };
  };
  return {
    fill: figure(`${keys}, ${TXN_KEYS} a transaction`, "s", 1),
    fillCpu: figure("… server CPU time", "s", 1),
    memory: figure("… peak memory", "MiB", 1),
    start: figure("… time to first read after kill -9", "s", 0.1),
    startCpu: figure("… CPU time of that restart", "s", 0.1),
  };
}

async function measure(kind: ServerKind, into: ManyKeys): Promise<void> {
  const tools = await goTools("load");
  if (tools.skip !== false) throw new Error(tools.skip);
  const flags = { "quota-backend-bytes": String(8 * 1024 ** 3) };
  const cluster = await Cluster.start({ size: 1, kind, flags });
  try {
    const member = cluster.member(0);
    const scatter = {
      tool: "load" as const,
      conns: 1,
      clients: CLIENTS,
      args: (total: number) => ["scatter", `--keys=${total}`],
    };
    const before = cpuSeconds([member.pid]);
    const { seconds } = await runLoad(scatter, cluster.endpoints, KEYS);
    into.fill.samples[kind].push({ value: seconds });
    into.fillCpu.samples[kind].push({ value: cpuSeconds([member.pid]) - before });
    into.memory.samples[kind].push({ value: peakMiB([member.pid]) });
    await member.kill();
    const begin = performance.now();
    member.spawn();
    const firstRead = ["first-read", `--endpoints=${member.endpoint}`];
    const options = { env: bareEnvironment(), timeoutMs: START_TIMEOUT_MS };
    const { code, stderr } = await runCommand(tools.path.load, firstRead, options);
    if (code !== 0) throw new Error(stderr);
    into.start.samples[kind].push({ value: (performance.now() - begin) / 1000 });
    into.startCpu.samples[kind].push({ value: cpuSeconds([member.pid]) });
  } finally {
    await cluster.dispose();
    rmSync(cluster.folder, { recursive: true, force: true });
  }
}

export const manyKeysRow: Row = {
  name: "many-keys",
  heavy: true,
  async run(): Promise<Figure[]> {
    const into = figures();
    for (const kind of KINDS) await measure(kind, into);
    return Object.values(into);
  },
};
