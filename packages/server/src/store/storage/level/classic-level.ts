/**
 * The LevelDB engine. LevelDB is trusted only as an ordered table with atomic batches. Every batch is synced. A failed
 * batch makes the engine reject further writes, because after one failed append LevelDB acknowledges writes that are
 * lost on the next open. Values carry their own checksums, because LevelDB does not verify blocks on read.
 *
 * Writes use chained batches, which are ten times cheaper per operation than arrays (0.7 vs. 9.5 microseconds) and can
 * be built in slices that yield to the event loop.
 */
import { ClassicLevel, type Iterator as ClassicIterator } from "classic-level";
import type { Clock } from "../../../base/env/env.ts";
import type { FileDamage } from "../../../base/env/file-damage.ts";
import { tryStat } from "../../../base/env/file-io.ts";
import type { FileSystem } from "../../../base/env/file-system.ts";
import { isOutOfSpace } from "../../../base/env/out-of-space.ts";
import { openFilesMax } from "../../../base/env/process-usage.ts";
import { yieldToEventLoop } from "../../../base/env/sleep.ts";
import { EMPTY } from "../../../base/lib/bytes.ts";
import { Mutex } from "../../../base/lib/mutex.ts";
import type { SlabArena } from "../../../base/lib/slab-arena.ts";
import { buckets } from "../buckets.ts";
import { CorruptionLatch } from "../corruption-latch.ts";
import {
  type Engine,
  type EngineBatch,
  type EngineEntry,
  EngineError,
  type EngineErrorCode,
  type EngineHost,
  type EngineIterator,
  type EngineOpener,
  type EngineSharing,
  type EngineSnapshot,
  type IterateOptions,
  type KeyBounds,
} from "../engine.ts";
import { DirectorySize } from "../lsm/directory-size.ts";
import { LiveFileCheck } from "../lsm/live-file-check.ts";
import { numberedName, rejectIfPatched } from "../lsm/live-files.ts";
import { errorCode, toError } from "../../../base/lib/error-code.ts";
import { compactionMarkers, expunge, findObsoleteFiles } from "./expunge.ts";
import { FileHandles, fileHandlesMax } from "./file-handles.ts";
import { checkLevelFiles, ENOSPC_MARKER } from "./check.ts";
import { ManifestFollower } from "./manifest-follower.ts";
import { RenewingIterator } from "./renewing-iterator.ts";
import { SplitKeys, type UnrepairedSplit } from "./split-keys.ts";
import { TableReads } from "./table-reads.ts";
import { findUnrepairedSplits } from "./unrepaired-splits.ts";

type Level = ClassicLevel<Uint8Array, Uint8Array>;
type LevelSnapshot = ReturnType<Level["snapshot"]>;
/** Omitted keys or values are undefined, although the library's types do not reflect that. */
type PartialEntry = readonly [Uint8Array | undefined, Uint8Array | undefined];
type LevelIterator = ClassicIterator<Level, Uint8Array, Uint8Array>;

/** Limits for one slice of a batch, about a millisecond of work, before yielding to the event loop. */
const SLICE_OPERATIONS = 500;
const SLICE_BYTES = 384 * 1024;
/** Bytes that an iterator reads ahead per thread pool round trip. */
const READ_AHEAD_BYTES = 256 * 1024;

/** Interval between directory scans. It is shorter than the lifetime of a table, even under heavy write load. */
const SCAN_INTERVAL_MS = 250;

const FIRST_KEY: Uint8Array = new Uint8Array([0]);
const LAST_KEY: Uint8Array = new Uint8Array(64).fill(255);

const MIB = 1024 * 1024;
/**
 * LevelDB's manifest is append-only. It is oversized once it exceeds this size plus `MANIFEST_BYTES_PER_TABLE` for each
 * live table.
 */
const MANIFEST_BYTES_MAX = 2 * MIB;
const MANIFEST_BYTES_PER_TABLE = 512;

/** Rejects a database with corrupt files (see `check.ts`), even if they could be repaired in a clone. */
export function classicLevelOpener(options: EngineHost): EngineOpener {
  const open = repairingLevelOpener(options);
  return async (directory) => {
    if ((await tryStat(options.fs, directory)) !== undefined) {
      rejectIfPatched(directory, await checkLevelFiles(options.fs, directory));
    }
    return open(directory);
  };
}

/** Opens databases whose files have been verified, and repairs the split keys that their last user left. */
export function repairingLevelOpener(options: EngineHost): EngineOpener {
  const open = createOpener(options);
  return async (directory) => {
    const splits = await findUnrepairedSplits(options.fs, directory);
    const engine = await open(directory);
    try {
      await engine.repair(splits);
    } catch (error) {
      await engine.close();
      throw error;
    }
    return engine;
  };
}

/** Opens databases that another thread has open. */
export function checkedLevelOpener(options: EngineHost): EngineOpener {
  return createOpener(options);
}

function createOpener(options: EngineHost): (directory: string) => Promise<ClassicLevelEngine> {
  return async (directory) => {
    await disableInfoLog(options.fs, directory);
    const adoption = options.fs.adoptEngineFiles?.(directory);
    const db: Level = new ClassicLevel<Uint8Array, Uint8Array>(directory, {
      keyEncoding: "buffer",
      valueEncoding: "buffer",
      // LevelDB flushes its memtable at this size, and may hold twice as much in memory.
      writeBufferSize: 8 * MIB,
      cacheSize: 16 * MIB,
      // Tables are kept small, because LevelDB syncs a whole table in one call and WAL writes wait for that sync.
      maxFileSize: MIB,
      // Small tables mean many open files. Each keeps its index, about ten kilobytes, in memory.
      maxOpenFiles: 8000,
      // A table block is closed once it reaches this size, so it holds one record block rather than two.
      blockSize: 2048,
      // Without compression, uncached block reads take half the time, and values rarely compress well.
      compression: false,
      multithreading: options.sharing !== undefined,
    });
    try {
      await db.open();
    } catch (error) {
      adoption?.stop();
      throw toEngineError(error, directory);
    }
    adoption?.sync();
    db.once("closed", () => adoption?.stop());
    options.sharing?.onOpened(directory);
    return new ClassicLevelEngine(db, directory, options);
  };
}

/**
 * Disables LevelDB's info log, `LOG`, which grows for as long as the database is open. LevelDB runs without
 * it if it can neither rename nor write `LOG`, so a directory is created under that name. A database that
 * already has a `LOG` is left unchanged.
 */
async function disableInfoLog(fs: FileSystem, directory: string): Promise<void> {
  const [infoLog, oldInfoLog] = [`${directory}/LOG`, `${directory}/LOG.old`];
  if ((await tryStat(fs, directory)) === undefined) return;
  if ((await tryStat(fs, infoLog)) !== undefined || (await tryStat(fs, oldInfoLog)) !== undefined) {
    return;
  }
  await (await fs.open(oldInfoLog, { access: "read-write", create: "if-missing" })).close();
  await fs.mkdir(infoLog, 0o700);
}

/** Creates the ENOSPC marker file, which works on most full disks because it is empty. Never rejects. */
export async function writeEnospcMarker(fs: FileSystem, directory: string): Promise<void> {
  try {
    const marker = `${directory}/${ENOSPC_MARKER}`;
    await (await fs.open(marker, { access: "read-write", create: "if-missing" })).close();
  } catch {
    // Without the marker, the next startup may mistake the missing write for corruption.
  }
}

class ClassicLevelSnapshot implements EngineSnapshot {
  readonly inner: LevelSnapshot;
  readonly #onClosed: () => void;

  /** Keeps a promise in `open` for as long as the snapshot is open. */
  constructor(inner: LevelSnapshot, open: Set<Promise<void>>) {
    const { promise, resolve } = Promise.withResolvers<void>();
    this.inner = inner;
    open.add(promise);
    this.#onClosed = () => {
      open.delete(promise);
      resolve();
    };
  }

  close(): Promise<void> {
    return this.inner.close().finally(this.#onClosed);
  }
}

class ClassicLevelIterator implements EngineIterator {
  readonly #inner: LevelIterator;
  readonly #toEngineError: (thrown: unknown) => EngineError;
  /** True if keys or values are omitted. */
  readonly #isPartial: boolean;

  constructor(inner: LevelIterator, convert: (thrown: unknown) => EngineError, isPartial: boolean) {
    this.#inner = inner;
    this.#toEngineError = convert;
    this.#isPartial = isPartial;
  }

  async next(maxItems: number): Promise<readonly EngineEntry[]> {
    try {
      const entries: readonly PartialEntry[] = await this.#inner.nextv(maxItems);
      return this.#isPartial
        ? entries.map(([key = EMPTY, value = EMPTY]) => [key, value])
        : (entries as readonly EngineEntry[]);
    } catch (error) {
      throw this.#toEngineError(error);
    }
  }

  close(): Promise<void> {
    return this.#inner.close();
  }
}

class ClassicLevelEngine implements Engine {
  readonly #db: Level;
  readonly #directory: string;
  readonly #clock: Clock;
  readonly #fs: FileSystem;
  readonly #size: DirectorySize;
  readonly #fileHandles: FileHandles;
  readonly #tableReads: TableReads;
  readonly #manifest: ManifestFollower;
  readonly #splitKeys = new SplitKeys(this);
  readonly #openSnapshots = new Set<Promise<void>>();
  #lastScanMs = -Infinity;
  readonly #sharing: EngineSharing | undefined;
  readonly #writes = new Mutex();
  #failure: EngineError | undefined;
  readonly #fileCheck: LiveFileCheck;
  readonly #corruption = new CorruptionLatch();
  readonly #toEngineError = (thrown: unknown): EngineError =>
    this.#corruption.note(toEngineError(thrown, this.#directory));

  constructor(db: Level, directory: string, options: EngineHost) {
    this.#db = db;
    this.#directory = directory;
    this.#clock = options.clock;
    this.#fs = options.fs;
    this.#size = new DirectorySize(options.fs, directory);
    this.#fileHandles = new FileHandles(options.fs, directory, fileHandlesMax(openFilesMax()));
    const firstRecord = Uint8Array.of(buckets.keyValue);
    this.#tableReads = new TableReads(this.#fileHandles, firstRecord, options.clock);
    this.#manifest = new ManifestFollower(options.fs, directory);
    this.#sharing = options.sharing;
    // The other follower waits for writes, which a health check must not.
    const manifest = new ManifestFollower(options.fs, directory);
    this.#fileCheck = new LiveFileCheck(options.fs, directory, async () => {
      await manifest.advance();
      const tables = [...manifest.tables];
      return new Map(tables.map(([number, { bytes }]) => [numberedName(number, "ldb"), bytes]));
    });
  }

  get(key: Uint8Array, snapshot?: EngineSnapshot): Uint8Array | undefined {
    try {
      return this.#db.getSync(key, snapshotOption(snapshot));
    } catch (error) {
      throw this.#toEngineError(error);
    }
  }

  async getMany(
    keys: readonly Uint8Array[],
    snapshot?: EngineSnapshot,
  ): Promise<(Uint8Array | undefined)[]> {
    try {
      return await this.#db.getMany([...keys], snapshotOption(snapshot));
    } catch (error) {
      throw this.#toEngineError(error);
    }
  }

  getWarm(key: Uint8Array, memory: SlabArena): Uint8Array | undefined {
    return this.#tableReads.read(key, memory);
  }

  write(batch: EngineBatch): Promise<void> {
    return this.#writes.run(async () => {
      await this.#write(batch);
      if (this.#clock.monotonicMs() < this.#lastScanMs + SCAN_INTERVAL_MS) return;
      // If the scan fails, new files are not held open. The batch is still written, and `sizeBytes` reports the error.
      await this.#scanDirectory().catch(() => undefined);
    });
  }

  snapshot(): EngineSnapshot {
    try {
      return new ClassicLevelSnapshot(this.#db.snapshot(), this.#openSnapshots);
    } catch (error) {
      throw this.#toEngineError(error);
    }
  }

  iterate(options: IterateOptions = {}): EngineIterator {
    if (options.snapshot === undefined || options.reverse === true) return this.#iterate(options);
    return new RenewingIterator((rest) => this.#iterate(rest), options, this.#clock);
  }

  #iterate(options: IterateOptions): EngineIterator {
    const withoutKeys = options.valuesOnly === true;
    const withoutValues = options.keysOnly === true;
    try {
      const inner = this.#db.iterator({
        ...(options.gte === undefined ? {} : { gte: options.gte }),
        ...(options.lt === undefined ? {} : { lt: options.lt }),
        ...snapshotOption(options.snapshot),
        reverse: options.reverse === true,
        keys: !withoutKeys,
        values: !withoutValues,
        highWaterMarkBytes: READ_AHEAD_BYTES,
      });
      return new ClassicLevelIterator(inner, this.#toEngineError, withoutKeys || withoutValues);
    } catch (error) {
      throw this.#toEngineError(error);
    }
  }

  async flush(): Promise<void> {
    // Every manual compaction starts with a flush, and no table overlaps this range.
    await this.#compactRange(LAST_KEY, LAST_KEY);
    await this.#followManifest();
  }

  async compact({ gte = FIRST_KEY, lt = LAST_KEY }: KeyBounds = {}): Promise<void> {
    await this.flush();
    await this.#writes.run(async () => {
      await this.#write(await compactionMarkers(this, this.#manifest.tables.values(), { gte, lt }));
    });
    await this.#compactRange(gte, lt);
    await this.#followManifest();
  }

  async snapshotsClosed(): Promise<void> {
    await Promise.all(this.#openSnapshots);
  }

  expunge(): Promise<void> {
    return expunge({
      tables: this.#manifest.tables,
      tableCountAt: (level) => Number(this.#db.getProperty(`leveldb.num-files-at-level${level}`)),
      flush: () => this.flush(),
      compact: () => this.compact(),
    });
  }

  async obsoleteFiles(): Promise<string[]> {
    await this.flush();
    const names = await this.#scanDirectory();
    // LevelDB does not sync its deletions, so a power failure could bring the files back.
    await this.#fs.syncDirectory(this.#directory);
    return findObsoleteFiles(names, this.#manifest.tables);
  }

  async #compactRange(first: Uint8Array, last: Uint8Array): Promise<void> {
    try {
      await this.#db.compactRange(first, last);
    } catch (error) {
      throw this.#toEngineError(error);
    }
  }

  /** Reads LevelDB's compactions from the manifest, and repairs the keys whose versions they split between tables. */
  #followManifest(): Promise<void> {
    return this.#writes.run(async () => {
      if (this.#failure !== undefined) return;
      for (const tables of await this.#manifest.advance()) this.#splitKeys.detectSplits(tables);
      const repairs = await this.#splitKeys.buildRepairBatch();
      if (repairs.size > 0) await this.#write(repairs);
    });
  }

  repair(splits: readonly UnrepairedSplit[]): Promise<void> {
    return this.#writes.run(async () => {
      for (const split of splits) this.#splitKeys.adopt(split);
      if (splits.length > 0) await this.#write(await this.#splitKeys.buildRepairBatch());
    });
  }

  get needsReopen(): boolean {
    const { bytes, tables } = this.#manifest;
    return bytes > MANIFEST_BYTES_MAX + tables.size * MANIFEST_BYTES_PER_TABLE;
  }

  async findDamage(): Promise<FileDamage[]> {
    return [...(await this.#fileCheck.run()), ...this.#corruption.damage];
  }

  async sizeBytes(): Promise<number> {
    const names = await this.#scanDirectory();
    return this.#size.measure(names);
  }

  async rangeBytes({ gte = FIRST_KEY, lt = LAST_KEY }: KeyBounds): Promise<number> {
    try {
      return await this.#db.approximateSize(gte, lt);
    } catch (error) {
      throw this.#toEngineError(error);
    }
  }

  async close(): Promise<void> {
    // Catch up on the manifest now, because the next open starts a new one. A handle that has never scanned, such as a
    // snapshot thread's, is read-only and must not write repairs.
    if (this.#lastScanMs > -Infinity) await this.#followManifest().catch(() => undefined);
    this.#failure ??= new EngineError("engine/closed", `${this.#directory} is closed`);
    await this.#writes.idle;
    await this.#sharing?.onClosing(this.#directory);
    await this.#fileHandles.close();
    try {
      await this.#db.close();
    } catch (error) {
      throw this.#toEngineError(error);
    }
  }

  /** Lists the directory, updates the open files and follows the manifest. */
  async #scanDirectory(): Promise<readonly string[]> {
    this.#lastScanMs = this.#clock.monotonicMs();
    const names = await this.#fs.readdir(this.#directory);
    void this.#fileHandles.update(names);
    // The next scan retries a failed read, and the next write reports a failed repair.
    this.#followManifest().catch(() => undefined);
    return names;
  }

  async #write(batch: EngineBatch): Promise<void> {
    if (this.#failure !== undefined) throw this.#failure;
    try {
      const chained = this.#db.batch();
      for (let index = this.#addSlice(chained, batch, 0); index < batch.size;) {
        await yieldToEventLoop(this.#clock);
        index = this.#addSlice(chained, batch, index);
      }
      await chained.write({ sync: true });
      // LevelDB may have switched to a new log file, and it does not sync the directory itself.
      await this.#fs.syncDirectory(this.#directory);
    } catch (error) {
      this.#failure = this.#toEngineError(error);
      if (isOutOfSpace(error)) await writeEnospcMarker(this.#fs, this.#directory);
      throw this.#failure;
    }
  }

  /** Adds one slice of writes starting at `start`, and returns the index of the next write. */
  #addSlice(chained: ReturnType<Level["batch"]>, batch: EngineBatch, start: number): number {
    const end = Math.min(start + SLICE_OPERATIONS, batch.size);
    let index = start;
    for (let bytes = 0; index < end && bytes < SLICE_BYTES; index++) {
      const key = batch.keyAt(index);
      const value = batch.valueAt(index);
      if (value === undefined) {
        chained.del(key);
        this.#splitKeys.trackDelete(key);
      } else {
        chained.put(key, value);
        this.#splitKeys.trackPut(key);
        bytes += value.length;
      }
    }
    return index;
  }
}

function snapshotOption(snapshot: EngineSnapshot | undefined): { snapshot?: LevelSnapshot } {
  return snapshot instanceof ClassicLevelSnapshot ? { snapshot: snapshot.inner } : {};
}

const ENGINE_ERROR_CODES: Readonly<Record<string, EngineErrorCode>> = {
  LEVEL_LOCKED: "engine/locked",
  LEVEL_CORRUPTION: "engine/corrupt",
  LEVEL_DATABASE_NOT_OPEN: "engine/closed",
  LEVEL_ITERATOR_NOT_OPEN: "engine/closed",
  LEVEL_SNAPSHOT_NOT_OPEN: "engine/closed",
  LEVEL_BATCH_NOT_OPEN: "engine/closed",
};

/** Converts a LevelDB error. For a failed open, the actual reason is in `cause`. */
function toEngineError(thrown: unknown, directory: string): EngineError {
  if (thrown instanceof EngineError) return thrown;
  const error = toError(thrown);
  const inner = error.cause === undefined ? error : toError(error.cause);
  const code =
    ENGINE_ERROR_CODES[errorCode(inner) ?? ""] ??
    ENGINE_ERROR_CODES[errorCode(error) ?? ""] ??
    "engine/io";
  const message =
    code === "engine/locked"
      ? `data directory ${directory} is in use by another process`
      : `storage engine in ${directory}: ${inner.message}`;
  return new EngineError(code, message, error);
}
