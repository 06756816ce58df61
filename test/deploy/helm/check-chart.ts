/** Tests the Helm chart with real Helm and a real control plane, whose pods run on emulated nodes. */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { trackChild } from "../../harness/cleanup.ts";
import { UNSHARE_FLAGS } from "../../harness/netns.ts";
import { findS3Program } from "../../harness/s3-server.ts";
import { findKubeApiserver, findKubectl } from "../../soak/kube-apiserver.ts";
import { containerSkipReason, type Image } from "../containers.ts";
import { installHelm } from "./helm.ts";

export interface Scenario {
  /** `variants` runs on an IPv6-only network with a custom cluster domain. */
  readonly name: "guard" | "lifecycle" | "recovery" | "variants";
  readonly image: Image;
  readonly kubeApiserver: string;
}

/** Also installs the programs, because the scenarios have no access to the network. */
export async function chartSkipReason(): Promise<string | undefined> {
  const reason = await containerSkipReason();
  if (reason !== undefined) return reason;
  if ((await installHelm()) === undefined) return "needs Helm 4 or micromamba";
  if ((await findKubeApiserver()) === undefined) return "needs KUBE_APISERVER or micromamba";
  if ((await findKubectl()) === undefined) return "needs KUBECTL or micromamba";
  return (await findS3Program("rclone")).skip || undefined;
}

export async function checkChart(name: Scenario["name"], image: Image): Promise<void> {
  const scenario: Scenario = { name, image, kubeApiserver: (await findKubeApiserver())! };
  const script = join(import.meta.dirname, "scenario.ts");
  const node = [process.execPath, ...process.execArgv, script, JSON.stringify(scenario)];
  // The shell stays as the init process, which reaps orphans.
  const shell = ["sh", "-c", 'ip link set lo up && "$@"; exit', "sh"];
  const child = spawn("unshare", [...UNSHARE_FLAGS, ...shell, ...node], { stdio: "inherit" });
  trackChild(child);
  const [code] = (await once(child, "exit")) as [number | null];
  assert.equal(code, 0, "the scenario has failed");
}
