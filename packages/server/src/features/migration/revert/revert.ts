/**
 * `--revert-to-etcd`: converts a data directory back in place.
 *
 *   1. etcd's files are written to `member/reverting`, and read back. The guard keeps etcd from starting.
 *   2. `STORE` is replaced with a note, on which Kvorum refuses to start.
 *   3. Kvorum's files and etcd's outdated ones are deleted, and the new ones take their place.
 *   4. The guard is removed, and then `STORE`.
 *
 * Before step 2, Kvorum can start, and deletes `member/reverting`. Afterward, a repetition completes steps 3 and 4.
 */
import { relative } from "node:path";
import {
  OVERWRITE,
  readFile,
  replaceFile,
  tryStat,
  withFile,
  writeChunks,
} from "../../../base/env/file-io.ts";
import type { FileSystem } from "../../../base/env/file-system.ts";
import { createPrivateDirectory } from "../../../base/env/private-directory.ts";
import { FileSource } from "../../../base/env/random-access-source.ts";
import { assert } from "../../../base/lib/assert.ts";
import { crc32c } from "../../../base/lib/crc32c.ts";
import { StartError } from "../../../member/bootstrap/bootstrap.ts";
import type { BucketEntry } from "../../../store/snapshot-file/bolt/bucket-source.ts";
import { readImage } from "../../../store/snapshot-file/bolt/image-reader.ts";
import { BUCKET_NAME } from "../../../store/snapshot-file/buckets/names.ts";
import { etcdBuckets } from "../../../store/snapshot-file/etcd-buckets.ts";
import type { FrozenView } from "../../../store/storage/backend.ts";
import {
  parseStoreName,
  POINTER,
  REVERTING,
  writeReversion,
} from "../../../store/storage/store-pointer.ts";
import { removeWal } from "../../../consensus/wal/open-wal.ts";
import { segmentName } from "../../../consensus/wal/segment-header.ts";
import type { DataLocation } from "../../../store/state/opened-directory.ts";
import { createGuard } from "../adopt/adopt.ts";
import { readEtcdMember } from "../adopt/etcd-directory.ts";
import { GUARD, KEPT } from "../adopt/layout.ts";
import { exportDatabase } from "../database.ts";
import { KeptFiles } from "../kept-files.ts";
import { encodeFrames, encodeSnapFile, type RaftState, toWalRecords } from "./etcd-files.ts";

export interface ReversionTarget extends DataLocation {
  readonly fs: FileSystem;
  /** The least size of the log file. etcd recognizes a torn write by the zeros that follow it. */
  readonly segmentBytes: number;
}

const SEGMENT = segmentName(0, 0);
/** Matches Kvorum's files in `member` besides the stores, so that an operator's own files stay. */
const OWN_FILES =
  /^(history|history-ages|compaction-ages|backup-spool|last-backup|client-memory|adopting|reserve|retained-log|etcd-snapshot|moves(-finished)?\.json|PROBE|AUTO-JOIN|REMOVED|BACKUP-TO|FORCED|RESCUES|(RESET-ROOT|LIST-MEMBERS)(-RESULT)?)(\.tmp)?$/;

interface Digest {
  readonly count: number;
  readonly crc: number;
}

const EMPTY: Digest = { count: 0, crc: 0 };

function extend({ count, crc }: Digest, entries: readonly BucketEntry[]): Digest {
  return {
    count: count + entries.length,
    crc: entries.reduce((sum, { key, value }) => crc32c(value, crc32c(key, sum)), crc),
  };
}

/** Compares all of etcd's new database with the store that it replaces. Rejects with `StartError` or `CorruptionError`. */
async function verifyDatabase(fs: FileSystem, path: string, view: FrozenView): Promise<void> {
  const written = new Map<string, Digest>();
  await using source = await FileSource.open(fs, path);
  for await (const [name, entries] of readImage(source)) {
    written.set(name, extend(written.get(name) ?? EMPTY, entries));
  }
  for (const bucket of await etcdBuckets(view)) {
    // The export omits Kvorum's records of this bucket.
    if (bucket.name === BUCKET_NAME.cluster) continue;
    let expected = EMPTY;
    for await (const entries of bucket.entries()) expected = extend(expected, entries);
    const { count, crc } = written.get(bucket.name) ?? EMPTY;
    if (count === expected.count && crc === expected.crc) continue;
    throw new StartError(
      `bucket ${bucket.name} of ${path} differs from the store, which is unchanged: check the disk, and try again`,
    );
  }
}

/** Steps 1 and 2. The caller holds the store's lock, and has removed the files of an earlier attempt. */
export async function beginReversion(
  { fs, dataDir, walDir }: ReversionTarget,
  view: FrozenView,
  raft: RaftState,
  version: string,
): Promise<void> {
  const staged = `${dataDir}/member/${REVERTING}`;
  const write = (name: string, chunks: Iterable<Buffer> | AsyncIterable<Buffer>): Promise<void> =>
    withFile(fs, `${staged}/${name}`, OVERWRITE, async (file) => {
      await writeChunks(file, chunks);
      await file.sync();
    });
  try {
    await createPrivateDirectory(fs, `${staged}/snap`);
    const { snapshot, chunks } = await exportDatabase(view);
    const { name, content } = encodeSnapFile(snapshot);
    await write("snap/db", chunks);
    await write(`snap/${name}`, [content]);
    await write(SEGMENT, encodeFrames(toWalRecords(snapshot.metadata, raft)));
    for (const path of [`${staged}/snap`, staged]) await fs.syncDirectory(path);
    await verifyDatabase(fs, `${staged}/snap/db`, view);
    const { applied, entries } = await readEtcdMember(fs, `${staged}/snap`, staged);
    assert(
      applied.index === snapshot.metadata.index && entries.length === raft.entries.length,
      "etcd's new files do not hold the member's log",
    );
    // A member that joined with an empty directory has no guard yet.
    await createGuard(fs, walDir);
  } catch (error) {
    await fs.remove(staged);
    throw error;
  }
  await writeReversion(fs, `${dataDir}/member`, { version, walDir: relative(dataDir, walDir) });
  // A process that has read `STORE` and is about to take the lock must not find a log.
  await removeWal(fs, walDir);
}

/** Steps 3 and 4. Can be repeated after a crash at any point, even if etcd has run since. */
export async function finishReversion(target: ReversionTarget): Promise<void> {
  const { fs, dataDir, walDir, segmentBytes } = target;
  const memberDir = `${dataDir}/member`;
  const staged = `${memberDir}/${REVERTING}`;
  // The log files of both products have the same names, so the database moves last and shows whose they are.
  if ((await tryStat(fs, `${staged}/snap`)) !== undefined) {
    await new KeptFiles(fs, dataDir, walDir).remove();
    for (const name of await fs.readdir(memberDir)) {
      const isOwn = parseStoreName(name) !== undefined || OWN_FILES.test(name);
      if (isOwn || name === KEPT || name === "snap") await fs.remove(`${memberDir}/${name}`);
    }
    // An interrupted removal of the kept log can leave its directory empty.
    const keptLog = `${walDir}/${KEPT}`;
    if ((await fs.readdir(keptLog).catch(() => undefined))?.length === 0) await fs.remove(keptLog);
    await fs.remove(`${walDir}/PROBE`);
    await removeWal(fs, walDir);
    await replaceFile(fs, walDir, SEGMENT, await readFile(fs, `${staged}/${SEGMENT}`));
    await withFile(fs, `${walDir}/${SEGMENT}`, { access: "read-write" }, async (file) => {
      await file.truncate(Math.max((await file.stat()).size, segmentBytes));
      await file.sync();
    });
    await fs.rename(`${staged}/snap`, `${memberDir}/snap`);
    for (const path of [memberDir, staged]) await fs.syncDirectory(path);
  }
  for (const [directory, name] of [
    [memberDir, REVERTING],
    [walDir, GUARD],
    [memberDir, POINTER],
  ] as const) {
    await fs.remove(`${directory}/${name}`);
    await fs.syncDirectory(directory);
  }
}
