/** Finds and runs Helm. */
import { existsSync } from "node:fs";
import { delimiter, join } from "node:path";
import { makeTempDir } from "../../harness/cleanup.ts";
import { minimalEnv, runCommand, type RunResult } from "../../harness/run-command.ts";
import { deployDir } from "../dockerfile.ts";

export const chartDir = join(deployDir, "helm/kvorum");
const prefix = join(deployDir, "../node_modules/.cache/helm");

/** Looks for the copy that `installHelm` left, and then on PATH. */
export function findHelm(): string | undefined {
  const directories = [join(prefix, "bin"), ...(process.env["PATH"] ?? "").split(delimiter)];
  return directories.map((directory) => join(directory, "helm")).find(existsSync);
}

async function hasHelm4(): Promise<boolean> {
  if (findHelm() === undefined) return false;
  return (await runHelm(["version", "--short"])).stdout.startsWith("v4.");
}

/**
 * Installs conda-forge's build unless Helm 4 is there: the scenarios use its server-side apply, and GitHub's runners have
 * Helm 3. Undefined if micromamba cannot install it.
 */
export async function installHelm(): Promise<string | undefined> {
  if (!(await hasHelm4())) {
    const args = ["create", "-y", "-p", prefix, "-c", "conda-forge", "kubernetes-helm=4"];
    await runCommand("micromamba", args, { env: process.env, timeoutMs: 600_000 }).catch(
      () => undefined,
    );
  }
  return (await hasHelm4()) ? findHelm() : undefined;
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
