/** Reads PEM files, and the properties of certificates that issuance and renewal depend on. */
import { createPrivateKey, type KeyObject, X509Certificate } from "node:crypto";
import { isIssuedBy } from "../../transport/tls/revocation.ts";
import { BACKDATE_MS } from "../../transport/tls/signing-ca.ts";

const CERTIFICATE = /-----BEGIN CERTIFICATE-----[^-]*-----END CERTIFICATE-----/g;
const PRIVATE_KEY = /-----BEGIN [A-Z ]*PRIVATE KEY-----[\s\S]*?-----END [A-Z ]*PRIVATE KEY-----/g;

/** Throws if a certificate is corrupt. */
export function parseCertificates(pem: string): X509Certificate[] {
  return (pem.match(CERTIFICATE) ?? []).map((block) => new X509Certificate(block));
}

export function formatCertificates(certificates: readonly X509Certificate[]): string {
  return certificates.map((certificate) => certificate.toString()).join("");
}

/** Throws if a key is corrupt or encrypted. */
export function parseKeys(pem: string): KeyObject[] {
  return (pem.match(PRIVATE_KEY) ?? []).map((block) => createPrivateKey(block));
}

/** Returns no keys if one is encrypted or malformed, because the library's error would not help an operator. */
export function tryParseKeys(pem: string): KeyObject[] {
  try {
    return parseKeys(pem);
  } catch {
    return [];
  }
}

export function formatKeys(keys: readonly KeyObject[]): string {
  return keys.map((key) => key.export({ type: "pkcs8", format: "pem" }).toString()).join("");
}

export function includesCertificate(
  certificates: readonly X509Certificate[],
  { raw }: X509Certificate,
): boolean {
  return certificates.some((other) => other.raw.equals(raw));
}

export function uniqueCertificates(certificates: readonly X509Certificate[]): X509Certificate[] {
  return certificates.filter((item, i) => !includesCertificate(certificates.slice(0, i), item));
}

/** Returns the CA that issued the earliest possible link of `chain`, which starts with the leaf. */
export function findIssuer(
  chain: readonly X509Certificate[],
  cas: readonly X509Certificate[],
): X509Certificate | undefined {
  for (const link of chain) {
    const issuer = cas.find((ca) => isIssuedBy(link, ca));
    if (issuer !== undefined) return issuer;
  }
  return undefined;
}

export function notAfterMs(certificate: X509Certificate): number {
  return certificate.validToDate.getTime();
}

export function notBeforeMs(certificate: X509Certificate): number {
  return certificate.validFromDate.getTime();
}

/** The schedule of a certificate that the cluster issued. */
export interface RenewalSchedule {
  readonly lifetimeMs: number;
  /** After a third of the lifetime, which leaves the rest to repair a failed signer. */
  readonly renewAtMs: number;
  /** After half of the lifetime. */
  readonly overdueAtMs: number;
}

export function getSchedule(certificate: X509Certificate): RenewalSchedule {
  const issuedMs = notBeforeMs(certificate) + BACKDATE_MS;
  const lifetimeMs = notAfterMs(certificate) - issuedMs;
  return {
    lifetimeMs,
    renewAtMs: Math.floor(issuedMs + lifetimeMs / 3),
    overdueAtMs: issuedMs + lifetimeMs / 2,
  };
}
