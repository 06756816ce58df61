/**
 * `--adopt-etcd-data`: converts etcd's data directory in place.
 *
 *   1. The store is written to `member/adopting`, and the log to `adopting` in the WAL directory.
 *   2. A guard is created among etcd's log files. It is a directory with the name of a log file, which etcd fails to open.
 *   3. etcd's files move to `member/etcd` and to `etcd` in the WAL directory, and Kvorum's take their place.
 *
 * Before the guard exists, etcd's files are untouched, and a start begins again. Afterward, a start completes step 3.
 */

import type { Env } from "../../../base/env/env.ts";
import { replaceFile, tryStat } from "../../../base/env/file-io.ts";
import type { FileSystem } from "../../../base/env/file-system.ts";
import { createPrivateDirectory } from "../../../base/env/private-directory.ts";
import { FileSource } from "../../../base/env/random-access-source.ts";
import { formatId } from "../../../store/membership/member.ts";
import { encodeApplied } from "../../../store/state/applied.ts";
import type { Engines } from "../../../store/storage/engine.ts";
import { openBackend } from "../../../store/storage/open-backend.ts";
import { storeName, writePointer } from "../../../store/storage/store-pointer.ts";
import { createWal } from "../../../consensus/wal/open-wal.ts";
import { importDatabase } from "../database.ts";
import type { EtcdMember } from "./etcd-directory.ts";
import { listEtcdSegments } from "./etcd-wal.ts";
import { GUARD, KEPT, STAGED } from "./layout.ts";

export interface ConversionTarget {
  readonly env: Env;
  readonly engines: Engines;
  readonly dataDir: string;
  readonly walDir: string;
}

const GUARD_TEXT =
  "Kvorum has taken over this member. This directory keeps etcd from starting on the member's old state, with which it " +
  "would have forgotten votes and writes. To go back to etcd, stop the member, and run kvorum --revert-to-etcd with etcd's " +
  "flags. That works until the migration is finalized.\n";
const APPEND_ENTRIES = 256;

const exists = async (fs: FileSystem, path: string): Promise<boolean> =>
  (await tryStat(fs, path)) !== undefined;

/** The caller must have held etcd's lock since it read `member`. */
export async function convertEtcdData(target: ConversionTarget, member: EtcdMember): Promise<void> {
  const { env, dataDir, walDir } = target;
  const fields = { "data-dir": dataDir, "local-member-id": formatId(member.identity.memberId) };
  env.log.info("converting etcd's data directory", fields);
  await stage(target, member);
  await createGuard(env.fs, walDir);
  await finishConversion(target);
  env.log.info("converted etcd's data directory", {
    ...fields,
    "etcd-files": [`${dataDir}/member/${KEPT}`, `${walDir}/${KEPT}`],
  });
}

async function stage(options: ConversionTarget, member: EtcdMember): Promise<void> {
  const { fs } = options.env;
  const [storeDir, logDir] = [`${options.dataDir}/member/${STAGED}`, `${options.walDir}/${STAGED}`];
  const clear = (): Promise<unknown> => Promise.all([fs.remove(storeDir), fs.remove(logDir)]);
  await clear();
  await using source = await FileSource.open(fs, member.databasePath);
  try {
    await writeStore(options, `${storeDir}/${storeName(1)}`, source, member);
    await writeLog(options.env, logDir, member);
  } catch (error) {
    await clear();
    throw error;
  }
}

async function writeStore(
  { env, engines }: ConversionTarget,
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

export async function createGuard(fs: FileSystem, directory: string): Promise<void> {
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
export async function finishConversion({ env, dataDir, walDir }: ConversionTarget): Promise<void> {
  const { fs } = env;
  const memberDir = `${dataDir}/member`;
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
