/** Makes a member a signer with a saved CA key. The member then renews every certificate, as any signer does. */
import type { KeyObject } from "node:crypto";
import { join } from "node:path";
import { getCommonName } from "@kvorum/proto/go";
import { JOINED_DIR, JOINED_FILE, readJoined } from "../../config/joined-settings.ts";
import type { Env } from "../../base/env/env.ts";
import { replaceFile } from "../../base/env/file-io.ts";
import { errorCode } from "../../base/lib/error-code.ts";
import { ValueError } from "../../base/lib/value-error.ts";
import type { CaBackup } from "../../features/pki/ca-backup.ts";
import { parseCaKeyFile } from "../../features/pki/ca-key-file.ts";
import {
  formatKeys,
  notAfterMs,
  parseCertificates,
  tryParseKeys,
} from "../../features/pki/certificates.ts";
import { type Keystore, readManagedKeystore } from "../../features/pki/keystore.ts";
import { CA_KEY_FILE, ManagedFiles } from "../../features/pki/managed-files.ts";
import { getFingerprint } from "../../transport/tls/fingerprint.ts";

export interface RestoreSignerOptions {
  readonly dataDir: string;
  /** Names the file in errors. */
  readonly name: string;
  /** Returns a decrypted CA backup or PEM key. Called after the directory was checked, because it may prompt. */
  readonly read: () => Promise<Uint8Array>;
}

export interface RestoredSigner {
  readonly changed: boolean;
  readonly name: string;
  /** Empty if the member's configuration holds them. */
  readonly clientUrls: string;
  /** The fingerprint of the CA that signs. */
  readonly ca: string;
  readonly isRotating: boolean;
}

type SignerEnv = Pick<Env, "clock" | "fs" | "random">;

const NEW_CA_REMEDY = 'see "The CA has expired or has no backup" in docs/guides/certificates.md';

/** Takes only keys from the file: the member's own trusted CAs, CRLs and rotation are more recent. */
export async function restoreSigner(
  options: RestoreSignerOptions,
  env: SignerEnv,
): Promise<RestoredSigner> {
  const { dataDir, name } = options;
  const current = await openKeystore(dataDir, env);
  const settings = await new ManagedFiles(env.fs, dataDir).read(JOINED_FILE);
  const joined = readJoined(dataDir, () => (settings === "" ? undefined : Buffer.from(settings)));
  const { keys, backup } = parseCaKeyFile(await options.read(), name);
  const restored = current.withKeys(readKeys(keys, name), env);
  const ca = restored.signingCa("peer");
  const issuer = current.issuer("peer");
  // The member may also trust the CA of another cluster, which must not take over its certificates.
  const isOwnCa = [issuer, current.rotation?.certificate].some(
    (one) => one && restored.heldCa(one),
  );
  if (ca === undefined || !restored.isSigner || !isOwnCa) {
    throw new ValueError(`${name} ${describeMismatch(current, backup, joined?.clusterId)}`);
  }
  if (notAfterMs(ca.certificate) <= env.clock.wallMs()) {
    throw new ValueError(`the CA in ${name} has expired: correct the clock, or ${NEW_CA_REMEDY}`);
  }
  const missing = restored.cas.filter(
    ({ certificate }) => current.heldCa(certificate) === undefined,
  );
  if (missing.length > 0) {
    const pem = formatKeys([...current.ownKeys, ...missing.map(({ key }) => key)]);
    // One rename needs no journal, which a running member may be using.
    await replaceFile(env.fs, join(dataDir, JOINED_DIR), CA_KEY_FILE, Buffer.from(pem));
  }
  return {
    changed: missing.length > 0,
    name: joined?.flags["name"] ?? getCommonName(current.sides.peer.chain[0]!),
    clientUrls: joined?.flags["advertise-client-urls"] ?? "",
    ca: getFingerprint(ca.certificate),
    isRotating: current.isRotating,
  };
}

async function openKeystore(dataDir: string, env: SignerEnv): Promise<Keystore> {
  const wrongUser = new ValueError(
    `${dataDir} belongs to another user: run the command as that user or as root`,
  );
  const keystore = await readManagedKeystore(dataDir, env).catch((error: unknown) => {
    throw errorCode(error) === "EACCES" ? wrongUser : error;
  });
  const { chain, trusted } = keystore.sides.peer;
  if (chain.length === 0 || trusted.length === 0) {
    throw new ValueError(
      `${dataDir} holds no certificates that the cluster issued: correct --data-dir, ` +
        "or start a member that has your own files with --ca-key-file and --ca-identity-file",
    );
  }
  // The member could not read a private file that a user of its group wrote.
  const { uid } = await env.fs.stat(join(dataDir, JOINED_DIR));
  if (env.fs.uid !== 0 && env.fs.uid !== uid) throw wrongUser;
  return keystore;
}

function readKeys(pem: string, name: string): KeyObject[] {
  const keys = tryParseKeys(pem);
  if (keys.length > 0) return keys;
  throw new ValueError(
    `${name} is neither a CA backup nor a CA key in PEM: use a file from kvorumctl cert save-ca`,
  );
}

function describeMismatch(
  keystore: Keystore,
  backup: CaBackup | undefined,
  clusterId: string | undefined,
): string {
  const { rotation, sides } = keystore;
  const needed = getFingerprint(
    rotation?.certificate ?? keystore.issuer("peer") ?? sides.peer.trusted[0]!,
  );
  const ca = `CA ${needed.slice(0, 12)}`;
  const remedy = `use a file with that CA; if there is none, ${NEW_CA_REMEDY}`;
  if (backup === undefined)
    return `lacks a key of this member's ${ca} or of its client CA: ${remedy}`;
  if (
    parseCertificates(backup.rotation?.retiring ?? "")
      .map(getFingerprint)
      .includes(needed)
  ) {
    return `was saved after the cluster retired ${ca}, which this member still uses: use the data directory of a current member`;
  }
  return backup.clusterId === clusterId
    ? `is outdated, because the cluster has moved to ${ca}: ${remedy}`
    : `comes from cluster ${backup.clusterId}, and does not hold this member's ${ca}: ${remedy}`;
}
