/** Reads where a snapshot file comes from, without reading its keys or verifying its digest. */
import {
  PROVENANCE_END,
  readProvenance,
  type RecordedBackupSettings,
  type SnapshotProvenance,
} from "@kvorum/proto";
import type { FileSystem } from "../../../base/env/file-system.ts";
import { FileSource } from "../../../base/env/random-access-source.ts";
import { toBuffer } from "../../../base/lib/bytes.ts";
import { decodeMember } from "../../membership/member-codec.ts";
import { backupOriginKey } from "../../state/backup-store.ts";
import { clusterSettingsKey, decodeSettings } from "../../state/cluster-settings.ts";
import { readRecordedSettings } from "../../state/recorded-backup-settings.ts";
import { ImageReader } from "../bolt/image-reader.ts";
import { META_KEY } from "../buckets/meta-bucket.ts";
import { BUCKET_NAME } from "../buckets/names.ts";
import { hasDigest } from "../digest.ts";

export interface SnapshotMember {
  /** In hexadecimal. */
  readonly id: string;
  readonly name: string;
  readonly peerUrls: readonly string[];
}

export interface SnapshotDescription {
  /** Undefined in files of etcd's tools, of releases before 0.6.0, and of backup archives. */
  readonly provenance: SnapshotProvenance | undefined;
  readonly members: readonly SnapshotMember[];
  readonly removedMemberIds: readonly string[];
  /** The last applied Raft entry. */
  readonly index: number;
  readonly isAuthEnabled: boolean;
  /** Present if the cluster had continuous backup. Empty in files of releases before 0.7.0. */
  readonly backupSettings?: RecordedBackupSettings;
}

export async function readDescription(fs: FileSystem, path: string): Promise<SnapshotDescription> {
  await using source = await FileSource.open(fs, path);
  const image = await ImageReader.open(source);
  const head = toBuffer(await source.read(0, PROVENANCE_END));
  const members = [...(await readBucket(image, BUCKET_NAME.members))].map(toMember);
  const index = (await readBucket(image, BUCKET_NAME.meta)).get(META_KEY.consistentIndex);
  const backupSettings = findBackupSettings(await readBucket(image, BUCKET_NAME.cluster));
  return {
    // A file without a digest may have been modified since it was saved.
    provenance: hasDigest(source.size) ? readProvenance(head) : undefined,
    members: members.toSorted((a, b) => (a.name < b.name ? -1 : 1)),
    removedMemberIds: [...(await readBucket(image, BUCKET_NAME.membersRemoved)).keys()],
    index: index?.length === 8 ? Number(index.readBigUInt64BE()) : 0,
    isAuthEnabled: (await readBucket(image, BUCKET_NAME.auth)).get("authEnabled")?.[0] === 1,
    ...(backupSettings && { backupSettings }),
  };
}

export async function readBucket(image: ImageReader, name: string): Promise<Map<string, Buffer>> {
  const records = new Map<string, Buffer>();
  const bucket = await image.bucket(name);
  if (bucket === undefined) return records;
  for await (const entries of image.entries(bucket)) {
    for (const { key, value } of entries) records.set(toBuffer(key).toString(), Buffer.from(value));
  }
  return records;
}

/** A restore ignores these records, so a malformed one must not make the file unusable. */
function toMember([id, record]: [string, Buffer]): SnapshotMember {
  try {
    const { name, peerURLs } = decodeMember(record.toString());
    return { id, name, peerUrls: peerURLs };
  } catch {
    return { id, name: "", peerUrls: [] };
  }
}

function findBackupSettings(cluster: Map<string, Buffer>): RecordedBackupSettings | undefined {
  if (!cluster.has(backupOriginKey.toString())) return undefined;
  const stored = cluster.get(clusterSettingsKey.toString());
  return (stored && readRecordedSettings(decodeSettings(stored))) ?? {};
}
