/** Usage: `pnpm test soak [--quotas 50 | --minutes N] [--quota-mib 256] [--seed 1]` */
import assert from "node:assert/strict";
import { parseArgs } from "node:util";
import { findKubeApiserver } from "./kube-apiserver.ts";
import { assertNoLeak } from "./resources.ts";
import { soak } from "./soak.ts";

/**
 * The members have no memory limit here. The peak comes when a leader catches up a member that was down. It then holds up to
 * 64 MiB of log, the appends that wait for the socket, and about 100 MiB of dead buffers. The heap and the storage engine take about
 * 60 MiB each, and a snapshot's thread 45. The rest is free pages that `trimMalloc` has not returned yet.
 */
const MEMORY_BYTES_MAX = 500 * 1024 * 1024;

const { values } = parseArgs({
  options: {
    quotas: { type: "string", default: "50" },
    minutes: { type: "string" },
    "quota-mib": { type: "string", default: "256" },
    seed: { type: "string", default: "1" },
  },
});
const kubeApiserver = await findKubeApiserver();
if (kubeApiserver === undefined) {
  console.error(
    "kube-apiserver not found: install micromamba, or set KUBE_APISERVER to the binary's path",
  );
  process.exit(1);
}
const samples = await soak({
  quotaBytes: Number(values["quota-mib"]) * 1024 * 1024,
  quotas: values.minutes === undefined ? Number(values.quotas) : Infinity,
  minutes: Number(values.minutes ?? Infinity),
  faultInterval: 1,
  hasRestarts: true,
  seed: Number(values.seed),
  kubeApiserver,
  log: (line) => console.log(`${Math.round(performance.now() / 1000)} s: ${line}`),
});
const peakBytes = Math.max(...samples.map(({ memoryBytes }) => memoryBytes));
console.log(`peak memory: ${Math.round(peakBytes / 1024 / 1024)} MiB`);
assertNoLeak(samples, console.log);
assert.ok(peakBytes < MEMORY_BYTES_MAX, "the member used too much memory");
console.log("1 passed, 0 failed");
