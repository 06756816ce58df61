/** The fields of a certificate that Go's crypto/x509 verifies, most of which Node.js does not expose. */
import { X509Certificate } from "node:crypto";
import { getCommonName } from "../go/common-name.ts";
import { type Element, split } from "../go/der.ts";

/** Object identifiers are in DER, as hexadecimal. */
export const Oid = {
  subjectKeyId: "551d0e",
  keyUsage: "551d0f",
  subjectAltName: "551d11",
  basicConstraints: "551d13",
  nameConstraints: "551d1e",
  crlDistributionPoints: "551d1f",
  policies: "551d20",
  policyMappings: "551d21",
  authorityKeyId: "551d23",
  policyConstraints: "551d24",
  extendedKeyUsage: "551d25",
  inhibitAnyPolicy: "551d36",
  authorityInfoAccess: "2b06010505070101",
} as const;

export const Tag = { boolean: 0x01, integer: 0x02, oid: 0x06, version: 0xa0, extensions: 0xa3 };

interface Extension {
  readonly id: string;
  readonly isCritical: boolean;
  readonly value: Buffer;
}

export class Certificate {
  readonly x509: X509Certificate;
  readonly isVersion3: boolean;
  readonly isSerialNegative: boolean;
  /** The object identifier and the parameters of each algorithm. */
  readonly signatureAlgorithm: readonly Element[];
  readonly keyAlgorithm: readonly Element[];
  /** Go compares names by their bytes. */
  readonly issuer: Buffer;
  readonly subject: Buffer;
  readonly key: Buffer;
  readonly extensions: readonly Extension[];

  /** Throws if the certificate is malformed. */
  constructor(raw: Buffer) {
    this.x509 = new X509Certificate(raw);
    const fields = split(split(split(raw)[0]!.content)[0]!.content);
    const version = fields[0]!.tag === Tag.version ? fields.shift() : undefined;
    const field = (index: number): Buffer => fields[index]!.content;
    this.isVersion3 = version?.content.at(-1) === 2;
    this.isSerialNegative = field(0).readInt8() < 0;
    this.signatureAlgorithm = split(field(1));
    [this.issuer, this.subject, this.key] = [field(2), field(4), field(5)];
    this.keyAlgorithm = split(split(this.key)[0]!.content);
    const list = this.isVersion3 && fields.find(({ tag }) => tag === Tag.extensions);
    this.extensions = (list ? split(split(list.content)[0]!.content) : []).map(({ content }) => {
      const parts = split(content).map((part) => part.content);
      const isCritical = parts.length === 3 && parts[1]![0] !== 0;
      return { id: parts[0]!.toString("hex"), isCritical, value: parts.at(-1)! };
    });
  }

  get name(): string {
    return JSON.stringify(getCommonName(this.x509) || "unnamed");
  }

  /** Returns the content of an extension's value. */
  get(id: string): Buffer | undefined {
    const extension = this.extensions.find((one) => one.id === id);
    return extension && split(extension.value)[0]!.content;
  }

  /** Returns the items of an extension whose value is a sequence, or none if it is absent. */
  list(id: string): Element[] {
    return split(this.get(id) ?? Buffer.alloc(0));
  }
}
