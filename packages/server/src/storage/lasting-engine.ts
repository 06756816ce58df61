/**
 * An engine that outlives a full disk. After a write that has failed, an engine takes no other, but it can still be read.
 * So it goes on serving reads while the disk is full. When there is room again, a successor with the same content takes
 * its place, and the write is repeated there. The former engine is closed when its last view is.
 *
 * The same hand-over serves `reopen`.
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

/** An engine that continues another one, whose files it does not need. */
export interface Successor {
  readonly engine: Engine;
  /** Makes it the engine that the next start opens. After a rejection it is closed, and that may be either engine. */
  readonly commit: () => Promise<void>;
  /** To be called when the former engine is closed. */
  readonly removeFormer: () => Promise<void>;
}

export interface LastingEngineOptions {
  readonly engine: Engine;
  readonly room: DiskRoom;
  /** Only a live store waits for room. The others must not hold up their own removal, which makes room. */
  readonly standing: () => Standing;
  /** Opens a successor from the files as they are. Undefined if the file system does not allow that. */
  readonly succeed: () => Promise<Successor | undefined>;
}

/**
 * A write begins only if so much is free. An engine may need more, as it writes its memory to a table now and then, but
 * deletions must find room in the reserve of a small disk.
 */
const WRITE_BYTES = 8 * 1024 * 1024;

/** A compaction and the writes beside it may take this much until its input is deleted. */
const COMPACTION_BYTES = 256 * 1024 * 1024;

/** Each attempt opens an engine, so there are few on a disk that refuses writes although it has room. */
const REFUSALS_MAX = 1;

const NEEDS_START =
  "the disk was full and has room again, but on this file system only a start opens the store anew";

/** One engine, with the views and iterators that are open on it. */
class Reign {
  readonly engine: Engine;
  readonly #unused = createDeferred<void>();
  #views = 0;
  #isOver = false;

  constructor(engine: Engine) {
    this.engine = engine;
  }

  /** Notes a view. The returned function must be called when it is closed. */
  hold(): () => void {
    this.#views += 1;
    let isHeld = true;
    return () => {
      if (isHeld) this.#views -= 1;
      isHeld = false;
      if (this.#isOver && this.#views === 0) this.#unused.resolve();
    };
  }

  /** Resolves when the last view is closed. No other may be opened from now on. */
  end(): Promise<void> {
    this.#isOver = true;
    if (this.#views === 0) this.#unused.resolve();
    return this.#unused.promise;
  }

  /** Gives up the views that are still open. */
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
  /** True if the engine takes no more writes. */
  #isBroken = false;
  #isClosed = false;
  /** Writes wait for a compaction that may fill the disk. */
  #lowDiskCompaction: Promise<void> | undefined;
  /** False on a file system that allows no successor. */
  #canReopen = true;
  readonly #writes = new Mutex();
  /** Manual compactions and hand-overs run one at a time, because a compaction changes the files. */
  readonly #compactions = new Mutex();
  /** Former engines that are still open, and when they are closed. */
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
    // This shortens the pause of writes: the successor has less log to replay.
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

  /** Resolves to false if the file system allows no successor. */
  #succeed(): Promise<boolean> {
    return this.#compactions.run(async () => {
      const successor = await this.#options.succeed();
      if (successor === undefined) return false;
      // If the commit fails, a write to the former engine could be lost.
      this.#isBroken = true;
      await successor.commit();
      const former = this.#reign;
      this.#reign = new Reign(successor.engine);
      this.#isBroken = false;
      this.#former.set(former, this.#retire(former, successor.removeFormer));
      return true;
    });
  }

  /** Never rejects: what remains of the former engine is removed by the next start. */
  async #retire(former: Reign, remove: () => Promise<void>): Promise<void> {
    await former.end();
    await former.engine.close().catch(() => undefined);
    await remove().catch(() => undefined);
    this.#former.delete(former);
  }
}
