/**
 * Verifies a LevelDB table. LevelDB does not verify table checksums, so a bit flip in an index or a filter
 * hides entries, and a truncated table crashes the process. Corruption that can be repaired, or left for a
 * record's readers to detect, produces a patch (`repair.ts`).
 */
import { readFully, withFile } from "../../../base/env/file-io.ts";
import type { File, FileSystem } from "../../../base/env/file-system.ts";
import { CorruptionError } from "../../../base/lib/corruption-error.ts";
import { VarintReader } from "../../../base/lib/varint.ts";
import { buckets } from "../buckets.ts";
import type { Patch } from "../lsm/live-files.ts";
import { maskedCrc32c } from "../lsm/masked-crc.ts";
import type { TableFile } from "./manifest.ts";
import {
  clearBlock,
  repairBlockBitFlip,
  acceptCorruptPages,
  acceptCorruptRecords,
  disableFilters,
} from "./repair.ts";
import { FOOTER_BYTES, MAGIC } from "./table-builder.ts";

/** Bytes read from the end of a table, which usually cover the index, filter and footer. */
const TAIL_BYTES = 32 * 1024;
/** Adjacent blocks are read together up to this size. */
const RUN_BYTES_MAX = 1024 * 1024;
const TRAILER_BYTES = 5;
/** Size of the trailer of an internal key. */
const KEY_TRAILER_BYTES = 8;

interface Handle {
  readonly offset: number;
  /** Excludes the trailer. */
  readonly bytes: number;
  /**
   * A key that is ≥ the block's last key and below the next block's first. Set only if the block holds nothing but
   * key-value records.
   */
  readonly recordsKey?: Uint8Array | undefined;
}

/** Reports whether a block must be verified, given the buckets (first key bytes) at its two ends. */
export type BlockFilter = (first: number, last: number) => boolean;

/** Repair strategies for a block including its trailer, tried in order. See `Handle` for `recordsKey`. */
type Repairs = readonly ((block: Buffer, recordsKey: Uint8Array | undefined) => boolean)[];

const INDEX_REPAIRS: Repairs = [repairBlockBitFlip];
const FILTER_REPAIRS: Repairs = [repairBlockBitFlip, disableFilters];
const DATA_REPAIRS: Repairs = [
  acceptCorruptRecords,
  repairBlockBitFlip,
  acceptCorruptPages,
  clearBlock,
];

/**
 * Verifies the size, the index, the filter and each data block selected by `needsCheck`. Resolves to the
 * patches to apply before LevelDB reads the table. Throws `CorruptionError`.
 */
export async function checkTable(
  fs: FileSystem,
  path: string,
  table: TableFile,
  needsCheck: BlockFilter,
): Promise<readonly Patch[]> {
  return withFile(fs, path, {}, async (file) => {
    const reader = new TableReader(file, table.bytes);
    for (const run of groupAdjacent(await reader.checkIndex(table, needsCheck))) {
      await reader.checkRun(run);
    }
    return reader.patches;
  });
}

class TableReader {
  readonly patches: Patch[] = [];
  readonly #file: File;
  readonly #size: number;
  #tail: Buffer = Buffer.alloc(0);

  constructor(file: File, size: number) {
    this.#file = file;
    this.#size = size;
  }

  /** Verifies everything except the data blocks, and resolves to the data blocks that need verification. */
  async checkIndex(table: TableFile, needsCheck: BlockFilter): Promise<Handle[]> {
    this.#tail = await this.#readTail();
    const { filters, index } = this.#readFooter();
    for (const filter of readHandles(
      await this.#readBlock(filters, INDEX_REPAIRS),
      NO_KEYS,
      () => true,
    )) {
      await this.#readBlock(filter, FILTER_REPAIRS);
    }
    return readHandles(await this.#readBlock(index, INDEX_REPAIRS), table, needsCheck);
  }

  async checkRun(blocks: readonly Handle[]): Promise<void> {
    const { offset: start } = blocks[0]!;
    const bytes = await this.#read(start, blockEnd(blocks.at(-1)!));
    for (const block of blocks) this.#check(bytes, block.offset - start, block, DATA_REPAIRS);
  }

  /** The footer has no checksum, but the blocks that it references must end directly before it. */
  #readFooter(): Footer {
    const offset = this.#size - FOOTER_BYTES;
    const stored = this.#tail.subarray(-FOOTER_BYTES);
    const footer = parseFooter(stored, offset);
    if (footer !== undefined) return footer;
    for (let bit = 0; bit < FOOTER_BYTES * 8; bit++) {
      const bytes = Buffer.from(stored);
      bytes[bit >>> 3]! ^= 1 << (bit & 7);
      const repaired = parseFooter(bytes, offset);
      if (repaired === undefined) continue;
      this.patches.push({ offset, bytes, reason: "the table footer is corrupt" });
      return repaired;
    }
    return this.#fail(offset, "the table footer is corrupt");
  }

  async #readBlock(handle: Handle, repairs: Repairs): Promise<Buffer> {
    const end = blockEnd(handle);
    if (handle.offset < 0 || handle.bytes < 0 || end > this.#size - FOOTER_BYTES) {
      this.#fail(this.#size - FOOTER_BYTES, "it references a block outside the table");
    }
    const tailStart = this.#size - this.#tail.length;
    const bytes =
      handle.offset < tailStart
        ? await this.#read(handle.offset, end)
        : this.#tail.subarray(handle.offset - tailStart, end - tailStart);
    this.#check(bytes, 0, handle, repairs);
    return bytes.subarray(0, handle.bytes);
  }

  /** Verifies the block at offset `start` of `bytes`, and repairs it in place if necessary. */
  #check(bytes: Buffer, start: number, handle: Handle, repairs: Repairs): void {
    const { offset, bytes: length, recordsKey } = handle;
    const end = start + length + 1;
    const block = bytes.subarray(start, end + 4);
    const isComplete = block.length === length + TRAILER_BYTES;
    if (isComplete && maskedCrc32c(bytes, start, end) === bytes.readUInt32LE(end)) return;
    const reason = "a block does not match its checksum";
    if (!isComplete || !repairs.some((repair) => repair(block, recordsKey))) {
      this.#fail(offset, reason);
    }
    this.patches.push({ offset, bytes: Buffer.from(block), reason });
  }

  /** Reads one byte past the expected size, to detect a file that is too long. */
  async #readTail(): Promise<Buffer> {
    const start = Math.max(0, this.#size - TAIL_BYTES);
    const tail = await this.#read(start, this.#size + 1);
    if (start + tail.length === this.#size) return tail;
    const { size } = await this.#file.stat();
    const reason = `the file has ${size} bytes instead of ${this.#size}`;
    throw new CorruptionError(this.#file.path, Math.min(size, this.#size), reason);
  }

  async #read(start: number, end: number): Promise<Buffer> {
    const bytes = Buffer.allocUnsafe(end - start);
    return bytes.subarray(0, await readFully(this.#file, bytes, start));
  }

  #fail(offset: number, reason: string): never {
    throw new CorruptionError(this.#file.path, offset, reason);
  }
}

interface Footer {
  readonly filters: Handle;
  readonly index: Handle;
}

/**
 * Parses the footer located at `offset`. Returns undefined unless the metaindex block, the index and the
 * footer are contiguous.
 */
export function parseFooter(bytes: Buffer, offset: number): Footer | undefined {
  const reader = new VarintReader(bytes);
  const [filters, index] = [readHandle(reader), readHandle(reader)];
  const isFooter =
    bytes.subarray(-MAGIC.length).equals(MAGIC) &&
    Math.min(filters.offset, filters.bytes, index.bytes) >= 0 &&
    blockEnd(filters) === index.offset &&
    blockEnd(index) === offset;
  return isFooter ? { filters, index } : undefined;
}

type TableKeys = Pick<TableFile, "firstKey" | "lastKey">;
const NO_KEYS: TableKeys = { firstKey: Uint8Array.of(0), lastKey: Uint8Array.of(0) };

/**
 * Returns the handles in an index block that `needsCheck` selects. Each index key is ≥ all keys of its block
 * and below the next block, and is prefix-compressed against the previous key.
 */
function readHandles(index: Buffer, table: TableKeys, needsCheck: BlockFilter): Handle[] {
  const end = index.length - 4 * (index.readUInt32LE(index.length - 4) + 1);
  const handles: Handle[] = [];
  const reader = new VarintReader(index);
  for (let lowerBucket = table.firstKey[0]!; reader.pos < end;) {
    const shared = reader.next();
    const unshared = reader.next();
    const valueBytes = reader.next();
    const key = index.subarray(reader.pos, reader.pos + unshared);
    const upperBucket = shared > 0 ? lowerBucket : key[0]!;
    reader.pos += unshared;
    const next = reader.pos + valueBytes;
    // The last index key may be above all keys of the table, so use the table's own last key instead.
    const last = next === end ? table.lastKey : key;
    const lastBucket = next === end ? last[0]! : upperBucket;
    if (needsCheck(lowerBucket, lastBucket)) {
      const isRecords =
        lowerBucket === buckets.keyValue && lastBucket === lowerBucket && shared === 0;
      const recordsKey = isRecords ? last.subarray(0, -KEY_TRAILER_BYTES) : undefined;
      handles.push({ ...readHandle(reader), recordsKey });
    }
    reader.pos = next;
    lowerBucket = upperBucket;
  }
  return handles;
}

function readHandle(reader: VarintReader): Handle {
  return { offset: reader.next(), bytes: reader.next() };
}

function blockEnd({ offset, bytes }: Handle): number {
  return offset + bytes + TRAILER_BYTES;
}

function groupAdjacent<T extends Handle>(blocks: readonly T[]): T[][] {
  const runs: T[][] = [];
  for (const block of blocks) {
    const run = runs.at(-1);
    const isAdjacent = run !== undefined && blockEnd(run.at(-1)!) === block.offset;
    if (isAdjacent && blockEnd(block) - run[0]!.offset <= RUN_BYTES_MAX) run.push(block);
    else runs.push([block]);
  }
  return runs;
}
