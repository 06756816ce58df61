/**
 * Verifies the files of a LevelDB database without writing anything. LevelDB cannot do this itself: it treats
 * a directory without `CURRENT` as a new database and deletes all tables, silently skips corrupt log records,
 * and rewrites its files before the result can be checked.
 */
import type { FileSystem } from "../../../base/env/file-system.ts";
import { CorruptionError } from "../../../base/lib/corruption-error.ts";
import { buckets } from "../buckets.ts";
import { checkLogs } from "../lsm/check-logs.ts";
import { CURRENT, LOG, MANIFEST, readManifestFile, TABLE } from "../lsm/current-file.ts";
import { filesByNumber, type LiveFile, liveFile, numberedName } from "../lsm/live-files.ts";
import { decodeBatchEntries, hasOnlyCorruptRecords } from "./entries.ts";
import { decodeManifest, type Manifest, type TableFile } from "./manifest.ts";
import { checkTable, type BlockFilter } from "./table-check.ts";

/**
 * A marker file that exists if the last write failed with ENOSPC. LevelDB still assigns sequence numbers to that write
 * and may record them in the manifest, so without the marker the log would look truncated. Clones do not include this
 * file.
 */
export const ENOSPC_MARKER = "refused-write.tmp";
/** The size of Node's file I/O thread pool. */
const CHECK_CONCURRENCY = 4;

/**
 * Returns the files of the database, or none if it has never held data. Throws `CorruptionError`, with file and offset,
 * if a file is missing or corrupt. Key-value records are usually not verified (see `createBlockFilter`).
 *
 * Set `isOpen` if this process has the database open. Its tables are then listed but not verified, because writes are
 * blocked during the check.
 */
export async function checkLevelFiles(
  fs: FileSystem,
  directory: string,
  isOpen = false,
): Promise<readonly LiveFile[]> {
  const names = await fs.readdir(directory);
  const file = await readManifestFile(fs, directory, names);
  if (file === undefined) return [];
  const { current, manifestName } = file;
  const manifest = decodeManifest(file.path, file.bytes);
  const database = { fs, directory, names, manifestName };
  const tables = await checkTables(database, manifest, isOpen);
  const logs = await checkLevelLogs(database, manifest);
  return [current, liveFile(manifestName, manifest.patches, manifest.tornAt), ...tables, ...logs];
}

/**
 * Returns a predicate that selects the table blocks to verify, given the buckets of their first and last keys. Blocks
 * that hold only key-value records are normally skipped, because those are verified on read.
 *
 * If the directory has a table that the manifest does not list, all blocks are verified: a compaction did not finish,
 * possibly because LevelDB could not read a block.
 */
function createBlockFilter(names: readonly string[], { tables }: Manifest): BlockFilter {
  const wasCompacting = filesByNumber(names, TABLE).size > tables.size;
  return (first, last) => wasCompacting || first !== buckets.keyValue || last !== buckets.keyValue;
}

interface Database {
  readonly fs: FileSystem;
  readonly directory: string;
  /** All file names in the directory. */
  readonly names: readonly string[];
  readonly manifestName: string;
}

/** Either the file was lost or the manifest is corrupt. */
function missingFileError({ directory, manifestName }: Database, name: string): CorruptionError {
  const reason = `the file is missing, but ${manifestName} references it`;
  return new CorruptionError(`${directory}/${name}`, 0, reason);
}

async function checkTables(
  database: Database,
  manifest: Manifest,
  isOpen: boolean,
): Promise<LiveFile[]> {
  const { fs, directory } = database;
  const { tables } = manifest;
  const shouldCheck = createBlockFilter(database.names, manifest);
  const present = filesByNumber(database.names, TABLE);
  const pending = [...tables.values()];
  const files: LiveFile[] = [];
  const check = async (): Promise<void> => {
    for (let table = pending.pop(); table !== undefined; table = pending.pop()) {
      const name = tableFileName(table, present);
      files.push(liveFile(name, await checkTable(fs, `${directory}/${name}`, table, shouldCheck)));
    }
  };
  for (const table of pending) {
    if (!present.has(table.number)) throw missingFileError(database, tableFileName(table, present));
  }
  if (isOpen) return pending.map((table) => ({ name: tableFileName(table, present) }));
  await Promise.all(Array.from({ length: CHECK_CONCURRENCY }, check));
  return files;
}

function tableFileName({ number }: TableFile, present: ReadonlyMap<number, string>): string {
  return present.get(number) ?? numberedName(number, "ldb");
}

function checkLevelLogs(
  database: Database,
  { logNumber, lastSequence }: Manifest,
): Promise<LiveFile[]> {
  const logs = [...filesByNumber(database.names, LOG)].filter(([number]) => number >= logNumber);
  if (logNumber > 0 && logs[0]?.[0] !== logNumber) {
    throw missingFileError(database, numberedName(logNumber, "log"));
  }
  return checkLogs({
    ...database,
    logs: logs.map(([, name]) => name),
    lastSequence,
    mayLackLastWrite: database.names.includes(ENOSPC_MARKER),
    isHarmless: (record) => hasOnlyCorruptRecords(decodeBatchEntries(record)),
  });
}

const FIXED_NAMES: ReadonlySet<string> = new Set([CURRENT, "LOCK", "LOG", "LOG.old"]);
const TEMPORARY = /^\d+\.dbtmp$/;

/** True if LevelDB creates files with such a name. */
export function isLevelFileName(name: string): boolean {
  return FIXED_NAMES.has(name) || [TABLE, LOG, MANIFEST, TEMPORARY].some((item) => item.test(name));
}
