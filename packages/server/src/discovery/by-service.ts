/** Discovers the initial members of a cluster through a discovery service, which is another cluster. */
import type { ServiceDiscovery } from "../config/discovery-settings.ts";
import type { Env } from "../env/env.ts";
import { toError } from "../lib/error-code.ts";
import { type InitialMember, parseInitialCluster } from "../lib/initial-cluster.ts";
import { StartError, type InitialCluster } from "../member/bootstrap/bootstrap.ts";
import { computeMemberId, formatId } from "../membership/member.ts";
import { FullClusterError, Registry } from "./registry.ts";
import { openServiceClient } from "./service-client.ts";

/** Rejects with StartError. */
export async function discoverByService(
  settings: ServiceDiscovery,
  localMember: InitialMember,
  env: Env,
): Promise<InitialCluster> {
  env.log.info("Bootstrapping cluster using v3 discovery.");
  const memberId = computeMemberId(localMember.peerURLs, settings.token);
  try {
    const registered = await register(settings, { ...localMember, id: formatId(memberId) }, env);
    const members = registered.flatMap(parseRegistration);
    const self = members.find(
      ({ peerURLs }) => computeMemberId(peerURLs, settings.token) === memberId,
    );
    if (self === undefined) throw new Error("discovery: this member's registration was modified");
    return { members, local: self };
  } catch (cause) {
    if (cause instanceof FullClusterError) reportUsedToken(settings, env);
    const reason = toError(cause).message;
    throw new StartError(`failed to join discovery cluster (${reason})`, { cause });
  }
}

async function register(
  settings: ServiceDiscovery,
  { id, name, peerURLs }: InitialMember & { readonly id: string },
  env: Env,
): Promise<readonly string[]> {
  const client = await openServiceClient(settings, env.fs);
  try {
    const registry = new Registry(client, { ...settings, env });
    return await registry.join(id, peerURLs.map((url) => `${name}=${url}`).join(","));
  } finally {
    client.close();
  }
}

/** Parses each registration separately, because different members may share a name. */
function parseRegistration(urls: string): InitialMember[] {
  try {
    return parseInitialCluster(urls);
  } catch (cause) {
    throw new Error("discovery: invalid peer URL", { cause });
  }
}

function reportUsedToken({ endpoints, token }: ServiceDiscovery, { log }: Env): void {
  const fields = { "discovery-token": token, "discovery-endpoints": endpoints };
  log.warn("failed to bootstrap; discovery token was already used", fields);
  log.warn("do not reuse discovery token; generate a new one to bootstrap a cluster");
}
