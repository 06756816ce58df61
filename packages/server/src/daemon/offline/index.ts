/**
 * Offline operations on files, without a running member: the part of the server code that the CLI needs. Each function
 * imports its dependencies lazily, because loading all of them would take longer than most operations.
 */
import type { RestoreContents, RestorePurge } from "@kvorum/proto";
import { createNodeEnv } from "../../base/env/node-env.ts";
import type { MoveOptions, MoveResult } from "../../features/move/record-moves.ts";
import type { TlsHost } from "../../features/secure/tls-host.ts";
import type { IssuedClientCertificate } from "../../features/pki/issuer.ts";
import type { ArchiveOptions, RestoredState } from "../../features/backup/restore/api.ts";
import type {
  Ancestry,
  AncestryOptions,
} from "../../store/snapshot-file/offline/compare-ancestry.ts";
import type { FileDifference } from "../../store/snapshot-file/offline/compare-files.ts";
import type { DefragmentResult } from "./defragment.ts";
import type { SnapshotDescription } from "../../store/snapshot-file/offline/describe-snapshot.ts";
import type { StoppedMemberState } from "./export-data-dir.ts";
import type { FileHash } from "../../store/snapshot-file/offline/hash-kv.ts";
import type { RestoredSigner, RestoreSignerOptions } from "./restore-signer.ts";
import type { IssueHostOptions, IssueOptions } from "./issue-certificate.ts";
import type {
  ArchiveComparison,
  ArchivedWrites,
} from "../../features/rescue/offline/compare-archive.ts";
import { createDeps, createGuardedDeps } from "./create-deps.ts";
import type { RecoverableData } from "../../features/rescue/offline/find-survivors.ts";
import type { DataLocation } from "../../store/state/opened-directory.ts";
import type { RestoreOptions } from "../../member/snapshot-restore/snapshot-source.ts";
import type { SnapshotContents } from "../../store/snapshot-file/offline/snapshot-contents.ts";
import type { PositionScanner } from "../../store/snapshot-file/offline/position-scanner.ts";
import type { SnapshotStatus } from "../../store/snapshot-file/offline/status.ts";
import { type EncryptedInput, toDecryptor } from "./age.ts";
import type { FindOptions, FoundBackup, FoundSnapshot } from "./find-backup.ts";
import type { PlainOptions } from "./plain-snapshot.ts";

export * from "./age.ts";
export { openArchiveReader as openArchive } from "./create-deps.ts";
export type { ArchiveReader as BackupArchive } from "../../features/backup/restore/archive-reader.ts";
export type { FoundBackup, FoundSnapshot } from "./find-backup.ts";
export { openObject, type OpenedObject } from "./objects.ts";
export { findGoRejection, type GoRejection } from "../../transport/tls/go-compatibility.ts";
export type { MoveOptions, MoveResult } from "../../features/move/record-moves.ts";
export type { RestoredSigner } from "./restore-signer.ts";
export type { HostReport, TlsHost } from "../../features/secure/tls-host.ts";
export type { OwnCertificateFiles } from "../../config/tls-mode.ts";
export type { RestoreTarget } from "../../store/archive/restore-plan.ts";
export type { RetentionPolicy } from "../../store/archive/retention.ts";
export type { TimelineSummary } from "../../store/archive/summary.ts";
export type * from "../../features/backup/restore/api.ts";
export type { Ancestry } from "../../store/snapshot-file/offline/compare-ancestry.ts";
export type { FileDifference } from "../../store/snapshot-file/offline/compare-files.ts";
export type { DefragmentResult } from "./defragment.ts";
export type { SnapshotDescription } from "../../store/snapshot-file/offline/describe-snapshot.ts";
export type { StoppedMemberState } from "./export-data-dir.ts";
export type { FileHash } from "../../store/snapshot-file/offline/hash-kv.ts";
export type { ArchiveComparison } from "../../features/rescue/offline/compare-archive.ts";
export type { RecoverableData };
export type { Survivor } from "../../features/rescue/offline/survivor.ts";
export type { DataLocation } from "../../store/state/opened-directory.ts";
export type { RestoreOptions } from "../../member/snapshot-restore/snapshot-source.ts";
export type {
  PurgedVersions,
  SnapshotContents,
} from "../../store/snapshot-file/offline/snapshot-contents.ts";
export type { ScannedPosition } from "../../store/snapshot-file/offline/position-scanner.ts";
export type { SnapshotStatus } from "../../store/snapshot-file/offline/status.ts";

/** Resolves a path, a URL or "-" to a snapshot or an archive. */
export async function findBackup(location: string, options: FindOptions): Promise<FoundBackup> {
  return (await import("./find-backup.ts")).findBackup(location, options);
}

/** Calls `use` with the path of the snapshot as a plain, regular file. */
export async function withPlainSnapshot<T>(
  snapshot: FoundSnapshot,
  options: Omit<PlainOptions, "getDecryptor"> & Pick<EncryptedInput, "getIdentities">,
  use: (path: string) => Promise<T>,
): Promise<T> {
  const getDecryptor = async () => toDecryptor(await options.getIdentities());
  const plain = await import("./plain-snapshot.ts");
  return plain.withPlainSnapshot(snapshot, { ...options, getDecryptor }, use);
}

/** Throws if the file is missing or is not a valid bbolt database. */
export async function snapshotStatus(
  path: string,
  onProgress?: (fraction: number) => void,
): Promise<SnapshotStatus> {
  const { readStatus } = await import("../../store/snapshot-file/offline/status.ts");
  return readStatus(createNodeEnv({ logLevel: "warn" }).fs, path, onProgress);
}

/**
 * Returns the hash of a snapshot file's history at a revision (0 for the latest). Like etcdutl, it ignores the digest.
 */
export async function hashKv(path: string, revision: number): Promise<FileHash> {
  const { readHashKv } = await import("../../store/snapshot-file/offline/hash-kv.ts");
  return readHashKv(createNodeEnv({ logLevel: "warn" }).fs, path, revision);
}

/** Returns a snapshot file's provenance and members. Ignores the digest. */
export async function describeSnapshot(path: string): Promise<SnapshotDescription> {
  const { readDescription } = await import(
    "../../store/snapshot-file/offline/describe-snapshot.ts"
  );
  return readDescription(createNodeEnv({ logLevel: "warn" }).fs, path);
}

/** Returns a scanner that finds the revision and the Raft index of a snapshot while it is streamed. */
export async function createPositionScanner(): Promise<PositionScanner> {
  return new (
    await import("../../store/snapshot-file/offline/position-scanner.ts")
  ).PositionScanner();
}

/** Returns a snapshot file's users and roles, and its versions that the purges cover. Ignores the digest. */
export async function snapshotContents(
  path: string,
  purges: readonly RestorePurge[],
): Promise<SnapshotContents> {
  const { readFileContents } = await import(
    "../../store/snapshot-file/offline/snapshot-contents.ts"
  );
  return readFileContents(createNodeEnv({ logLevel: "warn" }).fs, path, purges);
}

export async function describeRevivedAccess(
  cluster: RestoreContents,
  restored: SnapshotContents,
): Promise<string | undefined> {
  const { describeRevivedAccess: describe } = await import("../../store/auth/revived-access.ts");
  return describe(cluster, restored);
}

/** Decides from their records whether one snapshot file continues the history of another. Verifies both digests. */
export async function compareAncestry(
  earlier: string,
  later: string,
  options: AncestryOptions,
): Promise<Ancestry> {
  const { compareAncestry: compare } = await import(
    "../../store/snapshot-file/offline/compare-ancestry.ts"
  );
  return compare(createNodeEnv({ logLevel: "warn" }).fs, earlier, later, options);
}

/** Returns the keys that differ between two snapshot files, in order. Throws like `snapshotStatus`. */
export async function compareSnapshots(before: string, after: string): Promise<FileDifference[]> {
  const { compareFiles } = await import("../../store/snapshot-file/offline/compare-files.ts");
  return compareFiles(createNodeEnv({ logLevel: "warn" }).fs, before, after);
}

/**
 * Builds the data directory of a member of a new cluster from an etcd or Kvorum snapshot file. A failure
 * leaves no files behind. Errors use etcdutl's messages where they exist.
 */
export async function restoreSnapshot(options: RestoreOptions): Promise<void> {
  const { restoreInto } = await import("../../member/snapshot-restore/snapshot-source.ts");
  return restoreInto(await createGuardedDeps("warn", options.storageEngine), options);
}

/** Loads a snapshot file into temporary files in an existing directory. Throws like `restoreSnapshot`. */
export async function loadSnapshot(
  path: string,
  options: { readonly workDirectory: string; readonly skipHashCheck?: boolean },
): Promise<RestoredState> {
  const { loadSnapshotFile } = await import("../../features/backup/restore/restored-state.ts");
  return loadSnapshotFile(await createGuardedDeps("warn"), path, options);
}

/** Loads a stopped member's data into temporary files in an existing directory. Rejects if the member is running. */
export async function loadDataDirectory(
  location: DataLocation,
  workDirectory: string,
  skipsCorrupt = false,
): Promise<StoppedMemberState> {
  const exported = await import("./export-data-dir.ts");
  return exported.loadDataDirectory(
    await createGuardedDeps("error"),
    location,
    workDirectory,
    skipsCorrupt,
  );
}

/**
 * Reclaims the disk space of deleted data in a stopped member's data directory. Throws if it is not a
 * member's directory or is in use. Only root may defragment a directory owned by another user.
 */
export async function defragmentDataDir(dataDir: string): Promise<DefragmentResult> {
  const { defragmentStore } = await import("./defragment.ts");
  return defragmentStore(await createDeps("warn"), dataDir);
}

/** Generates a private key in PEM, and a certificate signing request for it in DER. */
export async function createClientKey(
  commonName: string,
): Promise<{ readonly privateKey: string; readonly csr: Uint8Array }> {
  const { createCertificateRequest } = await import("../../transport/tls/certificate-request.ts");
  return createCertificateRequest(commonName);
}

/** Signs a client certificate with the CA key in a signer's data directory. The member may be running. */
export async function issueClientCertificate(
  options: IssueOptions,
): Promise<IssuedClientCertificate> {
  const { issueFromDataDir } = await import("./issue-certificate.ts");
  return issueFromDataDir(options, createNodeEnv({ logLevel: "warn" }));
}

/** Like `issueClientCertificate`, for a member that keeps its certificate outside its data directory. */
export async function issueMemberCertificate(
  options: IssueHostOptions,
): Promise<IssuedClientCertificate> {
  const { issueHostFromDataDir } = await import("./issue-certificate.ts");
  return issueHostFromDataDir(options, createNodeEnv({ logLevel: "warn" }));
}

/** Stores a saved CA key in a data directory, unless it is not the member's current one. The member may be running. */
export async function restoreSigner(options: RestoreSignerOptions): Promise<RestoredSigner> {
  const signer = await import("./restore-signer.ts");
  return signer.restoreSigner(options, (await createDeps("error")).env);
}

/** Records new addresses of members in a data directory. Its member may be running. */
export async function moveMembers(options: MoveOptions): Promise<MoveResult> {
  const { recordMoves } = await import("../../features/move/record-moves.ts");
  return recordMoves(await createDeps("error"), options);
}

/** Opens a running member's data directory for the steps of `kvorumctl cluster tls`. */
export async function openTlsHost(dataDir: string): Promise<TlsHost> {
  const host = await import("../../features/secure/tls-host.ts");
  return new host.TlsHost(await createDeps("error"), dataDir);
}

/** Has the running member of a data directory give root a random password, and returns that password. */
export async function resetRootPassword(dataDir: string): Promise<string> {
  const { requestRootPassword } = await import("./root-password-request.ts");
  return requestRootPassword((await createDeps("warn")).env, dataDir);
}

/** A planned recovery of a cluster that has lost its quorum. */
export interface Rescue {
  readonly recoverable: RecoverableData;
  /**
   * Compares the most up-to-date survivor with a backup archive. If the result is `recoverable`, `execute` appends the
   * missing writes. Rejects only if the URL or the identities are malformed.
   */
  readonly compareArchive: (url: string, options: ArchiveOptions) => Promise<ArchiveComparison>;
  /**
   * Turns the most up-to-date surviving member into a single-member cluster, and prevents the others from restarting.
   * Can be rerun after an interruption. Rejects if a member is running again or the directory has changed.
   */
  readonly execute: (options?: { readonly keepsRevision?: boolean }) => Promise<void>;
}

/**
 * Reads the data directories of stopped members without modifying them. Rejects like `findSurvivors`.
 * `certificate` is presented to members that might still be running, which may be silent for `probeTimeoutMs`.
 * With `dropFrom`, the rescue drops the log entry with that index and all later ones, which may be unreadable.
 */
export async function openRescue(
  locations: readonly DataLocation[],
  certificate: { readonly cert?: Buffer | undefined; readonly key?: Buffer | undefined } = {},
  probeTimeoutMs?: number,
  dropFrom?: number,
): Promise<Rescue> {
  const { createRescueProbe } = await import(
    "../../features/rescue/offline/require-members-stopped.ts"
  );
  const { findSurvivors } = await import("../../features/rescue/offline/find-survivors.ts");
  const { rescueNewest } = await import("../../features/rescue/offline/rescue.ts");
  const deps = await createDeps("error");
  const probe = await createRescueProbe(deps.env.fs, locations, certificate, probeTimeoutMs);
  const recoverable = await findSurvivors(deps, locations, probe, dropFrom);
  let archived: ArchivedWrites | undefined;
  const compareArchive: Rescue["compareArchive"] = async (url, options) => {
    const { compareWithArchiveAt } = await import("../../features/rescue/offline/open-archive.ts");
    archived = await compareWithArchiveAt(deps, url, options, recoverable.survivors[0]);
    return archived.comparison;
  };
  const execute: Rescue["execute"] = (options) =>
    rescueNewest(deps, recoverable, probe, archived?.recovered, options?.keepsRevision);
  return { recoverable, compareArchive, execute };
}
