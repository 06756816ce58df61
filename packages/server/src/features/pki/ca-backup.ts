/** The file of `kvorumctl cert save-ca`: JSON, encrypted with age. Certificates and keys are in PEM. */
import { SaveCaResponse } from "@kvorum/proto";
import { createEncryptor } from "../../base/age/age.ts";
import { toError } from "../../base/lib/error-code.ts";
import { failedPrecondition, invalidArgument } from "../../base/lib/status-errors.ts";
import { ValueError } from "../../base/lib/value-error.ts";
import { getFingerprint } from "../../transport/tls/fingerprint.ts";
import { formatCertificates, formatKeys } from "./certificates.ts";
import { requireSigningCa } from "./issuer.ts";
import type { Keystore } from "./keystore.ts";
import { type Side, SIDES } from "./managed-files.ts";
import { type Rotation, toState } from "./state.ts";
import { bySide, type SideLists } from "./trust-record.ts";

const FORMAT = "kvorum-ca/1";

export interface CaBackup {
  readonly clusterId: string;
  readonly timeMs: number;
  /** The key that signs comes first. A rotation in progress has two. */
  readonly keys: string;
  readonly trusted: Readonly<Record<Side, string>>;
  readonly rotation?: Rotation | undefined;
  readonly crls: SideLists;
}

/** Rejects with an `EtcdError`. */
export async function createCaBackup(
  keystore: Keystore,
  cluster: Pick<CaBackup, "clusterId" | "timeMs" | "crls">,
  recipients: readonly string[],
): Promise<SaveCaResponse> {
  const encryptor = await createEncryptor(recipients).catch((error: unknown) => {
    throw invalidArgument(toError(error).message);
  });
  const { sides, cas, state, rotation } = keystore;
  const ca = requireSigningCa(keystore, "peer");
  const hasMtls = SIDES.every((side) => sides[side].trusted.length > 0);
  if (!hasMtls || requireSigningCa(keystore, "client") !== ca) {
    throw failedPrecondition(
      "a CA backup needs mTLS with one CA for clients and peers: keep copies of your own CA files instead",
    );
  }
  const newest = rotation?.certificate ?? ca.certificate;
  if (keystore.heldCa(newest) === undefined) {
    throw failedPrecondition(
      "this member lacks the new CA key: resume the rotation with kvorumctl cert rotate-ca",
    );
  }
  const backup: CaBackup = {
    ...cluster,
    keys: formatKeys([...new Set([ca, ...cas])].map(({ key }) => key)),
    trusted: bySide((side) => formatCertificates(sides[side].trusted)),
    rotation: state.rotation,
  };
  const file = await encryptor.encrypt(Buffer.from(JSON.stringify({ format: FORMAT, ...backup })));
  return SaveCaResponse.create({ file, ca: getFingerprint(newest) });
}

/** Takes the start of a decrypted file. */
export function isCaBackup(head: Buffer): boolean {
  return head.toString("latin1").startsWith(`{"format":"${FORMAT}"`);
}

/** Takes the decrypted file. Throws a `ValueError` that never quotes it. */
export function parseCaBackup(plaintext: Uint8Array, path: string): CaBackup {
  try {
    const backup = JSON.parse(Buffer.from(plaintext).toString()) as CaBackup & { format: string };
    const { format, clusterId, timeMs, keys, trusted, rotation, crls } = backup;
    toState({ rotation, holders: [] });
    const texts = [clusterId, keys, trusted.client, trusted.peer, ...crls.client, ...crls.peer];
    const hasTexts = texts.every((text) => typeof text === "string");
    if (format === FORMAT && Number.isFinite(timeMs) && hasTexts) return backup;
  } catch {
    // The parser's message could quote a private key.
  }
  throw new ValueError(
    `${path} is not a CA backup that this release can read: use a file from kvorumctl cert save-ca`,
  );
}
