/**
 * Locks, verifies and opens RocksDB databases, in place or as a clone: a directory of hard links to the files. RocksDB
 * never changes the contents of a file that it did not create, so the original directory stays as it is.
 */
import { LINK_UNSUPPORTED_CODES } from "../../../base/env/file-system.ts";
import { CorruptionError, REPLACE_MEMBER } from "../../../base/lib/corruption-error.ts";
import { errorCode, toError } from "../../../base/lib/error-code.ts";
import { type BlobOptions, withBlobFiles } from "../blobs/blob-engine.ts";
import { type Engine, EngineError, type EngineHost, type Engines } from "../engine.ts";
import { LOG, MANIFEST, TABLE } from "../lsm/current-file.ts";
import {
  createLockFile,
  inUseError,
  linkFiles,
  type LiveFile,
  rejectIfPatched,
  truncateTornTails,
} from "../lsm/live-files.ts";
import { loadBinding } from "./binding.ts";
import { BLOB_FILE, checkRocksFiles, isRocksFileName, MARKER } from "./check.ts";
import { discardDatabase, resetOptionsFile } from "./database.ts";
import { checkedRocksOpener, type RocksEngine } from "./rocks-engine.ts";

/**
 * RocksDB keeps every value of 2 KiB or more in its own blob files (see `minBlobSize`). Those can
 * only be rewritten all at once, and one corrupt value in them stops all writes. Record blocks therefore never reach
 * RocksDB. The prefix keeps it from deleting their files as its own.
 */
export const ROCKS_BLOB_OPTIONS: Partial<BlobOptions> = {
  holdsAllBlocks: true,
  filePrefix: "values-",
};

/** Throws `ValueError` if the binding is not installed. */
export function createRocksEngines(host: EngineHost): Engines {
  loadBinding();
  const engines: Engines = {
    name: "rocksdb",
    open: (directory) => openInPlace(host, directory),
    openClone: (from, into) => openClone(host, from, into),
    openLiveClone: (from, into) => openLiveClone(host, from, into),
    discard: discardDatabase,
  };
  return withBlobFiles(engines, { ...host, ...ROCKS_BLOB_OPTIONS });
}

function openInPlace(host: EngineHost, directory: string): Promise<Engine> {
  return whileLocked(host, directory, async (unlock) => {
    const files = await checkRocksFiles(host.fs, directory);
    rejectIfPatched(directory, files);
    await truncateTornTails(host, directory, files);
    return openAndScan(host, directory, files, unlock);
  });
}

function openClone(host: EngineHost, from: string, into: string): Promise<Engine | undefined> {
  return whileLocked(host, from, async (unlock) => {
    const files = await checkRocksFiles(host.fs, from);
    if (!(await addFiles(host, [...files, { name: MARKER }], from, into))) return undefined;
    return openAndScan(host, into, files, unlock);
  });
}

/** Neither the blob files nor the tables are verified, because writes are blocked meanwhile. */
function openLiveClone(host: EngineHost, from: string, into: string): Promise<Engine | undefined> {
  return whileLocked(host, into, async (unlock) => {
    const files = await checkRocksFiles(host.fs, from, { readsBlobs: false });
    if (!(await addFiles(host, files, from, into))) return undefined;
    // RocksDB deletes a file only after appending to the manifest, so an unchanged one proves that none was missed.
    const manifest = files.find(({ name }) => MANIFEST.test(name));
    if (manifest && (await host.fs.stat(`${from}/${manifest.name}`)).size !== manifest.copyBytes) {
      throw new Error(`a compaction changed ${from} while it was being cloned`);
    }
    return openVerified(host, into, unlock);
  });
}

/** Locks the directory and calls `open`. The lock is released at once unless an engine has taken it over. */
async function whileLocked<T extends Engine | undefined>(
  { fs }: EngineHost,
  directory: string,
  open: (unlock: () => void) => Promise<T>,
): Promise<T> {
  const binding = loadBinding();
  await createLockFile(fs, `${directory}/${MARKER}`);
  let token = binding.tryFileLock(`${directory}/${MARKER}`);
  if (token === 0) throw inUseError(directory);
  const unlock = (): void => {
    if (token !== 0) binding.fileLockRelease(token);
    token = 0;
  };
  try {
    const engine = await open(unlock);
    if (engine === undefined) unlock();
    return engine;
  } catch (error) {
    unlock();
    throw withRemedy(toError(error));
  }
}

function withRemedy(error: Error): Error {
  if (isCorrupt(error)) error.message += `; ${REPLACE_MEMBER}`;
  return error;
}

/** Also adds the files of higher layers. Resolves to false if the file system has no hard links. */
async function addFiles(
  host: EngineHost,
  files: readonly LiveFile[],
  from: string,
  into: string,
): Promise<boolean> {
  const others = (await host.fs.readdir(from))
    .filter((name) => name !== MARKER && !isRocksFileName(name) && !name.endsWith(".tmp"))
    .map((name) => ({ name }));
  try {
    await linkFiles(host, [...files, ...others], from, into);
    return true;
  } catch (error) {
    if (LINK_UNSUPPORTED_CODES.has(errorCode(error))) return false;
    throw error;
  }
}

async function openVerified(
  host: EngineHost,
  directory: string,
  unlock: () => void,
): Promise<RocksEngine> {
  const { fs } = host;
  await resetOptionsFile(fs, directory);
  const logs = (await fs.readdir(directory)).filter((name) => LOG.test(name));
  const engine = await checkedRocksOpener(host)(directory, unlock);
  try {
    // RocksDB has flushed these logs, but would keep them for hours in case they hold prepared transactions.
    for (const name of logs) await fs.remove(`${directory}/${name}`);
  } catch (error) {
    await engine.close();
    throw error;
  }
  return engine;
}

async function openAndScan(
  host: EngineHost,
  directory: string,
  files: readonly LiveFile[],
  unlock: () => void,
): Promise<Engine> {
  let engine: RocksEngine | undefined;
  try {
    engine = await openVerified(host, directory, unlock);
    await engine.verify();
    return engine;
  } catch (thrown) {
    await engine?.close();
    throw withSuspects(thrown, files);
  }
}

/** RocksDB does not name the file in all of its errors, and may blame the manifest, which has been verified. */
function withSuspects(error: unknown, files: readonly LiveFile[]): unknown {
  if (!isCorrupt(error) || files.some(({ name }) => isData(name) && error.message.includes(name))) {
    return error;
  }
  // A blob record stays unreadable after its repair if its key was corrupt too.
  const suspects = files.filter(({ name, patches }) =>
    /blob/i.test(error.message) ? BLOB_FILE.test(name) && patches !== undefined : TABLE.test(name),
  );
  if (suspects.length === 0) return error;
  const cause = error.message.replace(/\s*The file \S+ may be corrupted\.?/, "");
  error.message = `${cause}; the corrupt file is ${suspects.map(({ name }) => name).join(" or ")}`;
  return error;
}

function isData(name: string): boolean {
  return TABLE.test(name) || BLOB_FILE.test(name);
}

function isCorrupt(error: unknown): error is Error {
  const isEngineError = error instanceof EngineError && error.code === "engine/corrupt";
  return isEngineError || error instanceof CorruptionError;
}
