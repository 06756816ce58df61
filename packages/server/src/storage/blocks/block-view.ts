import type { Engine, EngineSnapshot } from "../engine.ts";
import { readBlocks } from "./read-blocks.ts";

/**
 * An engine snapshot shared by block reads. A read without a snapshot creates one, which takes LevelDB's lock. LevelDB
 * holds that lock while it deletes files and records compaction results, so taking it could block the event loop.
 */
export class BlockView {
  readonly #engine: Engine;
  readonly #snapshot: EngineSnapshot;
  /** The key of the highest block in the view. */
  readonly #last: string;
  #readers = 0;
  #isRetired = false;

  /** Takes the snapshot. `last` is the highest durable block; blocks are always written in order. */
  constructor(engine: Engine, last: string) {
    this.#engine = engine;
    this.#snapshot = engine.snapshot();
    this.#last = last;
  }

  /** True if the view contains the block. Records may have been deleted from it since the view was taken. */
  has(block: string): boolean {
    return block <= this.#last;
  }

  /** Returns undefined for unreadable blocks. Must not be called after `retire`. */
  async read(keys: readonly Uint8Array[]): Promise<(Uint8Array | undefined)[]> {
    this.#readers++;
    try {
      return await readBlocks(this.#engine, keys, this.#snapshot);
    } finally {
      this.#readers--;
      await this.#closeIfUnused();
    }
  }

  /** Closes the view once no read is using it. */
  async retire(): Promise<void> {
    this.#isRetired = true;
    await this.#closeIfUnused();
  }

  async #closeIfUnused(): Promise<void> {
    if (this.#isRetired && this.#readers === 0) await this.#snapshot.close();
  }
}
