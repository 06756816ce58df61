/** Discovers endpoints from a domain's SRV records. */
import { lookUpService } from "@kvorum/client";
import { quote } from "@kvorum/proto/go";
import type { FlagValues } from "../grammar/flag-values.ts";
import type { Io } from "../io/io.ts";

interface PlaintextSettings {
  readonly hasCredentials: boolean;
  readonly hasTls: boolean;
}

interface LookupResult {
  readonly endpoints: readonly string[];
  readonly error?: string;
}

async function lookUp(scheme: "https" | "http", flags: FlagValues): Promise<LookupResult> {
  const suffix = flags.string("discovery-srv-name");
  const service = `etcd-client${scheme === "https" ? "-ssl" : ""}${suffix === "" ? "" : `-${suffix}`}`;
  try {
    const found = await lookUpService(service, flags.string("discovery-srv"));
    return { endpoints: found.map(({ host, port }) => `${scheme}://${host}:${port}`) };
  } catch (error) {
    return { endpoints: [], error: (error as Error).message };
  }
}

/**
 * Looks up the endpoints for `--discovery-srv`. Endpoints without TLS are skipped with a warning without
 * --insecure-discovery, and if a client that uses TLS would send them credentials. Throws if both lookups fail.
 */
export async function discoverEndpoints(
  flags: FlagValues,
  io: Io,
  { hasCredentials, hasTls }: PlaintextSettings,
): Promise<readonly string[]> {
  const [secure, plain] = [await lookUp("https", flags), await lookUp("http", flags)];
  if (secure.error !== undefined && plain.error !== undefined) {
    throw new Error(`dns lookup errors: ${secure.error} and ${plain.error}`);
  }
  const isDowngrade = hasCredentials && (hasTls || secure.endpoints.length > 0);
  if (flags.bool("insecure-discovery") && !isDowngrade)
    return [...secure.endpoints, ...plain.endpoints];
  for (const endpoint of plain.endpoints) {
    io.err(`ignoring discovered insecure endpoint ${quote(endpoint)}\n`);
  }
  return secure.endpoints;
}
