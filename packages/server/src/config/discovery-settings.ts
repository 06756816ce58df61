/** Settings for discovering the initial cluster members when the flags do not list them. */
import type { FlagValues } from "./flags/flags.ts";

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

const TLS_FILE_FLAGS = ["discovery-cert", "discovery-key", "discovery-cacert"] as const;

function usesTls(flags: FlagValues): boolean {
  const skipsVerify = flags["discovery-insecure-skip-tls-verify"];
  const hasTlsFiles = TLS_FILE_FLAGS.some((name) => flags[name] !== "");
  return skipsVerify || hasTlsFiles || !flags["discovery-insecure-transport"];
}

/** The password can be given with the user, as `name:password`. Without a password, etcd does not authenticate. */
function credentials(flags: FlagValues): Pick<ServiceDiscovery, "user" | "password"> {
  const user = flags["discovery-user"];
  const password = flags["discovery-password"];
  if (password !== "") return { user, password };
  const colon = user.indexOf(":");
  if (colon < 0) return { user: "", password: "" };
  return { user: user.slice(0, colon), password: user.slice(colon + 1) };
}

function serviceDiscovery(flags: FlagValues, endpoints: readonly string[]): ServiceDiscovery {
  return {
    kind: "service",
    token: flags["discovery-token"],
    endpoints: endpoints.map((endpoint) => endpoint.trim()),
    dialTimeoutMs: flags["discovery-dial-timeout"],
    requestTimeoutMs: flags["discovery-request-timeout"],
    keepaliveTimeMs: flags["discovery-keepalive-time"],
    keepaliveTimeoutMs: flags["discovery-keepalive-timeout"],
    usesTls: usesTls(flags),
    skipsVerification: flags["discovery-insecure-skip-tls-verify"],
    certFile: flags["discovery-cert"],
    keyFile: flags["discovery-key"],
    trustedCaFile: flags["discovery-cacert"],
    ...credentials(flags),
  };
}

/** Returns undefined if discovery is not configured. */
export function discoverySettings(flags: FlagValues): DiscoverySettings | undefined {
  const endpoints = flags["discovery-endpoints"];
  if (endpoints.length > 0) return serviceDiscovery(flags, endpoints);
  const domain = flags["discovery-srv"];
  if (domain === "") return undefined;
  return { kind: "dns", domain, serviceName: flags["discovery-srv-name"] };
}
