/** A CA for tests that issues and revokes certificates. */
import assert from "node:assert/strict";
import { generateKeyPairSync, type KeyObject, randomBytes } from "node:crypto";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { AsnConvert } from "@peculiar/asn1-schema";
import * as asn1 from "@peculiar/asn1-x509";
import {
  type CertificateFields,
  type CertificateUsage,
  createCertificate,
  createIdentity,
  createName,
  type Identity,
  toAsn1Name,
  toPem,
  toSerialNumber,
  toTime,
} from "../certificate.ts";
import type { KeyPair } from "../key-types.ts";
import { createSigner } from "../signer.ts";
import { Extension, Name } from "../x509.ts";

const DAY_MS = 24 * 3600 * 1000;

export interface IssuedCertificate {
  /** In PEM. */
  readonly cert: string;
  readonly key: string;
  readonly serial: Buffer;
}

export interface IssuedFiles {
  readonly certFile: string;
  readonly keyFile: string;
}

export interface IssueOptions {
  readonly commonName?: string;
  /** The whole subject in DER, in place of `commonName`. */
  readonly subject?: Uint8Array | undefined;
  /** Default 127.0.0.1 and localhost. */
  readonly hosts?: readonly string[];
  readonly uris?: readonly string[];
  /** Defaults to both server and client. */
  readonly usages?: readonly CertificateUsage[];
  /** Defaults to a new P-256 pair. */
  readonly keys?: KeyPair;
  /** Validity in days, beginning yesterday or at `startMs`. Default 30. */
  readonly days?: number;
  readonly startMs?: number;
}

function createKeys(): KeyPair {
  return generateKeyPairSync("ec", { namedCurve: "P-256" });
}

type Subtrees = readonly Partial<asn1.GeneralName>[];

/** Name constraints (RFC 5280, section 4.2.1.10). */
export interface TestConstraints {
  readonly permitted?: Subtrees;
  readonly excluded?: Subtrees;
}

function createNameConstraints({ permitted, excluded }: TestConstraints): Extension {
  const toSubtrees = (names: Subtrees): asn1.GeneralSubtrees =>
    new asn1.GeneralSubtrees(
      names.map((name) => new asn1.GeneralSubtree({ base: new asn1.GeneralName(name) })),
    );
  const constraints = new asn1.NameConstraints({
    ...(permitted && { permittedSubtrees: toSubtrees(permitted) }),
    ...(excluded && { excludedSubtrees: toSubtrees(excluded) }),
  });
  return new Extension(asn1.id_ce_nameConstraints, true, AsnConvert.serialize(constraints));
}

export class TestCa {
  /** The CA certificate, in PEM. */
  readonly cert: string;
  readonly serial: Buffer = randomBytes(8);
  readonly #commonName: string;
  readonly #identity: Identity;
  readonly #privateKey: KeyObject;

  /**
   * Without `parent`, the CA is self-signed. A string as `limits` is the only DNS domain that it may issue
   * certificates for.
   */
  constructor(commonName = "test CA", parent?: TestCa, limits?: string | TestConstraints) {
    const { publicKey, privateKey } = createKeys();
    this.#commonName = commonName;
    this.#identity = createIdentity(createName("CN", commonName), publicKey);
    this.#privateKey = privateKey;
    const constraints = typeof limits === "string" ? { permitted: [{ dNSName: limits }] } : limits;
    const extensions = constraints === undefined ? [] : [createNameConstraints(constraints)];
    const fields = { subject: this.#identity, extensions, hosts: [], usages: [], isCa: true };
    this.cert = (parent ?? this).#sign({ ...fields, serial: this.serial }, 30);
  }

  /** The CA private key, in PEM. */
  get key(): string {
    return this.#privateKey.export({ type: "pkcs8", format: "pem" }).toString();
  }

  issue(options: IssueOptions = {}): IssuedCertificate {
    const { publicKey, privateKey } = options.keys ?? createKeys();
    const { commonName = "somebody", days = 30, startMs } = options;
    const { hosts = ["127.0.0.1", "localhost"], usages = ["server", "client"] } = options;
    const serial = randomBytes(8);
    const name = options.subject ? new Name(options.subject) : createName("CN", commonName);
    const subject = createIdentity(name, publicKey);
    const fields = { serial, subject, hosts, uris: options.uris ?? [], usages };
    const cert = this.#sign({ ...fields, isCa: false }, days, startMs);
    const isIntact = !options.subject || toDer(cert).includes(Buffer.from(options.subject));
    assert(isIntact, "the library has changed the encoding of the subject");
    return { cert, key: privateKey.export({ type: "pkcs8", format: "pem" }).toString(), serial };
  }

  /** Issues a certificate and writes it to `directory/<name>.pem` and `directory/<name>-key.pem`. */
  issueFiles(directory: string, name: string, options: IssueOptions = {}): IssuedFiles {
    return writePair(directory, name, this.issue(options));
  }

  /** Writes the CA certificate to a file and returns its path. */
  writeFile(directory: string): string {
    const file = join(directory, `${this.#commonName.replaceAll(" ", "-")}.pem`);
    writeFileSync(file, this.cert);
    return file;
  }

  /** Returns a revocation list in PEM, valid for `days` more days. */
  revoke(serials: readonly Buffer[], days = 1): string {
    const signer = createSigner(this.#privateKey);
    const now = toTime(Date.now());
    const entries = serials.map(
      (serial) =>
        new asn1.RevokedCertificate({
          userCertificate: toSerialNumber(serial),
          revocationDate: now,
        }),
    );
    const tbsCertList = new asn1.TBSCertList({
      version: asn1.Version.v2,
      signature: signer.algorithm,
      issuer: toAsn1Name(this.#identity.name),
      thisUpdate: now,
      nextUpdate: toTime(Date.now() + days * DAY_MS),
      ...(entries.length > 0 ? { revokedCertificates: entries } : {}),
    });
    const signature = signer.sign(tbsCertList);
    const list = new asn1.CertificateList({
      tbsCertList,
      signatureAlgorithm: signer.algorithm,
      signature,
    });
    return toPem(list, "X509 CRL");
  }

  #sign(fields: SignedFields, days: number, notBeforeMs = Date.now() - DAY_MS): string {
    const dates = { notBeforeMs, notAfterMs: notBeforeMs + days * DAY_MS };
    return createCertificate({ ...fields, ...dates, issuer: this.#identity }, this.#privateKey);
  }
}

type SignedFields = Omit<CertificateFields, "issuer" | "notBeforeMs" | "notAfterMs">;

/** Returns the bytes that a PEM text encodes. etcd reads revocation lists in this form only. */
export function toDer(pem: string): Buffer {
  return Buffer.from(pem.replaceAll(/-----[^-]+-----|\n/g, ""), "base64");
}

export function writePair(
  directory: string,
  name: string,
  { cert, key }: IssuedCertificate,
): IssuedFiles {
  mkdirSync(directory, { recursive: true });
  const files = {
    certFile: join(directory, `${name}.pem`),
    keyFile: join(directory, `${name}-key.pem`),
  };
  writeFileSync(files.certFile, cert);
  writeFileSync(files.keyFile, key);
  return files;
}
