/** The trust anchors of a connection, in DER: those of a CA file, or else those of the host. */
import { type Dirent, readdirSync, readFileSync, readlinkSync } from "node:fs";
import { delimiter, join } from "node:path";
import tls from "node:tls";
import { attempt } from "../attempt.ts";

const PEM_CERTIFICATE = /-----BEGIN (?:X509 )?CERTIFICATE-----([^-]*)-----END /g;

/** Go reads the first of these files that exists, and all of the directories. */
const FILES = [
  "/etc/ssl/certs/ca-certificates.crt",
  "/etc/pki/tls/certs/ca-bundle.crt",
  "/etc/ssl/ca-bundle.pem",
  "/etc/pki/tls/cacert.pem",
  "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",
  "/etc/ssl/cert.pem",
];
const DIRECTORIES = ["/etc/ssl/certs", "/etc/pki/tls/certs"];

let hostCas: readonly Buffer[] | undefined;

function readPemCertificates(pem: string): Buffer[] {
  const texts = new Set(Array.from(pem.matchAll(PEM_CERTIFICATE), ([, text]) => text!));
  return Array.from(texts, (text) => Buffer.from(text, "base64"));
}

/** As in Go, what cannot be read is skipped. */
function readFile(path: string): string {
  return attempt(() => readFileSync(path, "latin1")) ?? "";
}

function readDirectory(path: string): string[] {
  try {
    // A link to another file in the directory, such as one named after a hash, would repeat the work.
    const isAlias = (entry: Dirent): boolean =>
      entry.isSymbolicLink() && !readlinkSync(join(path, entry.name)).includes("/");
    const entries = readdirSync(path, { withFileTypes: true }).filter((entry) => !isAlias(entry));
    return entries.map(({ name }) => readFile(join(path, name)));
  } catch {
    return [];
  }
}

function readHostCas(): Buffer[] {
  const {
    SSL_CERT_FILE: file,
    SSL_CERT_DIR: directories,
    NODE_EXTRA_CA_CERTS: extra,
  } = process.env;
  const pems = [
    (file ? [file] : FILES).values().map(readFile).find(Boolean) ?? "",
    ...(directories ? directories.split(delimiter) : DIRECTORIES).flatMap(readDirectory),
  ];
  const isDefault = !file && !directories;
  const hasKeychain = process.platform === "darwin" || process.platform === "win32";
  if (isDefault && hasKeychain) pems.push(...tls.getCACertificates("system"));
  // Slim images have no store, and a keychain does not list all public CAs.
  if (isDefault && (hasKeychain || !pems.some(Boolean))) pems.push(...tls.rootCertificates);
  return readPemCertificates([...pems, extra ? readFile(extra) : ""].join("\n"));
}

/** The host's CAs are read once, as in Go. */
export function getTrustedCas(ca: tls.SecureContextOptions["ca"]): readonly Buffer[] {
  if (ca === undefined) return (hostCas ??= readHostCas());
  return readPemCertificates([ca].flat().join("\n"));
}
