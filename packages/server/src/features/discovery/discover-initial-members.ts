/**
 * Discovers the initial members of a cluster when the command line does not list them. Loaded lazily, because
 * it needs a gRPC client.
 */
import type { Config } from "../../config/config.ts";
import type { DiscoverySettings, ServiceDiscovery } from "../../config/discovery-settings.ts";
import type { Env } from "../../base/env/env.ts";
import { type InitialCluster, DiscoveryError } from "../../member/bootstrap/bootstrap.ts";
import { discoverByDns } from "./by-dns.ts";
import { checkRegistration, discoverByService } from "./by-service.ts";
import type { InitialMember } from "../../base/lib/initial-cluster.ts";

/** Rejects with DiscoveryError. */
export async function discoverInitialMembers(
  settings: DiscoverySettings,
  config: Config,
  env: Env,
): Promise<InitialCluster> {
  const { name, flags } = config;
  const peerUrls = flags["initial-advertise-peer-urls"];
  if (settings.kind === "dns") return discoverByDns(settings, { name, peerUrls }, env.log);
  return discoverByService(settings, getRegistration(config), env);
}

/** Rejects if the service would refuse this member. Changes nothing. */
export function checkService(settings: ServiceDiscovery, config: Config, env: Env): Promise<void> {
  return checkRegistration(settings, getRegistration(config), env);
}

function getRegistration({ name, flags, peerUrls }: Config): InitialMember {
  if (flags["initial-cluster-state"] === "existing") {
    throw new DiscoveryError(
      "discovery URL should not be set when joining existing initial cluster",
    );
  }
  return { name, peerURLs: peerUrls };
}
