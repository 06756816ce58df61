/** Compares endpoints by their text alone. */
import { parseEndpoint } from "@kvorum/client";

/** The same text for spellings that differ in scheme, case, a trailing slash, or `localhost` for 127.0.0.1. */
export function addressOf(endpoint: string): string {
  const { target } = parseEndpoint(endpoint.trim(), false);
  if (!target.startsWith("dns:")) return target;
  return target.toLowerCase().replace(/^dns:localhost(?=:|$)/, "dns:127.0.0.1");
}

export function hasAddress(endpoints: readonly string[], endpoint: string): boolean {
  return endpoints.map(addressOf).includes(addressOf(endpoint));
}

/** True for an address that leads somewhere else on each machine. */
export function isLocal(endpoint: string): boolean {
  return /^(?:unix:|dns:(?:127\.|0\.0\.0\.0|\[::1?\]))/.test(addressOf(endpoint));
}
