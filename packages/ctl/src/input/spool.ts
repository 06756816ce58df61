/** An append-only list of byte records. It spills to a temporary file to keep memory use bounded. */
import { type FileHandle, open } from "node:fs/promises";
import { createSpoolFile, type SpoolFile } from "./spool-file.ts";

const MIB = 1024 * 1024;
const LENGTH_BYTES = 4;
/** Records are packed into blocks of about this size, which are written and read as a whole. */
const BLOCK_BYTES = MIB / 4;
/** Input of typical size stays in memory and needs no writable temporary directory. */
const MEMORY_BYTES_MAX = 16 * MIB;

/** The place of a block in the temporary file. */
type Extent = readonly [start: number, end: number];

export class Spool {
  readonly #maxMemoryBytes: number;
  /** The blocks that fit within the memory limit. Later blocks are spilled to the file. */
  readonly #blocks: Buffer[] = [];
  #memoryBytes = 0;
  readonly #spilled: Extent[] = [];
  #file: SpoolFile | undefined;
  #block: Buffer = Buffer.alloc(0);
  #used = 0;

  constructor(maxMemoryBytes: number = MEMORY_BYTES_MAX) {
    this.#maxMemoryBytes = maxMemoryBytes;
  }

  /** Appends a copy of the concatenated parts as one record. Must not be called concurrently. */
  async add(...parts: readonly Uint8Array[]): Promise<void> {
    const length = parts.reduce((sum, part) => sum + part.length, 0);
    if (this.#used + LENGTH_BYTES + length > this.#block.length) {
      await this.#sealBlock();
      this.#block = Buffer.allocUnsafeSlow(Math.max(BLOCK_BYTES, LENGTH_BYTES + length));
    }
    this.#used = this.#block.writeUInt32BE(length, this.#used);
    for (const part of parts) {
      this.#block.set(part, this.#used);
      this.#used += part.length;
    }
  }

  /**
   * Yields all records in order, one block at a time. Each record keeps its whole block in memory, so copy any that you
   * retain.
   */
  async *read(): AsyncGenerator<Buffer[], void, void> {
    for (const block of this.#blocks) yield splitRecords(block);
    yield* this.#readSpilled(this.#spilled);
    if (this.#used > 0) yield splitRecords(this.#block.subarray(0, this.#used));
  }

  async *readBackward(): AsyncGenerator<Buffer[], void, void> {
    yield splitRecords(this.#block.subarray(0, this.#used)).reverse();
    for await (const records of this.#readSpilled(this.#spilled.toReversed()))
      yield records.reverse();
    for (const block of this.#blocks.toReversed()) yield splitRecords(block).reverse();
  }

  /** Releases the unfinished block if the memory limit has no room for it. */
  async flush(): Promise<void> {
    await this.#sealBlock();
    this.#block = Buffer.alloc(0);
  }

  async close(): Promise<void> {
    await this.#file?.[Symbol.asyncDispose]();
    this.#file = undefined;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async *#readSpilled(extents: readonly Extent[]): AsyncGenerator<Buffer[], void, void> {
    if (this.#file === undefined) return;
    await using file = await open(this.#file.path);
    for (const [start, end] of extents)
      yield splitRecords(await readBlock(file, start, end - start));
  }

  async #sealBlock(): Promise<void> {
    if (this.#used === 0) return;
    const block = this.#block.subarray(0, this.#used);
    this.#used = 0;
    this.#memoryBytes += this.#block.length;
    if (this.#memoryBytes <= this.#maxMemoryBytes) {
      this.#blocks.push(block);
      return;
    }
    this.#file ??= await createSpoolFile(["."]);
    await this.#file.append(block);
    const start = this.#spilled.at(-1)?.[1] ?? 0;
    this.#spilled.push([start, start + block.length]);
  }
}

async function readBlock(file: FileHandle, position: number, length: number): Promise<Buffer> {
  const block = Buffer.allocUnsafeSlow(length);
  for (let offset = 0; offset < length;) {
    const { bytesRead } = await file.read(block, offset, length - offset, position + offset);
    if (bytesRead === 0) throw new Error("a temporary file was truncated; run the command again");
    offset += bytesRead;
  }
  return block;
}

function splitRecords(block: Buffer): Buffer[] {
  const records: Buffer[] = [];
  for (let offset = 0; offset < block.length;) {
    const start = offset + LENGTH_BYTES;
    offset = start + block.readUInt32BE(offset);
    records.push(block.subarray(start, offset));
  }
  return records;
}
