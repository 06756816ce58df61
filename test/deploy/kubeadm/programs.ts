/** Finds Kubernetes' programs. kubeadm and the controller manager are installed together with kube-apiserver. */
import { dirname, join } from "node:path";
import { findKubeApiserver, findKubectl } from "../../soak/kube-apiserver.ts";

/** Returns the path of a program. */
export type Programs = (name: string) => string;

export async function findPrograms(): Promise<Programs | undefined> {
  const [apiserver, kubectl] = [await findKubeApiserver(), await findKubectl()];
  if (apiserver === undefined || kubectl === undefined) return undefined;
  return (name) => (name === "kubectl" ? kubectl : join(dirname(apiserver), name));
}
