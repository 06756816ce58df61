/** A CA for tests that issues and revokes certificates. */
import {
  generateKeyPairSync,
  type KeyObject,
  type KeyPairKeyObjectResult,
  randomBytes,
} from "node:crypto";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import {
  type CertificateUsage,
  createCertificate,
  encodeExtension,
  encodeName,
  encodeSigned,
  encodeTime,
} from "../certificate.ts";
import { contextTag, encode, encodeInteger, encodeObjectId, encodeSequence } from "../der.ts";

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
  /** Default 127.0.0.1 and localhost. */
  readonly hosts?: readonly string[];
  /** Defaults to both server and client. */
  readonly usages?: readonly CertificateUsage[];
  /** Defaults to a new P-256 pair. */
  readonly keys?: KeyPairKeyObjectResult;
  /** Validity in days, beginning yesterday or at `startMs`. Default 30. */
  readonly days?: number;
  readonly startMs?: number;
}

function createKeys(): KeyPairKeyObjectResult {
  return generateKeyPairSync("ec", { namedCurve: "P-256" });
}

/** Name constraints (RFC 5280, section 4.2.1.10) with one permitted subtree. */
function encodeNameConstraint(domain: string): Buffer {
  const subtree = encodeSequence(encode(contextTag(2, false), Buffer.from(domain)));
  const permitted = encode(contextTag(0, true), subtree);
  return encodeExtension("2.5.29.30", true, encodeSequence(permitted));
}

export class TestCa {
  /** The CA certificate, in PEM. */
  readonly cert: string;
  readonly serial: Buffer = randomBytes(8);
  readonly #name: { readonly commonName: string };
  readonly #privateKey: KeyObject;

  /**
   * Without `parent`, the CA is self-signed. With `domain`, it may issue certificates only for DNS names in
   * that domain.
   */
  constructor(commonName = "test CA", parent?: TestCa, domain?: string) {
    const { publicKey, privateKey } = createKeys();
    this.#name = { commonName };
    this.#privateKey = privateKey;
    const extensions = domain === undefined ? [] : [encodeNameConstraint(domain)];
    const identity = { subject: this.#name, publicKey, extensions };
    const fields = { ...identity, hosts: [], usages: [], isCa: true };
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
    const fields = { serial, subject: { commonName }, publicKey, hosts, usages };
    const cert = this.#sign({ ...fields, isCa: false }, days, startMs);
    return { cert, key: privateKey.export({ type: "pkcs8", format: "pem" }).toString(), serial };
  }

  /** Issues a certificate and writes it to `directory/<name>.pem` and `directory/<name>-key.pem`. */
  issueFiles(directory: string, name: string, options: IssueOptions = {}): IssuedFiles {
    return writePair(directory, name, this.issue(options));
  }

  /** Writes the CA certificate to a file and returns its path. */
  writeFile(directory: string): string {
    const file = join(directory, `${this.#name.commonName.replaceAll(" ", "-")}.pem`);
    writeFileSync(file, this.cert);
    return file;
  }

  /** Returns a revocation list in PEM, valid for `days` more days. */
  revoke(serials: readonly Buffer[], days = 1): string {
    const now = encodeTime(Date.now());
    const entries = serials.map((serial) => encodeSequence(encodeInteger(serial), now));
    const content = encodeSequence(
      encodeInteger(Buffer.of(1)),
      encodeSequence(encodeObjectId("1.2.840.10045.4.3.2")),
      encodeName(this.#name),
      now,
      encodeTime(Date.now() + days * DAY_MS),
      ...(entries.length > 0 ? [encodeSequence(...entries)] : []),
    );
    return encodeSigned("X509 CRL", content, this.#privateKey);
  }

  #sign(fields: SignedFields, days: number, notBeforeMs = Date.now() - DAY_MS): string {
    const dates = { notBeforeMs, notAfterMs: notBeforeMs + days * DAY_MS };
    return createCertificate({ ...fields, ...dates, issuer: this.#name }, this.#privateKey);
  }
}

type SignedFields = Omit<
  Parameters<typeof createCertificate>[0],
  "issuer" | "notBeforeMs" | "notAfterMs"
>;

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
