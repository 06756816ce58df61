import assert from "node:assert/strict";
import { goTools } from "../harness/go-tools.ts";
import { findKubeApiserver } from "../soak/kube-apiserver.ts";

/** Builds or installs the clients, unless they are cached. */
export async function findPrograms(): Promise<
  Record<"workload" | "leak" | "etcdctl" | "apiserver", string>
> {
  const tools = await goTools("workload", "leak", "etcdctl");
  if (tools.skip !== false) throw new Error(tools.skip);
  const apiserver = await findKubeApiserver();
  assert.ok(apiserver, "kube-apiserver not found: install micromamba, or set KUBE_APISERVER");
  return { ...tools.path, apiserver };
}
