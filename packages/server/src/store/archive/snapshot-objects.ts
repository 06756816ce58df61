/** Uploads and downloads full snapshots. The data object is an etcd snapshot file, or an age file that contains one. */
import { createHash } from "node:crypto";
import { KVORUM_VERSION } from "../../base/lib/version.ts";
import type { ObjectStore } from "../../base/object-store/object-store.ts";
import { BadObjectError, missingIdentityError } from "./archive-error.ts";
import type { Decryptor, Encryptor } from "../../base/age/cipher.ts";
import {
  encodeDocument,
  snapshotDirectory,
  type SnapshotManifest,
  type SnapshotObject,
  snapshotStem,
} from "./layout.ts";
import type { Position } from "../state/checkpoint-position.ts";
import { toBadObject } from "./log-objects.ts";

export interface SnapshotUpload {
  readonly timeline: string;
  readonly position: Position & Pick<SnapshotManifest, "runningMs" | "isEarly">;
  readonly nonce: string;
  readonly totalBytes: number;
  /** Each chunk is valid only until the next one is requested. */
  readonly chunks: AsyncIterable<Uint8Array>;
  readonly encryptor: Encryptor | undefined;
}

/** Uploads the data, which readers ignore until `publishSnapshot`. */
export async function uploadSnapshot(
  store: ObjectStore,
  { timeline, position, nonce, totalBytes, chunks, encryptor }: SnapshotUpload,
): Promise<SnapshotObject> {
  const stem = snapshotStem(position, nonce);
  const file = encryptor === undefined ? `${stem}.db` : `${stem}.db.age`;
  const directory = snapshotDirectory(timeline);
  const hash = createHash("sha256");
  let bytes = 0;
  async function* hashed(): AsyncGenerator<Uint8Array> {
    for await (const chunk of encryptor?.encryptStream(chunks) ?? chunks) {
      hash.update(chunk);
      bytes += chunk.length;
      yield chunk;
    }
  }
  await store.putStream(directory + file, hashed(), totalBytes);
  return {
    ...position,
    file,
    bytes,
    sha256: hash.digest("hex"),
    recipients: encryptor?.recipients ?? [],
    release: KVORUM_VERSION,
    name: directory + file,
    manifestName: `${directory}${stem}.json`,
  };
}

export async function publishSnapshot(store: ObjectStore, snapshot: SnapshotObject): Promise<void> {
  const { name: _name, manifestName, ...manifest } = snapshot;
  await store.put(manifestName, encodeDocument(manifest satisfies SnapshotManifest));
}

/** Yields the stored bytes. Throws `BadObjectError`, possibly after the last chunk, if they do not match the manifest. */
export async function* readStoredSnapshot(
  store: ObjectStore,
  { name, sha256 }: SnapshotObject,
): AsyncGenerator<Uint8Array> {
  const hash = createHash("sha256");
  try {
    for await (const chunk of store.get(name)) {
      hash.update(chunk);
      yield chunk;
    }
  } catch (error) {
    throw toBadObject(name, error);
  }
  if (hash.digest("hex") !== sha256) {
    throw new BadObjectError(name, "is corrupt (checksum mismatch)");
  }
}

/** Throws unless the snapshot is unencrypted or `decryptor` has a key for it. */
export function checkIdentity({ recipients }: SnapshotManifest, decryptor?: Decryptor): void {
  if (recipients.length === 0) return;
  if (decryptor?.recipients.some((recipient) => recipients.includes(recipient)) === true) return;
  throw missingIdentityError(recipients, { hasIdentity: decryptor !== undefined });
}
