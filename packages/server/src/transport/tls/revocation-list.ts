/** Reads certificate revocation lists (RFC 5280, section 5). Import this module dynamically. */
import { BaseBlock, GeneralizedTime, Integer, Sequence, UTCTime } from "asn1js";

const PEM = /-----BEGIN X509 CRL-----([^-]*)/g;

const UNIVERSAL_CLASS = 1;
const SEQUENCE = new Sequence().idBlock.tagNumber;
const INTEGER = new Integer().idBlock.tagNumber;
const TIMES = [new UTCTime(), new GeneralizedTime()].map((time) => time.idBlock.tagNumber);

/** The header decoders are shared, because creating them costs more than decoding. */
const { idBlock, lenBlock } = new BaseBlock();

interface Element {
  /** The universal tag number, or -1 for a tag of another class. */
  readonly tag: number;
  readonly content: Buffer;
  readonly headerBytes: number;
}

/**
 * Splits `bytes` into its first `limit` elements, and has the library decode only their headers. Its full parser builds
 * an object for every field, which blocks the event loop for a second on a list of 10,000 entries.
 */
function split(bytes: Buffer, limit = Infinity): Element[] {
  // Nothing reads the warnings, which would otherwise pile up.
  idBlock.warnings.length = lenBlock.warnings.length = 0;
  const elements: Element[] = [];
  for (let offset = 0; offset < bytes.length && elements.length < limit;) {
    const tagEnd = idBlock.fromBER(bytes, offset, bytes.length - offset);
    const start = tagEnd < 0 ? -1 : lenBlock.fromBER(bytes, tagEnd, bytes.length - tagEnd);
    const headerBytes = start - offset;
    offset = start + lenBlock.length;
    if (start < 0 || lenBlock.isIndefiniteForm || !(start <= offset && offset <= bytes.length)) {
      throw new RangeError("truncated or malformed element");
    }
    const tag = idBlock.tagClass === UNIVERSAL_CLASS ? idBlock.tagNumber : -1;
    elements.push({ tag, content: bytes.subarray(start, offset), headerBytes });
  }
  return elements;
}

function getFields(element: Element | undefined, limit?: number): Element[] {
  if (element?.tag !== SEQUENCE) throw new RangeError("no revocation list");
  return split(element.content, limit);
}

/** Each CA has its own list. One file may hold several, in DER or PEM. */
function readLists(file: Buffer): (Element | undefined)[] {
  const pemBodies = [...file.toString("latin1").matchAll(PEM)].map(([, text = ""]) => text);
  if (pemBodies.length === 0) return split(file);
  return pemBodies.map((text) => split(Buffer.from(text, "base64"), 1)[0]);
}

/** Formats a serial number like `X509Certificate.serialNumber`: hexadecimal, upper case, no leading zero bytes. */
function readSerial(entry: Element): string {
  const [serial] = getFields(entry, 1);
  if (serial?.tag !== INTEGER) throw new RangeError("no serial number");
  return serial.content
    .toString("hex")
    .toUpperCase()
    .replace(/^(?:00)+(?=..)/, "");
}

function readSerials(list: Element | undefined): string[] {
  const fields = getFields(getFields(list, 1)[0]);
  // version?, signature, issuer, thisUpdate, nextUpdate?, revokedCertificates?, extensions?
  const lastTime = fields.findLastIndex(({ tag }) => TIMES.includes(tag));
  if (lastTime < 0) throw new RangeError("no revocation list");
  const revoked = fields[lastTime + 1];
  return revoked?.tag === SEQUENCE ? getFields(revoked).map(readSerial) : [];
}

/**
 * Returns the serial numbers of all lists in a file. Throws `RangeError` if the file contains no list, or contains other
 * data. As in etcd, the operator's file is trusted: signatures and dates are not checked.
 */
export function readRevokedSerials(file: Buffer): Set<string> {
  const lists = readLists(file);
  if (lists.length === 0) throw new RangeError("no revocation list");
  return new Set(lists.flatMap(readSerials));
}

/** Returns each list of a file as a PEM block, so that files can be merged. Throws like `readRevokedSerials`. */
export function toPemLists(file: Buffer): string[] {
  readRevokedSerials(file);
  return readLists(file).map((list) => {
    const { content, headerBytes } = list!;
    const der = Buffer.from(
      content.buffer,
      content.byteOffset - headerBytes,
      headerBytes + content.length,
    );
    const lines = der.toString("base64").replace(/.{1,64}/g, "$&\n");
    return `-----BEGIN X509 CRL-----\n${lines}-----END X509 CRL-----\n`;
  });
}
