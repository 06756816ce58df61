/** Builds the frozen (encoded) leaves of an index from keys in ascending order. */
import { unpooled } from "@kvorum/proto";
import { trackIndexBuffer } from "../../../base/env/index-buffers.ts";
import { type BlockContent, BlockWriter, FrozenBlock, type PackedEntries } from "./frozen-block.ts";
import type { KeyIndex } from "./key-index.ts";
import type { KeySpan, StoredVersion } from "./packed-entry.ts";

/** A frozen block, or a single key whose history is too long for a block. */
export type IndexLeaf = FrozenBlock | BlockContent;

/** Blocks are copied to their own buffer once this many bytes have been written. */
const CHUNK_BYTES = 256 * 1024;
/** A longer history stays decoded, because every merge of further versions would decode it again. */
const FROZEN_REVISIONS_MAX = 1024;

export function getFirstKey(leaf: IndexLeaf): string {
  return leaf instanceof FrozenBlock ? leaf.firstKey : leaf.keys[0]!;
}

export function decodeLeaf(leaf: IndexLeaf): BlockContent {
  return leaf instanceof FrozenBlock ? leaf.decode() : leaf;
}

export function sumFrozenBytes(leaves: readonly IndexLeaf[]): number {
  return leaves.reduce(
    (sum, leaf) => sum + (leaf instanceof FrozenBlock ? leaf.bytes.length : 0),
    0,
  );
}

export function mayHaveLeases(leaf: IndexLeaf): boolean {
  return !(leaf instanceof FrozenBlock) || leaf.hasLeases;
}

/** Visits the keys that have a lease. The leaf itself stays frozen. */
export function visitLeases(leaf: IndexLeaf, visit: (lease: bigint, key: string) => void): void {
  const { keys, values } = decodeLeaf(leaf);
  for (const [i, { lease }] of values.entries()) {
    if (lease !== 0n) visit(lease, keys[i]!);
  }
}

export class LeafWriter {
  readonly #blocks = new BlockWriter(2 * CHUNK_BYTES);
  readonly #leaves: IndexLeaf[] = [];
  live = 0;
  size = 0;

  add(key: string, keyIndex: KeyIndex): void {
    this.size++;
    this.live += keyIndex.isDeleted ? 0 : 1;
    if (keyIndex.length > FROZEN_REVISIONS_MAX) {
      this.#flush();
      this.#leaves.push({ keys: [key], values: [keyIndex] });
      return;
    }
    this.#blocks.add(key, keyIndex);
    if (this.#blocks.length >= CHUNK_BYTES) this.#flush();
  }

  addSingleVersion(key: KeySpan, version: StoredVersion): void {
    this.size++;
    this.live += version.version === 0 ? 0 : 1;
    this.#blocks.addSingleVersion(key, version);
    if (this.#blocks.length >= CHUNK_BYTES) this.#flush();
  }

  /** Copies at most one block's worth of entries. */
  addPacked(entries: PackedEntries): void {
    this.size += entries.size;
    this.live += entries.live;
    this.#blocks.addPacked(entries);
    if (this.#blocks.length >= CHUNK_BYTES) this.#flush();
  }

  /** Adds a leaf without copying it, unless buffered entries precede it. */
  addLeaf(leaf: IndexLeaf): void {
    if (!(leaf instanceof FrozenBlock)) {
      this.add(leaf.keys[0]!, leaf.values[0]!);
    } else if (this.#blocks.length > 0) {
      this.addPacked(leaf.packed);
    } else {
      this.size += leaf.size;
      this.live += leaf.live;
      this.#leaves.push(leaf);
    }
  }

  finish(): IndexLeaf[] {
    this.#flush();
    return this.#leaves;
  }

  #flush(): void {
    const { bytes, blocks } = this.#blocks.take();
    // The index takes over the whole buffer, so nothing else may share it.
    const chunk = trackIndexBuffer(unpooled(bytes));
    for (const block of blocks) {
      this.#leaves.push(new FrozenBlock(chunk.subarray(block.start, block.end), block));
    }
  }
}
