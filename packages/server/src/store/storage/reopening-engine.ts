/**
 * An engine wrapper that recovers from a full disk. After a failed write, an engine accepts no more writes
 * but is still readable, so it keeps serving reads while the disk is full. Once space is available, a clone
 * replaces it and the write is retried there. The old engine is closed when its last view is closed.
 *
 * `reopen` uses the same mechanism.
 */
import type { DiskSpaceMonitor } from "../../base/env/disk-space-monitor.ts";
import type { FileDamage } from "../../base/env/file-damage.ts";
import { Mutex } from "../../base/lib/mutex.ts";
import type { SlabArena } from "../../base/lib/slab-arena.ts";
import {
  type Engine,
  type EngineBatch,
  EngineError,
  type EngineIterator,
  type EngineSnapshot,
  type FileExtent,
  type IterateOptions,
  type KeyBounds,
} from "./engine.ts";
import type { StoreStatus } from "./store-pointer.ts";

/** An engine with the same contents as the one it replaces. It does not depend on that engine's files. */
export interface ReplacementEngine {
  readonly engine: Engine;
  /**
   * Makes this the engine that the next startup opens. On failure, this engine is closed, and startup may open either
   * the old or the new one.
   */
  readonly commit: () => Promise<void>;
  /** Call this after the old engine is closed. */
  readonly removeOld: () => Promise<void>;
}

export interface ReopeningEngineOptions {
  readonly engine: Engine;
  readonly diskSpace: DiskSpaceMonitor;
  /**
   * Only a store in use waits for free space. A staged or replaced store must not wait, because that would block its
   * removal, which frees space.
   */
  readonly status: () => StoreStatus;
  /** Opens a replacement from the current files. Resolves to undefined if the file system does not support it. */
  readonly openReplacement: () => Promise<ReplacementEngine | undefined>;
}

/**
 * Minimum free space for starting a write. An engine may need more when it flushes its memtable, but the
 * threshold must be low enough for deletes to proceed within the reserve of a small disk.
 */
const WRITE_FREE_BYTES_MIN = 8 * 1024 * 1024;

/** A compaction and concurrent writes may use this much space before its inputs are deleted. */
const COMPACTION_FREE_BYTES_MIN = 256 * 1024 * 1024;

/** Each retry opens an engine, so retries are limited on a disk that rejects writes despite having free space. */
const RETRIES_MAX = 1;

const RESTART_REQUIRED =
  "disk space is available again, but this file system requires a restart to reopen the store";

/** One engine instance and a reference count of its open views and iterators. */
class Generation {
  readonly engine: Engine;
  readonly #unused = Promise.withResolvers<void>();
  #views = 0;
  #isRetired = false;

  constructor(engine: Engine) {
    this.engine = engine;
  }

  /** Adds a reference for a view. Call the returned function when the view is closed. */
  ref(): () => void {
    this.#views += 1;
    let isHeld = true;
    return () => {
      if (isHeld) this.#views -= 1;
      isHeld = false;
      if (this.#isRetired && this.#views === 0) this.#unused.resolve();
    };
  }

  /** Resolves when the last view is closed. No new views may be opened afterward. */
  retire(): Promise<void> {
    this.#isRetired = true;
    if (this.#views === 0) this.#unused.resolve();
    return this.#unused.promise;
  }

  /** Stops waiting for the views that are still open. */
  abandon(): void {
    this.#unused.resolve();
  }
}

class View implements EngineSnapshot {
  readonly generation: Generation;
  readonly inner: EngineSnapshot;
  readonly #release: () => void;

  constructor(generation: Generation) {
    this.generation = generation;
    this.inner = generation.engine.snapshot();
    this.#release = generation.ref();
  }

  async close(): Promise<void> {
    await this.inner.close();
    this.#release();
  }
}

export class ReopeningEngine implements Engine {
  readonly #options: ReopeningEngineOptions;
  #generation: Generation;
  /** True after a failed write, when the engine accepts no more writes. */
  #hasWriteFailed = false;
  #isClosed = false;
  /** A manual compaction that started with little free space. Writes wait for it, because it may fill the disk. */
  #lowDiskCompaction: Promise<void> | undefined;
  /** False if the file system does not support opening a replacement. */
  #canReopen = true;
  readonly #writes = new Mutex();
  /** Serializes manual compactions and engine replacements, because a compaction changes the files. */
  readonly #compactions = new Mutex();
  /** Replaced engines that are still open, each with a promise that resolves when it is closed. */
  readonly #retired = new Map<Generation, Promise<void>>();

  constructor(options: ReopeningEngineOptions) {
    this.#options = options;
    this.#generation = new Generation(options.engine);
  }

  get(key: Uint8Array, snapshot?: EngineSnapshot): Uint8Array | undefined {
    const [{ engine }, inner] = this.#resolve(snapshot);
    return engine.get(key, inner);
  }

  getMany(
    keys: readonly Uint8Array[],
    snapshot?: EngineSnapshot,
  ): Promise<(Uint8Array | undefined)[]> {
    const [{ engine }, inner] = this.#resolve(snapshot);
    return engine.getMany(keys, inner);
  }

  getWarm(key: Uint8Array, memory: SlabArena): Uint8Array | undefined {
    return this.#generation.engine.getWarm?.(key, memory);
  }

  getWarmBlobs(keys: readonly Uint8Array[], memory: SlabArena): (Uint8Array | undefined)[] {
    return this.#generation.engine.getWarmBlobs?.(keys, memory) ?? [];
  }

  locate(key: Uint8Array): FileExtent | undefined {
    return this.#generation.engine.locate?.(key);
  }

  write(batch: EngineBatch): Promise<void> {
    return this.#writes.run(() => this.#write(batch));
  }

  snapshot(): EngineSnapshot {
    return new View(this.#generation);
  }

  iterate({ snapshot, ...options }: IterateOptions = {}): EngineIterator {
    const [generation, inner] = this.#resolve(snapshot);
    const iterator = generation.engine.iterate(inner ? { ...options, snapshot: inner } : options);
    const release = generation.ref();
    return {
      next: (maxItems) => iterator.next(maxItems),
      close: async () => {
        await iterator.close();
        release();
      },
    };
  }

  flush(): Promise<void> {
    return this.#compactions.run(() => this.#generation.engine.flush());
  }

  compact(range?: KeyBounds): Promise<void> {
    return this.#compact((engine) => engine.compact(range));
  }

  rewriteBlobFile(garbageRatioMin: number): Promise<boolean> {
    return this.#compactions.run(
      async () => (await this.#generation.engine.rewriteBlobFile?.(garbageRatioMin)) ?? false,
    );
  }

  async snapshotsClosed(): Promise<void> {
    await Promise.all([this.#generation.engine.snapshotsClosed?.(), ...this.#retired.values()]);
  }

  expunge(): Promise<void> {
    return this.#compact((engine) => engine.expunge?.() ?? engine.compact());
  }

  obsoleteFiles(): Promise<string[]> {
    return this.#compactions.run(
      async () => (await this.#generation.engine.obsoleteFiles?.()) ?? [],
    );
  }

  #compact(compact: (engine: Engine) => Promise<void>): Promise<void> {
    return this.#compactions.run(async () => {
      const hasSpace =
        (this.#options.diskSpace.space?.freeBytes ?? Infinity) > COMPACTION_FREE_BYTES_MIN;
      const compaction = compact(this.#generation.engine);
      // LevelDB crashes if a write or a flush fails during a manual compaction.
      if (!hasSpace) this.#lowDiskCompaction = compaction.catch(() => undefined);
      await compaction;
    });
  }

  get needsReopen(): boolean {
    return this.#canReopen && this.#generation.engine.needsReopen === true;
  }

  async reopen(): Promise<void> {
    // Flushing first shortens the write stall, because the replacement has less log to replay.
    await this.flush();
    await this.#writes.run(async () => {
      if (this.#isClosed || this.#hasWriteFailed || this.#options.status() !== "live") return;
      this.#canReopen = await this.#replace();
    });
  }

  async findDamage(): Promise<FileDamage[]> {
    const generation = this.#generation;
    const damage = (await generation.engine.findDamage?.()) ?? [];
    // A replaced engine's files are removed.
    return generation === this.#generation ? damage : this.findDamage();
  }

  sizeBytes(): Promise<number> {
    return this.#generation.engine.sizeBytes();
  }

  rangeBytes(range: KeyBounds): Promise<number> {
    return this.#generation.engine.rangeBytes(range);
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#writes.idle;
    await this.#compactions.idle;
    await this.#generation.engine.close();
    for (const [generation, closed] of this.#retired) {
      generation.abandon();
      await closed;
    }
  }

  #resolve(
    snapshot: EngineSnapshot | undefined,
  ): readonly [Generation, EngineSnapshot | undefined] {
    return snapshot instanceof View
      ? [snapshot.generation, snapshot.inner]
      : [this.#generation, undefined];
  }

  async #write(batch: EngineBatch): Promise<void> {
    const { diskSpace, status } = this.#options;
    if (status() === "staged") return this.#generation.engine.write(batch);
    await diskSpace.retryWhileFull(async () => {
      if (status() === "replaced") throw new EngineError("engine/closed", "the store was replaced");
      await diskSpace.requireFree(WRITE_FREE_BYTES_MIN);
      if (this.#hasWriteFailed && !(await this.#replace())) {
        throw new EngineError("engine/io", RESTART_REQUIRED);
      }
      await this.#lowDiskCompaction;
      try {
        await this.#generation.engine.write(batch);
      } catch (error) {
        this.#hasWriteFailed = true;
        throw error;
      }
    }, RETRIES_MAX);
  }

  /** Resolves to false if the file system does not support opening a replacement. */
  #replace(): Promise<boolean> {
    return this.#compactions.run(async () => {
      const replacement = await this.#options.openReplacement();
      if (replacement === undefined) return false;
      // Stop writing to the old engine: if the commit fails, startup may open the new one and lose those writes.
      this.#hasWriteFailed = true;
      await replacement.commit();
      const old = this.#generation;
      this.#generation = new Generation(replacement.engine);
      this.#hasWriteFailed = false;
      this.#retired.set(old, this.#retire(old, replacement.removeOld));
      return true;
    });
  }

  /** Never rejects, because the next startup removes any leftovers of the old engine. */
  async #retire(old: Generation, remove: () => Promise<void>): Promise<void> {
    await old.retire();
    await old.engine.close().catch(() => undefined);
    await remove().catch(() => undefined);
    this.#retired.delete(old);
  }
}
