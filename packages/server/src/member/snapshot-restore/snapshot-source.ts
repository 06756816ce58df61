/** Makes a snapshot file the source of a restore. */
import { AlarmMember, type StorageEngine } from "@kvorum/proto";
import { FileSource } from "../../base/env/random-access-source.ts";
import { createSha256 } from "../../base/env/sha256.ts";
import { BUCKET_NAME } from "../../store/snapshot-file/buckets/names.ts";
import { ContentDigest } from "../../store/snapshot-file/digest.ts";
import {
  type BucketImport,
  type ImportResult,
  importSnapshot,
  importVerifiedSnapshot,
  RestoreImport,
} from "../../store/snapshot-file/store-import.ts";
import { formatId } from "../../store/membership/member.ts";
import { alarmName } from "../../store/state/alarm-store.ts";
import { createBulkLoader } from "../../store/storage/create-bulk-loader.ts";
import type { Engines } from "../../store/storage/engine.ts";
import { StoreBulkLoader } from "../../store/storage/store-bulk-loader.ts";
import {
  countReads,
  type ProgressListener,
  withProgress,
} from "../../store/snapshot-file/offline/read-progress.ts";
import {
  type MemberOptions,
  type RestoreDeps,
  restoreMember,
  type RestoreSource,
} from "./restore.ts";
import { readFileSecurity } from "./source-security.ts";

export interface RestoreOptions extends MemberOptions {
  readonly snapshotPath: string;
  /** Defaults to LevelDB. */
  readonly storageEngine?: StorageEngine | undefined;
  /** Accepts a file with a missing or wrong digest, such as a file copied from a data directory. */
  readonly skipHashCheck: boolean;
  /** Added to the revision of the last write; 0 leaves that revision unchanged. */
  readonly bumpRevision: bigint;
  /** Must be true if and only if the revision is bumped. All revisions up to the new one then read as compacted. */
  readonly markCompacted: boolean;
  /** Replaces the two options above: the cluster takes its revision from the clock when it first starts. */
  readonly autoBump?: boolean | undefined;
  readonly onProgress?: ProgressListener | undefined;
}

/** Translates etcdutl's options. */
export async function restoreInto(deps: RestoreDeps, options: RestoreOptions): Promise<void> {
  const { autoBump, markCompacted, bumpRevision } = options;
  await restoreMember(snapshotSource(deps, options), {
    ...options,
    tls: { kind: "unknown" },
    revision:
      autoBump === true
        ? { kind: "provisional" }
        : { kind: "bump", amount: markCompacted ? bumpRevision : 0n },
  });
}

export function snapshotSource(
  deps: RestoreDeps,
  {
    snapshotPath,
    skipHashCheck,
    onProgress,
  }: Pick<RestoreOptions, "snapshotPath" | "skipHashCheck" | "onProgress">,
): RestoreSource {
  const { fs } = deps.env;
  return {
    deps,
    name: snapshotPath,
    // `load` reports a corrupt file, in etcdutl's words.
    preview: () => readFileSecurity(fs, snapshotPath).catch(() => undefined),
    async load(directory, log) {
      await using source = await FileSource.open(fs, snapshotPath);
      const hash = createSha256(source.size);
      try {
        const digest = new ContentDigest(hash);
        const target = withoutAlarms(createImport(deps.engines, directory, digest), log);
        const { revision } = await importSource(source, target, skipHashCheck, onProgress);
        const security = await readFileSecurity(fs, snapshotPath);
        return { revision, digest: await digest.finish(), security };
      } finally {
        hash.close();
      }
    },
  };
}

/** Writes the engine's files for a snapshot file to an empty directory. */
export async function importFile(
  { env, engines }: RestoreDeps,
  path: string,
  directory: string,
  skipHashCheck = false,
): Promise<ImportResult> {
  await using source = await FileSource.open(env.fs, path);
  return await importSource(source, createImport(engines, directory), skipHashCheck);
}

function createImport(engines: Engines, directory: string, digest?: ContentDigest): BucketImport {
  return new RestoreImport(new StoreBulkLoader(createBulkLoader(engines, directory)), digest);
}

/**
 * Alarms describe the old members' disks, and would block the writes of the new cluster. The digest omits them too, so
 * that a member whose restore kept them has another cluster ID.
 */
function withoutAlarms(target: BucketImport, log: RestoreOptions["log"]): BucketImport {
  return {
    async write(bucket, entries) {
      if (bucket !== BUCKET_NAME.alarm) return target.write(bucket, entries);
      for (const { key } of entries) {
        const { memberID, alarm } = AlarmMember.decode(key);
        log("cleared an alarm of the old cluster", {
          "member-id": formatId(memberID),
          alarm: alarmName(alarm),
        });
      }
    },
    finish: () => target.finish(),
    close: () => target.close(),
  };
}

function importSource(
  source: FileSource,
  target: BucketImport,
  skipHashCheck: boolean,
  onProgress?: ProgressListener,
): Promise<ImportResult> {
  return withProgress(source.size, onProgress, (report) =>
    skipHashCheck
      ? importSnapshot(countReads(source, report), target)
      : importVerifiedSnapshot(source, target, report),
  );
}
