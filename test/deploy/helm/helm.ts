/** Finds and runs Helm. */
import { existsSync } from "node:fs";
import { delimiter, join } from "node:path";
import { makeTempDir } from "../../harness/cleanup.ts";
import { minimalEnv, runCommand, type RunResult } from "../../harness/run-command.ts";
import { deployDir } from "../dockerfile.ts";

export const chartDir = join(deployDir, "helm/kvorum");
const prefix = join(deployDir, "../node_modules/.cache/helm");

/** Looks on PATH, and for the copy that `installHelm` left. */
export function findHelm(): string | undefined {
  const directories = [...(process.env["PATH"] ?? "").split(delimiter), join(prefix, "bin")];
  return directories.map((directory) => join(directory, "helm")).find(existsSync);
}

/** Installs conda-forge's build unless Helm is there. Undefined if micromamba cannot install it. */
export async function installHelm(): Promise<string | undefined> {
  if (findHelm() === undefined) {
    const args = ["create", "-y", "-p", prefix, "-c", "conda-forge", "kubernetes-helm"];
    await runCommand("micromamba", args, { env: process.env, timeoutMs: 600_000 }).catch(
      () => undefined,
    );
  }
  return findHelm();
}

let home: string | undefined;

/** Helm sees none of the user's settings, and no cluster but that in `kubeconfig`. */
export function runHelm(args: readonly string[], kubeconfig = "/dev/null"): Promise<RunResult> {
  home ??= makeTempDir("helm");
  const env = minimalEnv({ HOME: home, KUBECONFIG: kubeconfig });
  return runCommand(findHelm()!, args, { env, timeoutMs: 600_000 });
}

/** Converts values to flags. The keys are paths, such as `tls.source`. */
export function toFlags(values: Readonly<Record<string, unknown>>): string[] {
  return Object.entries(values).map(([key, value]) => `--set-json=${key}=${JSON.stringify(value)}`);
}
