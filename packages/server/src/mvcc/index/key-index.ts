/**
 * The history of one key: its revisions, oldest first, including tombstones.
 *
 *     put(1) put(2) delete(3) put(5)            generations: [1 2 3t] [5]
 *     compact(2)  →  2  3t  5                   the newest revision ≤ 2 is kept
 *     compact(3)  →  3t 5                       a tombstone exactly at the compacted revision is kept
 *     compact(4)  →  5                          an older tombstone is dropped, with everything before it
 *
 * The newest revision is stored in fields, because most keys have only one. Older revisions are stored in
 * `history` as four numbers each, so that no revision needs an object. A generation, the span between two
 * tombstones, needs no structure of its own, because every entry stores its create revision and version.
 */
import { assert, fail } from "../../lib/assert.ts";

const MAIN = 0;
const SUB = 1;
const CREATED = 2;
const VERSION = 3;
const STRIDE = 4;

/** Up to this length, `history` grows by copying to its exact size instead of over-allocating. */
const EXACT_LENGTH_MAX = 8 * STRIDE;

/** Decoding this many revisions takes as long as decoding a key with a single revision. */
const REVISIONS_PER_WEIGHT = 128;

export type DropRevision = (main: number, sub: number, tombstone: boolean) => void;

/** `created` and `version` are 0 in a tombstone. */
export interface KeyVersion {
  readonly main: number;
  readonly sub: number;
  readonly created: number;
  readonly version: number;
}

export class KeyIndex {
  /** Main revision of the newest entry. */
  main = 0;
  sub = 0;
  /** Main revision of the put that created the newest generation; 0 while the key is deleted. */
  created = 0;
  /** Number of puts since creation; 0 while the key is deleted. */
  version = 0;
  /** Lease of the newest version, 0n for none. */
  lease = 0n;
  /** An opaque handle to the newest version's cached record. Used only by `RecordCache`. */
  cacheHandle = 0;
  #history: number[] | undefined = undefined;

  /** Number of revisions, including the newest; 0 before the first put. */
  get length(): number {
    return this.main === 0 ? 0 : this.#olderCount() + 1;
  }

  /** The relative cost of visiting the key, including decoding a long history; 1 for most keys. */
  get weight(): number {
    return 1 + Math.floor(this.length / REVISIONS_PER_WEIGHT);
  }

  get isDeleted(): boolean {
    return this.version === 0;
  }

  put(main: number, sub: number): void {
    const created = this.version === 0 ? main : this.created;
    this.#add(main, sub, created, this.version + 1);
  }

  /** The key may already be deleted, because a partial snapshot file replaces a corrupt version with a tombstone. */
  tombstone(main: number, sub: number): void {
    this.#add(main, sub, 0, 0);
  }

  /**
   * Appends a stored version. If it does not directly follow the newest one, a compaction has removed the versions in
   * between. Compactions remove the oldest versions first, so the existing history is discarded.
   */
  appendStored({ main, sub, created, version }: KeyVersion): void {
    const isNext = version === 1 ? this.isDeleted : version === this.version + 1;
    if (version > 0 && !(isNext && (version === 1 || created === this.created))) this.#reset();
    this.#add(main, sub, created, version);
  }

  /** Sets the key's first known revision after a restart: a put, or a lone tombstone (version 0). */
  restore(main: number, sub: number, created: number, version: number): void {
    if (this.main !== 0) fail(`restore of a key that has revision ${this.main}.${this.sub}`);
    this.#add(main, sub, created, version);
  }

  /**
   * Sets the older revisions of a key whose newest revision has been restored: main, sub, created and version
   * of each, oldest first. Takes ownership of the array.
   */
  restoreHistory(history: number[]): void {
    assert(this.#history === undefined && this.main !== 0, "a history is restored twice");
    this.#history = history;
  }

  /**
   * Position of the newest revision with main ≤ `atRevision`, tombstones included; −1 if none.
   * Positions are valid until the next change.
   */
  positionAt(atRevision: number): number {
    const older = this.#olderCount();
    if (this.main <= atRevision) return older;
    let low = 0;
    let high = older;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.#history![middle * STRIDE + MAIN]! <= atRevision) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low - 1;
  }

  /** Like `positionAt`, but also returns −1 if that revision is a tombstone, since the key did not exist then. */
  livePositionAt(atRevision: number): number {
    const position = this.positionAt(atRevision);
    return position >= 0 && this.versionAt(position) > 0 ? position : -1;
  }

  mainAt(position: number): number {
    return this.#isNewest(position) ? this.main : this.#history![position * STRIDE + MAIN]!;
  }

  subAt(position: number): number {
    return this.#isNewest(position) ? this.sub : this.#history![position * STRIDE + SUB]!;
  }

  createdAt(position: number): number {
    return this.#isNewest(position) ? this.created : this.#history![position * STRIDE + CREATED]!;
  }

  /** 0 for a tombstone. */
  versionAt(position: number): number {
    return this.#isNewest(position) ? this.version : this.#history![position * STRIDE + VERSION]!;
  }

  has(main: number, sub: number): boolean {
    let position = this.positionAt(main);
    while (position >= 0 && this.mainAt(position) === main) {
      if (this.subAt(position) === sub) return true;
      position--;
    }
    return false;
  }

  /** True if {main, sub} is the newest revision ≤ `atRevision` and is either a put or at `tombstoneAt`. */
  isKeptAt(atRevision: number, main: number, sub: number, tombstoneAt?: number): boolean {
    const position = this.positionAt(atRevision);
    return (
      position >= 0 &&
      this.mainAt(position) === main &&
      this.subAt(position) === sub &&
      (this.versionAt(position) > 0 || main === tombstoneAt)
    );
  }

  needsCompaction(atRevision: number): boolean {
    const position = this.positionAt(atRevision);
    return position > 0 || (position === 0 && this.#isOldTombstone(position, atRevision));
  }

  /**
   * Drops the revisions that are invisible to readers at ≥ `atRevision`. Returns false if none is left, in
   * which case the caller removes the key from the index.
   */
  compact(atRevision: number, drop: DropRevision): boolean {
    const firstKept = this.#reportDropped(atRevision, drop);
    const older = this.#olderCount();
    if (firstKept > older) return false;
    if (firstKept > 0) {
      this.#history = firstKept === older ? undefined : this.#history!.slice(firstKept * STRIDE);
    }
    return true;
  }

  /** Reports the revisions that `compact` would drop. Returns the oldest surviving revision, if any. */
  previewCompaction(atRevision: number, drop: DropRevision): number | undefined {
    const firstKept = this.#reportDropped(atRevision, drop);
    return firstKept < this.length ? this.mainAt(firstKept) : undefined;
  }

  /** Returns the position of the first revision that a compaction keeps. */
  #reportDropped(atRevision: number, drop: DropRevision): number {
    const position = this.positionAt(atRevision);
    if (position < 0) return 0;
    const firstKept = this.#isOldTombstone(position, atRevision) ? position + 1 : position;
    for (let i = 0; i < firstKept; i++) {
      drop(this.mainAt(i), this.subAt(i), this.versionAt(i) === 0);
    }
    return firstKept;
  }

  #isOldTombstone(position: number, atRevision: number): boolean {
    return this.versionAt(position) === 0 && this.mainAt(position) < atRevision;
  }

  #reset(): void {
    this.main = 0;
    this.sub = 0;
    this.#history = undefined;
  }

  #olderCount(): number {
    return this.#history === undefined ? 0 : this.#history.length / STRIDE;
  }

  #isNewest(position: number): boolean {
    return this.#history === undefined || position * STRIDE === this.#history.length;
  }

  #add(main: number, sub: number, created: number, version: number): void {
    const isNewer = main > this.main || (main === this.main && sub > this.sub);
    if (!isNewer) fail(`revision ${main}.${sub} is not above ${this.main}.${this.sub}`);
    if (this.main !== 0) this.#pushNewestToHistory();
    this.main = main;
    this.sub = sub;
    this.created = created;
    this.version = version;
  }

  #pushNewestToHistory(): void {
    const entry = [this.main, this.sub, this.created, this.version];
    if (this.#history === undefined) {
      this.#history = entry;
    } else if (this.#history.length < EXACT_LENGTH_MAX) {
      this.#history = this.#history.concat(entry);
    } else {
      this.#history.push(this.main, this.sub, this.created, this.version);
    }
  }
}
