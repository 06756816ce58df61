/**
 * A run of consecutive keys and their histories, encoded as flat bytes in ascending order (see `packed-entry.ts`).
 * Index images store blocks in this form, and each becomes a leaf without being decoded.
 */
import { toBuffer } from "../../../base/lib/bytes.ts";
import type { KeyIndex } from "./key-index.ts";
import {
  EntryReader,
  entryBytesMax,
  type KeySpan,
  type StoredVersion,
  writeEntry,
  writeSingleVersionEntry,
} from "./packed-entry.ts";

/** Maximum keys per block, the same as for an index leaf. */
export const BLOCK_KEYS_MAX = 64;
/** A block ends at the key that reaches either limit, which keeps decoding fast. */
const TARGET_BLOCK_BYTES = 16 * 1024;
const TARGET_BLOCK_REVISIONS = 2048;
/**
 * Maximum history length in a block. A history is encoded and decoded without yielding, which takes 3 ms at
 * this length.
 */
export const REVISIONS_MAX = 100_000;

/** Block statistics that are available without decoding it. */
export interface BlockStats {
  readonly size: number;
  /** Number of keys that are not deleted. */
  readonly live: number;
  readonly hasLeases: boolean;
}

/** One or more keys in ascending order, and their histories. */
export interface BlockContent {
  readonly keys: readonly string[];
  readonly values: readonly KeyIndex[];
}

export class FrozenBlock implements BlockStats {
  readonly bytes: Buffer;
  readonly size: number;
  readonly live: number;
  readonly hasLeases: boolean;

  /** `bytes` must not be modified afterward. */
  constructor(bytes: Uint8Array, { size, live, hasLeases }: BlockStats) {
    this.bytes = toBuffer(bytes);
    this.size = size;
    this.live = live;
    this.hasLeases = hasLeases;
  }

  get firstKey(): string {
    const reader = new EntryReader();
    reader.open(this.bytes, 0);
    return reader.key();
  }

  /** All entries in encoded form, for copying. */
  get packed(): PackedEntries {
    const { bytes, size, live, hasLeases } = this;
    return { bytes, start: 0, end: bytes.length, size, live, hasLeases };
  }

  decode(): BlockContent {
    const reader = new EntryReader();
    reader.open(this.bytes, 0);
    const keys: string[] = [];
    const values: KeyIndex[] = [];
    for (let remaining = this.size; remaining > 0; remaining--) {
      keys.push(reader.key());
      values.push(reader.keyIndex());
    }
    return { keys, values };
  }
}

export interface BlockExtent extends BlockStats {
  readonly start: number;
  readonly end: number;
}

export interface PackedEntries extends BlockStats {
  readonly bytes: Buffer;
  readonly start: number;
  readonly end: number;
}

/** Writes consecutive blocks. Keys must be added in ascending order. */
export class BlockWriter {
  #bytes: Buffer;
  #offset = 0;
  #blocks: BlockExtent[] = [];
  /** Start offset and counters of the current block. */
  #start = 0;
  #keys = 0;
  #live = 0;
  #revisions = 0;
  #hasLeases = false;

  constructor(expectedBytes: number) {
    this.#bytes = Buffer.allocUnsafeSlow(expectedBytes);
  }

  get length(): number {
    return this.#offset;
  }

  add(key: string, keyIndex: KeyIndex): void {
    const { length: revisions, lease } = keyIndex;
    this.#reserve(entryBytesMax(key.length, revisions));
    this.#offset = writeEntry(this.#bytes, this.#offset, key, keyIndex);
    this.#endKey(revisions, keyIndex.isDeleted, lease !== 0n);
  }

  addSingleVersion(key: KeySpan, version: StoredVersion): void {
    this.#reserve(entryBytesMax(key.end - key.start, 1));
    this.#offset = writeSingleVersionEntry(this.#bytes, this.#offset, key, version);
    this.#endKey(1, version.version === 0, version.lease !== 0n);
  }

  /** Copies at most one block's worth of entries. They are appended to the current block if they fit. */
  addPacked({ bytes, start, end, size, live, hasLeases }: PackedEntries): void {
    if (this.#keys + size > BLOCK_KEYS_MAX) this.endBlock();
    this.#reserve(end - start);
    bytes.copy(this.#bytes, this.#offset, start, end);
    this.#offset += end - start;
    this.#keys += size;
    this.#live += live;
    this.#hasLeases ||= hasLeases;
    if (this.#isBlockFull()) this.endBlock();
  }

  endBlock(): void {
    if (this.#keys > 0) {
      const stats = { size: this.#keys, live: this.#live, hasLeases: this.#hasLeases };
      this.#blocks.push({ start: this.#start, end: this.#offset, ...stats });
    }
    this.#start = this.#offset;
    this.#keys = 0;
    this.#live = 0;
    this.#revisions = 0;
    this.#hasLeases = false;
  }

  /** Returns everything written since the last call. The bytes are valid until the next write. */
  take(): { readonly bytes: Uint8Array; readonly blocks: readonly BlockExtent[] } {
    this.endBlock();
    const taken = { bytes: this.#bytes.subarray(0, this.#offset), blocks: this.#blocks };
    this.#offset = 0;
    this.#start = 0;
    this.#blocks = [];
    return taken;
  }

  #isBlockFull(): boolean {
    return (
      this.#keys === BLOCK_KEYS_MAX ||
      this.#revisions >= TARGET_BLOCK_REVISIONS ||
      this.#offset - this.#start >= TARGET_BLOCK_BYTES
    );
  }

  #endKey(revisions: number, isDeleted: boolean, hasLease: boolean): void {
    this.#keys++;
    this.#live += isDeleted ? 0 : 1;
    this.#revisions += revisions;
    this.#hasLeases ||= hasLease;
    if (this.#isBlockFull()) this.endBlock();
  }

  #reserve(count: number): void {
    if (this.#bytes.length - this.#offset < count) {
      const grown = Buffer.allocUnsafeSlow(Math.max(this.#bytes.length * 2, this.#offset + count));
      this.#bytes.copy(grown, 0, 0, this.#offset);
      this.#bytes = grown;
    }
  }
}
