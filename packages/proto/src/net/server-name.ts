import { isIP } from "node:net";
import type { PeerCertificate } from "node:tls";
import { canonicalHost } from "../address.ts";

/** Go applies a wildcard only to a name of this form, and compares any other literally. */
const HOST_NAME = /^\w[\w-]*(?:\.\w[\w-]*)*$/;

/** RFC 6066 forbids an IP address and a final dot in the server name. Go's servers reject the dot. */
export function toServerName(host: string): string {
  const name = host.replace(/\.$/, "");
  return isIP(name) === 0 ? name : "";
}

function matchesName(pattern: string, host: string): boolean {
  const name = host.replace(/\.$/, "");
  if (pattern === host) return true;
  if (!HOST_NAME.test(name)) return false;
  return pattern === name || (name.includes(".") && pattern === name.replace(/^[^.]+/, "*"));
}

/**
 * Like Node's `checkServerIdentity`, and with its error, but by Go's rules: the common name does not count, and a wildcard
 * must be the whole first label.
 */
export function verifyHost(host: string, certificate: PeerCertificate): Error | undefined {
  const { subjectaltname: listed = "" } = certificate;
  // Node.js escapes a comma inside a name.
  const list = (prefix: string): string[] =>
    listed
      .split(", ")
      .flatMap((name) => (name.startsWith(prefix) ? name.slice(prefix.length) : []));
  const wanted = canonicalHost(host);
  const isAddress = isIP(wanted) !== 0;
  const isListed = isAddress
    ? list("IP Address:").some((address) => canonicalHost(address) === wanted.replace(/%.*/, ""))
    : list("DNS:").some((pattern) => matchesName(pattern.toLowerCase(), wanted));
  if (isListed) return undefined;
  const missing = isAddress
    ? `IP: ${host} is not in the cert's list: ${list("IP Address:").join(", ")}`
    : `Host: ${host} is not in the cert's altnames: ${listed}`;
  const remedy = "none; reissue it with subject alternative names, because the CN does not count";
  const reason = listed === "" ? missing + remedy : missing;
  const error = new Error(`Hostname/IP does not match certificate's altnames: ${reason}`);
  const code = "ERR_TLS_CERT_ALTNAME_INVALID";
  return Object.assign(error, { code, reason, host, cert: certificate });
}
