/** Creates a member's self-signed certificate (`--auto-tls`, `--peer-auto-tls`). */
import type { Env } from "../../base/env/env.ts";
import { replaceFile, tryStat } from "../../base/env/file-io.ts";
import { createPrivateDirectory } from "../../base/env/private-directory.ts";
import type { CertificateFiles } from "./certificate-files.ts";

const YEAR_MS = 365 * 24 * 3600 * 1000;
const SERIAL_BYTES = 16;

export interface SelfSignedOptions {
  /** Directory of `cert.pem` and `key.pem`; created if it is missing. */
  readonly directory: string;
  /** IP addresses and DNS names that the certificate is valid for. */
  readonly hosts: readonly string[];
  readonly validityYears: number;
}

/** Returns the files from an earlier start, regardless of their age, or creates new ones. */
export async function ensureSelfSigned(
  options: SelfSignedOptions,
  env: Pick<Env, "clock" | "fs" | "log" | "random">,
): Promise<Pick<CertificateFiles, "certFile" | "keyFile">> {
  const { directory } = options;
  const pair = { certFile: `${directory}/cert.pem`, keyFile: `${directory}/key.pem` };
  const existing = await Promise.all([pair.certFile, pair.keyFile].map((p) => tryStat(env.fs, p)));
  if (!existing.includes(undefined)) return pair;
  const { createName, createSelfSigned } = await import("./certificate.ts");
  const notBeforeMs = env.clock.wallMs();
  const { pem: certificate, privateKey } = await createSelfSigned(createName("O", "kvorum"), {
    serial: env.random.bytes(SERIAL_BYTES),
    notBeforeMs,
    notAfterMs: notBeforeMs + options.validityYears * YEAR_MS,
    hosts: options.hosts,
    usages: ["server", "client"],
  });
  const key = privateKey.export({ type: "pkcs8", format: "pem" });
  await createPrivateDirectory(env.fs, directory);
  await replaceFile(env.fs, directory, "key.pem", Buffer.from(key));
  await replaceFile(env.fs, directory, "cert.pem", Buffer.from(certificate));
  env.log.info("created a self-signed certificate", { path: pair.certFile, hosts: options.hosts });
  return pair;
}
