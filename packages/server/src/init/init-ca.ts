/** Reads the CA that the operator gives to `kvorum init`, and the age identity that decrypts it. */
import { createReadStream } from "node:fs";
import { toUtf8 } from "@kvorum/proto/text";
import { createDecryptor } from "../backup/format/age.ts";
import type { Decryptor } from "../backup/format/cipher.ts";
import type { FlagSet } from "../config/flags/flag-set.ts";
import type { Env } from "../env/env.ts";
import type { FileSystem } from "../env/file-system.ts";
import { ValueError } from "../lib/value-error.ts";
import { type ClusterPkiOptions, openCa } from "../pki/bootstrap.ts";
import { type CaBackup, parseCaBackup } from "../pki/ca-backup.ts";
import { SIDES } from "../pki/managed-files.ts";
import { bySide, type SideLists } from "../pki/trust-record.ts";
import { parseRevokedSerials, readConfiguredFile } from "../tls/certificate-files.ts";
import { readText } from "./init-files.ts";
import type { InitOptions, RestoreRequest } from "./init-options.ts";
import { explainDecoding, unreadableError } from "./restore-source.ts";

/** Keeps a snapshot that was given to the wrong flag from filling the memory. */
const INPUT_BYTES_MAX = 64 * 1024 * 1024;

export async function readCaFiles(
  fs: FileSystem,
  { ca }: Pick<InitOptions, "ca">,
): Promise<ClusterPkiOptions["ca"]> {
  if (ca === undefined) return undefined;
  const read = async (flag: string, path: string): Promise<string> => {
    const text = await readText(fs, path);
    if (text === undefined) throw new ValueError(`--${flag} ${path} does not exist`);
    return text;
  };
  return {
    certificate: await read("ca-file", ca.certFile),
    key: await read("ca-key-file", ca.keyFile),
  };
}

/** Also reads pipes, so that a secret need not be stored on the host. */
async function readInput(flag: string, path: string): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  try {
    const stream = createReadStream(path, path === "-" ? { fd: 0, autoClose: false } : {});
    for await (const chunk of stream as AsyncIterable<Buffer>) {
      chunks.push(chunk);
      if ((bytes += chunk.length) > INPUT_BYTES_MAX) break;
    }
  } catch (error) {
    throw unreadableError(flag, path, error);
  }
  if (bytes <= INPUT_BYTES_MAX) return Buffer.concat(chunks);
  throw new ValueError(`${path} is too large for --${flag}: check the path`);
}

export async function readIdentity({ identity }: RestoreRequest): Promise<Decryptor | undefined> {
  if (identity === undefined) return undefined;
  return createDecryptor(toUtf8(await readInput("identity", identity)).toString());
}

/** Returns undefined if the cluster gets a new CA. `--ca-file` counts as a backup that is older than any data. */
export async function readCaBackup(
  options: Pick<InitOptions, "ca" | "restore">,
  decryptor: Decryptor | undefined,
  env: Env,
): Promise<{ readonly path: string; readonly backup: CaBackup } | undefined> {
  const path = options.restore?.caBackup ?? options.ca?.certFile;
  if (path === undefined) return undefined;
  const files = await readCaFiles(env.fs, options);
  if (files !== undefined) {
    openCa(files, env).checkValidity();
    const trusted = bySide(() => files.certificate);
    const backup = { clusterId: "", timeMs: 0, keys: files.key, trusted, crls: bySide(() => []) };
    return { path, backup };
  }
  if (decryptor === undefined) {
    throw new ValueError("--ca-backup needs --identity, the age key file that decrypts it");
  }
  const plaintext = await decryptor
    .decrypt(await readInput("ca-backup", path))
    .catch((error: unknown) => Promise.reject(explainDecoding(path, error)));
  return { path, backup: parseCaBackup(plaintext, path) };
}

/** A CRL in the configuration file overrides the restored one, so it must revoke at least as much. */
export async function checkConfiguredCrls(
  fs: FileSystem,
  flags: FlagSet,
  crls: SideLists,
): Promise<void> {
  for (const side of SIDES) {
    const flag = `${side}-crl-file`;
    if (!flags.isSet(flag) || crls[side].length === 0) continue;
    const path = flags.get(flag, "string");
    const configured = await parseRevokedSerials(await readConfiguredFile(fs, path), path);
    const restored = await parseRevokedSerials(Buffer.from(crls[side].join("")), "the backup");
    const missing = [...restored].find((serial) => !configured.has(serial));
    if (missing === undefined) continue;
    throw new ValueError(
      `${flag} in the configuration file would readmit the revoked certificate ${missing.toLowerCase()}: ` +
        "update that CRL, or remove the key to use the restored one",
    );
  }
}
