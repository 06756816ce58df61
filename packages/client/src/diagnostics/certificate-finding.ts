/** Explains a failed server certificate verification, given the OpenSSL or Node error code. */
import type { DetailedPeerCertificate, PeerCertificate } from "node:tls";
import type { Finding } from "./errors.ts";

const UNKNOWN_CA_CODES: ReadonlySet<string> = new Set([
  "CERT_SIGNATURE_FAILURE",
  "DEPTH_ZERO_SELF_SIGNED_CERT",
  "SELF_SIGNED_CERT_IN_CHAIN",
  "UNABLE_TO_GET_ISSUER_CERT",
  "UNABLE_TO_GET_ISSUER_CERT_LOCALLY",
  "UNABLE_TO_VERIFY_LEAF_SIGNATURE",
]);

const DATE_LENGTH = "2026-12-01".length;

function dateOf(time: number): string {
  return new Date(time).toISOString().slice(0, DATE_LENGTH);
}

/** Returns the certificate chain, leaf first. */
function chainOf(first: DetailedPeerCertificate): readonly DetailedPeerCertificate[] {
  const chain = new Set<DetailedPeerCertificate>();
  for (let next = first; next !== undefined && !chain.has(next); next = next.issuerCertificate) {
    chain.add(next);
  }
  return [...chain];
}

function commonNameOf({ CN }: PeerCertificate["subject"]): string {
  return String(CN ?? "unnamed");
}

function expired(chain: readonly DetailedPeerCertificate[]): Finding {
  const index = chain.findIndex(({ valid_to: end }) => Date.parse(end) < Date.now());
  const { valid_to: end, subject } = chain[Math.max(0, index)] as DetailedPeerCertificate;
  const which = index > 0 ? `CA certificate "${commonNameOf(subject)}"` : "certificate";
  return { reason: "certificateExpired", text: `${which} expired on ${dateOf(Date.parse(end))}` };
}

function notYetValid(chain: readonly DetailedPeerCertificate[]): Finding {
  const start = Math.max(...chain.map(({ valid_from: from }) => Date.parse(from)));
  const text = `certificate is not valid before ${dateOf(start)}; the local date is ${dateOf(Date.now())}`;
  return { reason: "certificateNotYetValid", text };
}

function hostMismatch({ subjectaltname = "" }: PeerCertificate, host: string): Finding {
  const names = subjectaltname.replaceAll(/(?:DNS|IP Address):/g, "");
  const detail = names === "" ? "it has no subject alternative names" : `it is valid for ${names}`;
  return {
    reason: "certificateForOthers",
    text: `certificate is not valid for ${host}: ${detail}`,
  };
}

/** `code` is the error from verifying `certificate` for `host`. */
export function certificateFinding(
  code: string,
  certificate: DetailedPeerCertificate,
  host: string,
): Finding {
  if (code === "ERR_TLS_CERT_ALTNAME_INVALID") return hostMismatch(certificate, host);
  if (code === "CERT_HAS_EXPIRED") return expired(chainOf(certificate));
  if (code === "CERT_NOT_YET_VALID") return notYetValid(chainOf(certificate));
  if (UNKNOWN_CA_CODES.has(code)) {
    const issuer = commonNameOf(certificate.issuer);
    const text = `certificate is signed by untrusted CA "${issuer}"`;
    return { reason: "authorityUnknown", text };
  }
  return { reason: "other", text: `certificate verification failed: ${code}` };
}
