import type { Random } from "./env.ts";
import { tryStat, writeFully } from "./file-io.ts";
import type { FileSystem } from "./file-system.ts";

const CHUNK_BYTES = 1024 * 1024;

/**
 * A ballast file that reserves disk space, which is released when the disk is full. It may be released while
 * it is growing.
 */
export class ReserveFile {
  readonly #fs: FileSystem;
  readonly #path: string;
  readonly #random: Random;

  constructor(fs: FileSystem, random: Random, path: string) {
    this.#fs = fs;
    this.#random = random;
    this.#path = path;
  }

  /** Returns the size of the file, or 0 if it does not exist. */
  async size(): Promise<number> {
    return (await tryStat(this.#fs, this.#path))?.size ?? 0;
  }

  /**
   * Appends up to `steps` MiB, stopping at a size of `bytes`. The content is random, because some file
   * systems compress data.
   */
  async grow(bytes: number, steps: number): Promise<void> {
    let size = await this.size();
    if (size >= bytes) return;
    const options = { access: "read-write", create: "if-missing", dataSync: true } as const;
    const file = await this.#fs.open(this.#path, options);
    try {
      for (let step = 0; step < steps && size < bytes; step++) {
        const chunk = this.#random.bytes(Math.min(CHUNK_BYTES, Math.ceil(bytes - size)));
        await writeFully(file, chunk, size);
        size += chunk.length;
      }
    } finally {
      await file.close();
    }
  }

  /** Deletes the file to free its space. Resolves to false if no space was reserved. */
  async release(): Promise<boolean> {
    if ((await this.size()) === 0) return false;
    await this.#fs.remove(this.#path);
    return true;
  }
}
