/**
 * The RocksDB engine. The binding offers batches and snapshots only as transactions, and has no synced write, so a
 * batch is a commit followed by a sync of the log. All reads run on the calling thread. That is acceptable because the
 * record blocks are in Kvorum's blob files (see `clone.ts`).
 */
import type { FileDamage } from "../../../base/env/file-damage.ts";
import { tryStat } from "../../../base/env/file-io.ts";
import { yieldToEventLoop } from "../../../base/env/sleep.ts";
import { toBuffer } from "../../../base/lib/bytes.ts";
import { CorruptionError } from "../../../base/lib/corruption-error.ts";
import { Mutex } from "../../../base/lib/mutex.ts";
import { CorruptionLatch } from "../corruption-latch.ts";
import {
  type Engine,
  type EngineBatch,
  EngineError,
  type EngineHost,
  type EngineIterator,
  type EngineSnapshot,
  type IterateOptions,
  type KeyBounds,
} from "../engine.ts";
import { LOG, MANIFEST, TABLE } from "../lsm/current-file.ts";
import { DirectorySize } from "../lsm/directory-size.ts";
import { LiveFileCheck } from "../lsm/live-file-check.ts";
import { filesByNumber, numberedName, rejectIfPatched } from "../lsm/live-files.ts";
import {
  type Binding,
  loadBinding,
  type RocksDatabase,
  type RocksReader,
  type RocksTransaction,
} from "./binding.ts";
import { BLOB_FILE, checkRocksFiles } from "./check.ts";
import { closeDatabase, openDatabase } from "./database.ts";
import { closedError, toEngineError, withRestartRemedy } from "./errors.ts";
import { type IteratorContext, RocksIterator, toRocksRange } from "./rocks-iterator.ts";

/** Limits for one slice of a batch, about a millisecond of work, before yielding to the event loop. */
const SLICE_OPERATIONS = 250;
const SLICE_BYTES = 384 * 1024;
/** RocksDB starts a new manifest by itself only at 1 GiB. */
const MANIFEST_BYTES_MAX = 2 * 1024 * 1024;
/** RocksDB's blob files can only be rewritten all at once, which pays off above this fraction of garbage. */
const BLOB_GARBAGE_FRACTION = 1 / 6;
const CHECK_ATTEMPTS_MAX = 8;
const REWRITE_PASSES_MAX = 3;
const ANY_KEY = Buffer.of(0);

/** Opens databases whose files have been verified, or that another thread has open. `onClosed` is called once. */
export function checkedRocksOpener(
  host: EngineHost,
): (directory: string, onClosed?: () => void) => Promise<RocksEngine> {
  return async (directory, onClosed = () => undefined) => {
    const adoption = host.fs.adoptEngineFiles?.(directory);
    let db: RocksDatabase;
    try {
      db = openDatabase(directory);
    } catch (error) {
      adoption?.stop();
      throw toEngineError(error, directory);
    }
    adoption?.sync();
    host.sharing?.onOpened(directory);
    const finish = (): void => {
      adoption?.stop();
      onClosed();
    };
    return new RocksEngine({ db, directory, host, onClosed: finish });
  };
}

class RocksSnapshot implements EngineSnapshot {
  readonly transaction: RocksTransaction;
  readonly closed: PromiseWithResolvers<void> = Promise.withResolvers<void>();
  readonly #open: Set<RocksSnapshot>;

  /** The snapshot is in `open` until it is closed. */
  constructor(transaction: RocksTransaction, open: Set<RocksSnapshot>) {
    // A transaction takes its snapshot at its first read.
    transaction.getBinarySync(ANY_KEY);
    this.transaction = transaction;
    this.#open = open.add(this);
  }

  async close(): Promise<void> {
    if (!this.#open.delete(this)) return;
    this.closed.resolve();
    this.transaction.abort();
  }
}

interface RocksEngineParts {
  readonly db: RocksDatabase;
  readonly directory: string;
  readonly host: EngineHost;
  readonly onClosed: () => void;
}

export class RocksEngine implements Engine {
  readonly #parts: RocksEngineParts;
  readonly #binding: Binding = loadBinding();
  readonly #db: RocksDatabase;
  readonly #directory: string;
  readonly #size: DirectorySize;
  readonly #writes = new Mutex();
  readonly #maintenance = new Mutex();
  readonly #snapshots = new Set<RocksSnapshot>();
  readonly #iterators = new Set<RocksIterator>();
  readonly #fileCheck: LiveFileCheck;
  readonly #corruption = new CorruptionLatch();
  #manifestBytes = 0;
  #hasWritten = false;
  #failure: EngineError | undefined;
  #closing: Promise<void> | undefined;
  #isClosed = false;

  constructor(parts: RocksEngineParts) {
    this.#parts = parts;
    this.#db = parts.db;
    this.#directory = parts.directory;
    this.#size = new DirectorySize(parts.host.fs, parts.directory, BLOB_FILE);
    this.#fileCheck = new LiveFileCheck(parts.host.fs, parts.directory, async () =>
      this.#isClosed ? new Map() : this.#liveFiles(),
    );
  }

  get(key: Uint8Array, snapshot?: EngineSnapshot): Uint8Array | undefined {
    return this.#call(() => this.#reader(snapshot).getBinarySync(toBuffer(key)));
  }

  async getMany(
    keys: readonly Uint8Array[],
    snapshot?: EngineSnapshot,
  ): Promise<(Uint8Array | undefined)[]> {
    // A commit runs on another thread, and could become visible between two reads.
    const view = snapshot ?? this.snapshot();
    try {
      return keys.map((key) => this.get(key, view));
    } finally {
      if (view !== snapshot) await view.close();
    }
  }

  write(batch: EngineBatch): Promise<void> {
    return this.#writes.run(async () => {
      if (this.#failure !== undefined) throw this.#failure;
      try {
        await this.#write(batch);
      } catch (error) {
        this.#failure = await this.#explain(error);
        throw this.#failure;
      }
    });
  }

  snapshot(): EngineSnapshot {
    return this.#call(() => {
      const transaction = new this.#binding.Transaction(this.#db.store);
      return new RocksSnapshot(transaction, this.#snapshots);
    });
  }

  iterate(options: IterateOptions = {}): EngineIterator {
    return this.#iterate(options, (error) => this.#explain(error));
  }

  /** Reads every entry, so that RocksDB finds a corrupt table now, and not in a compaction, which stops writes. */
  async verify(): Promise<void> {
    const iterator = this.#iterate({}, async (error) => toEngineError(error, this.#directory));
    while ((await iterator.next(Infinity)).length > 0);
    await iterator.close();
  }

  #iterate(options: IterateOptions, explain: IteratorContext["explain"]): EngineIterator {
    return this.#call(() => {
      const iterator = new RocksIterator(this.#reader(options.snapshot), options, {
        clock: this.#parts.host.clock,
        directory: this.#directory,
        explain,
        onClosed: (closed) => this.#iterators.delete(closed),
      });
      this.#iterators.add(iterator);
      return iterator;
    });
  }

  flush(): Promise<void> {
    return this.#maintain(() => this.#flush());
  }

  compact(range?: KeyBounds): Promise<void> {
    return this.#maintain(async () => {
      if (range !== undefined) {
        await this.#db.compact(toRocksRange(range));
        const tolerated = this.#property("live-blob-file-size") * BLOB_GARBAGE_FRACTION;
        if (this.#property("live-blob-file-garbage-size") <= tolerated) return;
      }
      await this.#rewriteFiles();
    });
  }

  /**
   * Resolves to whether every file was rewritten. A manual compaction skips the tables that an automatic one has
   * written meanwhile, and those still refer to the old blob files, so it may need another pass.
   */
  async #rewriteFiles(): Promise<boolean> {
    const before = this.#liveFileNumbers();
    for (let pass = 0; pass < REWRITE_PASSES_MAX; pass++) {
      await this.#db.compact({ bottommost: true });
      if (this.#liveFileNumbers().isDisjointFrom(before)) return true;
    }
    return false;
  }

  async snapshotsClosed(): Promise<void> {
    await Promise.all([...this.#snapshots].map(({ closed }) => closed.promise));
  }

  expunge(): Promise<void> {
    return this.#maintain(async () => {
      await this.#flush();
      if (!(await this.#rewriteFiles())) {
        throw new EngineError("engine/io", "the storage engine failed to rewrite all of its files");
      }
    });
  }

  async obsoleteFiles(): Promise<string[]> {
    const { fs } = this.#parts.host;
    await this.flush();
    const names = await fs.readdir(this.#directory);
    // RocksDB does not sync its deletions, so a power failure could bring the files back.
    await fs.syncDirectory(this.#directory);
    const live = this.#call(() => this.#liveFileNumbers());
    const files = [...filesByNumber(names, TABLE), ...filesByNumber(names, BLOB_FILE)];
    const replaced = files.filter(([number]) => !live.has(number)).map(([, name]) => name);
    return [...replaced, ...[...filesByNumber(names, LOG).values()].slice(0, -1)];
  }

  async findDamage(): Promise<FileDamage[]> {
    const lost = await this.#fileCheck.run();
    const background = this.#isClosed ? null : this.#db.getLastError();
    if (background !== null) {
      this.#corruption.note(withRestartRemedy(toEngineError(background, this.#directory)));
    }
    return [...lost, ...this.#corruption.damage];
  }

  /** True as of the last call to `sizeBytes`. */
  get needsReopen(): boolean {
    return this.#manifestBytes > MANIFEST_BYTES_MAX;
  }

  async sizeBytes(): Promise<number> {
    const { fs } = this.#parts.host;
    const names = await fs.readdir(this.#directory);
    const manifest = names.findLast((name) => MANIFEST.test(name));
    this.#manifestBytes = (await tryStat(fs, `${this.#directory}/${manifest}`))?.size ?? 0;
    return this.#size.measure(names);
  }

  /** The binding estimates only key counts, so the bytes are attributed in proportion to those. */
  async rangeBytes(range: KeyBounds): Promise<number> {
    return this.#call(() => {
      const bytes = this.#property("live-sst-files-size") + this.#property("live-blob-file-size");
      const { count } = this.#db.estimateCount(toRocksRange(range));
      return Math.round((bytes * count) / Math.max(1, count, this.#db.estimateCount({}).count));
    });
  }

  close(): Promise<void> {
    return (this.#closing ??= this.#close());
  }

  async #close(): Promise<void> {
    await this.#writes.idle;
    const mayFlush = this.#hasWritten && this.#failure === undefined;
    this.#failure ??= closedError(this.#directory);
    await this.#writes.idle;
    this.#isClosed = true;
    await this.#maintenance.idle;
    await this.#parts.host.sharing?.onClosing(this.#directory);
    for (const reader of [...this.#iterators, ...this.#snapshots]) await reader.close();
    // Closing would otherwise flush on this thread. The log has the data if this fails.
    if (mayFlush) await this.#flush().catch(() => undefined);
    closeDatabase(this.#db, this.#directory);
    this.#parts.onClosed();
  }

  async #write(batch: EngineBatch): Promise<void> {
    if (batch.size === 0) return;
    this.#hasWritten = true;
    const transaction = new this.#binding.Transaction(this.#db.store, { disableSnapshot: true });
    for (let index = 0, bytes = 0; index < batch.size; index++) {
      const [key, value] = [toBuffer(batch.keyAt(index)), batch.valueAt(index)];
      if (value === undefined) transaction.removeSync(key);
      else transaction.putSync(key, value);
      bytes += value?.length ?? 0;
      if (bytes < SLICE_BYTES && (index + 1) % SLICE_OPERATIONS !== 0) continue;
      bytes = 0;
      await yieldToEventLoop(this.#parts.host.clock);
    }
    // A failed transaction cannot be rolled back. Closing the database releases it.
    await transaction.commit();
    await this.#db.syncWal();
  }

  /** Waiting for a write stall to end could take forever, and would occupy a thread of the pool. */
  #flush(): Promise<void> {
    return this.#db.flush({ allowWriteStall: true });
  }

  #maintain(work: () => Promise<void>): Promise<void> {
    return this.#maintenance.run(async () => {
      try {
        await this.#call(work);
      } catch (error) {
        throw await this.#explain(error);
      }
    });
  }

  /** Adds the file and the remedy to an error about corruption. RocksDB names a table, but not a blob file. */
  async #explain(thrown: unknown): Promise<EngineError> {
    const error = toEngineError(thrown, this.#directory);
    if (error.code !== "engine/corrupt") return error;
    const { fs } = this.#parts.host;
    const list = (): Promise<string> => fs.readdir(this.#directory).then(String, () => "");
    let detail = "";
    for (let attempt = 0; attempt < CHECK_ATTEMPTS_MAX; attempt++) {
      const names = await list();
      try {
        rejectIfPatched(this.#directory, await checkRocksFiles(fs, this.#directory));
      } catch (found) {
        // A background compaction removes tables, which the check would blame.
        if (names !== (await list())) continue;
        if (found instanceof CorruptionError) detail = ` (${found.message})`;
      }
      break;
    }
    return this.#corruption.note(withRestartRemedy(error, detail));
  }

  #call<T>(use: () => T): T {
    if (this.#isClosed) throw closedError(this.#directory);
    try {
      return use();
    } catch (error) {
      throw this.#corruption.note(withRestartRemedy(toEngineError(error, this.#directory)));
    }
  }

  #reader(snapshot: EngineSnapshot | undefined): RocksReader {
    if (!(snapshot instanceof RocksSnapshot)) return this.#db;
    if (!this.#snapshots.has(snapshot)) throw closedError(`a snapshot of ${this.#directory}`);
    return snapshot.transaction;
  }

  #property(name: string): number {
    return this.#db.getDBIntProperty(`rocksdb.${name}`) ?? 0;
  }

  /** Returns the names of the live tables and blob files, with a lower bound of each size. */
  #liveFiles(): Map<string, number> {
    const listing = this.#db.getDBProperty("rocksdb.sstables") ?? "";
    const list = (pattern: RegExp, extension: string): [string, number][] =>
      [...listing.matchAll(pattern)].map(([, number, bytes = 0]) => [
        numberedName(Number(number), extension),
        Number(bytes),
      ]);
    return new Map([
      ...list(/^ (\d+):(\d+)/gm, "sst"),
      ...list(/^blob_file_number: (\d+)(?:.*? total_blob_bytes: (\d+))?/gm, "blob"),
    ]);
  }

  #liveFileNumbers(): Set<number> {
    return new Set([...this.#liveFiles().keys()].map((name) => Number.parseInt(name, 10)));
  }
}
