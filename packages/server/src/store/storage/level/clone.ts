/**
 * Opens a clone of a LevelDB database: a directory of hard links to its files. LevelDB never modifies a file
 * that it did not create, so its work on the clone (flushing the log to a table, starting a new manifest,
 * compacting and deleting) leaves the original directory unchanged.
 */
import { ClassicLevel } from "classic-level";
import { type FileSystem, LINK_UNSUPPORTED_CODES } from "../../../base/env/file-system.ts";
import { errorCode, toError } from "../../../base/lib/error-code.ts";
import { withBlobFiles } from "../blobs/blob-engine.ts";
import {
  type Engine,
  type EngineCloneOpener,
  EngineError,
  type EngineHost,
  type Engines,
} from "../engine.ts";
import { createLockFile, inUseError, linkFiles, truncateTornTails } from "../lsm/live-files.ts";
import { LevelBulkLoader } from "./bulk-loader.ts";
import { isLevelFileName, checkLevelFiles } from "./check.ts";
import { classicLevelOpener, repairingLevelOpener, writeEnospcMarker } from "./classic-level.ts";

/** LevelDB locks this file, and thereby all hard links to it. */
const LOCK = "LOCK";

export function createLevelEngines(options: EngineHost): Engines {
  const { fs } = options;
  const open = (directory: string): Promise<Engine> => openInPlace(options, directory);
  const openVerified = repairingLevelOpener(options);
  const openClone: EngineCloneOpener = async (from, into) => {
    await createLockFile(fs, `${from}/${LOCK}`);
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
      await addFiles(options, await fs.readdir(from), from, into, { isOpen: true });
    } catch (error) {
      if (LINK_UNSUPPORTED_CODES.has(errorCode(error))) return undefined;
      throw error;
    }
    return openVerified(into);
  };
  const createLoader = (directory: string) => new LevelBulkLoader(fs, directory);
  return withBlobFiles({ name: "leveldb", open, openClone, openLiveClone, createLoader }, options);
}

/**
 * Opens a database without cloning it, and truncates torn tails if LevelDB rejects them. They cannot be truncated
 * earlier, because only LevelDB's open attempt proves that no other process holds the lock and is still writing.
 */
async function openInPlace(options: EngineHost, directory: string): Promise<Engine> {
  const open = classicLevelOpener(options);
  try {
    return await open(directory);
  } catch (error) {
    if (!(error instanceof EngineError) || error.code !== "engine/corrupt") throw error;
  }
  await truncateTornTails(options, directory, await checkLevelFiles(options.fs, directory));
  return open(directory);
}

/** Adds the files that LevelDB needs to the clone, plus non-LevelDB files such as the index image. */
async function addFiles(
  options: EngineHost,
  names: readonly string[],
  from: string,
  into: string,
  { isOpen = false } = {},
): Promise<void> {
  const others = names.filter((name) => !isLevelFileName(name) && !name.endsWith(".tmp"));
  const files = await checkLevelFiles(options.fs, from, isOpen);
  await linkFiles(options, [...files, ...others.map((name) => ({ name }))], from, into);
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
