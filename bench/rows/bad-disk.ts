/** etcd's Go client puts, gets and watches on all three endpoints, while one follower's disk is full or frozen. */
import { createClient } from "@kvorum/client";
import { Cluster } from "../../test/harness/cluster.ts";
import { runCommand } from "../../test/harness/run-command.ts";
import type { ServerKind } from "../../test/harness/server-kind.ts";
import { type Availability, startGoClient } from "../../test/safeguards/states/availability.ts";
import { type Fault, FAULTS, holdFault } from "../../test/safeguards/states/faults.ts";
import {
  type Benchmark,
  emptySamples,
  type Metric,
  type RunConfig,
  SERVER_KINDS,
} from "../benchmark.ts";
import { disposeTarget } from "../target.ts";

const REPORT_TIMEOUT_MS = 60_000;
const DISKS: Readonly<Record<string, Fault>> = {
  full: FAULTS["full-disk"],
  frozen: FAULTS["frozen-disk"],
};

async function observe(kind: ServerKind, fault: Fault): Promise<Availability> {
  const cluster = await Cluster.create({ size: 3, kind });
  for (const member of cluster.members) fault.configure?.(member);
  await cluster.startAll();
  const client = createClient({ endpoints: cluster.members.map(({ clientUrl }) => clientUrl) });
  const program = await startGoClient([`--endpoints=${cluster.endpoints}`]);
  try {
    await program.report(REPORT_TIMEOUT_MS);
    const leader = await cluster.leader();
    const [faulty, healthy] = cluster.members.filter((member) => member !== leader);
    await holdFault(fault, client, faulty!, [leader, healthy!]);
    return (await program.report(REPORT_TIMEOUT_MS))[0]!;
  } finally {
    program.kill();
    client.close();
    await disposeTarget({ cluster });
  }
}

async function measure({ runs }: RunConfig): Promise<Metric[]> {
  const metrics: Metric[] = [];
  for (const [state, fault] of Object.entries(DISKS)) {
    const samples = emptySamples();
    for (let round = 0; round < runs; round++) {
      for (const kind of SERVER_KINDS) {
        const { silenceMs, errors } = await observe(kind, fault);
        samples[kind].push({ value: silenceMs, errors: errors.length });
      }
    }
    metrics.push({
      title: `longest silence of a watch, one of 3 disks ${state}`,
      unit: "ms",
      goals: [
        { of: "value", atMost: 10_000, comparedWith: "unit" },
        // etcd exits on a full disk and fails no call, which leaves no ratio.
        state === "full"
          ? { of: "errors", atMost: 0, comparedWith: "unit" }
          : { of: "errors", atMost: 1 },
      ],
      samples,
    });
  }
  return metrics;
}

async function skipReason(): Promise<string | undefined> {
  const strace = await runCommand("strace", ["--version"]).catch(() => undefined);
  return process.geteuid?.() === 0 && strace?.code === 0 ? undefined : "it needs root and strace";
}

export const badDiskBenchmark: Benchmark = {
  name: "bad-disk",
  isSlow: true,
  quickRuns: 1,
  skipReason,
  run: measure,
};
