/**
 * Builds the index at startup from the stored metadata of all versions, or only of versions newer than the index image.
 * It performs no key lookups: a stable sort by key groups each key's versions in revision order. Pending versions are
 * merged periodically, so memory use depends on the key count rather than the history length.
 */
import type { MaybeYield } from "../../lib/key-order.ts";
import { VersionSorter } from "./version-sorter.ts";
import { addLaterVersion, addVersion, type AddVersion, type LoadedIndex, Merge } from "./merge.ts";

/** Pending versions are merged once they number max(this, twice the key count). */
const MERGE_THRESHOLD_VERSIONS = 2 ** 20;
/** Versions are also merged when their metadata reaches this size. */
const MERGE_THRESHOLD_BYTES = 2 ** 29;
/** Each merge step covers at most one leaf. */
const STEPS_PER_YIELD = 128;

/** An existing index to which later versions are added. */
export interface BaseIndex extends Pick<LoadedIndex, "leaves" | "size"> {
  /** The index has all versions up to this revision and possibly some later ones. */
  readonly revision: number;
}

export class IndexLoader {
  #merged: Pick<LoadedIndex, "leaves" | "size">;
  /** Versions that have not been merged yet. */
  readonly #versions: VersionSorter;
  readonly #addVersion: AddVersion;

  constructor(base?: BaseIndex) {
    this.#merged = base ?? { leaves: [], size: 0 };
    this.#versions = new VersionSorter(base?.revision ?? 0);
    this.#addVersion = base === undefined ? addVersion : addLaterVersion;
  }

  get isFull(): boolean {
    const threshold = Math.max(MERGE_THRESHOLD_VERSIONS, 2 * this.#merged.size);
    return this.#versions.count >= threshold || this.#versions.length >= MERGE_THRESHOLD_BYTES;
  }

  /** Main revision of the last version; 0 if there is none. */
  get lastMainRevision(): number {
    return this.#versions.lastMainRevision;
  }

  /**
   * Adds the next batch of version metadata (one entry of `buckets.keyMeta`). If `isFull`, call `mergePending` first.
   */
  add(page: Uint8Array, pause: MaybeYield): Promise<void> {
    return this.#versions.add(page, pause);
  }

  async mergePending(pause: MaybeYield): Promise<LoadedIndex> {
    const versions = await this.#versions.sorted(pause);
    const merge = new Merge(this.#merged.leaves, versions, this.#addVersion);
    for (let steps = 1; merge.step(); steps++) {
      if (steps % STEPS_PER_YIELD === 0) await pause();
    }
    this.#versions.clear();
    const merged = merge.finish();
    this.#merged = merged;
    return merged;
  }
}
