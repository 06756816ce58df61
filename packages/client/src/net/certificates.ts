/** Validates the certificates in the TLS options. No error quotes a value, which could be a private key. */
import { createPrivateKey, X509Certificate } from "node:crypto";
import { existsSync } from "node:fs";
import type { TlsCertificates } from "./verify-host.ts";

export const PEM_FIELDS = ["ca", "cert", "key"] as const;
export type PemField = (typeof PEM_FIELDS)[number];
export type Certificates = Partial<Record<PemField, Buffer>>;

function toBuffer(value: unknown, field: PemField): Buffer {
  if (typeof value === "string" || ArrayBuffer.isView(value)) return Buffer.from(value as string);
  // Node.js accepts a list, such as `tls.rootCertificates`.
  if (Array.isArray(value))
    return Buffer.from(value.map((each) => toBuffer(each, field)).join("\n"));
  throw new TypeError(`tls.${field} must be PEM in a string or a Buffer`);
}

/** Returns copies of the fields that are set. */
export function toCertificates(input: TlsCertificates): Certificates {
  const fields = PEM_FIELDS.filter((field) => input[field]);
  return Object.fromEntries(fields.map((field) => [field, toBuffer(input[field], field)]));
}

/** Returns the parsed client certificate. `files` holds the paths of the fields that come from files. */
export function checkCertificates(
  certificates: Certificates,
  files: Partial<Record<PemField, string>>,
): X509Certificate | undefined {
  const nameOf = (field: PemField): string => files[field] ?? `tls.${field}`;
  const parse = <Parsed>(field: PemField, parser: (pem: Buffer) => Parsed): Parsed | undefined => {
    const pem = certificates[field];
    if (pem === undefined) return undefined;
    const expected = field === "key" ? "unencrypted private key" : "certificate";
    const problem = `${nameOf(field)} contains no valid ${expected} in PEM format`;
    if (!pem.includes("-----BEGIN ")) {
      const isPath = !files[field] && (/\.\w+$/.test(pem.toString()) || existsSync(pem));
      throw new TypeError(
        isPath ? `tls.${field} takes PEM, not a path; use tls.${field}File` : problem,
      );
    }
    try {
      return parser(pem);
    } catch (cause) {
      throw new TypeError(problem, { cause });
    }
  };
  parse("ca", (pem) => new X509Certificate(pem));
  const cert = parse("cert", (pem) => new X509Certificate(pem));
  const key = parse("key", createPrivateKey);
  if ((cert === undefined) !== (key === undefined)) {
    const missing = cert ? "key" : "cert";
    throw new TypeError(
      `mTLS needs both a certificate and its key; set tls.${missing} or tls.${missing}File`,
    );
  }
  if (cert && key && !cert.checkPrivateKey(key)) {
    throw new TypeError(
      `the key in ${nameOf("key")} does not match the certificate in ${nameOf("cert")}`,
    );
  }
  return cert;
}

/** OpenSSL ignores a truncated certificate at the end of a bundle, as in a file that is being written. */
export function checkComplete(certificates: Certificates): void {
  for (const [field, pem] of Object.entries(certificates)) {
    if (pem.lastIndexOf("-----BEGIN ") > pem.lastIndexOf("-----END ")) {
      throw new TypeError(`the PEM for tls.${field} is truncated`);
    }
  }
}
