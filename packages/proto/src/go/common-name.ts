/**
 * Reads a certificate's common name as Go's crypto/x509 does, because it names etcd's user. Node's `subject` is escaped
 * text, and its legacy object hides the type of each string.
 */
import { type Element, split } from "./der.ts";

const Tag = { utf8: 0x0c, numeric: 0x12, printable: 0x13, t61: 0x14, ia5: 0x16, bmp: 0x1e };
const VERSION_TAG = 0xa0;
/** The serial number, the signature algorithm, the issuer and the validity precede the subject. */
const SUBJECT_INDEX = 4;
/** The object identifier 2.5.4.3. */
const COMMON_NAME = Buffer.from([0x55, 4, 3]);

/** Throws instead of replacing a character, which would give two names the same text. */
function decodeString({ tag, content }: Element): string {
  const decode = (encoding: string, bytes: Buffer): string =>
    new TextDecoder(encoding, { fatal: true, ignoreBOM: true }).decode(bytes);
  if (tag === Tag.utf8) return decode("utf-8", content);
  if (tag === Tag.bmp) return decode("utf-16le", Buffer.from(content).swap16()).replace(/\0$/, "");
  const isAsciiType = tag === Tag.printable || tag === Tag.ia5 || tag === Tag.numeric;
  const isLatin1 = tag === Tag.t61 || (isAsciiType && content.every((byte) => byte < 0x80));
  return isLatin1 ? content.toString("latin1") : "";
}

/**
 * Returns the last common name in the subject, or "" if there is none or it cannot be decoded. `raw` is the
 * certificate in DER.
 */
export function getCommonName(certificate: { readonly raw?: Buffer } | null | undefined): string {
  if (certificate?.raw === undefined) return "";
  try {
    const [signed] = split(split(certificate.raw)[0]!.content);
    const subject = split(signed!.content).filter(({ tag }) => tag !== VERSION_TAG)[SUBJECT_INDEX]!;
    const [, value] =
      split(subject.content)
        .flatMap(({ content }) => split(content))
        .map(({ content }) => split(content))
        .findLast(([type]) => type!.content.equals(COMMON_NAME)) ?? [];
    return value === undefined ? "" : decodeString(value);
  } catch {
    return ""; // OpenSSL accepts some encodings that Go rejects. Such a certificate names nobody.
  }
}
