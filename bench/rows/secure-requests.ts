/** Request throughput of three members with mTLS and auth, measured with etcd's `benchmark` tool. */
import { randomBytes } from "node:crypto";
import { Ctl } from "../../test/harness/ctl.ts";
import { launcher } from "../../test/harness/server-kind.ts";
import type { Benchmark, Goal } from "../benchmark.ts";
import { createLoadBenchmark, type LoadBenchmarkOptions } from "../load-benchmark.ts";
import { benchmarkToolLoad, type Load } from "../load.ts";
import { settle } from "../measure.ts";
import { KEY_BYTES } from "../setup.ts";
import { pinTo, runLoadOn, startSecure, type Target } from "../target.ts";

const KEY_SPACE = 100_000;
const WARM_UP_REQUESTS = 30_000;
const READ_KEY = "read";
const READ_VALUE_BYTES = 1024;

function put(valueBytes: number, conns: number, clients: number): Load {
  const flags = [
    `--key-size=${KEY_BYTES}`,
    `--val-size=${valueBytes}`,
    `--key-space-size=${KEY_SPACE}`,
  ];
  return {
    ...benchmarkToolLoad(conns, clients, "put", ...flags),
    bytesPerPut: KEY_BYTES + valueBytes,
  };
}

async function putReadKey({ cluster, tlsFlags = [] }: Target): Promise<void> {
  const ctl = new Ctl("kvorumctl", [...launcher("kvorumctl"), ...tlsFlags], cluster.endpoints);
  await ctl.out("put", READ_KEY, randomBytes(READ_VALUE_BYTES / 2).toString("hex"));
  await settle(cluster);
}

function goals(throughput: number, cpu: number): Goal[] {
  return [
    { of: "value", atLeast: throughput },
    { of: "cpuMicros", atMost: cpu },
  ];
}

/**
 * Sends the small puts after which V8 has optimized the request path. A slow load would take minutes to get there, and
 * its runs would meanwhile measure the compiler.
 */
async function warmUpRequestPath(target: Target): Promise<void> {
  await runLoadOn(target, put(256, 30, 300), WARM_UP_REQUESTS);
  await settle(target.cluster);
}

/** A single client's latency depends on whether its member has to forward each put to the leader. */
function singleClient(role: "leader" | "follower"): LoadBenchmarkOptions {
  return {
    name: `secure-put-${role}`,
    title: `put 2 KiB, 3 members, mTLS, 1 client on ${role === "leader" ? "the" : "a"} ${role}`,
    start: async (kind, flags) => pinTo(role, await startSecure(kind, flags)),
    load: put(2048, 1, 1),
    goals: goals(1.25, 0.75),
    prepare: warmUpRequestPath,
    warmUp: 3000,
    fullConfig: { runs: 5, seconds: 3 },
    isSlow: true,
  };
}

const OPTIONS: readonly LoadBenchmarkOptions[] = [
  {
    name: "secure-put-256",
    title: "put 256 B, 3 members, mTLS, 300 clients",
    load: put(256, 30, 300),
    goals: goals(2.2, 0.45),
    reportsCeiling: true,
  },
  {
    name: "secure-put-4k",
    title: "put 4 KiB, 3 members, mTLS, 300 clients",
    load: put(4096, 30, 300),
    goals: goals(2.6, 0.37),
    prepare: warmUpRequestPath,
    warmUp: 15_000,
    isSlow: true,
  },
  {
    name: "secure-put-100k",
    title: "put 100 KB, 3 members, mTLS, 12 clients",
    load: put(100_000, 12, 12),
    goals: goals(1.5, 0.7),
    prepare: warmUpRequestPath,
    warmUp: 1500,
    fullConfig: { runs: 5, seconds: 3 },
    isSlow: true,
  },
  singleClient("leader"),
  singleClient("follower"),
  {
    name: "secure-get",
    title: "linearizable get 1 KiB, 3 members, mTLS, 300 clients",
    load: { ...benchmarkToolLoad(30, 300, "range", READ_KEY, "--consistency=l"), isReadOnly: true },
    goals: goals(3, 0.3),
    reportsCeiling: true,
    prepare: putReadKey,
  },
];

export const secureRequestBenchmarks: readonly Benchmark[] = OPTIONS.map((options) =>
  createLoadBenchmark({
    start: startSecure,
    comparesEngines: true,
    warmUp: 2 * WARM_UP_REQUESTS,
    fullConfig: { runs: 5, seconds: 4 },
    ...options,
  }),
);
