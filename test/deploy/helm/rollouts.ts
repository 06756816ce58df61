/** Upgrades a release of the last chart, and rolls it out and back while a member is down. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { makeTempDir } from "../../harness/cleanup.ts";
import { waitFor } from "../../harness/wait-for.ts";
import type { Writer } from "../../harness/writer.ts";
import { LAST_RELEASE } from "../../upgrade/releases.ts";
import type { EmulatedCluster } from "../kubelet/emulated-cluster.ts";
import type { PodRunner } from "../kubelet/pod-runner.ts";
import type { Pod } from "../kubelet/pod-spec.ts";
import { chartDir } from "./helm.ts";
import { LONG_WAIT, Release } from "./release.ts";
import { runSteps, startWriter, type Steps } from "./steps.ts";

function extractOldChart(): string {
  const directory = makeTempDir("chart");
  const input = execFileSync("git", ["archive", LAST_RELEASE.commit, "."], { cwd: chartDir });
  execFileSync("tar", ["-x", "-C", directory], { input });
  return directory;
}

export async function breakPod(release: Release, pod: PodRunner): Promise<void> {
  pod.isBroken = true;
  await pod.crash();
  await release.kubectl("wait", `pod/${pod.pod.metadata.name}`, "--for=condition=Ready=false");
}

/** The puts take longer than the hook's patience with a member that serves no reads. */
async function assertHeld(release: Release, writer: Writer, held: PodRunner): Promise<void> {
  const path = release.path(`pods/${held.pod.metadata.name}`);
  const isDeleted = async (): Promise<boolean> =>
    (await release.cluster.api.get<Pod>(path))?.metadata.deletionTimestamp !== undefined;
  await waitFor(isDeleted, "the controller to delete the pod", LONG_WAIT);
  for (let round = 0; round < 6; round++) await writer.waitForPuts(50);
  assert.deepEqual(held.exitCodes, [], "a member that the quorum needs has stopped");
}

const STEPS: Steps = {
  "upgrade from the last chart to repair a member": async (release) => {
    const [broken, ...others] = release.pods;
    await breakPod(release, broken!);
    release.chart = chartDir;
    const refused = await release.tryUpgrade({});
    assert.match(refused.stderr, /would end the quorum while kvorum-0 is not ready/);
    const flags = ["--reuse-values", "--set=updateStrategy=OnDelete"];
    await release.helm("upgrade", chartDir, ...flags);
    await release.deletePods([broken!]);
    await waitFor(
      () => release.pods.filter(({ isReady }) => isReady).length === 3,
      "the repair",
      LONG_WAIT,
    );
    await release.kubectl("wait", "pod/kvorum-0", "--for=condition=Ready");
    assert.deepEqual(release.pods.slice(1), others);
    await release.upgrade({ updateStrategy: "RollingUpdate" });
  },
  "a member fails during a rollout": async (release, writer) => {
    const [first, second, last] = release.pods;
    assert.equal((await release.tryUpgrade({ "image.tag": "next" })).code, 0);
    const replaced = (): PodRunner | undefined => release.pods.slice(2).find((pod) => pod !== last);
    await waitFor(replaced, "the first replacement", LONG_WAIT);
    await breakPod(release, first!);
    await assertHeld(release, writer, second!);
    first!.isBroken = false;
  },
  "roll back while a member is down": async (release, writer) => {
    const [first, , last] = release.pods;
    await breakPod(release, first!);
    const rollback = release.tryHelm("rollback", "--wait", "--timeout=20s");
    await assertHeld(release, writer, last!);
    assert.notEqual((await rollback).code, 0, "an unfinished rollback has succeeded");
    await release.deletePods([first!]);
  },
};

export async function checkRollouts(cluster: EmulatedCluster): Promise<void> {
  const release = new Release(cluster, "kvorum", "rollouts");
  await release.createNamespace();
  release.chart = extractOldChart();
  await release.install();
  await runSteps(release, startWriter(await release.connect("kvorum-admin")), STEPS);
  await breakPod(release, release.pods[0]!);
  await release.helm("uninstall");
  await waitFor(() => release.pods.length === 0, "the pods to go", LONG_WAIT);
}
