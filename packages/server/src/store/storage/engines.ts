/** Chooses the storage engine. This is the only entry point to the engines for code outside `store/storage/`. */
import type { StorageEngine } from "@kvorum/proto";
import type { FileSystem } from "../../base/env/file-system.ts";
import { ValueError } from "../../base/lib/value-error.ts";
import { type BlobOptions, openBlobEngine } from "./blobs/blob-engine.ts";
import type { Engine, EngineHost, EngineOpener, Engines, EngineSharing } from "./engine.ts";
import { isLevelFileName } from "./level/check.ts";
import { checkedLevelOpener } from "./level/classic-level.ts";
import { createLevelEngines } from "./level/clone.ts";
import { fileHandlesMax } from "./level/file-handles.ts";
import { isRocksDirectory } from "./rocks/check.ts";
import { createRocksEngines, ROCKS_BLOB_OPTIONS } from "./rocks/clone.ts";
import { checkedRocksOpener } from "./rocks/rocks-engine.ts";
import { readPointer, storeName } from "./store-pointer.ts";

export { tryLock } from "./level/lock.ts";

interface EngineKind {
  /** Throws `ValueError` if the engine is not installed. */
  readonly create: (host: EngineHost) => Engines;
  /** Opens a database without verifying or locking it. */
  readonly checkedOpener: (host: EngineHost) => EngineOpener;
  readonly blobOptions?: Partial<BlobOptions>;
}

const DEFAULT_ENGINE = "leveldb";
const KINDS: Readonly<Record<StorageEngine, EngineKind>> = {
  leveldb: { create: createLevelEngines, checkedOpener: checkedLevelOpener },
  rocksdb: {
    create: createRocksEngines,
    checkedOpener: checkedRocksOpener,
    blobOptions: ROCKS_BLOB_OPTIONS,
  },
};

/**
 * Returns the engines for new directories. `forDirectory` rejects a directory that records another engine than
 * `requested`. Throws `ValueError` if that engine is not installed.
 */
export function createEngines(host: EngineHost, requested?: StorageEngine): Engines {
  const engines = KINDS[requested ?? DEFAULT_ENGINE].create(host);
  const forDirectory = async (directory: string): Promise<Engines> => {
    const recorded = await readEngineName(host.fs, directory);
    if (recorded === undefined || recorded === engines.name) return engines;
    if (requested === undefined) return KINDS[recorded].create(host);
    throw new ValueError(
      `--storage-engine is ${requested}, but ${directory} uses ${recorded}: remove that setting, or change the engine ` +
        "with kvorumctl member replace or kvorumctl snapshot restore",
    );
  };
  return { ...engines, forDirectory };
}

/** Rejects with `ValueError` if the engine is not installed, or the data directory uses another. Changes nothing. */
export async function checkEngine(
  host: EngineHost,
  dataDir: string,
  requested: StorageEngine | undefined,
): Promise<void> {
  if (requested === undefined) return;
  const engines = createEngines(host, requested);
  const memberDir = `${dataDir}/member`;
  // `openStoreDir` reports a missing or corrupt `STORE` file later, with its remedy.
  const live = await readPointer(host.fs, memberDir).catch(() => undefined);
  if (live !== undefined) await engines.forDirectory?.(`${memberDir}/${storeName(live)}`);
}

/** Returns undefined if no engine has written to the directory. */
async function readEngineName(
  fs: FileSystem,
  directory: string,
): Promise<StorageEngine | undefined> {
  const names = await fs.readdir(directory);
  if (isRocksDirectory(names)) return "rocksdb";
  return names.some(isLevelFileName) ? "leveldb" : undefined;
}

/** For a thread that opens the database of another. */
export const SECONDARY_HANDLE: EngineSharing = {
  onOpened: () => undefined,
  onClosing: () => Promise.resolve(),
  isReadElsewhere: () => true,
};

/**
 * Opens, for reading, a database that another thread has open. The engine shows the state at the time of this call, and
 * must be closed before the owner's.
 */
export async function openSecondary(host: EngineHost, directory: string): Promise<Engine> {
  const kind = KINDS[(await readEngineName(host.fs, directory)) ?? DEFAULT_ENGINE];
  const inner = await kind.checkedOpener({ ...host, sharing: SECONDARY_HANDLE })(directory);
  return openBlobEngine(inner, directory, { ...host, ...kind.blobOptions, isSecondary: true });
}

/** Returns the most file descriptors that any engine uses, given the limit of the process. */
export function engineFilesMax(openFiles: number): number {
  // LevelDB uses up to a fifth of the limit for open tables.
  return Math.ceil(openFiles / 5) + fileHandlesMax(openFiles);
}
