/** Validates the certificates in the TLS options. No error quotes a value, which could be a private key. */
import { createPrivateKey, X509Certificate } from "node:crypto";
import { existsSync, readFileSync } from "node:fs";
import type { Certificates, PemField } from "./certificates.ts";

export function readPemFile(field: PemField, path: unknown): Buffer {
  if (typeof path !== "string" || path === "" || path.includes("-----BEGIN ")) {
    throw new TypeError(`tls.${field}File takes a path; pass PEM as tls.${field}`);
  }
  let reason: string | undefined;
  try {
    return readFileSync(path);
  } catch (cause) {
    const { code, message } = cause as NodeJS.ErrnoException;
    // A key in base64 may stand in place of the path.
    reason = field === "key" && !/\.\w+$/.test(path) ? code : message;
  }
  throw new Error(`cannot read tls.${field}File: ${reason}`);
}

/** `files` holds the paths of the fields that come from files. */
export function checkCertificates(
  certificates: Certificates,
  files: Partial<Record<PemField, string>>,
): void {
  const nameOf = (field: PemField): string => files[field] ?? `tls.${field}`;
  const parse = <Parsed>(field: PemField, parser: (pem: Buffer) => Parsed): Parsed | undefined => {
    const pem = certificates[field];
    // An empty CA is a trust store without certificates, which is fine for endpoints that need none.
    if (pem === undefined || (pem.length === 0 && !files[field])) return undefined;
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
  const { ca } = certificates;
  // OpenSSL parses such a block, but it is not a trust anchor, as in Go.
  if (ca?.includes("BEGIN TRUSTED CERTIFICATE") && !ca.includes("BEGIN CERTIFICATE")) {
    throw new TypeError(
      `${nameOf("ca")} is in OpenSSL's TRUSTED format; convert it with openssl x509`,
    );
  }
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
}

/** Rejects certificates that pass `checkCertificates`, but would be worse than the current ones. */
export function checkReplacement(next: Certificates, current: Certificates): void {
  for (const [field, pem] of Object.entries(next)) {
    if (pem.length === 0 && current[field as PemField]?.length !== 0)
      throw new TypeError(`the PEM for tls.${field} is empty`);
    // OpenSSL ignores a truncated certificate at the end of a bundle, as in a file that is being written.
    if (pem.lastIndexOf("-----BEGIN ") > pem.lastIndexOf("-----END ")) {
      throw new TypeError(`the PEM for tls.${field} is truncated`);
    }
  }
  const [leaf, old] = [next, current].map(({ cert }) => cert && new X509Certificate(cert));
  if (leaf && old && isValid(old) && !isValid(leaf)) {
    throw new Error(`the new certificate is valid only from ${leaf.validFrom} to ${leaf.validTo}`);
  }
}

function isValid({ validFrom, validTo }: X509Certificate): boolean {
  return Date.parse(validFrom) <= Date.now() && Date.now() < Date.parse(validTo);
}
