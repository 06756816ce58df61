/**
 * Manages the engine directories and replaces one store with another.
 *
 *   <data>/                      0700
 *   <data>/member/               0700
 *   <data>/member/STORE          points to the live engine directory
 *   <data>/member/store-<n>/     n is 16 hexadecimal digits and increases with every replacement;
 *                                higher layers may add their own files
 *   <data>/member/wal/           the write-ahead log
 *
 * Startup works on a hard-link clone of the live store. The clone replaces the live store once the member has verified
 * all of its state (`accept`), so a failed startup changes nothing. A received snapshot is also loaded into a separate
 * directory. `STORE` is replaced atomically once the new engine is durable, so a crash leaves either the old store or
 * the new one. `accept` removes the directories that `STORE` does not point to. The engine's lock, which clones share,
 * also locks the data directory, so open the engine before touching the log.
 */
import type { DiskSpaceMonitor } from "../../base/env/disk-space-monitor.ts";
import type { Env } from "../../base/env/env.ts";
import type { FileSystem } from "../../base/env/file-system.ts";
import { tryStat } from "../../base/env/file-io.ts";
import {
  createPrivateDirectory,
  directoryAccessProblem,
  ensurePrivateDirectory,
} from "../../base/env/private-directory.ts";
import { assert } from "../../base/lib/assert.ts";
import { toError } from "../../base/lib/error-code.ts";
import { ValueError } from "../../base/lib/value-error.ts";
import type { Backend } from "./backend.ts";
import { blobHeaderKey, legacyKeyValue } from "./buckets.ts";
import { type Engine, EngineError, type Engines } from "./engine.ts";
import { EngineRelocator } from "./engine-relocator.ts";
import { firstEntry } from "./entry-batches.ts";
import { openBackend } from "./open-backend.ts";
import {
  createStore,
  LivePointer,
  parseStoreName,
  type StoreHandle,
  POINTER,
  readPointer,
  readReversion,
  removeStore,
  REVERTING,
  storeName,
  writePointer,
} from "./store-pointer.ts";

/** The data directory was written by other software or an older build. The message explains how to migrate it. */
class StoreFormatError extends Error {
  override readonly name = "StoreFormatError";
}

const OLDER_BUILD_MESSAGE =
  "was written by an older build in a format that is no longer supported: " +
  "save a snapshot with that build and restore it, or let the member rejoin the cluster";
export const ETCD_DIRECTORY_PROBLEM: string =
  "was written by etcd: start kvorum with --adopt-etcd-data to convert it, or " +
  "start etcd on it, save a snapshot, and restore that with kvorumctl snapshot restore";
/** The directory of etcd's database. */
const ETCD_DIRECTORY = "snap";
const ETCD_STORE = `${ETCD_DIRECTORY}/db`;

export interface StoreDirOptions {
  readonly env: Pick<Env, "clock" | "fs" | "log">;
  /** The data directory, an absolute path. Created if it is missing. */
  readonly dataDir: string;
  /** For a new directory. An existing one keeps its kind of engine, also when its store is replaced. */
  readonly engines: Engines;
  /** If set, the store recovers from a full disk. Otherwise the first ENOSPC is fatal. */
  readonly diskSpace?: DiskSpaceMonitor | undefined;
}

/** A store that is being loaded and is not live yet. */
export interface StagedStore {
  readonly backend: Backend;
  /**
   * Calls `adopt`, which moves the users of the old backend to this one. Then durably makes this the live store, closes
   * the old store and removes its files. The contents must already be in a durable checkpoint. `onDurable` is called
   * before the old store is closed.
   */
  activate(adopt?: (backend: Backend) => Promise<void>, onDurable?: () => void): Promise<void>;
  /** Closes the store and removes its files. */
  discard(): Promise<void>;
}

interface OpenedEngine {
  readonly engine: Engine;
  readonly number: number;
  /** Number of the live store. This engine may be a clone of it. */
  readonly live: number;
}

interface OpenedStore {
  readonly backend: Backend;
  readonly handle: StoreHandle;
}

interface StoreDirInit {
  readonly options: StoreDirOptions;
  readonly memberDir: string;
  readonly pointer: LivePointer;
  readonly store: OpenedStore;
  /** Number of the store that `STORE` points to. The opened store may be a clone of it. */
  readonly live: number;
}

export class StoreDir {
  readonly #options: StoreDirOptions;
  readonly #memberDir: string;
  readonly #pointer: LivePointer;
  /** The live store, or a clone of it until `accept`. */
  #store: OpenedStore;
  readonly #originalLive: number;
  #isAccepted = false;

  constructor(parts: StoreDirInit) {
    this.#options = parts.options;
    this.#memberDir = parts.memberDir;
    this.#pointer = parts.pointer;
    this.#store = parts.store;
    this.#originalLive = parts.live;
  }

  get backend(): Backend {
    return this.#store.backend;
  }

  get dataDirectory(): string {
    return this.#options.dataDir;
  }

  get directory(): string {
    return this.#storePath(this.#store);
  }

  get engineName(): string {
    return this.#options.engines.name;
  }

  get walDir(): string {
    return `${this.#memberDir}/wal`;
  }

  /**
   * Removes all other stores. Call this after the member has read and verified its state, and before it
   * writes anything.
   */
  async accept(): Promise<void> {
    const { fs } = this.#options.env;
    const { handle } = this.#store;
    if (this.#isClone) {
      await fs.syncDirectory(this.directory);
      await fs.syncDirectory(this.#memberDir);
    }
    await this.#pointer.pointTo(handle);
    this.#isAccepted = true;
    await removeLeftovers(this.#options, this.#memberDir, handle.number);
  }

  /**
   * The alternative to `accept`: closes the store without modifying any file of the live one. Returns the
   * error, with the clone's directory name replaced by the live store's.
   */
  async reject(reason: unknown): Promise<Error> {
    const [clone, live] = [storeName(this.#store.handle.number), storeName(this.#originalLive)];
    // The original error matters more than one from closing. The next successful startup removes any leftovers.
    await this.close().catch(() => undefined);
    return withLiveName(toError(reason), clone, live);
  }

  /** Creates an empty store next to the live one. */
  async stageStore(): Promise<StagedStore> {
    assert(this.#isAccepted, "the store is being replaced before it was accepted");
    const { env, engines } = this.#options;
    const number = await createStore(env.fs, this.#memberDir, this.#store.handle.number + 1);
    await env.fs.syncDirectory(this.#memberDir);
    const path = `${this.#memberDir}/${storeName(number)}`;
    const handle: StoreHandle = { number, status: "staged" };
    let store: OpenedStore;
    try {
      const engine = await engines.open(path);
      store = await openStore(this.#options, this.#memberDir, this.#pointer, engine, handle);
    } catch (error) {
      await this.#remove(path).catch(() => undefined);
      throw error;
    }
    return {
      backend: store.backend,
      activate: async (adopt, onDurable) => {
        // From here on the member depends on this store, so a full disk must delay its writes instead of failing them.
        handle.status = "activating";
        await adopt?.(store.backend);
        await this.#activate(store, onDurable);
      },
      discard: async () => {
        await store.backend.close();
        await this.#remove(this.#storePath(store));
      },
    };
  }

  /**
   * Removes older store directories left by a failed removal. Removes nothing if `isInUse` returns true, because one of
   * them may then be a staged store. Returns the names of the remaining directories other than the live one.
   */
  async removeOlderStores(isInUse: () => boolean): Promise<string[]> {
    const { fs } = this.#options.env;
    const names = await fs.readdir(this.#memberDir);
    const { number: live } = this.#store.handle;
    const others = names.filter((name) => (parseStoreName(name) ?? live) !== live);
    const older = isInUse() ? [] : others.filter((name) => parseStoreName(name)! < live);
    for (const name of older) await this.#remove(`${this.#memberDir}/${name}`);
    await fs.syncDirectory(this.#memberDir);
    return others.filter((name) => !older.includes(name));
  }

  /** Closes the live store, which unlocks the data directory. */
  async close(): Promise<void> {
    await this.#store.backend.close();
    if (this.#isAccepted || !this.#isClone) return;
    const { fs } = this.#options.env;
    if ((await readReversion(fs, this.#memberDir)) !== undefined) return;
    // A failed `accept` may already have replaced `STORE`.
    const pointedTo = await readPointer(fs, this.#memberDir);
    if (pointedTo !== this.#store.handle.number) await this.#remove(this.directory);
  }

  get #isClone(): boolean {
    return this.#store.handle.number !== this.#originalLive;
  }

  #remove(path: string): Promise<void> {
    return removeStore(this.#options.env.fs, this.#options.engines, path);
  }

  #storePath({ handle }: OpenedStore): string {
    return `${this.#memberDir}/${storeName(handle.number)}`;
  }

  async #activate(store: OpenedStore, onDurable?: () => void): Promise<void> {
    const { fs } = this.#options.env;
    await this.#pointer.pointTo(store.handle);
    const old = this.#store;
    this.#store = store;
    onDurable?.();
    await old.backend.close();
    await this.#remove(this.#storePath(old));
    await fs.syncDirectory(this.#memberDir);
  }
}

async function openStore(
  { engines, env, diskSpace }: StoreDirOptions,
  memberDir: string,
  pointer: LivePointer,
  engine: Engine,
  handle: StoreHandle,
): Promise<OpenedStore> {
  if (diskSpace === undefined) return { backend: await openBackend(engine, env.clock), handle };
  const relocator = new EngineRelocator({
    clock: env.clock,
    fs: env.fs,
    memberDir,
    engines,
    pointer,
    diskSpace,
  });
  return { backend: await openBackend(relocator.wrap(engine, handle), env.clock), handle };
}

/**
 * Opens the store in a data directory, or creates an empty one if there has never been one. The caller must call
 * `accept` or `reject`. Throws `EngineError` `engine/locked` if another process is using it, `DirectoryAccessError` if
 * `member` is not a directory, `StoreFormatError` if an older build wrote it, and `CorruptionError` if it is corrupt.
 */
export async function openStoreDir(given: StoreDirOptions): Promise<StoreDir> {
  const { env, dataDir } = given;
  const memberDir = `${dataDir}/member`;
  await rejectEtcdDirectory(env.fs, dataDir);
  await prepareDirectories(given, memberDir);
  const live = await readPointer(env.fs, memberDir);
  if (live !== undefined) await warnAboutEtcdFiles(given, memberDir);
  await warnAboutKubeadmCopies(given);
  const recorded =
    live === undefined
      ? undefined
      : await given.engines.forDirectory?.(`${memberDir}/${storeName(live)}`);
  const options = { ...given, engines: recorded ?? given.engines };
  const opened =
    live === undefined
      ? await createFirstStore(options, memberDir)
      : await openLive(options, memberDir, live);
  try {
    if (await hasLegacyRecords(opened.engine)) {
      await opened.engine.close();
      throw new StoreFormatError(`data directory ${dataDir} ${OLDER_BUILD_MESSAGE}`);
    }
    const files = options.diskSpace?.files ?? env.fs;
    const pointer = new LivePointer(files, memberDir, opened.live);
    const handle: StoreHandle = { number: opened.number, status: "live" };
    const store = await openStore(options, memberDir, pointer, opened.engine, handle);
    return new StoreDir({ options, memberDir, pointer, store, live: opened.live });
  } catch (error) {
    throw await discardClone(options, memberDir, opened, error);
  }
}

/** Opens a clone of the live store, or the store itself if cloning is not supported. */
async function openLive(
  options: StoreDirOptions,
  memberDir: string,
  live: number,
): Promise<OpenedEngine> {
  const { env, engines, dataDir } = options;
  const from = `${memberDir}/${storeName(live)}`;
  const number = await createStore(env.fs, memberDir, live + 1);
  const into = `${memberDir}/${storeName(number)}`;
  try {
    const engine = await engines.openClone(from, into);
    if (engine !== undefined) return { engine, number, live };
    await env.fs.remove(into);
    return { engine: await engines.open(from), number: live, live };
  } catch (error) {
    if (error instanceof EngineError && error.code === "engine/locked") {
      await env.fs.remove(into);
      const message = `data directory ${dataDir} is in use by another process`;
      throw new EngineError("engine/locked", message, error);
    }
    throw await discardClone(options, memberDir, { number, live }, error);
  }
}

/**
 * Removes an unusable clone whose engine is closed. Returns the error, with the clone's directory name
 * replaced by the live store's.
 */
async function discardClone(
  options: StoreDirOptions,
  memberDir: string,
  { number, live }: Pick<OpenedEngine, "number" | "live">,
  reason: unknown,
): Promise<Error> {
  const clone = `${memberDir}/${storeName(number)}`;
  if (number !== live) {
    await removeStore(options.env.fs, options.engines, clone).catch(() => undefined);
  }
  return withLiveName(toError(reason), storeName(number), storeName(live));
}

function withLiveName(error: Error, clone: string, live: string): Error {
  error.message = error.message.replaceAll(clone, live);
  return error;
}

/**
 * Rejects if the data directory has never held a store, where `openStoreDir` would create one. Creates nothing. Also
 * rejects with `StoreFormatError` for an etcd directory, and with `CorruptionError` if `STORE` is corrupt.
 */
export async function requireStore(fs: FileSystem, dataDir: string): Promise<void> {
  const memberDir = `${dataDir}/member`;
  await rejectEtcdDirectory(fs, dataDir);
  const hasMember = (await tryStat(fs, memberDir)) !== undefined;
  if (!hasMember || (await readPointer(fs, memberDir)) === undefined) {
    throw new ValueError(`${dataDir} is not a member's data directory`);
  }
}

/**
 * Rejects a directory that has an etcd database and no `STORE` file. The database alone proves nothing: etcd creates it
 * before reading the log, so even a failed etcd start leaves one next to our store.
 */
async function rejectEtcdDirectory(fs: FileSystem, dataDir: string): Promise<void> {
  if ((await tryStat(fs, `${dataDir}/member/${POINTER}`)) !== undefined) return;
  if ((await tryStat(fs, `${dataDir}/member/${ETCD_STORE}`)) === undefined) return;
  throw new StoreFormatError(`data directory ${dataDir} ${ETCD_DIRECTORY_PROBLEM}`);
}

/**
 * etcd's files are left in place, because etcd may have accepted writes. They may be unreadable if etcd ran as root.
 */
async function warnAboutEtcdFiles({ env }: StoreDirOptions, memberDir: string): Promise<void> {
  const path = `${memberDir}/${ETCD_DIRECTORY}`;
  if ((await tryStat(env.fs, path)) === undefined) return;
  env.log.warn(
    "etcd was started on this data directory; ignoring its files and any writes that it accepted",
    { path },
  );
}

/** The rollback of `kubeadm upgrade` nests its copy in the data directory, where nothing reads or erases it. */
async function warnAboutKubeadmCopies({ env, dataDir }: StoreDirOptions): Promise<void> {
  for (const name of await env.fs.readdir(dataDir).catch(() => [])) {
    if (!name.startsWith("kubeadm-backup-etcd-")) continue;
    env.log.warn("ignoring an outdated copy of the data that kubeadm has left", {
      path: `${dataDir}/${name}`,
      remedy: "delete it, because it holds old values",
    });
  }
}

async function hasLegacyRecords(engine: Engine): Promise<boolean> {
  const range = { gte: Uint8Array.of(legacyKeyValue), lt: blobHeaderKey };
  return (await firstEntry(engine.iterate({ ...range, keysOnly: true }))) !== undefined;
}

async function prepareDirectories(options: StoreDirOptions, memberDir: string): Promise<void> {
  const { env, dataDir } = options;
  if (!(await createPrivateDirectory(env.fs, dataDir))) {
    // As in etcd, this is only a warning, because operators often create the directory themselves.
    const problem = await directoryAccessProblem(env.fs, dataDir);
    if (problem !== undefined) env.log.warn("check file permission", { error: problem });
  }
  await ensurePrivateDirectory(env.fs, memberDir, env.log);
}

/** The first store's directory must be durable before the pointer to it. */
async function createFirstStore(
  options: StoreDirOptions,
  memberDir: string,
): Promise<OpenedEngine> {
  const { env, engines } = options;
  const path = `${memberDir}/${storeName(1)}`;
  await createPrivateDirectory(env.fs, path);
  await writePointer(env.fs, memberDir, 1);
  return { engine: await engines.open(path), number: 1, live: 1 };
}

/** Call this only while the live store is locked, so that a starting process never removes a running one's files. */
async function removeLeftovers(
  { env: { fs }, engines }: StoreDirOptions,
  memberDir: string,
  live: number,
): Promise<void> {
  for (const name of await fs.readdir(memberDir)) {
    const number = parseStoreName(name);
    const isTemporary = name === `${POINTER}.tmp` || name === REVERTING;
    if ((number !== undefined && number !== live) || isTemporary) {
      await removeStore(fs, engines, `${memberDir}/${name}`);
    }
  }
  await fs.syncDirectory(memberDir);
}
