/** Clusters that serve the etcd v2 API: Kvorum, or the last etcd release that supports it. */
import { Cluster } from "./cluster.ts";
import { goTools } from "./go-tools.ts";
import { serverCommand, serverKind, type ServerKind } from "./server-kind.ts";

/** Returns the server's command line without flags. */
export async function v2ServerCommand(kind: ServerKind = serverKind()): Promise<readonly string[]> {
  if (kind === "kvorum") return serverCommand(kind);
  const tools = await goTools("etcd35");
  if (tools.skip !== false) throw new Error(tools.skip);
  return [tools.path.etcd35];
}

export async function startV2Cluster(
  size: number,
  kind: ServerKind = serverKind(),
): Promise<Cluster> {
  const command = await v2ServerCommand(kind);
  return Cluster.start({ size, kind, command, flags: { "enable-v2": "true" } });
}
