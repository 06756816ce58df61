/** Reads the serial numbers in certificate revocation lists (RFC 5280, section 5). */
import { type Element, readElement, readElements, Tag } from "./der.ts";

const PEM = /-----BEGIN X509 CRL-----([^-]*)/g;

function isTime(element: Element | undefined): boolean {
  return element?.tag === Tag.UtcTime || element?.tag === Tag.GeneralizedTime;
}

/** Formats a serial number like `X509Certificate.serialNumber`: hexadecimal, upper case, no leading zeros. */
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
 * Returns the serial numbers of all lists in a file. Throws `RangeError` if the file contains no list, or
 * contains other data. As in etcd, the operator's file is trusted: signatures and dates are not checked.
 */
export function readRevokedSerials(file: Buffer): Set<string> {
  const lists = readLists(file);
  if (lists.length === 0) throw new RangeError("no revocation list");
  return new Set(lists.flatMap(readSerials));
}
