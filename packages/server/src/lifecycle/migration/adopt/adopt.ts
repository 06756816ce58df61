/**
 * `--adopt-etcd-data`: converts etcd's data directory in place.
 *
 *   1. The store is written to `member/adopting`, and the log to `adopting` in the WAL directory.
 *   2. A guard is created among etcd's log files. It is a directory with the name of a log file, which etcd fails to open.
 *   3. etcd's files move to `member/etcd` and to `etcd` in the WAL directory, and Kvorum's take their place.
 *
 * Before the guard exists, etcd's files are untouched, and a start begins again. Afterward, a start completes step 3.
 */

import type { Env } from "../../../env/env.ts";
import { replaceFile, tryStat } from "../../../env/file-io.ts";
import type { lockFile } from "../../../env/file-lock.ts";
import type { FileSystem } from "../../../env/file-system.ts";
import { createPrivateDirectory } from "../../../env/private-directory.ts";
import { FileSource } from "../../../env/random-access-source.ts";
import { StartError } from "../../../member/bootstrap/bootstrap.ts";
import { formatId } from "../../../membership/member.ts";
import { ImageReader } from "../../../snapshot-file/bolt/image-reader.ts";
import { encodeApplied } from "../../../state/applied.ts";
import type { Engines } from "../../../storage/engine.ts";
import { openBackend } from "../../../storage/open-backend.ts";
import { POINTER, storeName, writePointer } from "../../../storage/store-pointer.ts";
import { createWal } from "../../../wal/open-wal.ts";
import { importDatabase } from "../database.ts";
import { type EtcdMember, readEtcdMember } from "./etcd-directory.ts";
import { listEtcdSegments } from "./etcd-wal.ts";

export interface AdoptOptions {
  readonly env: Env;
  readonly engines: Engines;
  readonly dataDir: string;
  readonly walDir: string;
  readonly lock: typeof lockFile;
  /** Rejects if the member must not be converted. */
  readonly check: (member: EtcdMember) => Promise<void>;
}

const STAGED = "adopting";
const KEPT = "etcd";
const GUARD = "ffffffffffffffff-ffffffffffffffff.wal";
const GUARD_TEXT =
  "Kvorum has taken over this member. This directory keeps etcd from starting on the member's old state, with which it " +
  "would have forgotten votes and writes. To go back to etcd, remove the member from the cluster and add a new one.\n";
/** For the log, the engine's own files and the member's first writes. */
const SPARE_BYTES = 128 * 1024 * 1024;
const APPEND_ENTRIES = 256;

const formatBytes = (bytes: number): string => `${Math.ceil(bytes / 1024 ** 2)} MiB`;

const exists = async (fs: FileSystem, path: string): Promise<boolean> =>
  (await tryStat(fs, path)) !== undefined;

/** Does nothing unless the directory holds etcd's data or an interrupted conversion. */
export async function adoptEtcdData(options: AdoptOptions): Promise<void> {
  const { env, dataDir, walDir } = options;
  const { fs, log } = env;
  const memberDir = `${dataDir}/member`;
  if (await exists(fs, `${memberDir}/${POINTER}`)) return;
  if (await exists(fs, `${walDir}/${GUARD}`)) {
    if (await exists(fs, `${memberDir}/${STAGED}`)) return install(fs, memberDir, walDir);
    throw new StartError(
      `${walDir} belongs to a member that Kvorum has already taken over, but its store is missing`,
    );
  }
  if (!(await exists(fs, `${memberDir}/snap/db`))) return;
  const unlock = options.lock(`${memberDir}/snap/db`);
  if (unlock === "busy") {
    throw new StartError(`data directory ${dataDir} is in use: stop etcd first`);
  }
  try {
    if (!(await exists(fs, walDir))) {
      throw new StartError(`etcd's write-ahead log (${walDir}) is missing: correct --wal-dir`);
    }
    const member = await readEtcdMember(fs, `${memberDir}/snap`, walDir);
    await options.check(member);
    const fields = { "data-dir": dataDir, "local-member-id": formatId(member.identity.memberId) };
    log.info("converting etcd's data directory", fields);
    await stage(options, member);
    await createGuard(fs, walDir);
    await install(fs, memberDir, walDir);
    log.info("converted etcd's data directory", {
      ...fields,
      "etcd-files": [`${memberDir}/${KEPT}`, `${walDir}/${KEPT}`],
    });
  } finally {
    if (unlock !== "unsupported") unlock();
  }
}

async function stage(options: AdoptOptions, member: EtcdMember): Promise<void> {
  const { fs } = options.env;
  const [storeDir, logDir] = [`${options.dataDir}/member/${STAGED}`, `${options.walDir}/${STAGED}`];
  const clear = (): Promise<unknown> => Promise.all([fs.remove(storeDir), fs.remove(logDir)]);
  await clear();
  const source = await FileSource.open(fs, member.databasePath);
  try {
    await checkSpace(options, (await ImageReader.open(source)).bytes);
    await writeStore(options, `${storeDir}/${storeName(1)}`, source, member);
    await writeLog(options.env, logDir, member);
  } catch (error) {
    await clear();
    throw error;
  } finally {
    await source.close();
  }
}

async function checkSpace(
  { env, dataDir, walDir }: AdoptOptions,
  databaseBytes: number,
): Promise<void> {
  for (const [directory, needed] of [
    [dataDir, databaseBytes + SPARE_BYTES],
    [walDir, SPARE_BYTES],
  ] as const) {
    const { freeBytes = Infinity } = (await env.fs.space?.(directory)) ?? {};
    if (freeBytes >= needed) continue;
    throw new StartError(
      `converting etcd's data needs ${formatBytes(needed)} in ${directory}, but ${formatBytes(freeBytes)} are free: ` +
        "free some space, or start etcd again and defragment it",
    );
  }
}

async function writeStore(
  { env, engines }: AdoptOptions,
  directory: string,
  source: FileSource,
  { header, applied }: EtcdMember,
): Promise<void> {
  await createPrivateDirectory(env.fs, directory);
  const backend = await openBackend(await engines.open(directory));
  try {
    await importDatabase(source, header, applied, backend);
    await backend.checkpoint(() => encodeApplied(applied));
  } finally {
    await backend.close();
    engines.discard?.(directory);
  }
}

async function writeLog(
  env: Env,
  directory: string,
  { identity, hardState, previous, entries }: EtcdMember,
): Promise<void> {
  const metadata = { nodeId: identity.memberId, clusterId: identity.clusterId };
  const start = { position: previous, hardState: { ...hardState, commit: previous.index } };
  const wal = await createWal(env, directory, metadata, { start });
  try {
    for (let first = 0; first < entries.length; first += APPEND_ENTRIES) {
      await wal.append({ entries: entries.slice(first, first + APPEND_ENTRIES) }, { sync: true });
    }
    const commit = Math.max(hardState.commit, previous.index);
    await wal.append({ hardState: { ...hardState, commit } }, { sync: true });
  } finally {
    await wal.close();
  }
}

async function createGuard(fs: FileSystem, directory: string): Promise<void> {
  await createPrivateDirectory(fs, `${directory}/${GUARD}`);
  await replaceFile(fs, `${directory}/${GUARD}`, "README", Buffer.from(GUARD_TEXT));
}

async function move(
  fs: FileSystem,
  names: readonly string[],
  from: string,
  to: string,
): Promise<void> {
  for (const name of names) await fs.rename(`${from}/${name}`, `${to}/${name}`);
  await fs.syncDirectory(to);
  await fs.syncDirectory(from);
}

/** Can be repeated after a crash at any point. */
async function install(fs: FileSystem, memberDir: string, walDir: string): Promise<void> {
  const [stagedStore, stagedLog] = [`${memberDir}/${STAGED}`, `${walDir}/${STAGED}`];
  // The log files of both products have the same names, so the database moves last and shows whose they are.
  if (!(await exists(fs, `${memberDir}/${KEPT}/snap`))) {
    await createGuard(fs, `${walDir}/${KEPT}`);
    await move(fs, await listEtcdSegments(fs, walDir), walDir, `${walDir}/${KEPT}`);
    for (const name of await fs.readdir(walDir)) {
      if (/^\d\.tmp$/.test(name)) await fs.remove(`${walDir}/${name}`);
    }
    await createPrivateDirectory(fs, `${memberDir}/${KEPT}`);
    await move(fs, ["snap"], memberDir, `${memberDir}/${KEPT}`);
  }
  if (await exists(fs, stagedLog)) {
    await move(fs, await listEtcdSegments(fs, stagedLog), stagedLog, walDir);
  }
  await fs.remove(stagedLog);
  await move(fs, await fs.readdir(stagedStore), stagedStore, memberDir);
  await writePointer(fs, memberDir, 1);
  await fs.remove(stagedStore);
}
