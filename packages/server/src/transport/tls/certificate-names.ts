/** Reads the names in a certificate and checks them against the allowed ones. */
import type { X509Certificate } from "node:crypto";
import { lookupService, Resolver } from "node:dns/promises";
import { isIP } from "node:net";
import { canonicalHost } from "@kvorum/proto";
import { getCommonName } from "@kvorum/proto/go";
import { lookUp, toServerName } from "@kvorum/proto/net";

export interface CertificateHosts {
  readonly addresses: readonly string[];
  readonly dnsNames: readonly string[];
}

const PTR_TIMEOUT_MS = 2_000;

/**
 * Node quotes a name that contains a comma, since it could be mistaken for several names. Valid host names are never
 * quoted.
 */
const QUOTED = /"(?:[^"\\]|\\.)*"/g;

/** Returns the subject alternative names. */
export function getSubjectAltNames({ subjectAltName = "" }: X509Certificate): CertificateHosts {
  const names = subjectAltName.replaceAll(QUOTED, "").split(", ");
  const withPrefix = (prefix: string): string[] =>
    names
      .filter((name) => name.startsWith(prefix) && name !== prefix)
      .map((name) => name.slice(prefix.length));
  return { addresses: withPrefix("IP Address:").map(canonicalHost), dnsNames: withPrefix("DNS:") };
}

/** A certificate cannot name the zone of a link-local address. */
export function toCertificateHost(host: string): string {
  return canonicalHost(host).replace(/%.*/, "");
}

export function isValidFor(certificate: X509Certificate, given: string): boolean {
  const host = toCertificateHost(given);
  if (isIP(host) !== 0) return certificate.checkIP(host) !== undefined;
  const options = { subject: "never", partialWildcards: false } as const;
  // OpenSSL compares a final dot too, and few certificates have one.
  return [host, toServerName(host)].some((name) => name && certificate.checkHost(name, options));
}

export interface AllowedNames {
  /** The certificate must have one of these common names. Any name is allowed if both lists are empty. */
  readonly allowedNames: readonly string[];
  /** The certificate must be valid for one of these host names or IP addresses. */
  readonly allowedHostnames: readonly string[];
}

export function isAllowed(certificate: X509Certificate, allowed: AllowedNames): boolean {
  const { allowedNames, allowedHostnames } = allowed;
  if (allowedNames.length > 0) return allowedNames.includes(getCommonName(certificate));
  if (allowedHostnames.length === 0) return true;
  return allowedHostnames.some((host) => isValidFor(certificate, host));
}

/** The system resolver consults every name service, but returns only the first name for an address. */
async function lookupPrimaryName(address: string): Promise<string[]> {
  try {
    return [(await lookupService(address, 0)).hostname];
  } catch {
    return []; // Most addresses have no name.
  }
}

/** A Kubernetes pod has one PTR record for each service that selects it, in no particular order. */
async function lookupPtrNames(address: string): Promise<string[]> {
  try {
    return await new Resolver({ timeout: PTR_TIMEOUT_MS, tries: 2 }).reverse(address);
  } catch {
    return [];
  }
}

/** DNS names are case-insensitive. As in etcd, a wildcard matches any number of labels here. */
function matchesName(dnsName: string, host: string): boolean {
  const [pattern, name] = [dnsName.toLowerCase(), host.toLowerCase()];
  return pattern.startsWith("*.") ? name.endsWith(pattern.slice(1)) : name === pattern;
}

/**
 * Reports whether one of the names resolves to `address`. Forward lookups go first: members dial these names,
 * so they are known to work, whereas a reverse lookup can be slow if no server responds.
 */
async function resolvesTo(dnsNames: readonly string[], address: string): Promise<boolean> {
  for (const name of dnsNames.filter((name) => !name.startsWith("*."))) {
    // A name without an address matches no client.
    const found = await lookUp(name).catch(() => []);
    if (found.some((one) => one.address === address)) return true;
  }
  const matchesAnyName = (host: string): boolean =>
    dnsNames.some((name) => matchesName(name, host));
  return (
    (await lookupPrimaryName(address)).some(matchesAnyName) ||
    (await lookupPtrNames(address)).some(matchesAnyName)
  );
}

/**
 * Checks that the certificate covers `address`, directly or through a DNS name. Returns an error if it does
 * not, and undefined if it does or if it lists no hosts at all.
 */
export async function checkAddress(
  certificate: X509Certificate,
  remoteAddress: string,
): Promise<Error | undefined> {
  const address = toCertificateHost(remoteAddress);
  const { addresses, dnsNames } = getSubjectAltNames(certificate);
  if (addresses.length + dnsNames.length === 0) return undefined;
  if (certificate.checkIP(address) !== undefined) return undefined;
  if (dnsNames.length === 0) {
    return new Error(`x509: certificate is valid for ${addresses.join(", ")}, not ${address}`);
  }
  if (await resolvesTo(dnsNames, address)) return undefined;
  const names = dnsNames.map((name) => JSON.stringify(name)).join(" ");
  return new Error(`tls: ${JSON.stringify(address)} does not match any of DNSNames [${names}]`);
}
