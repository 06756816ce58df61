/** Derives from a backup's own records how its cluster was secured. */
import { User } from "@kvorum/proto";
import type { FileSystem } from "../../base/env/file-system.ts";
import { FileSource } from "../../base/env/random-access-source.ts";
import { ImageReader } from "../../store/snapshot-file/bolt/image-reader.ts";
import { BUCKET_NAME } from "../../store/snapshot-file/buckets/names.ts";
import {
  readBucket,
  readDescription,
} from "../../store/snapshot-file/offline/describe-snapshot.ts";
import {
  clusterSettingsKey,
  decodeSettings,
  TLS_REQUIRED_RECORD,
  TRUST_RECORD_PREFIX,
} from "../../store/state/cluster-settings.ts";
import { isPlaintext } from "../../store/state/requires-tls.ts";
import type { RawSettings } from "../../store/state/setting-values.ts";

export interface SourceSecurity {
  /** `required` means that the cluster enforced TLS, and `peers` that only its peer URLs show TLS. */
  readonly tls: "none" | "peers" | "required";
  readonly issuesCertificates: boolean;
  /** Says how root logs in, unless auth is off. */
  readonly auth: "off" | "password" | "certificate";
}

export interface SecurityRecords {
  /** Empty in a file from `backup restore --output` or `snapshot save --data-dir`. */
  readonly peerUrls: readonly string[];
  readonly settings: RawSettings;
  /** An archive's log has no membership changes, so `peerUrls` are as old as these settings of its snapshot. */
  readonly settingsBeforeReplay?: RawSettings;
  readonly isAuthEnabled: boolean;
  /** The stored record of the user root. */
  readonly root: Uint8Array | undefined;
}

export function describeSecurity(records: SecurityRecords): SourceSecurity {
  const { peerUrls, settings, settingsBeforeReplay = settings, isAuthEnabled, root } = records;
  const hasPeerTls = peerUrls.some((url) => url.startsWith("https:"));
  // The records outlive a return to plaintext, so beside plaintext URLs they count only if they are newer.
  const isCurrent = (name: string): boolean =>
    hasPeerTls || peerUrls.length === 0 || !settingsBeforeReplay.has(name);
  const isRequired = settings.has(TLS_REQUIRED_RECORD) && isCurrent(TLS_REQUIRED_RECORD);
  const peerTls = hasPeerTls && !peerUrls.some(isPlaintext) ? "peers" : "none";
  return {
    tls: isRequired ? "required" : peerTls,
    issuesCertificates: [...settings.keys()].some(
      (name) => name.startsWith(TRUST_RECORD_PREFIX) && (isRequired || isCurrent(name)),
    ),
    auth: isAuthEnabled ? describeLogin(root) : "off",
  };
}

function describeLogin(root: Uint8Array | undefined): SourceSecurity["auth"] {
  return root && User.decode(root).options?.noPassword === true ? "certificate" : "password";
}

/** Reads no keys, and ignores the digest. */
export async function readFileSecurity(fs: FileSystem, path: string): Promise<SourceSecurity> {
  const { members, isAuthEnabled } = await readDescription(fs, path);
  await using source = await FileSource.open(fs, path);
  const image = await ImageReader.open(source);
  const cluster = await readBucket(image, BUCKET_NAME.cluster);
  const settings = cluster.get(clusterSettingsKey.toString());
  return describeSecurity({
    peerUrls: members.flatMap(({ peerUrls }) => peerUrls),
    settings: settings === undefined ? new Map() : decodeSettings(settings),
    isAuthEnabled,
    root: (await readBucket(image, BUCKET_NAME.authUsers)).get("root"),
  });
}
