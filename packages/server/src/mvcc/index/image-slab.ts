/**
 * A slab is the unit in which an index image is written, read and checksummed.
 *
 *     offset  0  CRC-32C of everything that follows (u32)
 *             4  zero-based index of the slab in the file (u32)
 *             8  number of blocks (u32)
 *            12  total size of the blocks (u32)
 *            16  per block: size (u32), keys (u8), live keys (u8), hasLeases (u8), 0 (u8)
 *                then the blocks
 */
import { getUint32, putUint32 } from "../../lib/bytes.ts";
import { crc32c } from "../../lib/crc32c.ts";
import { type BlockWriter, FrozenBlock } from "./frozen-block.ts";
import { ImageError } from "./image-error.ts";

export const SLAB_HEADER_BYTES = 16;
const BLOCK_ENTRY_BYTES = 8;

/** An encoded slab. Its parts are written consecutively. */
export interface EncodedSlab {
  readonly parts: readonly [Uint8Array, Uint8Array];
  readonly crc: number;
  readonly keys: number;
}

/** The bytes are valid until `writer` is used again. */
export function encodeSlab(writer: BlockWriter, slabIndex: number): EncodedSlab {
  const { bytes, blocks } = writer.take();
  const table = new Uint8Array(SLAB_HEADER_BYTES + blocks.length * BLOCK_ENTRY_BYTES);
  putUint32(table, 4, slabIndex);
  putUint32(table, 8, blocks.length);
  putUint32(table, 12, bytes.length);
  let offset = SLAB_HEADER_BYTES;
  let keys = 0;
  for (const { start, end, size, live, hasLeases } of blocks) {
    putUint32(table, offset, end - start);
    table[offset + 4] = size;
    table[offset + 5] = live;
    table[offset + 6] = hasLeases ? 1 : 0;
    offset += BLOCK_ENTRY_BYTES;
    keys += size;
  }
  const crc = crc32c(bytes, crc32c(table, 0, 4));
  putUint32(table, 0, crc);
  return { parts: [table, bytes], crc, keys };
}

/** Returns the total size of a slab, including its header. */
export function slabBytes(header: Uint8Array): number {
  return SLAB_HEADER_BYTES + getUint32(header, 8) * BLOCK_ENTRY_BYTES + getUint32(header, 12);
}

/** Verifies a slab and returns its checksum, which identifies its content. */
export function verifySlab(slab: Uint8Array, slabIndex: number): number {
  const crc = getUint32(slab, 0);
  if (crc32c(slab, 0, 4) !== crc || getUint32(slab, 4) !== slabIndex) {
    throw new ImageError(`slab ${slabIndex} is corrupt`);
  }
  return crc;
}

/** Returns the blocks of a verified slab. They share its memory. */
export function slabBlocks(slab: Uint8Array): FrozenBlock[] {
  const blocks: FrozenBlock[] = [];
  let entry = SLAB_HEADER_BYTES;
  let start = entry + getUint32(slab, 8) * BLOCK_ENTRY_BYTES;
  for (let remaining = getUint32(slab, 8); remaining > 0; remaining--) {
    const end = start + getUint32(slab, entry);
    const [size, live, hasLeases] = [slab[entry + 4]!, slab[entry + 5]!, slab[entry + 6] === 1];
    blocks.push(new FrozenBlock(slab.subarray(start, end), { size, live, hasLeases }));
    start = end;
    entry += BLOCK_ENTRY_BYTES;
  }
  return blocks;
}
