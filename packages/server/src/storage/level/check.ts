/**
 * Verifies the files of a LevelDB database without writing anything. LevelDB cannot do this itself: it treats
 * a directory without `CURRENT` as a new database and deletes all tables, silently skips corrupt log records,
 * and rewrites its files before the result can be checked.
 */
import { readFile } from "../../env/file-io.ts";
import type { FileSystem } from "../../env/file-system.ts";
import { useNativeChecksums } from "../../env/native-checksums.ts";
import { CorruptionError } from "../../lib/corruption-error.ts";
import { buckets } from "../buckets.ts";
import { decodeBatchEntries, hasOnlyCorruptRecords } from "./entries.ts";
import { decodeManifest, type Manifest, type TableFile } from "./manifest.ts";
import { readRecords } from "./log-format.ts";
import type { Patch } from "./repair.ts";
import { checkTable, type BlockFilter } from "./table-check.ts";

/** A file that belongs to the database. */
export interface LiveFile {
  readonly name: string;
  /** Offset of a write that was torn by a crash. */
  readonly tornAt?: number;
  /** The corrections to apply before LevelDB opens the file. */
  readonly patches?: readonly Patch[];
}

const CURRENT = "CURRENT";
/**
 * A marker file that exists if the last write failed with ENOSPC. LevelDB still assigns sequence numbers to that write
 * and may record them in the manifest, so without the marker the log would look truncated. Clones do not include this
 * file.
 */
export const ENOSPC_MARKER = "refused-write.tmp";
const TABLE = /^(\d+)\.(?:ldb|sst)$/;
const LOG = /^(\d+)\.log$/;
const MANIFEST = /^MANIFEST-\d+$/;
/** A log record starts with its first sequence number (u64) and its operation count (u32). */
const BATCH_HEADER_BYTES = 12;
/** Above this total table size, loading the native checksum implementation pays off. */
const NATIVE_CHECKSUM_BYTES = 64 * 1024 * 1024;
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
  if (!names.includes(CURRENT)) {
    await requireNoData(fs, directory, names);
    return [];
  }
  const { manifestName, ...current } = await readCurrent(fs, directory, names);
  const path = `${directory}/${manifestName}`;
  const manifest = decodeManifest(path, Buffer.from(await readFile(fs, path)));
  const database = { fs, directory, names, manifestName };
  const tables = await checkTables(database, manifest, isOpen);
  const logs = await checkLogs(database, manifest);
  return [current, liveFile(manifestName, manifest.patches, manifest.tornAt), ...tables, ...logs];
}

/** Throws if there is any data. LevelDB writes `CURRENT` and syncs the directory before it writes anything else. */
async function requireNoData(
  fs: FileSystem,
  directory: string,
  names: readonly string[],
): Promise<void> {
  for (const name of names) {
    const hasData =
      TABLE.test(name) || (LOG.test(name) && (await fs.stat(`${directory}/${name}`)).size > 0);
    if (!hasData) continue;
    throw new CorruptionError(
      `${directory}/${CURRENT}`,
      0,
      `the file is missing${formatRemedy(names)}`,
    );
  }
}

/**
 * Suggests how to recreate `CURRENT`. A sole manifest must be the current one, because LevelDB deletes old manifests.
 */
function formatRemedy(names: readonly string[]): string {
  const [manifest, ...others] = names.filter((name) => MANIFEST.test(name));
  if (manifest === undefined || others.length > 0) return "";
  return `; if everything else is intact, write the line ${manifest} to it`;
}

async function readCurrent(
  fs: FileSystem,
  directory: string,
  names: readonly string[],
): Promise<LiveFile & { readonly manifestName: string }> {
  const path = `${directory}/${CURRENT}`;
  const bytes = Buffer.from(await readFile(fs, path));
  const manifests = names.filter((name) => MANIFEST.test(name));
  const repaired = Buffer.from(`${manifests[0] ?? ""}\n`);
  if (manifests.length === 1 && differByOneBit(bytes, repaired)) {
    const patch = { offset: 0, bytes: repaired, reason: "a bit has flipped" };
    return { name: CURRENT, patches: [patch], manifestName: manifests[0]! };
  }
  const line = bytes.toString("latin1");
  const name = line.slice(0, -1);
  if (!line.endsWith("\n") || !MANIFEST.test(name)) {
    throw new CorruptionError(path, 0, `it does not contain a manifest name${formatRemedy(names)}`);
  }
  if (!names.includes(name)) {
    throw new CorruptionError(
      path,
      0,
      `it points to ${name}, which is missing${formatRemedy(names)}`,
    );
  }
  return { name: CURRENT, manifestName: name };
}

function differByOneBit(a: Buffer, b: Buffer): boolean {
  if (a.length !== b.length) return false;
  const differences = a.map((byte, index) => byte ^ b[index]!).filter((byte) => byte !== 0);
  return differences.length === 1 && (differences[0]! & (differences[0]! - 1)) === 0;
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
  if (pending.reduce((sum, { bytes }) => sum + bytes, 0) > NATIVE_CHECKSUM_BYTES) {
    useNativeChecksums();
  }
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

function liveFile(name: string, patches: readonly Patch[], tornAt?: number): LiveFile {
  return { name, ...(patches.length > 0 && { patches }), ...(tornAt !== undefined && { tornAt }) };
}

function tableFileName({ number }: TableFile, present: ReadonlyMap<number, string>): string {
  return present.get(number) ?? `${String(number).padStart(6, "0")}.ldb`;
}

/** Returns the matching names, keyed and sorted by file number. */
function filesByNumber(names: readonly string[], pattern: RegExp): ReadonlyMap<number, string> {
  const matches = names.map((name) => pattern.exec(name)).filter((match) => match !== null);
  const entries = matches.map((match): [number, string] => [Number(match[1]), match[0]]);
  return new Map(entries.sort(([a], [b]) => a - b));
}

/** Verifies the logs. Sequence numbers are contiguous, so a missing write is detected. */
async function checkLogs(
  database: Database,
  { logNumber, lastSequence }: Manifest,
): Promise<LiveFile[]> {
  const { fs, directory } = database;
  const logs = [...filesByNumber(database.names, LOG)].filter(([number]) => number >= logNumber);
  if (logNumber > 0 && logs[0]?.[0] !== logNumber) {
    throw missingFileError(database, `${String(logNumber).padStart(6, "0")}.log`);
  }
  const files: LiveFile[] = [];
  /** End offset of the last log. */
  let end = 0;
  let nextSequence: number | undefined;
  let tornAt: number | undefined;
  for (const [, name] of logs) {
    const path = `${directory}/${name}`;
    const bytes = Buffer.from(await readFile(fs, path));
    if (tornAt !== undefined && bytes.length > 0) {
      throw new CorruptionError(`${directory}/${files.at(-1)!.name}`, tornAt, "it is truncated");
    }
    const expected = nextSequence ?? lastSequence + 1;
    const mayFollow = (start: Buffer): boolean => {
      const first = firstSequence(start);
      return first !== undefined && first > (nextSequence ?? 0) && first <= expected + bytes.length;
    };
    const patches: Patch[] = [];
    const isHarmless = (record: Buffer): boolean =>
      hasOnlyCorruptRecords(decodeBatchEntries(record));
    // A tail that starts with the expected sequence number and ends in a nonzero byte was fully written, so it is
    // corrupt rather than torn. Dropping any other tail is safe: either the WAL replays the batch or startup fails.
    const isComplete = (tail: Buffer): boolean =>
      firstSequence(tail) === (nextSequence ?? expected) && tail.at(-1) !== 0;
    const file = { path, bytes, mayFollow, isHarmless, isComplete };
    end = readRecords(file, patches, (record, offset) => {
      const first = firstSequence(record);
      if (
        first === undefined ||
        (nextSequence === undefined ? first > expected : first !== nextSequence)
      ) {
        throw new CorruptionError(path, offset, "a preceding write is missing");
      }
      nextSequence = first + record.readUInt32LE(8);
    });
    const isTorn = end < bytes.length;
    if (isTorn) tornAt = end;
    files.push(liveFile(name, patches, isTorn ? end : undefined));
  }
  const isMissingLastWrite = nextSequence !== undefined && nextSequence <= lastSequence;
  if (isMissingLastWrite && !database.names.includes(ENOSPC_MARKER)) {
    throw new CorruptionError(`${directory}/${files.at(-1)!.name}`, end, "it is truncated");
  }
  return files;
}

/** Returns a batch's first sequence number, or undefined if the bytes are not a batch. */
function firstSequence(record: Buffer): number | undefined {
  if (record.length < BATCH_HEADER_BYTES || record.readUInt16LE(6) !== 0) return undefined;
  return record.readUIntLE(0, 6);
}

const FIXED_NAMES: ReadonlySet<string> = new Set([CURRENT, "LOCK", "LOG", "LOG.old"]);
const TEMPORARY = /^\d+\.dbtmp$/;

/** True if LevelDB creates files with such a name. */
export function isLevelFileName(name: string): boolean {
  return FIXED_NAMES.has(name) || [TABLE, LOG, MANIFEST, TEMPORARY].some((item) => item.test(name));
}
