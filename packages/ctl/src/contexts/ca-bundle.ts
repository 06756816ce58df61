/** Keeps a CA file in step with a cluster. The file may also list unrelated CAs, which are preserved. */
import { X509Certificate } from "node:crypto";

const ENTRY =
  /(?:^(# Trusted by .*)\r?\n)?(-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----)\s*/gm;

export function parseBundle(pem: string): readonly X509Certificate[] {
  return [...pem.matchAll(ENTRY)].map(([, , block = ""]) => new X509Certificate(block));
}

export function isIssuedBy(certificate: X509Certificate, ca: X509Certificate): boolean {
  return certificate.checkIssued(ca) && certificate.verify(ca.publicKey);
}

export function includesCa(bundle: readonly X509Certificate[], ca: X509Certificate): boolean {
  return bundle.some(({ raw }) => raw.equals(ca.raw));
}

export interface BundleUpdate {
  /** The name of the context that uses the file. */
  readonly context: string;
  /** The CAs that the cluster trusts, in PEM. */
  readonly trustedCas: string;
  /** A certificate that the cluster issued earlier. Its CA is removed unless it is still trusted. */
  readonly previous?: X509Certificate | undefined;
}

/**
 * Returns `existing` with the cluster's current CAs, and without its retired ones. A cluster does not report a CA that
 * it has retired, so while it trusts several, a comment marks each of them as removable by a later update.
 */
export function updateBundle(
  existing: string,
  { context, trustedCas, previous }: BundleUpdate,
): string {
  const trusted = parseBundle(trustedCas);
  const marker = `# Trusted by the cluster of kvorumctl context ${context}`;
  const format = (ca: X509Certificate): string =>
    trusted.length > 1 ? `${marker}\n${ca.toString()}` : ca.toString();
  const kept = existing.replaceAll(ENTRY, (entry, comment: string | undefined, block: string) => {
    const ca = new X509Certificate(block);
    if (includesCa(trusted, ca)) return format(ca);
    const isRetired = comment === marker || (previous !== undefined && isIssuedBy(previous, ca));
    return isRetired ? "" : entry;
  });
  const present = parseBundle(kept);
  const added = trusted.filter((ca) => !includesCa(present, ca)).map(format);
  const separator = added.length === 0 || kept === "" || kept.endsWith("\n") ? "" : "\n";
  return kept + separator + added.join("");
}
