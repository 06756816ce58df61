/** Reads the CA that the operator gives to `kvorum init`, and the age identity that decrypts it. */
import { decryptBytes, inputName, readKeyFile } from "../../base/age/age-file.ts";
import { readDecryptor } from "../../base/age/age-identities.ts";
import type { Decryptor } from "../../base/age/cipher.ts";
import type { FlagSet } from "../../config/flags/flag-set.ts";
import type { Env } from "../../base/env/env.ts";
import type { FileSystem } from "../../base/env/file-system.ts";
import { ValueError } from "../../base/lib/value-error.ts";
import { type ClusterPkiOptions, openCa } from "../../features/pki/bootstrap.ts";
import { type CaBackup, parseCaBackup } from "../../features/pki/ca-backup.ts";
import { parseCaKeyFile } from "../../features/pki/ca-key-file.ts";
import { parseCertificates, parseKeys } from "../../features/pki/certificates.ts";
import { SIDES } from "../../features/pki/managed-files.ts";
import { restoreCa } from "../../features/pki/restored-ca.ts";
import { bySide, type SideLists } from "../../features/pki/trust-record.ts";
import { parseRevokedSerials, readConfiguredFile } from "../../transport/tls/certificate-files.ts";
import { readText } from "./init-files.ts";
import type { InitOptions } from "./init-options.ts";

interface CaFiles {
  readonly certificate: string;
  readonly key: string;
  /** Set if the key file is a CA backup. */
  readonly backup?: CaBackup;
}

type GetDecryptor = () => Promise<Decryptor | undefined>;

async function readDecrypted(
  flag: string,
  path: string,
  getDecryptor: GetDecryptor,
): Promise<Buffer> {
  return decryptBytes(await readKeyFile(`--${flag}`, path), {
    name: inputName(path),
    getDecryptor,
  });
}

async function openCaFiles(
  fs: FileSystem,
  { certFile, keyFile }: NonNullable<InitOptions["ca"]>,
  getDecryptor: GetDecryptor,
): Promise<CaFiles> {
  const certificate = certFile && (await readText(fs, certFile));
  if (certFile !== undefined && certificate === undefined) {
    throw new ValueError(`--ca-file ${certFile} does not exist`);
  }
  const { keys: key, backup } = parseCaKeyFile(
    await readDecrypted("ca-key-file", keyFile, getDecryptor),
    keyFile,
  );
  if (backup === undefined) {
    if (certificate !== undefined) return { certificate, key };
    throw new ValueError("--ca-file and --ca-key-file must be given together");
  }
  const cas = parseCertificates(certificate ?? backup.trusted.peer);
  if (!parseKeys(key).some((one) => cas.some((ca) => ca.checkPrivateKey(one)))) {
    throw new ValueError(
      `${keyFile} holds no key of --ca-file: omit that flag, or use another CA backup`,
    );
  }
  return { certificate: backup.trusted.peer, key, backup };
}

/** Reads the key file only if no certificate file is given. */
export async function readCaCertificates(
  fs: FileSystem,
  ca: NonNullable<InitOptions["ca"]>,
): Promise<string> {
  if (ca.certFile !== undefined) return (await readText(fs, ca.certFile)) ?? "";
  return (await openCaFiles(fs, ca, () => readDecryptor(ca.identity))).certificate;
}

/** Reads the CA for an init without `--restore`. */
export async function readCaFiles(
  fs: FileSystem,
  { ca }: Pick<InitOptions, "ca">,
): Promise<ClusterPkiOptions["ca"]> {
  if (ca === undefined) return undefined;
  const { backup, ...files } = await openCaFiles(fs, ca, () => readDecryptor(ca.identity));
  if (backup === undefined) return files;
  const { rotation, ...saved } = restoreCa(backup, [], { path: ca.keyFile, allowsOtherCa: false });
  if (rotation === undefined || rotation.phase === "complete") return { ...files, saved };
  throw new ValueError(
    `${ca.keyFile} was saved during a CA rotation, which only --restore can resume: add that flag, or use a later file`,
  );
}

/** Returns undefined if the cluster gets a new CA. `--ca-file` counts as a backup that is older than any data. */
export async function readCaBackup(
  { ca, restore }: Pick<InitOptions, "ca" | "restore">,
  decryptor: Decryptor | undefined,
  env: Env,
): Promise<{ readonly path: string; readonly backup: CaBackup } | undefined> {
  if (ca !== undefined) {
    const files = await openCaFiles(env.fs, ca, () => Promise.resolve(decryptor));
    if (files.backup !== undefined) return { path: ca.keyFile, backup: files.backup };
    openCa(files, env).checkValidity();
    const trusted = bySide(() => files.certificate);
    const backup = { clusterId: "", timeMs: 0, keys: files.key, trusted, crls: bySide(() => []) };
    return { path: ca.certFile ?? ca.keyFile, backup };
  }
  if (restore?.caBackup === undefined) return undefined;
  const path = inputName(restore.caBackup);
  const plaintext = await readDecrypted("ca-backup", restore.caBackup, async () => {
    if (decryptor !== undefined) return decryptor;
    throw new ValueError("--ca-backup needs --identity, the age key file that decrypts it");
  });
  return { path, backup: parseCaBackup(plaintext, path) };
}

/** Takes the result of `readCaBackup`, in which the operator's own CA belongs to no cluster. */
export function classifyCa(backup: CaBackup | undefined): "new" | "saved" | "external" {
  if (backup === undefined) return "new";
  return backup.clusterId === "" ? "external" : "saved";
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
