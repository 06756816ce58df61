/**
 * Discovers the initial members of a cluster when the command line does not list them. Loaded lazily, because
 * it needs a gRPC client.
 */
import type { Config } from "../../config/config.ts";
import type { DiscoverySettings } from "../../config/discovery-settings.ts";
import type { Env } from "../../env/env.ts";
import { type InitialCluster, StartError } from "../../member/bootstrap/bootstrap.ts";
import { discoverByDns } from "./by-dns.ts";
import { discoverByService } from "./by-service.ts";

/** Rejects with StartError. */
export async function discoverInitialMembers(
  settings: DiscoverySettings,
  { name, flags }: Config,
  env: Env,
): Promise<InitialCluster> {
  const peerUrls = flags["initial-advertise-peer-urls"];
  if (settings.kind === "dns") return discoverByDns(settings, { name, peerUrls }, env.log);
  if (flags["initial-cluster-state"] === "existing") {
    throw new StartError("discovery URL should not be set when joining existing initial cluster");
  }
  const peerURLs = peerUrls.map((url) => url.text);
  return discoverByService(settings, { name, peerURLs }, env);
}
