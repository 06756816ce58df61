/** Reads and validates the certificate and key files given by flags. */
import { createPrivateKey, type KeyObject, X509Certificate } from "node:crypto";
import { readFileSync, statSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { attempt } from "@kvorum/proto";
import { pemToUtf8 } from "@kvorum/proto/text";
import type { TlsCertificates, TlsOptions } from "@kvorum/client";
import { CtlError, Explanation } from "../ctl-error.ts";
import { ExitCode } from "../exit-codes.ts";
import type { FlagValues } from "../grammar/flag-values.ts";
import { formatOsError } from "../io/os-error.ts";

export type LoadedTls = TlsOptions & Readonly<Record<keyof TlsCertificates, Buffer | undefined>>;

interface TlsFile {
  readonly path: string;
  readonly content: Buffer;
}

/** `message` is etcdctl's text, mostly from Go's crypto/tls. `explanation` restates it in plain language. */
function badFile(message: string, explanation?: string): CtlError {
  const options = explanation === undefined ? {} : { cause: new Explanation(explanation) };
  return new CtlError(ExitCode.badArgs, message, options);
}

async function read(path: string): Promise<TlsFile | undefined> {
  if (path === "") return undefined;
  try {
    // An asynchronous read starts the thread pool, which only pays off for a pipe, because that may block.
    const content = statSync(path).isFile() ? readFileSync(path) : await readFile(path);
    return { path, content: pemToUtf8(content) };
  } catch (error) {
    throw badFile(formatOsError("open", error, path));
  }
}

const containsCertificate = ({ content }: TlsFile): boolean =>
  /BEGIN [\w ]*CERTIFICATE-/.test(pem(content));
const containsKey = ({ content }: TlsFile): boolean =>
  /BEGIN [\w ]*PRIVATE KEY-/.test(pem(content));
const pem = (content: Buffer): string => content.toString("latin1");

function parseCertificate({ content }: TlsFile): X509Certificate | undefined {
  // The library's details do not help operators.
  return attempt(() => new X509Certificate(content));
}

/** Explains why a file contains no usable PEM certificate, and how to fix it. */
function explainMissingCertificate(file: TlsFile): string {
  const { path } = file;
  if (containsCertificate(file)) return `the certificate in ${path} is corrupt`;
  if (parseCertificate(file) === undefined) return `there is no certificate in ${path}`;
  return `${path} is DER-encoded; convert it to PEM: openssl x509 -inform der -in ${path}`;
}

function loadCertificate(file: TlsFile, key: TlsFile): X509Certificate {
  const certificate = containsCertificate(file) ? parseCertificate(file) : undefined;
  if (certificate !== undefined) return certificate;
  if (!containsKey(file)) {
    const message = "tls: failed to find any PEM data in certificate input";
    throw badFile(message, explainMissingCertificate(file));
  }
  const message =
    "tls: failed to find certificate PEM data in certificate input, but did find a private key; " +
    "PEM inputs may have been switched";
  const isSwapped = containsCertificate(key) && !containsKey(key);
  const swapped = `the certificate and key are swapped: ${file.path} contains the key and ${key.path} the certificate`;
  throw badFile(message, isSwapped ? swapped : `${file.path} contains a key but no certificate`);
}

function loadKey(file: TlsFile): KeyObject {
  const { path, content } = file;
  try {
    return createPrivateKey(content);
  } catch {
    if (pem(content).includes("ENCRYPTED")) {
      const explanation = `the key in ${path} is encrypted; decrypt it: openssl pkey -in ${path}`;
      throw badFile("tls: failed to parse private key", explanation);
    }
    if (containsKey(file)) {
      throw badFile("tls: failed to parse private key", `the key in ${path} is corrupt`);
    }
    const message = containsCertificate(file)
      ? "tls: found a certificate rather than a key in the PEM for the private key"
      : "tls: failed to find any PEM data in key input";
    throw badFile(message, `there is no private key in ${path}`);
  }
}

function checkPair(cert: TlsFile, key: TlsFile): void {
  if (loadCertificate(cert, key).checkPrivateKey(loadKey(key))) return;
  const explanation = `the key in ${key.path} does not match the certificate in ${cert.path}`;
  throw badFile("tls: private key does not match public key", explanation);
}

function checkCaFile(file: TlsFile): void {
  const { path, content } = file;
  if (content.includes("BEGIN TRUSTED CERTIFICATE") && !content.includes("BEGIN CERTIFICATE")) {
    throw badFile(`${path} is in OpenSSL's TRUSTED format; convert it: openssl x509 -in ${path}`);
  }
  if (containsCertificate(file) && parseCertificate(file) !== undefined) return;
  throw badFile(explainMissingCertificate(file));
}

/** Omits a pipe, and a file that has become unreadable, for which the client keeps the earlier content. */
export function rereadTlsFiles(flags: FlagValues): TlsCertificates {
  const [ca, cert, key] = ["cacert", "cert", "key"].map((name) => {
    const path = flags.string(name);
    return attempt(() => (statSync(path).isFile() ? pemToUtf8(readFileSync(path)) : undefined));
  });
  return { ca, cert, key };
}

/** Reads the TLS files. A missing or invalid file is reported as a bad argument. */
export async function readTlsOptions(flags: FlagValues): Promise<LoadedTls> {
  const [cert, key, cacert] = [flags.string("cert"), flags.string("key"), flags.string("cacert")];
  const insecureSkipVerify = flags.bool("insecure-skip-tls-verify");
  if ((cert === "") !== (key === "")) {
    throw badFile(`KeyFile and CertFile must both be present[key: ${key}, cert: ${cert}]`);
  }
  const [certFile, keyFile] = [await read(cert), await read(key)];
  if (certFile !== undefined && keyFile !== undefined) checkPair(certFile, keyFile);
  const ca = await read(cacert);
  if (ca !== undefined) checkCaFile(ca);
  return { cert: certFile?.content, key: keyFile?.content, ca: ca?.content, insecureSkipVerify };
}
