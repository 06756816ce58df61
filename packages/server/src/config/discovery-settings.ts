/** Settings for discovering the initial cluster members when the flags do not list them. */
import type { FlagSet } from "./flags/flag-set.ts";

/** The members are listed in a domain's SRV records. */
export interface DnsDiscovery {
  readonly kind: "dns";
  readonly domain: string;
  /** A suffix appended to the standard service names after a dash. May be empty. */
  readonly serviceName: string;
}

/** The members discover each other through another cluster, using a shared token. */
export interface ServiceDiscovery {
  readonly kind: "service";
  readonly token: string;
  readonly endpoints: readonly string[];
  readonly dialTimeoutMs: number;
  readonly requestTimeoutMs: number;
  readonly keepaliveTimeMs: number;
  readonly keepaliveTimeoutMs: number;
  /** Use TLS for endpoints without a scheme. */
  readonly usesTls: boolean;
  readonly skipsVerification: boolean;
  /** Paths as given; empty if not set. */
  readonly certFile: string;
  readonly keyFile: string;
  readonly trustedCaFile: string;
  /** Both are empty for requests without authentication. */
  readonly user: string;
  readonly password: string;
}

export type DiscoverySettings = DnsDiscovery | ServiceDiscovery;

const TLS_FILE_FLAGS = ["discovery-cert", "discovery-key", "discovery-cacert"];

function usesTls(flags: FlagSet): boolean {
  const skipsVerify = flags.get("discovery-insecure-skip-tls-verify", "bool");
  const hasTlsFiles = TLS_FILE_FLAGS.some((name) => flags.get(name, "string") !== "");
  return skipsVerify || hasTlsFiles || !flags.get("discovery-insecure-transport", "bool");
}

/** The password can be given with the user, as `name:password`. Without a password, etcd does not authenticate. */
function credentials(flags: FlagSet): Pick<ServiceDiscovery, "user" | "password"> {
  const user = flags.get("discovery-user", "string");
  const password = flags.get("discovery-password", "string");
  if (password !== "") return { user, password };
  const colon = user.indexOf(":");
  if (colon < 0) return { user: "", password: "" };
  return { user: user.slice(0, colon), password: user.slice(colon + 1) };
}

function serviceDiscovery(flags: FlagSet, endpoints: readonly string[]): ServiceDiscovery {
  return {
    kind: "service",
    token: flags.get("discovery-token", "string"),
    endpoints: endpoints.map((endpoint) => endpoint.trim()),
    dialTimeoutMs: flags.get("discovery-dial-timeout", "duration"),
    requestTimeoutMs: flags.get("discovery-request-timeout", "duration"),
    keepaliveTimeMs: flags.get("discovery-keepalive-time", "duration"),
    keepaliveTimeoutMs: flags.get("discovery-keepalive-timeout", "duration"),
    usesTls: usesTls(flags),
    skipsVerification: flags.get("discovery-insecure-skip-tls-verify", "bool"),
    certFile: flags.get("discovery-cert", "string"),
    keyFile: flags.get("discovery-key", "string"),
    trustedCaFile: flags.get("discovery-cacert", "string"),
    ...credentials(flags),
  };
}

/** Returns undefined if discovery is not configured. */
export function discoverySettings(flags: FlagSet): DiscoverySettings | undefined {
  const endpoints = flags.get("discovery-endpoints", "strings");
  if (endpoints.length > 0) return serviceDiscovery(flags, endpoints);
  const domain = flags.get("discovery-srv", "string");
  if (domain === "") return undefined;
  return { kind: "dns", domain, serviceName: flags.get("discovery-srv-name", "string") };
}
