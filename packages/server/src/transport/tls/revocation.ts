import { X509Certificate } from "node:crypto";

/**
 * A certificate linked to its issuers: an `X509Certificate`, or the legacy object that Node uses for outgoing
 * connections.
 */
export interface ChainLink {
  readonly serialNumber: string;
  /** In DER. */
  readonly raw: Buffer;
  /** A root CA certificate may refer to itself. */
  readonly issuerCertificate?: ChainLink | undefined;
}

export function getChain<Link extends { readonly issuerCertificate?: Link | undefined }>(
  certificate: Link,
): Link[] {
  const chain = [certificate];
  for (let { issuerCertificate: next } = certificate; next && next !== chain.at(-1);) {
    chain.push(next);
    next = next.issuerCertificate;
  }
  return chain;
}

/** Checks the signature too, because two CAs may have the same name. */
export function isIssuedBy(certificate: X509Certificate, ca: X509Certificate): boolean {
  return certificate.checkIssued(ca) && certificate.verify(ca.publicKey);
}

/** Like `isIssuedBy`, but ignores key identifiers, as Go does. */
export function isSignedBy(certificate: X509Certificate, ca: X509Certificate): boolean {
  return certificate.issuer === ca.subject && certificate.verify(ca.publicKey);
}

/** Reports whether the chain reaches one of the trusted CAs. */
function reachesTrustedCa(
  chain: readonly ChainLink[],
  caCertificates: readonly X509Certificate[],
): boolean {
  return chain.some(({ raw }) => {
    const certificate = new X509Certificate(raw);
    return caCertificates.some(
      (ca) => raw.equals(ca.raw) || isIssuedBy(certificate, ca) || isSignedBy(certificate, ca),
    );
  });
}

/**
 * Returns an error if a certificate in the chain has a serial number in `revoked`. A certificate whose full chain Node
 * does not expose is rejected too, because the missing part may be revoked. If `caCertificates` is empty, the system
 * CAs are trusted.
 */
export function checkRevocation(
  certificate: ChainLink,
  revoked: ReadonlySet<string>,
  caCertificates: readonly X509Certificate[],
): Error | undefined {
  if (revoked.size === 0) return undefined;
  const chain = getChain(certificate);
  const found = chain.find(({ serialNumber }) => revoked.has(serialNumber));
  if (found !== undefined) {
    const serial = found.serialNumber.toLowerCase();
    return new Error(`transport: certificate serial ${serial} revoked`);
  }
  if (caCertificates.length === 0 || reachesTrustedCa(chain, caCertificates)) return undefined;
  return new Error("tls: cannot tell whether an intermediate certificate is revoked");
}
