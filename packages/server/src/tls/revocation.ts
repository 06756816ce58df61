import { X509Certificate } from "node:crypto";
import { type Element, readElement, readElements, Tag } from "./der.ts";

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

function getChain(certificate: ChainLink): ChainLink[] {
  const chain = [certificate];
  for (let { issuerCertificate: next } = certificate; next && next !== chain.at(-1); ) {
    chain.push(next);
    next = next.issuerCertificate;
  }
  return chain;
}

function isSignedBy(certificate: X509Certificate, ca: X509Certificate): boolean {
  if (certificate.raw.equals(ca.raw)) return true;
  return certificate.checkIssued(ca) && certificate.verify(ca.publicKey);
}

/** Reports whether the chain reaches one of the trusted CAs. */
function reachesTrustedCa(
  chain: readonly ChainLink[],
  caCertificates: readonly X509Certificate[],
): boolean {
  return chain.some(({ raw }) => {
    const certificate = new X509Certificate(raw);
    return caCertificates.some((ca) => isSignedBy(certificate, ca));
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

const PEM = /-----BEGIN X509 CRL-----([^-]*)/g;

function isTime(element: Element | undefined): boolean {
  return element?.tag === Tag.UtcTime || element?.tag === Tag.GeneralizedTime;
}

/** Formats a serial number like `X509Certificate.serialNumber`: hexadecimal, upper case, no leading zero bytes. */
function formatSerial(content: Buffer): string {
  return content
    .toString("hex")
    .toUpperCase()
    .replace(/^(?:00)+(?=..)/, "");
}

/** Each CA has its own list. One file may hold several, in DER or PEM. */
function readLists(file: Buffer): Element[] {
  const pemBodies = [...file.toString("latin1").matchAll(PEM)].map(([, text = ""]) => text);
  if (pemBodies.length === 0) return readElements(file);
  return pemBodies.map((text) => readElement(Buffer.from(text, "base64"), 0));
}

function readSerials(list: Element): string[] {
  const fields = readElements(readElement(list.content, 0).content);
  // version?, signature, issuer, thisUpdate, nextUpdate?, revokedCertificates?, extensions?
  const lastTime = fields.findLastIndex((field) => isTime(field));
  if (list.tag !== Tag.Sequence || lastTime < 0) throw new RangeError("no revocation list");
  const revoked = fields[lastTime + 1];
  if (revoked?.tag !== Tag.Sequence) return [];
  const serials = readElements(revoked.content).map((entry) => readElement(entry.content, 0));
  return serials.map((serial) => formatSerial(serial.content));
}

/**
 * Returns the serial numbers of all certificate revocation lists (RFC 5280, section 5) in a file. Throws `RangeError`
 * if the file contains no list, or contains other data. As in etcd, the operator's file is trusted: signatures and
 * dates are not checked.
 */
export function readRevokedSerials(file: Buffer): Set<string> {
  const lists = readLists(file);
  if (lists.length === 0) throw new RangeError("no revocation list");
  return new Set(lists.flatMap(readSerials));
}
