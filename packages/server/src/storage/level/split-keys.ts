/**
 * Works around a defect of LevelDB before 1.22; classic-level bundles 1.20. While a snapshot is open, a compaction keeps
 * several versions of a key, and may end a table between them. A later compaction can move the first table down without
 * the second. The older version then shadows the newer one, or returns for good because its tombstone is dropped.
 *
 * The manifest shows every such split. Writing the key's current state again shadows both versions.
 */
import { bytesToKey } from "../../lib/bytes.ts";
import { type Engine, type EngineBatch, ListBatch } from "../engine.ts";
import type { TableFile } from "./level-manifest.ts";
import { userKey } from "./manifest-follower.ts";

/** Between this many and twice as many deletions are remembered. */
const DELETIONS_PER_GENERATION = 32_768;

export class SplitKeys {
  readonly #engine: Pick<Engine, "iterate">;
  /**
   * Recently deleted keys, in two generations. After a short-lived snapshot the tombstone can be gone before the split is
   * noticed, so LevelDB cannot be trusted about these keys.
   */
  #deleted = [new Set<string>(), new Set<string>()] as const;
  /** Split keys that are not repaired yet. */
  #splits: Buffer[] = [];

  constructor(engine: Pick<Engine, "iterate">) {
    this.#engine = engine;
  }

  noteDelete(key: Uint8Array): void {
    const [young] = this.#deleted;
    young.add(bytesToKey(key));
    if (young.size === DELETIONS_PER_GENERATION) this.#deleted = [new Set(), young];
  }

  notePut(key: Uint8Array): void {
    for (const keys of this.#deleted) if (keys.size > 0) keys.delete(bytesToKey(key));
  }

  /** Takes the output tables of one compaction, in order. */
  noteTables(tables: readonly TableFile[]): void {
    for (const [at, { firstKey }] of tables.entries()) {
      const before = tables[at - 1]?.lastKey;
      if (before && userKey(before).equals(userKey(firstKey))) this.#splits.push(userKey(before));
    }
  }

  /** The batch that repairs all noted splits. No other write may run until it is written. */
  async repairs(): Promise<EngineBatch> {
    const batch = new ListBatch();
    for (const key of this.#splits) {
      const isDeleted = this.#deleted.some((keys) => keys.has(bytesToKey(key)));
      const value = isDeleted ? undefined : await this.#newestValue(key);
      if (value !== undefined) batch.put(key, value);
      else batch.delete(key);
    }
    this.#splits = [];
    return batch;
  }

  /** An iterator orders versions by sequence number, whereas a lookup takes the one on the highest level. */
  async #newestValue(key: Buffer): Promise<Uint8Array | undefined> {
    const iterator = this.#engine.iterate({ gte: key, lt: Buffer.concat([key, Uint8Array.of(0)]) });
    try {
      return (await iterator.next(1))[0]?.[1];
    } finally {
      await iterator.close();
    }
  }
}
