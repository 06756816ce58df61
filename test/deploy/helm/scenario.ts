/** The process that `checkChart` starts in private namespaces. Its argument is a `Scenario` as JSON. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { makeTempDir } from "../../harness/cleanup.ts";
import { S3Server } from "../../harness/s3-server.ts";
import { type EmulatedCluster, startCluster } from "../kubelet/emulated-cluster.ts";
import type { Scenario } from "./check-chart.ts";
import { checkLifecycle } from "./lifecycle.ts";
import { checkRecovery } from "./recovery.ts";
import { checkRollouts } from "./rollouts.ts";
import { checkStopGuard } from "./stop-guard.ts";
import { checkDefaults, checkOwnCertificates, checkPlaintext } from "./variants.ts";

const { name, ...options } = JSON.parse(process.argv[2]!) as Scenario;
let cluster: EmulatedCluster | undefined;

async function runLifecycle(): Promise<void> {
  const s3 = await S3Server.start("rclone");
  if (s3.skip !== false) throw new Error(s3.skip);
  cluster = await startCluster({
    ...options,
    family: 4,
    domain: "cluster.local",
    zones: ["a", "b", "c"],
    forwardedPort: Number(new URL(s3.server.endpoint).port),
  });
  await checkLifecycle(cluster, s3.server);
}

async function runVariants(): Promise<void> {
  const zones = [undefined, undefined, undefined];
  cluster = await startCluster({ ...options, family: 6, domain: "k8s.example", zones });
  await checkDefaults(cluster);
  await checkOwnCertificates(cluster);
  await checkPlaintext(cluster);
}

async function runRecovery(): Promise<void> {
  const zones = ["a", "b", "c"];
  cluster = await startCluster({ ...options, family: 4, domain: "cluster.local", zones });
  await checkRollouts(cluster);
  await checkRecovery(cluster);
}

async function runGuard(): Promise<void> {
  cluster = await startCluster({ ...options, family: 4, domain: "cluster.local", zones: ["a"] });
  await checkStopGuard(cluster);
}

function reportPods({ kubelet }: EmulatedCluster): void {
  const directory = makeTempDir("pod-logs");
  for (const [index, runner] of kubelet.history.entries()) {
    const { namespace, name: pod } = runner.pod.metadata;
    writeFileSync(join(directory, `${index}-${namespace}-${pod}.log`), runner.log());
    if (!kubelet.pods.includes(runner)) continue;
    const state = `${runner.phase}, ready: ${runner.isReady}, exits: [${runner.exitCodes.join()}]`;
    console.log(`--- ${namespace}/${pod}: ${state}\n${runner.log().slice(-2000)}`);
  }
  console.log(`With KVORUM_TEST_KEEP=1, the logs of all pods stay in ${directory}`);
}

try {
  await { guard: runGuard, lifecycle: runLifecycle, recovery: runRecovery, variants: runVariants }[
    name
  ]();
  process.exit(0);
} catch (error) {
  if (cluster !== undefined) reportPods(cluster);
  console.log(error);
  process.exit(1);
}
