/** Reads the certificate files for client or peer TLS, and checks that they are consistent. */
import { createPrivateKey, type KeyObject, X509Certificate } from "node:crypto";
import { createSecureContext } from "node:tls";
import { pemToUtf8 } from "@kvorum/proto/text";
import type { FileSystem } from "../../base/env/file-system.ts";
import { readFile } from "../../base/env/file-io.ts";
import { errorCode, toError } from "../../base/lib/error-code.ts";
import type { TlsSettings } from "../../config/tls-settings.ts";
import { type CertificateDates, getCertificateDates } from "./certificate-dates.ts";
import { CertificateError } from "./certificate-error.ts";

/** File paths. An empty string means that the file is not configured. */
export type CertificateFiles = Pick<TlsSettings, FileName>;

const FILE_NAMES = [
  "certFile",
  "keyFile",
  "dialCertFile",
  "dialKeyFile",
  "trustedCaFile",
  "crlFile",
] as const;

export type FileName = (typeof FILE_NAMES)[number];

/** The contents of the files; undefined for those that are not configured. */
export type FileContents = Readonly<Record<FileName, Buffer | undefined>>;

/** A certificate chain and its key, in PEM. */
export interface CertificatePair {
  readonly cert: Buffer;
  readonly key: Buffer;
}

export interface Certificates {
  readonly serverPair: CertificatePair | undefined;
  readonly dialPair: CertificatePair | undefined;
  /** The trusted CA bundle, in PEM. */
  readonly ca: Buffer | undefined;
  readonly caCertificates: readonly X509Certificate[];
  /** Revoked serial numbers, formatted like `X509Certificate.serialNumber`. */
  readonly revoked: ReadonlySet<string>;
  /** One entry for each configured file. */
  readonly dates: readonly CertificateDates[];
}

const REASONS: Readonly<Record<string, string>> = {
  ENOENT: "no such file or directory",
  EACCES: "permission denied",
  EISDIR: "is a directory",
};

/** Returns undefined for an empty path. Rejects with `CertificateError`. */
export async function readConfiguredFile(
  fs: FileSystem,
  path: string,
): Promise<Buffer | undefined> {
  if (path === "") return undefined;
  try {
    return pemToUtf8(await readFile(fs, path));
  } catch (error) {
    const reason = REASONS[errorCode(error) ?? ""] ?? String(error);
    throw new CertificateError(`open ${path}: ${reason}`, { cause: error });
  }
}

/** Rejects with `CertificateError` if one of the named files cannot be read. */
export async function readNamedFiles<Name extends FileName>(
  fs: FileSystem,
  files: CertificateFiles,
  names: readonly Name[],
): Promise<Pick<FileContents, Name>> {
  const read = names.map(
    async (name) => [name, await readConfiguredFile(fs, files[name])] as const,
  );
  return Object.fromEntries(await Promise.all(read)) as Pick<FileContents, Name>;
}

/** Reads all configured files. Rejects with `CertificateError` if one cannot be read. */
export function readContents(fs: FileSystem, files: CertificateFiles): Promise<FileContents> {
  return readNamedFiles(fs, files, FILE_NAMES);
}

export function contentsEqual(a: FileContents, b: FileContents): boolean {
  return FILE_NAMES.every((name) => {
    const [one, other] = [a[name], b[name]];
    return one === other || (one !== undefined && other !== undefined && one.equals(other));
  });
}

function readCertificate(pem: string | Buffer): X509Certificate | undefined {
  try {
    return new X509Certificate(pem);
  } catch {
    return undefined; // The library's error message would not help an operator.
  }
}

const PEM_CERTIFICATE = /-----BEGIN (?:X509 )?CERTIFICATE-----[^-]*(?:-----END [^-]*-----)?/g;

/**
 * Parses the certificates one by one. After a corrupt one, OpenSSL would silently skip the rest and reject
 * the clients of those CAs.
 */
function readCaCertificates(file: Buffer | undefined, path: string): X509Certificate[] {
  if (file === undefined) return [];
  const pemBlocks = file.toString("latin1").match(PEM_CERTIFICATE) ?? [];
  if (pemBlocks.length === 0) throw new CertificateError(`there is no certificate in ${path}`);
  return pemBlocks.map((pem, index) => {
    const certificate = readCertificate(pem);
    if (certificate !== undefined) return certificate;
    throw new CertificateError(`certificate ${index + 1} in ${path} is corrupt`);
  });
}

/** Checks that the certificate and key match, with the error messages of Go's crypto/tls. */
function validateKeyPair(
  cert: Buffer | undefined,
  key: Buffer | undefined,
  [certPath, keyPath]: readonly [string, string],
): CertificatePair | undefined {
  if (cert === undefined || key === undefined) return undefined;
  const certificate = readCertificate(cert);
  if (certificate === undefined) {
    if (cert.includes("PRIVATE KEY-----") && readCertificate(key) !== undefined) {
      const details = `${certPath} holds the key, ${keyPath} the certificate`;
      throw new CertificateError(`certificate and key are swapped: ${details}`);
    }
    throw new CertificateError(
      `tls: failed to find any PEM data in certificate input: ${certPath} must hold a certificate in PEM format`,
    );
  }
  let privateKey: KeyObject;
  try {
    privateKey = createPrivateKey(key);
  } catch (cause) {
    const reason = key.includes("ENCRYPTED")
      ? "failed to parse private key: it is encrypted"
      : "failed to find any PEM data in key input";
    throw new CertificateError(
      `tls: ${reason}: ${keyPath} must hold an unencrypted key in PEM format`,
      { cause },
    );
  }
  if (!certificate.checkPrivateKey(privateKey)) {
    throw new CertificateError(
      `tls: private key does not match public key: ${keyPath} must hold the key of ${certPath}`,
    );
  }
  return { cert, key };
}

/** Rejects with `CertificateError`. The parser is loaded only if there is a list. */
export async function parseRevokedSerials(
  list: Buffer | undefined,
  path: string,
): Promise<ReadonlySet<string>> {
  if (list === undefined) return new Set();
  const { readRevokedSerials } = await import("./revocation-list.ts");
  try {
    return readRevokedSerials(list);
  } catch (cause) {
    throw new CertificateError(`there is no revocation list in ${path}`, { cause });
  }
}

/** Lets OpenSSL validate everything together: the key may be too short, or an intermediate certificate corrupt. */
function checkUsable(
  pair: CertificatePair | undefined,
  ca: Buffer | undefined,
  paths: readonly string[],
): void {
  try {
    createSecureContext({ ...pair, ca });
  } catch (cause) {
    const names = paths.filter((path) => path !== "").join(" and ");
    const { message } = toError(cause);
    const text = message.includes("key too small")
      ? `(key too small): reissue what has an RSA key of less than 2048 bits in ${names}`
      : `(${message}): check ${names}`;
    throw new CertificateError(`tls: certificates cannot be used ${text}`, { cause });
  }
}

/** Reads a certificate and its intermediate certificates. */
export function readChain(file: Buffer | undefined): X509Certificate[] {
  if (file === undefined) return [];
  const pemBlocks = file.toString("latin1").match(PEM_CERTIFICATE) ?? [file];
  return pemBlocks.map(readCertificate).filter((certificate) => certificate !== undefined);
}

function collectDates(
  { certFile, dialCertFile }: FileContents,
  files: CertificateFiles,
  caCertificates: readonly X509Certificate[],
): CertificateDates[] {
  return [
    getCertificateDates("server", files.certFile, readChain(certFile)),
    getCertificateDates("client", files.dialCertFile, readChain(dialCertFile)),
    getCertificateDates("authority", files.trustedCaFile, caCertificates),
  ].filter(({ periods }) => periods.length > 0);
}

/** Parses all but the CRL. Throws `CertificateError`. `files` are the paths that `contents` were read from. */
export function toCertificates(
  contents: FileContents,
  files: CertificateFiles,
): Omit<Certificates, "revoked"> {
  const ca = contents.trustedCaFile;
  const caCertificates = readCaCertificates(ca, files.trustedCaFile);
  const serverPair = validateKeyPair(contents.certFile, contents.keyFile, [
    files.certFile,
    files.keyFile,
  ]);
  const dialPaths = [files.dialCertFile, files.dialKeyFile] as const;
  const dialPair =
    validateKeyPair(contents.dialCertFile, contents.dialKeyFile, dialPaths) ?? serverPair;
  checkUsable(serverPair, ca, [files.certFile, files.trustedCaFile]);
  checkUsable(dialPair, ca, [files.dialCertFile, files.trustedCaFile]);
  const dates = collectDates(contents, files, caCertificates);
  return { serverPair, dialPair, ca, caCertificates, dates };
}

/** Reads and validates one key pair and a CA file, for a single use. */
export async function readCertificates(
  fs: FileSystem,
  paths: Pick<CertificateFiles, "certFile" | "keyFile" | "trustedCaFile">,
): Promise<Pick<Certificates, "serverPair" | "ca">> {
  const files = { ...paths, dialCertFile: "", dialKeyFile: "", crlFile: "" };
  return toCertificates(await readContents(fs, files), files);
}
