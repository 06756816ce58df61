/**
 * An engine wrapper that recovers from a full disk. After a failed write, an engine accepts no more writes
 * but is still readable, so it keeps serving reads while the disk is full. Once space is available, a clone
 * replaces it and the write is retried there. The old engine is closed when its last view is closed.
 *
 * `reopen` uses the same mechanism.
 */
import type { DiskRoom } from "../env/disk-room.ts";
import { createDeferred } from "../lib/deferred.ts";
import { Mutex } from "../lib/mutex.ts";
import type { SlabArena } from "../lib/slab-arena.ts";
import {
  type Engine,
  type EngineBatch,
  EngineError,
  type EngineIterator,
  type EngineSnapshot,
  type IterateOptions,
  type KeyBounds,
} from "./engine.ts";
import type { Standing } from "./store-pointer.ts";

/** An engine with the contents of the one that it replaces, and independent of that engine's files. */
export interface Successor {
  readonly engine: Engine;
  /**
   * Makes this the engine that the next startup opens. On failure it is closed, and startup may open either
   * one.
   */
  readonly commit: () => Promise<void>;
  /** Call this after the old engine is closed. */
  readonly removeFormer: () => Promise<void>;
}

export interface LastingEngineOptions {
  readonly engine: Engine;
  readonly room: DiskRoom;
  /** Only the live store waits for free space. Others must not block their own removal, which frees space. */
  readonly standing: () => Standing;
  /** Opens a replacement from the current files. Resolves to undefined if the file system does not support it. */
  readonly succeed: () => Promise<Successor | undefined>;
}

/**
 * Minimum free space for starting a write. An engine may need more when it flushes its memtable, but the
 * threshold must be low enough for deletes to proceed within the reserve of a small disk.
 */
const WRITE_BYTES = 8 * 1024 * 1024;

/** A compaction and concurrent writes may use this much space before its inputs are deleted. */
const COMPACTION_BYTES = 256 * 1024 * 1024;

/** Each retry opens an engine, so retries are limited on a disk that rejects writes despite having free space. */
const REFUSALS_MAX = 1;

const NEEDS_START =
  "disk space is available again, but this file system requires a restart to reopen the store";

/** One engine instance and a reference count of its open views and iterators. */
class Reign {
  readonly engine: Engine;
  readonly #unused = createDeferred<void>();
  #views = 0;
  #isOver = false;

  constructor(engine: Engine) {
    this.engine = engine;
  }

  /** Adds a reference for a view. Call the returned function when the view is closed. */
  hold(): () => void {
    this.#views += 1;
    let isHeld = true;
    return () => {
      if (isHeld) this.#views -= 1;
      isHeld = false;
      if (this.#isOver && this.#views === 0) this.#unused.resolve();
    };
  }

  /** Resolves when the last view is closed. No new views may be opened afterward. */
  end(): Promise<void> {
    this.#isOver = true;
    if (this.#views === 0) this.#unused.resolve();
    return this.#unused.promise;
  }

  /** Stops waiting for the views that are still open. */
  abandon(): void {
    this.#unused.resolve();
  }
}

class View implements EngineSnapshot {
  readonly reign: Reign;
  readonly inner: EngineSnapshot;
  readonly #release: () => void;

  constructor(reign: Reign) {
    this.reign = reign;
    this.inner = reign.engine.snapshot();
    this.#release = reign.hold();
  }

  async close(): Promise<void> {
    await this.inner.close();
    this.#release();
  }
}

export class LastingEngine implements Engine {
  readonly #options: LastingEngineOptions;
  #reign: Reign;
  /** True if the engine accepts no more writes. */
  #isBroken = false;
  #isClosed = false;
  /** Writes wait for a compaction that may fill the disk. */
  #lowDiskCompaction: Promise<void> | undefined;
  /** False if the file system does not support opening a replacement. */
  #canReopen = true;
  readonly #writes = new Mutex();
  /** Serializes manual compactions and engine replacements, because a compaction changes the files. */
  readonly #compactions = new Mutex();
  /** Replaced engines that are still open, each with a promise that resolves when it is closed. */
  readonly #former = new Map<Reign, Promise<void>>();
  readonly getFormer?: NonNullable<Engine["getFormer"]>;

  constructor(options: LastingEngineOptions) {
    this.#options = options;
    this.#reign = new Reign(options.engine);
    if (options.engine.getFormer !== undefined) {
      this.getFormer = (keys: readonly Uint8Array[], memory: SlabArena) =>
        this.#reign.engine.getFormer!(keys, memory);
    }
  }

  get(key: Uint8Array, snapshot?: EngineSnapshot): Uint8Array | undefined {
    const [{ engine }, inner] = this.#at(snapshot);
    return engine.get(key, inner);
  }

  getMany(
    keys: readonly Uint8Array[],
    snapshot?: EngineSnapshot,
  ): Promise<(Uint8Array | undefined)[]> {
    const [{ engine }, inner] = this.#at(snapshot);
    return engine.getMany(keys, inner);
  }

  write(batch: EngineBatch): Promise<void> {
    return this.#writes.run(() => this.#write(batch));
  }

  snapshot(): EngineSnapshot {
    return new View(this.#reign);
  }

  iterate({ snapshot, ...options }: IterateOptions = {}): EngineIterator {
    const [reign, inner] = this.#at(snapshot);
    const iterator = reign.engine.iterate(inner ? { ...options, snapshot: inner } : options);
    const release = reign.hold();
    return {
      next: (maxItems) => iterator.next(maxItems),
      close: async () => {
        await iterator.close();
        release();
      },
    };
  }

  flush(): Promise<void> {
    return this.#compactions.run(() => this.#reign.engine.flush());
  }

  compact(range?: KeyBounds): Promise<void> {
    return this.#compact((engine) => engine.compact(range));
  }

  async snapshotsClosed(): Promise<void> {
    await Promise.all([this.#reign.engine.snapshotsClosed?.(), ...this.#former.values()]);
  }

  expunge(): Promise<void> {
    return this.#compact((engine) => engine.expunge?.() ?? engine.compact());
  }

  obsoleteFiles(): Promise<string[]> {
    return this.#compactions.run(async () => (await this.#reign.engine.obsoleteFiles?.()) ?? []);
  }

  #compact(compact: (engine: Engine) => Promise<void>): Promise<void> {
    return this.#compactions.run(async () => {
      const hasSpace = (this.#options.room.space?.freeBytes ?? Infinity) > COMPACTION_BYTES;
      const compaction = compact(this.#reign.engine);
      // LevelDB crashes if a write or a flush fails during a manual compaction.
      if (!hasSpace) this.#lowDiskCompaction = compaction.catch(() => undefined);
      await compaction;
    });
  }

  get needsReopen(): boolean {
    return this.#canReopen && this.#reign.engine.needsReopen === true;
  }

  async reopen(): Promise<void> {
    // Flushing first shortens the write stall, because the replacement has less log to replay.
    await this.flush();
    await this.#writes.run(async () => {
      if (this.#isClosed || this.#isBroken || this.#options.standing() !== "live") return;
      this.#canReopen = await this.#succeed();
    });
  }

  sizeBytes(): Promise<number> {
    return this.#reign.engine.sizeBytes();
  }

  rangeBytes(range: KeyBounds): Promise<number> {
    return this.#reign.engine.rangeBytes(range);
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#writes.idle;
    await this.#compactions.idle;
    await this.#reign.engine.close();
    for (const [reign, closed] of this.#former) {
      reign.abandon();
      await closed;
    }
  }

  #at(snapshot: EngineSnapshot | undefined): readonly [Reign, EngineSnapshot | undefined] {
    return snapshot instanceof View ? [snapshot.reign, snapshot.inner] : [this.#reign, undefined];
  }

  async #write(batch: EngineBatch): Promise<void> {
    const { room, standing } = this.#options;
    if (standing() === "staged") return this.#reign.engine.write(batch);
    await room.outlast(async () => {
      if (standing() === "replaced") {
        throw new EngineError("engine/closed", "the store was replaced");
      }
      await room.requireFree(WRITE_BYTES);
      if (this.#isBroken && !(await this.#succeed())) {
        throw new EngineError("engine/io", NEEDS_START);
      }
      await this.#lowDiskCompaction;
      try {
        await this.#reign.engine.write(batch);
      } catch (error) {
        this.#isBroken = true;
        throw error;
      }
    }, REFUSALS_MAX);
  }

  /** Resolves to false if the file system does not support opening a replacement. */
  #succeed(): Promise<boolean> {
    return this.#compactions.run(async () => {
      const successor = await this.#options.succeed();
      if (successor === undefined) return false;
      // If the commit fails, a write to the old engine could be lost.
      this.#isBroken = true;
      await successor.commit();
      const former = this.#reign;
      this.#reign = new Reign(successor.engine);
      this.#isBroken = false;
      this.#former.set(former, this.#retire(former, successor.removeFormer));
      return true;
    });
  }

  /** Never rejects, because the next startup removes any leftovers of the old engine. */
  async #retire(former: Reign, remove: () => Promise<void>): Promise<void> {
    await former.end();
    await former.engine.close().catch(() => undefined);
    await remove().catch(() => undefined);
    this.#former.delete(former);
  }
}
