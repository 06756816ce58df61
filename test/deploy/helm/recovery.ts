/** Follows the procedures of docs/helm.md for the failures that need an operator. */
import assert from "node:assert/strict";
import { waitFor } from "../../harness/wait-for.ts";
import type { EmulatedCluster } from "../kubelet/emulated-cluster.ts";
import type { Writer } from "../../harness/writer.ts";
import { chartDir, toFlags } from "./helm.ts";
import { LONG_WAIT, Release } from "./release.ts";
import { runSteps, startWriter } from "./steps.ts";

const SELECTOR = "--selector=app.kubernetes.io/instance=kvorum";

/** A rollout stops at its first pod, which cannot become ready without the others. */
async function repairInstallation(release: Release): Promise<void> {
  const values = { extraArgs: ["--no-such-flag"], "readReplicas.replicas": 1 };
  await release.helm("install", chartDir, ...toFlags(values));
  const failed = (): number => release.pods.filter(({ exitCodes }) => exitCodes.length > 0).length;
  await waitFor(() => failed() === 4, "the members to fail", LONG_WAIT);
  await release.helm("upgrade", chartDir, "--reuse-values", ...toFlags({ extraArgs: [] }));
  await release.kubectl("delete", "pods", SELECTOR);
  await release.settle();
}

async function rescue(release: Release, writer: Writer): Promise<void> {
  // Writes that only the lost members hold are lost with them.
  await writer.stop();
  await release.ctl("get", "barrier");
  await release.deletePods(release.pods.slice(1, 3), { withVolumes: true });
  const isWaiting = (): boolean =>
    release.pods.filter((pod) => /waiting for a leader/.test(pod.log())).length === 2;
  await waitFor(isWaiting, "the empty members to wait", LONG_WAIT);

  const copy = ["--copy-to=rescue", "--container=kvorum", "--profile=restricted"];
  await release.kubectl("debug", "kvorum-0", ...copy, "--", "sleep", "infinity");
  await release.kubectl("delete", "statefulsets", SELECTOR, "--cascade=foreground");
  const pod = await waitFor(
    () =>
      release.cluster.kubelet.pods.find(
        (each) => each.pod.metadata.name === "rescue" && each.isReady,
      ),
    "the copy of the pod",
    LONG_WAIT,
  );
  const command = ["kvorumctl", "cluster", "rescue", "/var/lib/kvorum/data", "--yes"];
  const { code, stdout, stderr } = await pod.exec(command, { timeoutMs: 120_000 });
  assert.equal(code, 0, stdout + stderr);
  await release.kubectl("delete", "pod", "rescue", "--now");
  const others = "--field-selector=metadata.name!=data-kvorum-0";
  await release.kubectl("delete", "pvc", SELECTOR, others);
  await release.upgrade({});
  writer.start();
  await waitFor(() => release.ctl("status"), "a healthy cluster", LONG_WAIT);
}

export async function checkRecovery(cluster: EmulatedCluster): Promise<void> {
  const release = new Release(cluster, "kvorum", "recovery");
  await release.createNamespace();
  await repairInstallation(release);
  await runSteps(release, startWriter(await release.connect("kvorum-admin", "kvorum")), {
    "repair an installation that never started": () => release.settle(),
    "lose two of three volumes, and rescue the third": rescue,
  });
}
