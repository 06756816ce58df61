/** Checks the preStop hook in pods that have no credentials: when it waits, and each way in which the wait ends. */
import assert from "node:assert/strict";
import { waitFor } from "../../harness/wait-for.ts";
import type { EmulatedCluster } from "../kubelet/emulated-cluster.ts";
import type { PodRunner } from "../kubelet/pod-runner.ts";
import { LONG_WAIT, Release } from "./release.ts";
import { breakPod } from "./rollouts.ts";

async function run(pod: PodRunner, script: string, expectedCode = 0): Promise<void> {
  const { code, stdout, stderr } = await pod.exec(["sh", "-c", script], LONG_WAIT);
  assert.equal(code, expectedCode, stdout + stderr);
}

export async function checkStopGuard(cluster: EmulatedCluster): Promise<void> {
  const release = new Release(cluster, "kvorum", "guard");
  await release.createNamespace();
  await release.install({ "tls.enabled": false, initialAuth: false });
  const [first, second] = release.pods as [PodRunner, PodRunner];
  const ask = 'kvorumctl member ok-to-stop "$POD_NAME" --quorum-only --wait --timeout=20';
  await run(second, `kvorumctl user add root:secret && kvorumctl auth enable && ${ask}`);

  await breakPod(release, first);
  await release.kubectl("delete", "pod", "kvorum-1", "--wait=false");
  await run(second, ask, 7);
  await release.kubectl("delete", "pod", "kvorum-1", "--wait=false", "--now");
  await run(second, "kvorumctl --user=root:secret put held yes");
  await second.exec(["sh", "-c", "kill 1"]);
  const isReplaced = (): boolean =>
    !release.pods.includes(second) && release.pods.filter(({ isReady }) => isReady).length === 2;
  await waitFor(isReplaced, "the signaled pod's replacement", LONG_WAIT);

  await release.kubectl("delete", "namespace", release.namespace, "--wait=false");
  await waitFor(() => release.pods.length === 0, "the namespace's pods to go", LONG_WAIT);
}
