import { once } from "node:events";
import { readFileSync } from "node:fs";
import { isIP } from "node:net";
import { connect } from "node:tls";
import type { ServiceAddress } from "@kvorum/client";
import type { Log } from "../env/env.ts";

export interface DomainOptions {
  readonly domain: string;
  /** Suffix of the SRV service names; may be empty. */
  readonly serviceName: string;
  /** True if endpoints without a valid certificate are accepted. */
  readonly isInsecure: boolean;
  /** CA bundle for verifying the endpoints' certificates; empty for the system CAs. */
  readonly trustedCaFile: string;
}

const HANDSHAKE_TIMEOUT_MS = 5_000;

/**
 * Discovers client endpoints from a domain's SRV records, ignoring their priorities and weights. Returns an
 * empty list if there are none.
 */
export async function discoverEndpoints(
  options: DomainOptions,
  log: Log,
): Promise<ServiceAddress[]> {
  const { lookUpService } = await import("@kvorum/client");
  const suffix = options.serviceName === "" ? "" : `-${options.serviceName}`;
  const services = ["etcd-client-ssl", ...(options.isInsecure ? ["etcd-client"] : [])];
  const found: ServiceAddress[] = [];
  for (const service of services) {
    try {
      found.push(...(await lookUpService(`${service}${suffix}`, options.domain)));
    } catch (error) {
      log.warn("no endpoints in DNS", { service, error });
    }
  }
  if (options.isInsecure) return found;
  const ca = options.trustedCaFile === "" ? undefined : readFileSync(options.trustedCaFile);
  const isVerified = await Promise.all(found.map((endpoint) => verifyEndpoint(endpoint, ca, log)));
  return found.filter((_endpoint, index) => isVerified[index]);
}

async function verifyEndpoint(
  endpoint: ServiceAddress,
  ca: Buffer | undefined,
  log: Log,
): Promise<boolean> {
  const servername = isIP(endpoint.host) === 0 ? endpoint.host : "";
  const socket = connect({ ...endpoint, servername, ...(ca && { ca }) });
  socket.setTimeout(HANDSHAKE_TIMEOUT_MS, () =>
    socket.destroy(new Error("TLS handshake timed out")),
  );
  try {
    await once(socket, "secureConnect");
    return true;
  } catch (error) {
    log.warn("rejected an endpoint discovered through DNS", { ...endpoint, error });
    return false;
  } finally {
    socket.destroy();
  }
}
