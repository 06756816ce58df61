/** Creates X.509 certificates (RFC 5280), signed with ECDSA or RSA. Node itself can only read them. */
import { type KeyObject, sign } from "node:crypto";
import { isIP } from "node:net";
import { formatTimestamp } from "../env/timestamp.ts";
import { contextTag, encode, encodeInteger, encodeObjectId, encodeSequence, Tag } from "./der.ts";

export interface CertificateFields {
  /** Positive, at most 20 bytes, and unique among the certificates of an issuer. */
  readonly serial: Uint8Array;
  /** The issuer's name, or a Buffer with its DER encoding. */
  readonly issuer: CertificateName | Buffer;
  readonly subject: CertificateName;
  /** Milliseconds since the Unix epoch, truncated to whole seconds. */
  readonly notBeforeMs: number;
  readonly notAfterMs: number;
  readonly publicKey: KeyObject;
  /** IP addresses and DNS names that the certificate is valid for. */
  readonly hosts: readonly string[];
  readonly usages: readonly CertificateUsage[];
  readonly isCa: boolean;
  /** Additional extensions, each built with `encodeExtension`. */
  readonly extensions?: readonly Buffer[];
}

export type CertificateUsage = "server" | "client";

export interface CertificateName {
  readonly organization?: string;
  readonly commonName?: string;
}

const ECDSA_WITH_SHA256 = encodeSequence(encodeObjectId("1.2.840.10045.4.3.2"));
const RSA_WITH_SHA256 = encodeSequence(encodeObjectId("1.2.840.113549.1.1.11"), encode(Tag.Null));
const VERSION_3 = encode(contextTag(0, true), encodeInteger(Buffer.of(2)));
const NAME_PARTS = { organization: "2.5.4.10", commonName: "2.5.4.3" } as const;
const USAGES = { server: "1.3.6.1.5.5.7.3.1", client: "1.3.6.1.5.5.7.3.2" } as const;
const TRUE = encode(Tag.Boolean, Buffer.of(0xff));
/** Key usage bit strings: digitalSignature, plus keyCertSign and cRLSign for a CA. */
const LEAF_KEY_USAGE = Buffer.of(7, 0x80);
const CA_KEY_USAGE = Buffer.of(1, 0x86);

export function encodeName(name: CertificateName): Buffer {
  const parts = (["organization", "commonName"] as const).flatMap((part) => {
    const text = name[part];
    if (text === undefined) return [];
    const value = encode(Tag.Utf8String, Buffer.from(text));
    return [encode(Tag.Set, encodeSequence(encodeObjectId(NAME_PARTS[part]), value))];
  });
  return encodeSequence(...parts);
}

/** Encodes years before 2050 as UTCTime, and later years as GeneralizedTime. */
export function encodeTime(wallMs: number): Buffer {
  const digits = `${formatTimestamp(wallMs).slice(0, 19).replaceAll(/\D/g, "")}Z`;
  if (digits >= "2050") return encode(Tag.GeneralizedTime, Buffer.from(digits));
  return encode(Tag.UtcTime, Buffer.from(digits.slice(2)));
}

function encodeIpAddress(address: string): Buffer {
  if (isIP(address) === 4) return Buffer.from(address.split(".").map(Number));
  // Let URL normalize the notation to hexadecimal groups with at most one `::`.
  const normalized = new URL(`http://[${address}]`).hostname.slice(1, -1);
  const [before = [], after = []] = normalized
    .split("::")
    .map((side) => (side === "" ? [] : side.split(":")));
  const groups = [
    ...before,
    ...Array<string>(8 - before.length - after.length).fill("0"),
    ...after,
  ];
  return Buffer.from(groups.map((group) => group.padStart(4, "0")).join(""), "hex");
}

function encodeHost(host: string): Buffer {
  if (isIP(host) === 0) return encode(contextTag(2, false), Buffer.from(host));
  return encode(contextTag(7, false), encodeIpAddress(host));
}

export function encodeExtension(id: string, isCritical: boolean, value: Uint8Array): Buffer {
  const content = encode(Tag.OctetString, value);
  return encodeSequence(encodeObjectId(id), ...(isCritical ? [TRUE] : []), content);
}

function encodeExtensions({ hosts, usages, isCa, ...others }: CertificateFields): Buffer {
  const keyUsage = encode(Tag.BitString, isCa ? CA_KEY_USAGE : LEAF_KEY_USAGE);
  const extensions = [
    encodeExtension("2.5.29.19", true, encodeSequence(...(isCa ? [TRUE] : []))),
    encodeExtension("2.5.29.15", true, keyUsage),
  ];
  if (usages.length > 0) {
    const ids = usages.map((usage) => encodeObjectId(USAGES[usage]));
    extensions.push(encodeExtension("2.5.29.37", false, encodeSequence(...ids)));
  }
  if (hosts.length > 0) {
    extensions.push(encodeExtension("2.5.29.17", false, encodeSequence(...hosts.map(encodeHost))));
  }
  const all = encodeSequence(...extensions, ...(others.extensions ?? []));
  return encode(contextTag(3, true), all);
}

function getSignatureAlgorithm(issuerKey: KeyObject): Buffer {
  return issuerKey.asymmetricKeyType === "rsa" ? RSA_WITH_SHA256 : ECDSA_WITH_SHA256;
}

/** Signs `content` and returns the signed structure that certificates and CRLs share, in PEM. */
export function encodeSigned(label: string, content: Uint8Array, issuerKey: KeyObject): string {
  const signature = encode(Tag.BitString, Buffer.alloc(1), sign("sha256", content, issuerKey));
  const bytes = encodeSequence(content, getSignatureAlgorithm(issuerKey), signature);
  const lines = bytes.toString("base64").replaceAll(/(.{64})(?=.)/g, "$1\n");
  return `-----BEGIN ${label}-----\n${lines}\n-----END ${label}-----\n`;
}

/** Returns a certificate in PEM. `issuerKey` is an RSA or EC private key. */
export function createCertificate(fields: CertificateFields, issuerKey: KeyObject): string {
  const content = encodeSequence(
    VERSION_3,
    encodeInteger(fields.serial),
    getSignatureAlgorithm(issuerKey),
    Buffer.isBuffer(fields.issuer) ? fields.issuer : encodeName(fields.issuer),
    encodeSequence(encodeTime(fields.notBeforeMs), encodeTime(fields.notAfterMs)),
    encodeName(fields.subject),
    fields.publicKey.export({ type: "spki", format: "der" }),
    encodeExtensions(fields),
  );
  return encodeSigned("CERTIFICATE", content, issuerKey);
}
