/** Reads certificate revocation lists (RFC 5280, section 5). Import this module dynamically. */
import { type AsnType, fromBER, Integer, Sequence, UTCTime } from "asn1js";

const PEM = /-----BEGIN X509 CRL-----([^-]*)/g;

/** The file is the operator's own, and the default limits would reject a list of 3,400 entries. */
const PARSE_OPTIONS = {
  maxNodes: Number.MAX_SAFE_INTEGER,
  maxContentLength: Number.MAX_SAFE_INTEGER,
  parseEmbedded: false,
  copyInput: false,
} as const;

function parse(bytes: Uint8Array): { readonly offset: number; readonly result: AsnType } {
  const parsed = fromBER(bytes, PARSE_OPTIONS);
  if (parsed.offset < 0) throw new RangeError(parsed.result.error);
  return parsed;
}

function getFields(element: AsnType | undefined): readonly AsnType[] {
  if (element instanceof Sequence) return element.valueBlock.value;
  throw new RangeError("no revocation list");
}

/** Each CA has its own list. One file may hold several, in DER or PEM. */
function readLists(file: Buffer): AsnType[] {
  const pemBodies = [...file.toString("latin1").matchAll(PEM)].map(([, text = ""]) => text);
  if (pemBodies.length > 0)
    return pemBodies.map((text) => parse(Buffer.from(text, "base64")).result);
  const lists: AsnType[] = [];
  for (let start = 0; start < file.length; ) {
    const { offset, result } = parse(file.subarray(start));
    lists.push(result);
    start += offset;
  }
  return lists;
}

/** Formats a serial number like `X509Certificate.serialNumber`: hexadecimal, upper case, no leading zero bytes. */
function readSerial(entry: AsnType): string {
  const [serial] = getFields(entry);
  if (!(serial instanceof Integer)) throw new RangeError("no serial number");
  return Buffer.from(serial.valueBlock.valueHexView)
    .toString("hex")
    .toUpperCase()
    .replace(/^(?:00)+(?=..)/, "");
}

function readSerials(list: AsnType): string[] {
  const fields = getFields(getFields(list)[0]);
  // version?, signature, issuer, thisUpdate, nextUpdate?, revokedCertificates?, extensions?
  const lastTime = fields.findLastIndex((field) => field instanceof UTCTime);
  if (lastTime < 0) throw new RangeError("no revocation list");
  const revoked = fields[lastTime + 1];
  return revoked instanceof Sequence ? getFields(revoked).map(readSerial) : [];
}

/**
 * Returns the serial numbers of all lists in a file. Throws if the file contains no list, or contains other data. As in
 * etcd, the operator's file is trusted: signatures and dates are not checked.
 */
export function readRevokedSerials(file: Buffer): Set<string> {
  const lists = readLists(file);
  if (lists.length === 0) throw new RangeError("no revocation list");
  return new Set(lists.flatMap(readSerials));
}
