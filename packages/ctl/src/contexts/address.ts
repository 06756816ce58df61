/** Compares endpoints by address, without DNS lookups. */
import { parseEndpoint } from "@kvorum/client";
import { isLoopbackHost, isUnspecifiedHost } from "@kvorum/proto";

/** Normalizes an endpoint, ignoring the scheme, case and a trailing slash, and mapping `localhost` to 127.0.0.1. */
export function normalizeAddress(endpoint: string): string {
  const { target } = parseEndpoint(endpoint.trim(), false);
  return target.replace(/^dns:localhost(?=:|$)/, "dns:127.0.0.1");
}

export function hasAddress(endpoints: readonly string[], endpoint: string): boolean {
  return endpoints.map(normalizeAddress).includes(normalizeAddress(endpoint));
}

/** Reports whether an address is host-local: a Unix socket, a loopback address or an unspecified address. */
export function isLocal(endpoint: string): boolean {
  const target = normalizeAddress(endpoint);
  const host = target.replace(/^dns:|:\d+$/g, "");
  return target.startsWith("unix:") || isLoopbackHost(host) || isUnspecifiedHost(host);
}
