/** `kvorum --revert-to-etcd`: finds out what the directory holds, verifies it, and then runs the steps of `revert.ts`. */
import { resolve } from "node:path";
import { tryStat } from "../../../base/env/file-io.ts";
import { lockFile } from "../../../base/env/file-lock.ts";
import type { FileSystem } from "../../../base/env/file-system.ts";
import { findLockHolder } from "../../../base/env/lock-holder.ts";
import { FileSource } from "../../../base/env/random-access-source.ts";
import { StartError } from "../../../member/bootstrap/bootstrap.ts";
import { formatId } from "../../../store/membership/member.ts";
import { planImage } from "../../../store/snapshot-file/bolt/image-writer.ts";
import { etcdBuckets } from "../../../store/snapshot-file/etcd-buckets.ts";
import { readEtcdMark } from "../../../store/state/etcd-mark.ts";
import { EngineError } from "../../../store/storage/engine.ts";
import { DirectorySize } from "../../../store/storage/lsm/directory-size.ts";
import {
  POINTER,
  readPointer,
  readReversion,
  REVERTING,
  storeName,
} from "../../../store/storage/store-pointer.ts";
import { hasWal } from "../../../consensus/wal/open-wal.ts";
import { readWal, type WalContent } from "../../../consensus/wal/wal-reader.ts";
import { checkNotFenced } from "../../../member/bootstrap/fence.ts";
import {
  type DataLocation,
  type OpenedDirectory,
  type RescueDeps,
  withDirectory,
} from "../../../store/state/opened-directory.ts";
import { finishConversion } from "../adopt/adopt.ts";
import { checkNoMixedLogs, hasUnfinishedConversion, KEPT, STAGED } from "../adopt/layout.ts";
import { type DatabaseHeader, readDatabaseHeader } from "../database.ts";
import { checkNoMismatch } from "../start-checks.ts";
import { isFinalization, notMigrating, readRaftState } from "./raft-state.ts";
import { beginReversion, finishReversion, type ReversionTarget } from "./revert.ts";

export interface RevertOptions extends RescueDeps, DataLocation {
  readonly isDryRun: boolean;
  readonly print: (line: string) => void;
  /** Receives the release of etcd that the plan names, such as "3.6". */
  readonly onEtcdVersion?: (minor: string) => void;
  /** For tests. */
  readonly segmentBytes?: number;
}

type Context = RevertOptions & ReversionTarget & { readonly memberDir: string };

const MIB = 1024 * 1024;
const ETCD_SEGMENT_BYTES = 64_000_000;
/** etcd preallocates its current log file and the next. */
const SPARE_BYTES = 128 * MIB;
const READ_ATTEMPTS = 5;

function printPlan(
  { print, onEtcdVersion }: Context,
  version: string | undefined,
  describe: (etcd: string) => string,
): void {
  const minor = /^3\.[4-9]/.exec(version ?? "")?.[0];
  if (minor !== undefined) onEtcdVersion?.(minor);
  print(`Plan: ${describe(minor === undefined ? "etcd" : `etcd ${minor}`)}`);
}

const inUse = ({ dataDir }: Context): StartError =>
  new StartError(`data directory ${dataDir} is in use by another process: stop the member first`);

/** Resolves once etcd can start on the directory, or, in a dry run, if it could afterward. */
export async function revertToEtcd(options: RevertOptions): Promise<void> {
  const { env, dataDir, isDryRun } = options;
  const { fs } = env;
  const memberDir = `${dataDir}/member`;
  const context = { segmentBytes: ETCD_SEGMENT_BYTES, ...options, fs, memberDir };
  const unfinished = await readReversion(fs, memberDir);
  if (unfinished !== undefined) {
    const walDir = resolve(dataDir, unfinished.walDir);
    if (walDir !== options.walDir) {
      throw new StartError(`the interrupted conversion used ${walDir}: correct --wal-dir`);
    }
    printPlan(
      context,
      unfinished.version,
      (etcd) => `finish the interrupted conversion back to ${etcd}`,
    );
    return isDryRun ? undefined : finish(context);
  }
  if ((await tryStat(fs, `${memberDir}/${POINTER}`)) === undefined) {
    if (!(await hasUnfinishedConversion(fs, context))) return keepEtcdData(context);
    const kept = `${memberDir}/${KEPT}/snap/db`;
    const database = (await tryStat(fs, kept)) ? kept : `${memberDir}/snap/db`;
    if (isDryRun) {
      const version = (await readHeader(fs, database))?.version;
      return printPlan(
        context,
        version,
        (etcd) => `finish the interrupted conversion, and convert it back to ${etcd}`,
      );
    }
    if (!(await unlessLocked(database, () => finishConversion(options)))) throw inUse(context);
  }
  await revertStore(context);
}

/** Resolves to false, without running `use`, if another process has locked the file. */
export async function unlessLocked(path: string, use: () => Promise<unknown>): Promise<boolean> {
  const lock = lockFile(path);
  if (lock === "busy") return false;
  try {
    await use();
    return true;
  } finally {
    if (lock !== "unsupported") lock();
  }
}

/** Resolves to undefined if the file cannot be read, as when etcd is writing it. */
async function readHeader(fs: FileSystem, path: string): Promise<DatabaseHeader | undefined> {
  await using source = await FileSource.open(fs, path);
  return await readDatabaseHeader(source).catch(() => undefined);
}

async function keepEtcdData(context: Context): Promise<void> {
  const { fs, dataDir, memberDir, walDir, isDryRun } = context;
  const database = `${memberDir}/snap/db`;
  if ((await tryStat(fs, database)) === undefined) {
    throw new StartError(`${dataDir} holds no member's data: correct --data-dir`);
  }
  await requireWal(context);
  const version = (await readHeader(fs, database))?.version;
  // A conversion that was interrupted early has left copies of the data.
  const copies = [`${memberDir}/${STAGED}`, `${walDir}/${STAGED}`];
  if (!isDryRun && (await tryStat(fs, copies[0]!)) !== undefined) {
    await unlessLocked(database, () => Promise.all(copies.map((path) => fs.remove(path))));
  }
  printPlan(
    context,
    version,
    (etcd) => `none, because ${dataDir} already holds the data of ${etcd}`,
  );
}

async function requireWal({ fs, walDir }: Context): Promise<void> {
  if (await hasWal(fs, walDir)) return;
  throw new StartError(`the write-ahead log (${walDir}) is missing: correct --wal-dir`);
}

async function revertStore(context: Context): Promise<void> {
  const { fs, dataDir, memberDir, isDryRun } = context;
  const store = `${memberDir}/${storeName((await readPointer(fs, memberDir))!)}`;
  await checkNotFenced(fs, dataDir);
  await checkNoMismatch(fs, dataDir);
  await checkNoMixedLogs(fs, context);
  await requireWal(context);
  // A failed start of etcd leaves an empty database, which can be replaced.
  const stray = `${memberDir}/snap/db`;
  if ((await tryStat(fs, stray)) !== undefined && (await readHeader(fs, stray))?.index !== 0) {
    throw new StartError(
      `${stray} holds data that this member does not use: move ${memberDir}/snap elsewhere`,
    );
  }
  const isStopped =
    (await findLockHolder(`${store}/LOCK`)) === undefined &&
    (await withDirectory(context, context, (opened) => revertStopped(context, opened)).then(
      () => true,
      (error: unknown) => {
        if (error instanceof EngineError && error.code === "engine/locked") return false;
        throw error;
      },
    ));
  if (!isDryRun && !isStopped) throw inUse(context);
  if (!isDryRun) await finish(context);
  else if (!isStopped) await checkRunning(context, store);
}

async function revertStopped(context: Context, opened: OpenedDirectory): Promise<void> {
  const raft = await readRaftState(context.fs, context.walDir, opened);
  const { version = "" } = opened.state.cluster;
  if (!context.isDryRun) await context.fs.remove(`${context.memberDir}/${REVERTING}`);
  const view = await opened.state.freeze();
  try {
    const { bytes } = await planImage(await etcdBuckets(view));
    const logBytes = raft.entries.reduce((sum, { data }) => sum + data.length, 0);
    await checkSpace(context, bytes + logBytes);
    printPlan(context, version, (etcd) => describePlan(raft.identity.memberId, etcd));
    if (!context.isDryRun) await beginReversion(context, view, raft, version);
  } finally {
    await view.close();
  }
}

const describePlan = (id: bigint, etcd: string): string =>
  `convert member ${formatId(id)} back to ${etcd}, and delete Kvorum's history and etcd's outdated files`;

/** A running member's store cannot be opened, so the last request in its log shows whether it is migrating. */
async function checkRunning(context: Context, store: string): Promise<void> {
  const { fs, walDir, print } = context;
  const read = (attempts: number): Promise<WalContent> =>
    readWal(fs, walDir).then(
      ({ content }) => content,
      (error: unknown) => (attempts > 1 ? read(attempts - 1) : Promise.reject(error as Error)),
    );
  const { metadata, entries } = await read(READ_ATTEMPTS);
  const last = entries.findLast(({ type, data }) => type === "EntryNormal" && data.length > 0);
  const mark = last && readEtcdMark(last.data);
  if (last !== undefined && (mark === undefined || isFinalization(last))) throw notMigrating();
  const size = new DirectorySize(fs, store, /\.blob$/);
  await checkSpace(context, await size.measure(await fs.readdir(store)));
  printPlan(context, `3.${mark?.etcdMinor}`, (etcd) => describePlan(metadata.nodeId, etcd));
  print("The member is running, so its store is checked only once it has stopped.");
}

async function checkSpace({ fs, memberDir, walDir }: Context, bytes: number): Promise<void> {
  for (const [path, needed] of [
    [memberDir, bytes + SPARE_BYTES],
    [walDir, SPARE_BYTES],
  ] as const) {
    const space = await fs.space?.(path).catch(() => undefined);
    if (space === undefined || space.totalBytes === 0 || space.freeBytes >= needed) continue;
    throw new StartError(
      `${path} has ${Math.floor(space.freeBytes / MIB)} MiB free, and etcd's files need ${Math.ceil(needed / MIB)} MiB: free some space`,
    );
  }
}

async function finish(context: Context): Promise<void> {
  await finishReversion(context);
  context.print(`Converted ${context.dataDir}. Start etcd with the same settings.`);
}
