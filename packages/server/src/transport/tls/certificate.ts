/** Creates X.509 certificates (RFC 5280), which Node can only read. Import this module dynamically. */
import { createHash, type KeyObject, type X509Certificate } from "node:crypto";
import { isIP } from "node:net";
import { domainToASCII } from "node:url";
import { AsnConvert } from "@peculiar/asn1-schema";
import * as asn1 from "@peculiar/asn1-x509";
import { Integer } from "asn1js";
import { formatTimestamp } from "../../base/env/timestamp.ts";
import { CertificateError } from "./certificate-error.ts";
import { createKeyPair } from "./key-types.ts";
import { createSigner } from "./signer.ts";
import * as x509 from "./x509.ts";

export type CertificateUsage = "server" | "client";

/** The subject or the issuer of a certificate. */
export interface Identity {
  readonly name: x509.Name;
  readonly publicKey: KeyObject;
  /** The key identifier, in hexadecimal. */
  readonly keyId: string;
}

export interface CertificateFields {
  /** At most 19 bytes, and unique among the certificates of an issuer. */
  readonly serial: Uint8Array;
  readonly issuer: Identity;
  readonly subject: Identity;
  /** Milliseconds since the Unix epoch, truncated to whole seconds. */
  readonly notBeforeMs: number;
  readonly notAfterMs: number;
  /** IP addresses and DNS names that the certificate is valid for. */
  readonly hosts: readonly string[];
  readonly uris?: readonly string[];
  /** Alternative names that consist of one common name each. */
  readonly directoryNames?: readonly string[];
  readonly usages: readonly CertificateUsage[];
  readonly isCa: boolean;
  readonly extensions?: readonly x509.Extension[];
}

const USAGES = {
  server: x509.ExtendedKeyUsage.serverAuth,
  client: x509.ExtendedKeyUsage.clientAuth,
} as const;
/** The end of the year 9999, the last that a certificate can express. */
const LATEST_TIME_MS = 253_402_300_799_000;
const ASCII = /^[ -~]+$/;

/** Each value is passed as a typed string, because the library would interpret `#`, quotes and `\` in a plain one. */
export function createName(attribute: "CN" | "O", text: string): x509.Name {
  return new x509.Name([{ [attribute]: [{ utf8String: text }] }]);
}

function toPublicKeyInfo(publicKey: KeyObject): asn1.SubjectPublicKeyInfo {
  const der = publicKey.export({ type: "spki", format: "der" });
  return AsnConvert.parse(der, asn1.SubjectPublicKeyInfo);
}

/** Derives the key identifier as OpenSSL does (RFC 5280, section 4.2.1.2, method 1). */
export function createIdentity(name: x509.Name, publicKey: KeyObject): Identity {
  const bits = new Uint8Array(toPublicKeyInfo(publicKey).subjectPublicKey);
  return { name, publicKey, keyId: createHash("sha1").update(bits).digest("hex") };
}

/** Returns a CA's identity, with its own key identifier if it has one: verifiers compare the two. */
export function readIdentity({ raw, publicKey }: X509Certificate): Identity {
  const parsed = new x509.X509Certificate(raw);
  if (!raw.includes(Buffer.from(parsed.subjectName.toArrayBuffer()))) {
    throw new CertificateError("the subject of the CA certificate is not valid DER: reissue it");
  }
  const identity = createIdentity(parsed.subjectName, publicKey);
  const keyId = parsed.getExtension(x509.SubjectKeyIdentifierExtension)?.keyId;
  return { ...identity, keyId: keyId ?? identity.keyId };
}

/** Returns how many CAs may follow this one in a chain. */
export function readPathLength({ raw }: X509Certificate): number {
  const parsed = new x509.X509Certificate(raw);
  return parsed.getExtension(x509.BasicConstraintsExtension)?.pathLength ?? Infinity;
}

function checkAscii(text: string, original = text): string {
  if (ASCII.test(text)) return text;
  throw new CertificateError(`${JSON.stringify(original)} is not a valid name for a certificate`);
}

function toHostName(host: string): asn1.GeneralName {
  if (isIP(host) === 0) {
    const dNSName = ASCII.test(host) ? host : checkAscii(domainToASCII(host), host);
    return new asn1.GeneralName({ dNSName });
  }
  if (isIP(host) === 4) return new asn1.GeneralName({ iPAddress: host });
  // The library misreads a zone and the dotted notation in `::ffff:10.0.0.1`. URL normalizes the latter.
  const { hostname } = new URL(`http://[${host.replace(/%.*/, "")}]`);
  return new asn1.GeneralName({ iPAddress: hostname.slice(1, -1) });
}

function createExtensions(fields: CertificateFields): x509.Extension[] {
  const { hosts, uris = [], directoryNames = [], usages, isCa } = fields;
  const { digitalSignature, keyCertSign, cRLSign } = x509.KeyUsageFlags;
  const extensions: x509.Extension[] = [
    new x509.BasicConstraintsExtension(isCa, undefined, true),
    new x509.KeyUsagesExtension(digitalSignature | (isCa ? keyCertSign | cRLSign : 0), true),
    new x509.SubjectKeyIdentifierExtension(fields.subject.keyId),
    new x509.AuthorityKeyIdentifierExtension(fields.issuer.keyId),
  ];
  if (usages.length > 0) {
    extensions.push(new x509.ExtendedKeyUsageExtension(usages.map((usage) => USAGES[usage])));
  }
  const names = new asn1.SubjectAlternativeName([
    ...hosts.map(toHostName),
    ...uris.map((uri) => new asn1.GeneralName({ uniformResourceIdentifier: checkAscii(uri) })),
    ...directoryNames.map(
      (name) => new asn1.GeneralName({ directoryName: toAsn1Name(createName("CN", name)) }),
    ),
  ]);
  if (names.length > 0) {
    const value = AsnConvert.serialize(names);
    extensions.push(new x509.Extension(asn1.id_ce_subjectAltName, false, value));
  }
  return [...extensions, ...(fields.extensions ?? [])];
}

/** Returns the content of the positive ASN.1 integer with these big-endian bytes. */
export function toSerialNumber(serial: Uint8Array): ArrayBuffer {
  const integer = Integer.fromBigInt(BigInt(`0x${Buffer.from(serial).toString("hex")}`));
  return Uint8Array.from(integer.valueBlock.valueHexView).buffer;
}

export function toAsn1Name(name: x509.Name): asn1.Name {
  return AsnConvert.parse(name.toArrayBuffer(), asn1.Name);
}

export function toTime(wallMs: number): asn1.Time {
  return new asn1.Time(formatTimestamp(Math.min(wallMs, LATEST_TIME_MS)));
}

export function toPem(structure: object, label: string): string {
  return `${x509.PemConverter.encode(AsnConvert.serialize(structure), label)}\n`;
}

/** Returns a certificate in PEM. Throws `CertificateError` if a host or URI cannot be encoded. */
export function createCertificate(fields: CertificateFields, issuerKey: KeyObject): string {
  const signer = createSigner(issuerKey, fields.issuer.publicKey);
  const extensions = createExtensions(fields).map(({ rawData }) =>
    AsnConvert.parse(rawData, asn1.Extension),
  );
  const tbsCertificate = new asn1.TBSCertificate({
    version: asn1.Version.v3,
    serialNumber: toSerialNumber(fields.serial),
    signature: signer.algorithm,
    issuer: toAsn1Name(fields.issuer.name),
    validity: new asn1.Validity({
      notBefore: toTime(fields.notBeforeMs).getTime(),
      notAfter: toTime(fields.notAfterMs).getTime(),
    }),
    subject: toAsn1Name(fields.subject.name),
    subjectPublicKeyInfo: toPublicKeyInfo(fields.subject.publicKey),
    extensions: new asn1.Extensions(extensions),
  });
  const certificate = new asn1.Certificate({
    tbsCertificate,
    signatureAlgorithm: signer.algorithm,
    signatureValue: signer.sign(tbsCertificate),
  });
  return toPem(certificate, "CERTIFICATE");
}

/** Creates a key and a self-signed certificate. It is a CA, so that clients can trust it as one. */
export async function createSelfSigned(
  name: x509.Name,
  fields: Omit<CertificateFields, "issuer" | "subject" | "isCa">,
): Promise<{ readonly pem: string; readonly privateKey: KeyObject }> {
  const { publicKey, privateKey } = await createKeyPair();
  const subject = createIdentity(name, publicKey);
  const pem = createCertificate({ ...fields, subject, issuer: subject, isCa: true }, privateKey);
  return { pem, privateKey };
}
