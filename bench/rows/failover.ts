/** The longest time for which no write succeeds through the followers, when the leader is killed or stopped. */
import { once } from "node:events";
import { createInterface } from "node:readline";
import { setTimeout as pause } from "node:timers/promises";
import { goTools } from "../../test/harness/go-tools.ts";
import type { Member } from "../../test/harness/member.ts";
import { startCommand } from "../../test/harness/run-command.ts";
import { type Benchmark, emptySamples, type Metric, type RunConfig } from "../benchmark.ts";
import { asRealtime } from "../scheduling.ts";
import { findMember, type SecureTarget, startSecure, withTargets } from "../target.ts";

const RATE = 200;
/** Longer than the longest election timeout, of two seconds. */
const OBSERVE_MS = 3000;
/** etcd transfers leadership only to a member that it has been connected to, and redials with a backoff. */
const REJOIN_MS = 2000;

async function measureStall(target: SecureTarget, end: (leader: Member) => Promise<unknown>) {
  const { cluster, tlsFlags = [] } = target;
  const tools = await goTools("load");
  if (tools.skip !== false) throw new Error(tools.skip);
  const leader = await findMember("leader", target);
  const followers = cluster.members.filter((member) => member !== leader);
  const endpoints = followers.map(({ endpoint }) => endpoint).join();
  const flags = [`--endpoints=${endpoints}`, `--rate=${RATE}`, ...tlsFlags];
  const [program = "", ...args] = asRealtime([tools.path.load, "stall", ...flags]);
  const child = startCommand(program, args);
  const closed = once(child, "close");
  const lines = createInterface({ input: child.stdout! })[Symbol.asyncIterator]();
  await lines.next();
  await pause(1000);
  await Promise.all([end(leader), pause(OBSERVE_MS)]);
  child.stdin!.end();
  const seconds = /Longest stall: (\S+)/.exec(String((await lines.next()).value))?.[1];
  await closed;
  if (seconds === undefined) throw new Error("load stall printed no report");
  await cluster.startAll();
  await pause(REJOIN_MS);
  return { value: Number(seconds) * 1000 };
}

async function measure(targets: readonly SecureTarget[], { runs }: RunConfig): Promise<Metric[]> {
  const metrics: Metric[] = [];
  for (const [event, end, atMost] of [
    ["is killed", (leader: Member) => leader.kill(), 0.25],
    ["stops gracefully", (leader: Member) => leader.stop(), 1],
  ] as const) {
    const samples = emptySamples();
    for (let round = 0; round < runs; round++) {
      for (const target of targets) {
        samples[target.cluster.kind].push(await measureStall(target, end));
      }
    }
    const title = `write stall when the leader ${event}, 3 members, mTLS`;
    metrics.push({ title, unit: "ms", goals: [{ of: "value", atMost }], samples });
  }
  return metrics;
}

export const failoverBenchmark: Benchmark = {
  name: "failover",
  isSlow: true,
  run: (config) => withTargets(startSecure, (targets) => measure(targets, config)),
};
