/** Reads the blob files of linked segments for a rewrite, which needs thousands of their blocks. */
import type { Clock } from "../../../base/env/env.ts";
import { readFully } from "../../../base/env/file-io.ts";
import type { File, FileSystem } from "../../../base/env/file-system.ts";
import { SlabArena } from "../../../base/lib/slab-arena.ts";
import { createRecordSlabPool } from "../../mvcc/records/record-buffer.ts";
import { WarmReads } from "../../storage/warm-reads.ts";

export class LinkedFiles {
  readonly #fs: FileSystem;
  readonly #warmReads: WarmReads;
  readonly #files = new Map<string, File>();
  readonly #memory = new SlabArena(createRecordSlabPool());

  constructor(fs: FileSystem, clock: Clock) {
    this.#fs = fs;
    this.#warmReads = new WarmReads(clock);
  }

  /** The result is valid until the next call. */
  async read(path: string, offset: number, length: number): Promise<Uint8Array> {
    const file = this.#files.get(path) ?? (await this.#fs.open(path));
    this.#files.set(path, file);
    this.#memory.release();
    return (
      this.#warmReads.read(file, offset, length, this.#memory) ?? readExtent(file, offset, length)
    );
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const file of this.#files.values()) await file.close();
  }
}

/** The result is short if the file is. */
export async function readExtent(file: File, offset: number, length: number): Promise<Buffer> {
  const bytes = Buffer.allocUnsafe(length);
  return bytes.subarray(0, await readFully(file, bytes, offset));
}
