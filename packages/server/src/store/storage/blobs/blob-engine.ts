/**
 * An engine wrapper that stores appended record blocks in blob files, and all other entries in the underlying engine
 * (key-value separation). An LSM tree writes each value to its log, to a table, and again at each level. Record blocks
 * gain nothing from that, because they arrive in key order. A blob file is written once, and rewritten only to reclaim
 * garbage.
 *
 * A block is either in a blob file or inline, that is, in the underlying engine. `split-batch.ts` decides which.
 */
import type { Clock } from "../../../base/env/env.ts";
import type { FileDamage } from "../../../base/env/file-damage.ts";
import type { FileSystem } from "../../../base/env/file-system.ts";
import { isOutOfSpace } from "../../../base/env/out-of-space.ts";
import { assert } from "../../../base/lib/assert.ts";
import { toError } from "../../../base/lib/error-code.ts";
import { Mutex } from "../../../base/lib/mutex.ts";
import type { SlabArena } from "../../../base/lib/slab-arena.ts";
import {
  type Engine,
  type EngineBatch,
  type EngineCloneOpener,
  EngineError,
  type EngineIterator,
  type Engines,
  type EngineSharing,
  type EngineSnapshot,
  type FileExtent,
  type IterateOptions,
  type KeyBounds,
} from "../engine.ts";
import { BlobAppender, type BlobFile } from "./blob-files.ts";
import type { BlobHandle } from "./blob-index.ts";
import { BlobIterator } from "./blob-iterator.ts";
import { BlobReader } from "./blob-reader.ts";
import { BlobRewriter, type SelectFiles } from "./blob-rewriter.ts";
import { BlobState, type BlobVersion } from "./blob-state.ts";
import { splitBatch } from "./split-batch.ts";

/** The minimum size of a full file. Rewriting one needs free space for its live blocks. */
const FILE_BYTES = 16 * 1024 * 1024;
/** Short reads may pin a file or two without stopping a rewrite. */
const PINNED_FILES_MIN = 3;

export interface BlobOptions {
  readonly clock: Clock;
  readonly fs: FileSystem;
  /** No files are removed while another thread reads the directory. */
  readonly sharing?: Pick<EngineSharing, "isReadElsewhere">;
  /** Set by such a thread. Its snapshots all show the state at the time of opening, and it must not write. */
  readonly isSecondary?: boolean;
  /** True to keep every block out of the underlying engine, whether it is appended or not. */
  readonly holdsAllBlocks?: boolean;
  /** Precedes the number in a file's name, for an underlying engine that has blob files of its own. */
  readonly filePrefix?: string;
  readonly fileBytes?: number;
  readonly batchBytesMin?: number;
  /** Holds the state of each open engine, for the simulator's checks. */
  readonly openStates?: Set<BlobState>;
}

type Values = (Uint8Array | undefined)[];

/** Adds blob files to engines whose clones include the other files in their directory. */
export function withBlobFiles(engines: Engines, options: BlobOptions): Engines {
  const wrap =
    (openClone: EngineCloneOpener): EngineCloneOpener =>
    async (from, into) => {
      const engine = await openClone(from, into);
      return engine && openBlobEngine(engine, into, options);
    };
  return {
    ...engines,
    open: async (directory) => openBlobEngine(await engines.open(directory), directory, options),
    openClone: wrap(engines.openClone),
    openLiveClone: wrap(engines.openLiveClone),
  };
}

/** Takes ownership of `inner`, which is open in `directory`. Throws `CorruptionError` or `EngineError`. */
export async function openBlobEngine(
  inner: Engine,
  directory: string,
  options: BlobOptions,
): Promise<Engine> {
  let state: BlobState | undefined;
  try {
    const snapshot = inner.snapshot();
    state = await BlobState.load(inner, snapshot, { ...options, directory });
    if (options.isSecondary === true) {
      return new BlobEngine({ inner, state, directory, options, frozen: snapshot });
    }
    await snapshot.close();
    await state.files.loadUnreferenced();
    return new BlobEngine({ inner, state, directory, options });
  } catch (error) {
    await state?.files.close();
    await inner.close();
    throw error;
  }
}

class BlobSnapshot implements EngineSnapshot {
  readonly inner: EngineSnapshot;
  readonly version: BlobVersion;
  readonly close: () => Promise<void>;

  constructor(inner: EngineSnapshot, version: BlobVersion, close: () => Promise<void>) {
    this.inner = inner;
    this.version = version;
    this.close = close;
  }
}

interface BlobEngineParts {
  readonly inner: Engine;
  readonly state: BlobState;
  readonly directory: string;
  readonly options: BlobOptions;
  /** The snapshot that `state` was loaded from, if another thread writes to the engine. */
  readonly frozen?: EngineSnapshot;
}

class BlobEngine implements Engine {
  readonly #parts: BlobEngineParts;
  readonly #inner: Engine;
  readonly #state: BlobState;
  readonly #reader: BlobReader;
  readonly #appender: BlobAppender;
  readonly #rewriter: BlobRewriter;
  readonly #writes = new Mutex();
  readonly #rewrites = new Mutex();
  readonly #removals = new Mutex();
  /** Reads in progress. A descriptor must not be closed under them, because its number would be reused. */
  readonly #reads = new Set<Promise<unknown>>();
  /** False until the first write, because startup must verify everything before it changes any file. */
  #mayRemove = false;
  #isClosed = false;
  #failure: EngineError | undefined;

  constructor(parts: BlobEngineParts) {
    const { inner, state, options } = parts;
    const { clock, fileBytes = FILE_BYTES } = options;
    this.#parts = parts;
    this.#inner = inner;
    this.#state = state;
    options.openStates?.add(state);
    this.#reader = new BlobReader(state.files, clock);
    this.#appender = new BlobAppender(state.files, fileBytes);
    const exclusive = (write: () => Promise<void>): Promise<void> => this.#exclusive(write);
    this.#rewriter = new BlobRewriter({ state, reader: this.#reader, clock, fileBytes, exclusive });
  }

  get(key: Uint8Array, snapshot?: EngineSnapshot): Uint8Array | undefined {
    const handle = this.#version(snapshot).index.find(key);
    if (handle === undefined) return this.#inner.get(key, unwrap(snapshot));
    try {
      this.#requireOpen();
      return this.#reader.readSync(handle);
    } catch (error) {
      throw this.#toEngineError(error);
    }
  }

  async getMany(keys: readonly Uint8Array[], snapshot?: EngineSnapshot): Promise<Values> {
    const version = this.#version(snapshot);
    const handles = keys.map((key) => version.index.find(key));
    const rest = keys.filter((_key, i) => handles[i] === undefined);
    if (rest.length === keys.length) return this.#inner.getMany(keys, unwrap(snapshot));
    const [blocks, inline] = await Promise.all([
      this.#read(handles, version),
      rest.length > 0 ? this.#inner.getMany(rest, unwrap(snapshot)) : [],
    ]);
    let next = 0;
    return handles.map((handle, i) => (handle === undefined ? inline[next++] : blocks[i]));
  }

  getWarm(key: Uint8Array, memory: SlabArena): Uint8Array | undefined {
    if (this.#isClosed) return undefined;
    const handle = this.#state.current.index.find(key);
    if (handle === undefined) return this.#inner.getWarm?.(key, memory);
    return this.#reader.readWarm(handle, memory);
  }

  getWarmBlobs(keys: readonly Uint8Array[], memory: SlabArena): Values {
    if (this.#isClosed) return [];
    return this.#reader.readManyWarm(this.#state.current.index.findBlocks(keys), memory);
  }

  locate(key: Uint8Array): FileExtent | undefined {
    const handle = this.#state.current.index.find(key);
    return handle && this.#state.files.locate(handle);
  }

  async write(batch: EngineBatch): Promise<void> {
    const mayAddBlobs = this.#parts.options.holdsAllBlocks === true || !!batch.appendedCount;
    const isInline = (): boolean => !mayAddBlobs && this.#state.current.index.isEmpty;
    await this.#exclusive(() => (isInline() ? this.#inner.write(batch) : this.#write(batch)));
    this.#removeUnusedSoon();
  }

  snapshot(): BlobSnapshot {
    const { frozen } = this.#parts;
    if (frozen !== undefined) return new BlobSnapshot(frozen, this.#state.current, async () => {});
    const inner = this.#inner.snapshot();
    const version = this.#state.versionAt(inner);
    const unpin = this.#state.pin(version);
    return new BlobSnapshot(inner, version, () => {
      unpin();
      return inner.close();
    });
  }

  iterate({ snapshot: given, ...options }: IterateOptions = {}): EngineIterator {
    if (this.#version(given).index.entries(options).next().done === true) {
      const snapshot = unwrap(given);
      return this.#inner.iterate(snapshot === undefined ? options : { ...options, snapshot });
    }
    assert(options.reverse !== true, "blob files cannot be iterated in reverse");
    const snapshot = given instanceof BlobSnapshot ? given : this.snapshot();
    const { inner, version } = snapshot;
    return new BlobIterator(
      {
        inline: this.#inner.iterate({ ...options, valuesOnly: false, snapshot: inner }),
        blobs: version.index.entries(options),
        read: (handles) => this.#read(handles, version, options.memory?.startRead()),
        onClosed: () => (snapshot === given ? Promise.resolve() : snapshot.close()),
      },
      options,
    );
  }

  async flush(): Promise<void> {
    await this.#inner.flush();
    await this.#removeUnused();
  }

  async compact(range?: KeyBounds): Promise<void> {
    await this.#rewrite((files) => this.#rewriter.selectRange(files, range));
    await this.#inner.compact(range);
  }

  rewriteBlobFile(garbageRatioMin: number): Promise<boolean> {
    return this.#rewrite((files) => this.#rewriter.selectSparsest(files, garbageRatioMin));
  }

  async snapshotsClosed(): Promise<void> {
    await this.#inner.snapshotsClosed?.();
  }

  async expunge(): Promise<void> {
    await this.#rewrite((files) => this.#rewriter.selectRange(files, undefined));
    await (this.#inner.expunge?.() ?? this.#inner.compact());
  }

  async obsoleteFiles(): Promise<string[]> {
    const { directory, options } = this.#parts;
    await this.#removeUnused();
    const unused = this.#state.files.all.filter(({ liveBytes }) => liveBytes === 0);
    await options.fs.syncDirectory(directory);
    return [...unused.map(({ name }) => name), ...((await this.#inner.obsoleteFiles?.()) ?? [])];
  }

  async findDamage(): Promise<FileDamage[]> {
    const inner = (await this.#inner.findDamage?.()) ?? [];
    return [...(await this.#state.files.findDamage()), ...inner];
  }

  async sizeBytes(): Promise<number> {
    // An idle store has no write that would remove the files that a reader has just released.
    this.#removeUnusedSoon();
    return (await this.#inner.sizeBytes()) + this.#state.files.bytes;
  }

  /** The garbage of a file is attributed to its live blocks, in proportion to their lengths. */
  async rangeBytes(range: KeyBounds): Promise<number> {
    let bytes = await this.#inner.rangeBytes(range);
    this.#requireOpen();
    for (const { file, length } of this.#state.current.index.entries(range)) {
      const { size, liveBytes } = this.#state.files.get(file);
      bytes += (length * size) / liveBytes;
    }
    return Math.round(bytes);
  }

  get needsReopen(): boolean {
    return this.#inner.needsReopen === true;
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    this.#parts.options.openStates?.delete(this.#state);
    await this.#writes.idle;
    this.#failure ??= this.#closedError();
    await Promise.allSettled([this.#rewrites.idle, this.#removals.idle, ...this.#reads]);
    await this.#parts.frozen?.close();
    try {
      await this.#inner.close();
    } finally {
      await this.#state.files.close();
    }
  }

  #version(snapshot: EngineSnapshot | undefined): BlobVersion {
    return snapshot instanceof BlobSnapshot ? snapshot.version : this.#state.current;
  }

  async #read(
    handles: readonly (BlobHandle | undefined)[],
    version: BlobVersion,
    memory?: SlabArena,
  ): Promise<Values> {
    this.#requireOpen();
    const unpin = this.#state.pin(version);
    const read = this.#reader.read(handles, memory);
    this.#reads.add(read);
    try {
      return await read;
    } catch (error) {
      throw this.#toEngineError(error);
    } finally {
      this.#reads.delete(read);
      unpin();
    }
  }

  #exclusive(write: () => Promise<void>): Promise<void> {
    return this.#writes.run(async () => {
      if (this.#failure !== undefined) throw this.#failure;
      try {
        await write();
      } catch (error) {
        this.#failure = this.#toEngineError(error);
        throw this.#failure;
      }
      this.#mayRemove = true;
    });
  }

  async #write(batch: EngineBatch): Promise<void> {
    const { index } = this.#state.current;
    const { inline, changes } = await splitBatch(batch, index, this.#parts.options);
    const puts = changes.filter(({ value }) => value !== undefined);
    if (puts.length > 0) {
      const handles = await this.#appender.append(
        puts.map(({ key }) => key),
        puts.map(({ value }) => value!),
      );
      puts.forEach((put, i) => (put.handle = handles[i]));
    }
    await this.#state.commit(changes, inline);
  }

  #rewrite(select: SelectFiles): Promise<boolean> {
    return this.#rewrites.run(async () => {
      try {
        const hasEmptied = await this.#rewriter.run(select, () => this.#prepareRewrite());
        await this.#removeUnused();
        return hasEmptied;
      } catch (thrown) {
        const error = this.#toEngineError(thrown);
        // The copy was never referenced, so a full disk leaves the engine usable. Other write errors are fatal.
        if (!isOutOfSpace(error)) this.#failure ??= error;
        throw error;
      }
    });
  }

  /** Rejects as if the disk were full when readers pin the emptied files, and copying more would fill it. */
  async #prepareRewrite(): Promise<void> {
    const { directory, options } = this.#parts;
    await this.#removeUnused();
    const pinned = this.#state.files.all.filter(({ liveBytes }) => liveBytes === 0);
    if (pinned.length < PINNED_FILES_MIN) return;
    const space = await options.fs.space?.(directory).catch(() => undefined);
    const pinnedBytes = pinned.reduce((sum, { size }) => sum + size, 0);
    if ((space?.freeBytes ?? Infinity) > pinnedBytes) return;
    const reason =
      "the disk is too full to reclaim space during a backup or snapshot transfer: retry later";
    throw Object.assign(new Error(reason), { code: "ENOSPC" });
  }

  #removeUnused({ keepsOpenFiles = false } = {}): Promise<void> {
    const { directory, options } = this.#parts;
    const mayRemove = ({ isSealed }: BlobFile): boolean =>
      (isSealed || !keepsOpenFiles) &&
      this.#mayRemove &&
      !this.#isClosed &&
      options.sharing?.isReadElsewhere(directory) !== true;
    return this.#removals.run(() => this.#state.removeUnused(mayRemove));
  }

  /**
   * Keeps the files that are still being appended to, because a small store would replace them at every compaction. A
   * file that cannot be removed stays in the engine's size, and the next call retries it.
   */
  #removeUnusedSoon(): void {
    this.#removeUnused({ keepsOpenFiles: true }).catch(() => undefined);
  }

  #requireOpen(): void {
    if (this.#isClosed) throw this.#closedError();
  }

  #closedError(): EngineError {
    return new EngineError("engine/closed", `${this.#parts.directory} is closed`);
  }

  #toEngineError(thrown: unknown): EngineError {
    if (thrown instanceof EngineError) return thrown;
    const error = toError(thrown);
    const message = `storage engine in ${this.#parts.directory}: ${error.message}`;
    return new EngineError("engine/io", message, error);
  }
}

function unwrap(snapshot: EngineSnapshot | undefined): EngineSnapshot | undefined {
  return snapshot instanceof BlobSnapshot ? snapshot.inner : undefined;
}
