/**
 * Opens a clone of a LevelDB database: a directory of hard links to its files. LevelDB never modifies a file
 * that it did not create, so its work on the clone (flushing the log to a table, starting a new manifest,
 * compacting and deleting) leaves the original directory unchanged.
 */
import { ClassicLevel } from "classic-level";
import { readFile, tryStat, writeFully } from "../../env/file-io.ts";
import { type FileSystem, LINK_UNSUPPORTED_CODES } from "../../env/file-system.ts";
import { errorCode, toError } from "../../lib/error-code.ts";
import { withBlobFiles } from "../blobs/blob-engine.ts";
import { type Engine, EngineError, type Engines, type EngineCloneOpener } from "../engine.ts";
import {
  type ClassicLevelOptions,
  classicLevelOpener,
  checkedLevelOpener,
  writeEnospcMarker,
} from "./classic-level.ts";
import { isLevelFileName, checkLevelFiles, type LiveFile } from "./check.ts";

/** LevelDB locks this file, and thereby all hard links to it. */
const LOCK = "LOCK";

export function createLevelEngines(options: ClassicLevelOptions): Engines {
  const { clock, fs } = options;
  const open = (directory: string): Promise<Engine> => openInPlace(options, directory);
  const openVerified = checkedLevelOpener(options);
  const openClone: EngineCloneOpener = async (from, into) => {
    await createLock(fs, from);
    const names = await fs.readdir(from);
    try {
      await fs.link(`${from}/${LOCK}`, `${into}/${LOCK}`);
      await addFiles(options, names, from, into);
    } catch (error) {
      if (LINK_UNSUPPORTED_CODES.has(errorCode(error))) return undefined;
      throw (await isInUse(fs, from, into)) ? inUseError(from) : error;
    }
    const engine = await openVerified(into);
    // The files were linked before the lock was acquired. If the listing has changed since, another process was using
    // the database.
    if ((await fs.readdir(from)).join() === names.join()) return engine;
    await engine.close();
    throw inUseError(from);
  };
  const openLiveClone: EngineCloneOpener = async (from, into) => {
    // Retry the marker, because there may have been no space for it when the write failed.
    await writeEnospcMarker(fs, from);
    try {
      await addFiles(options, await fs.readdir(from), from, into, true);
    } catch (error) {
      if (LINK_UNSUPPORTED_CODES.has(errorCode(error))) return undefined;
      throw error;
    }
    return openVerified(into);
  };
  const isReadElsewhere = (directory: string): boolean =>
    options.sharing?.isReadElsewhere(directory) === true;
  return withBlobFiles({ open, openClone, openLiveClone }, { clock, fs, isReadElsewhere });
}

/**
 * Opens a database without cloning it, and truncates torn tails if LevelDB rejects them. They cannot be truncated
 * earlier, because only LevelDB's open attempt proves that no other process holds the lock and is still writing.
 */
async function openInPlace(options: ClassicLevelOptions, directory: string): Promise<Engine> {
  const open = classicLevelOpener(options);
  try {
    return await open(directory);
  } catch (error) {
    if (!(error instanceof EngineError) || error.code !== "engine/corrupt") throw error;
  }
  const files = await checkLevelFiles(options.fs, directory);
  for (const { name, tornAt } of files) {
    if (tornAt === undefined) continue;
    const file = await options.fs.open(`${directory}/${name}`, { access: "read-write" });
    try {
      await file.truncate(tornAt);
    } finally {
      await file.close();
    }
  }
  logPatches(options.log, directory, files);
  return open(directory);
}

/** Adds the files that LevelDB needs to the clone, plus non-LevelDB files such as the index image. */
async function addFiles(
  { fs, log }: ClassicLevelOptions,
  names: readonly string[],
  from: string,
  into: string,
  isOpen = false,
): Promise<void> {
  const others = names.filter((name) => !isLevelFileName(name) && !name.endsWith(".tmp"));
  const files = await checkLevelFiles(fs, from, isOpen);
  const all: readonly LiveFile[] = [...files, ...others.map((name) => ({ name }))];
  await settleAll(all.map((file) => addFile(fs, file, from, into)));
  logPatches(log, from, files);
}

/** Like `Promise.all`, but rejects only after all work has settled, so that the caller can clean up. */
async function settleAll(work: readonly Promise<void>[]): Promise<void> {
  await Promise.allSettled(work);
  await Promise.all(work);
}

function logPatches(
  log: ClassicLevelOptions["log"],
  directory: string,
  files: readonly LiveFile[],
): void {
  for (const { name, tornAt, patches = [] } of files) {
    if (tornAt !== undefined) {
      log?.warn("ignoring a torn write at the end of a store file", {
        file: `${directory}/${name}`,
        offset: tornAt,
      });
    }
    for (const { offset, reason } of patches) {
      log?.warn("repaired a corrupt store file; reads of lost values will fail", {
        file: `${directory}/${name}`,
        offset,
        reason,
      });
    }
  }
}

async function createLock(fs: FileSystem, directory: string): Promise<void> {
  const path = `${directory}/${LOCK}`;
  // Opening and closing the file would release any lock that this process holds on it.
  if ((await tryStat(fs, path)) !== undefined) return;
  await (await fs.open(path, { access: "read-write", create: "if-missing" })).close();
}

/**
 * Hard-links the file into the clone. A torn or corrupt file is copied and repaired instead, because some
 * LevelDB versions fail on it.
 */
async function addFile(
  fs: FileSystem,
  { name, tornAt, patches = [] }: LiveFile,
  from: string,
  into: string,
): Promise<void> {
  if (tornAt === undefined && patches.length === 0) {
    return fs.link(`${from}/${name}`, `${into}/${name}`);
  }
  const bytes = await readFile(fs, `${from}/${name}`);
  for (const patch of patches) bytes.set(patch.bytes, patch.offset);
  const file = await fs.open(`${into}/${name}`, { access: "read-write", create: "exclusive" });
  try {
    await writeFully(file, bytes.subarray(0, tornAt), 0);
    await file.sync();
  } finally {
    await file.close();
  }
}

/** True if another process holds the lock. Files that it is writing can look corrupt. */
async function isInUse(fs: FileSystem, from: string, into: string): Promise<boolean> {
  const probe = `${into}/probe`;
  await fs.mkdir(probe, 0o700);
  try {
    await fs.link(`${from}/${LOCK}`, `${probe}/${LOCK}`);
  } catch (error) {
    // The lock cannot be tested on this file system, so report the corruption.
    if (LINK_UNSUPPORTED_CODES.has(errorCode(error))) return false;
    throw error;
  }
  const db = new ClassicLevel(probe, { createIfMissing: false });
  try {
    // LevelDB locks the directory before it looks for a database, and then fails because there is none.
    await db.open();
  } catch (error) {
    return errorCode(toError(error).cause) === "LEVEL_LOCKED";
  }
  await db.close();
  return false;
}

function inUseError(directory: string): EngineError {
  return new EngineError("engine/locked", `${directory} is in use by another process`);
}
