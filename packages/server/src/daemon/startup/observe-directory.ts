/** Finds out what a data directory holds, and whether a member is running on it. */
import { readFully, tryStat, withFile } from "../../base/env/file-io.ts";
import { lockFile } from "../../base/env/file-lock.ts";
import { findLockHolder, type LockHolder } from "../../base/env/lock-holder.ts";
import { isOutOfSpace } from "../../base/env/out-of-space.ts";
import { toError } from "../../base/lib/error-code.ts";
import { StartError } from "../../member/bootstrap/bootstrap.ts";
import { adviseOnDamage, describeMissingLog } from "../../member/bootstrap/recovery-hints.ts";
import { checkRestoreRecord } from "../../member/bootstrap/restore-record.ts";
import {
  AUTO_JOIN_DIRECTORY,
  checkNoUnfinishedRestore,
} from "../../member/bootstrap/unfinished-restore.ts";
import { checkStoreNotStale, reconcileLog } from "../../member/continue-log.ts";
import type { Identity } from "../../member/member-options.ts";
import type { ClusterMember } from "../../store/membership/member.ts";
import { EngineError, type Engines } from "../../store/storage/engine.ts";
import { checkEngine, createEngines } from "../../store/storage/engines.ts";
import { POINTER, readPointer, storeName } from "../../store/storage/store-pointer.ts";
import { hasWal } from "../../consensus/wal/open-wal.ts";
import { listSegments } from "../../consensus/wal/segment-files.ts";
import { USED_DIRECTORY_ADVICE } from "../../base/lib/join-refusals.ts";
import { decodeHeader, HEADER_BYTES } from "../../consensus/wal/segment-header.ts";
import { readWal } from "../../consensus/wal/wal-reader.ts";
import { checkNoUnfinishedInit } from "./init-journal.ts";
import {
  checkNoMixedLogs,
  hasUnfinishedConversion,
} from "../../features/migration/adopt/layout.ts";
import type { EtcdMember } from "../../features/migration/adopt/etcd-directory.ts";
import { checkNoMismatch } from "../../features/migration/start-checks.ts";
import { checkNotFenced } from "../../member/bootstrap/fence.ts";
import { findEntryError } from "../../features/rescue/dropped-entries.ts";
import { wasForced } from "../../features/rescue/force-new-cluster.ts";
import { committedMembers, entriesAfter } from "../../member/log/logged-members.ts";
import { withDirectory } from "../../store/state/opened-directory.ts";
import type { StartupContext } from "./context.ts";
import { isUnusedRestore } from "../../member/bootstrap/repeated-restore.ts";

export interface StoredState {
  readonly members: readonly ClusterMember[];
  readonly isUnusedRestore?: boolean;
  /** Why the member would stop at an entry of its log. Only a dry run looks for that. */
  readonly entryError?: Error | undefined;
  /** Set until a migration from etcd is finalized. */
  readonly migration?: { readonly version: string | undefined };
}

export type DirectoryContent =
  | { readonly kind: "empty" }
  | {
      readonly kind: "kvorum";
      readonly identity: Identity;
      /** True if the previous start had `--force-new-cluster`. */
      readonly wasForced: boolean;
      /** An ordinary restart does not read it twice, and a running member's store cannot be opened. */
      readonly stored?: StoredState | undefined;
    }
  /** The member is read only with `--adopt-etcd-data`. */
  | { readonly kind: "etcd"; readonly member?: EtcdMember }
  | { readonly kind: "converting" }
  | { readonly kind: "unusable"; readonly error: Error };

export type DirectoryState = DirectoryContent & {
  /** Set if a member is running on the directory. Its properties are missing if its process is hidden. */
  readonly user?: Partial<LockHolder> | undefined;
  /** Set if etcd is locked out, so that it cannot change its files between the checks and the conversion. */
  readonly unlock?: () => void;
};

/** Never rejects. */
export function observeDirectory(context: StartupContext): Promise<DirectoryState> {
  return observe(context).catch((error: unknown) => ({
    kind: "unusable",
    error: adviseOnDamage(toError(error), context),
  }));
}

async function observe(context: StartupContext): Promise<DirectoryState> {
  const { config, dataDir, walDir } = context;
  const { fs } = context.env;
  const has = async (name: string) => (await tryStat(fs, `${dataDir}/${name}`)) !== undefined;
  for (const path of [dataDir, `${dataDir}/member`, walDir]) {
    const kind = (await tryStat(fs, path))?.kind ?? "directory";
    if (kind !== "directory") throw new StartError(`${path} is not a directory`);
  }
  if (context.isInit !== true) await checkNoUnfinishedInit(fs, config.dataDir);
  const hasMember = await has("member");
  // A failed join deletes the member's files, so it must find none, whatever they hold.
  if (config.join !== undefined && hasMember) {
    await checkEngine(context.env, dataDir, config.storageEngine);
    const owner = (await has("member/snap/db")) ? "an etcd member" : "a member";
    throw new StartError(
      `data directory ${config.dataDir} already contains ${owner}: ${USED_DIRECTORY_ADVICE}`,
    );
  }
  // `--auto-join` cleans up after its own interrupted restore or deletion.
  if (!hasMember && config.flags["auto-join"] && (await has(AUTO_JOIN_DIRECTORY))) {
    return { kind: "empty" };
  }
  await checkNoUnfinishedRestore(fs, config.dataDir);
  if (!(await has(`member/${POINTER}`))) {
    if (await hasUnfinishedConversion(fs, context)) return { kind: "converting" };
    if (await has("member/snap/db")) return observeEtcd(context);
  }
  const live = hasMember ? await readPointer(fs, `${dataDir}/member`) : undefined;
  if (live !== undefined) return observeStore(context, `${dataDir}/member/${storeName(live)}`);
  if (!(await hasWal(fs, walDir))) return { kind: "empty" };
  // Replaying the log would bring back the old cluster, although this member or another may be set to restore a backup.
  if (config.flags["auto-join"] && config.flags["wal-dir"] !== "") {
    throw new StartError(
      `WAL directory ${walDir} already contains a log, but ${dataDir} has no data: correct --data-dir, ` +
        "or move the contents of both directories aside to have this member rejoin or restore",
    );
  }
  // A member can rebuild its store from a complete log of its own.
  const identity = await readIdentity(context).catch(() => undefined);
  const isRestart =
    identity !== undefined && config.join === undefined && !config.flags["adopt-etcd-data"];
  if (isRestart) return { kind: "kvorum", identity, wasForced: false };
  throw new StartError(
    `WAL directory ${walDir} already contains a log, but ${dataDir} has no data: correct --data-dir or --wal-dir, ` +
      "or move the log aside if it is left from an earlier member",
  );
}

async function observeEtcd(context: StartupContext): Promise<DirectoryState> {
  const { config, env, dataDir, walDir, isDryRun } = context;
  const database = `${dataDir}/member/snap/db`;
  const lock = lockFile(database);
  const unlock = typeof lock === "function" ? lock : undefined;
  const holder = unlock === undefined ? await findLockHolder(database) : undefined;
  const user = holder ?? (lock === "busy" ? {} : undefined);
  const isRead = config.flags["adopt-etcd-data"] && (isDryRun || user === undefined);
  if (isDryRun || !isRead) unlock?.();
  if (!isRead) return { kind: "etcd", user };
  try {
    if ((await tryStat(env.fs, walDir)) === undefined) {
      throw new StartError(`etcd's write-ahead log (${walDir}) is missing: correct --wal-dir`);
    }
    const { readEtcdMember } = await import("../../features/migration/adopt/etcd-directory.ts");
    const member = await readEtcdMember(
      env.fs,
      `${dataDir}/member/snap`,
      walDir,
      config.flags["max-learners"],
    );
    return { kind: "etcd", member, user, ...(!isDryRun && unlock && { unlock }) };
  } catch (error) {
    if (!isDryRun) unlock?.();
    return { kind: "unusable", error: toError(error), user };
  }
}

async function observeStore(context: StartupContext, store: string): Promise<DirectoryState> {
  const { config, dataDir, walDir, isDryRun } = context;
  const { fs } = context.env;
  await checkNotFenced(fs, dataDir);
  await checkNoMismatch(fs, dataDir);
  await checkNoMixedLogs(fs, context);
  const hasLog = await hasWal(fs, walDir);
  const forced = await wasForced(fs, `${dataDir}/member`);
  const isRead = isDryRun || !hasLog || (config.flags["force-new-cluster"] && !forced);
  const holder = isRead ? await findLockHolder(`${store}/LOCK`) : undefined;
  const read = isRead && holder === undefined ? await readStored(context, hasLog) : undefined;
  const [stored, user] = read === "locked" ? [undefined, {}] : [read, holder];
  if (hasLog) {
    const identity = await readIdentity(context);
    return { kind: "kvorum", identity, wasForced: forced, stored, user };
  }
  // An interrupted first start leaves an empty store. The member itself checks one that was not read.
  if (user === undefined && !stored?.members.length) return { kind: "empty" };
  return { kind: "unusable", error: new StartError(describeMissingLog(context)), user };
}

class NoCloneError extends Error {}

/** An engine writes to the store that it opens. */
function onlyClones(engines: Engines): Engines {
  return {
    ...engines,
    open: () => Promise.reject(new NoCloneError()),
    forDirectory: async (path) => onlyClones((await engines.forDirectory?.(path)) ?? engines),
  };
}

/** Verifies the store and the log as a start does. Resolves to undefined if no hard-link clone can be made for that. */
async function readStored(
  context: StartupContext,
  hasLog: boolean,
): Promise<StoredState | "locked" | undefined> {
  const { config, env, dataDir, walDir, isDryRun } = context;
  // If this process were killed, the member could not remove a clone that belongs to another user.
  if (isDryRun && (await env.fs.stat(`${dataDir}/member`)).uid !== env.fs.uid) return undefined;
  const engines = onlyClones(createEngines(env, config.storageEngine));
  return withDirectory({ env, engines }, context, async ({ store, state }) => {
    const { applied, cluster } = state;
    if (!hasLog) return { members: cluster.members() };
    const { content } = await readWal(env.fs, walDir);
    await checkRestoreRecord(env.fs, context, content);
    checkStoreNotStale(state, content, { store, walDirectory: walDir });
    const { stableLog } = reconcileLog(content, applied);
    const entryError = isDryRun
      ? findEntryError(entriesAfter(stableLog, applied.index))
      : undefined;
    if (entryError !== undefined) return { members: cluster.members(), entryError };
    return {
      members: [...committedMembers(state, stableLog).values()],
      isUnusedRestore: isUnusedRestore(stableLog),
      ...(cluster.isMigrating && { migration: { version: cluster.version } }),
    };
  }).catch((error: unknown) => {
    if (error instanceof EngineError && error.code === "engine/locked") return "locked" as const;
    if (error instanceof NoCloneError || isOutOfSpace(error)) return undefined;
    throw error;
  });
}

/** Reads the newest segment, because a running member deletes the oldest. */
async function readIdentity({ env: { fs }, walDir }: StartupContext): Promise<Identity> {
  const { path } = (await listSegments(fs, walDir)).at(-1)!;
  const bytes = new Uint8Array(HEADER_BYTES);
  const length = await withFile(fs, path, {}, (file) => readFully(file, bytes, 0));
  const { nodeId, clusterId } = decodeHeader(bytes.subarray(0, length), path).metadata;
  return { memberId: nodeId, clusterId };
}
