import { readFully } from "./file-io.ts";
import type { File, FileSystem } from "./file-system.ts";
import { CorruptionError } from "../lib/corruption-error.ts";

/** A fixed-size file that can be read at any offset. */
export interface RandomAccessSource {
  /** The file's path, for messages. */
  readonly name: string;
  /** The file size in bytes. */
  readonly size: number;
  /**
   * Reads exactly `length` bytes at `offset`. The range must lie within `size`. The caller owns the returned buffer,
   * and the source does not write to it again. The source may reuse `into`, a spare buffer of the same length.
   */
  read(offset: number, length: number, into?: Buffer): Promise<Uint8Array>;
}

/** A source over an open file. The caller must close it. */
export class FileSource implements RandomAccessSource {
  readonly name: string;
  readonly size: number;
  readonly #file: File;
  readonly #reads = new Set<Promise<unknown>>();

  private constructor(file: File, size: number) {
    this.name = file.path;
    this.size = size;
    this.#file = file;
  }

  /** Opens the file read-only. Rejects with the errors of `FileSystem.open`. */
  static async open(fs: FileSystem, path: string): Promise<FileSource> {
    const file = await fs.open(path);
    try {
      return new FileSource(file, (await file.stat()).size);
    } catch (error) {
      await file.close();
      throw error;
    }
  }

  /** Throws `CorruptionError` if the file has been truncated since it was opened. */
  async read(
    offset: number,
    length: number,
    buffer: Buffer = Buffer.allocUnsafeSlow(length),
  ): Promise<Uint8Array> {
    const reading = readFully(this.#file, buffer, offset);
    this.#reads.add(reading);
    const count = await reading.finally(() => this.#reads.delete(reading));
    if (count < length) {
      const reason = `unexpected end of file: ${length - count} bytes are missing`;
      throw new CorruptionError(this.name, offset + count, reason);
    }
    return buffer;
  }

  /** Waits for in-flight reads, including abandoned ones, and closes the file. */
  async close(): Promise<void> {
    await Promise.allSettled(this.#reads);
    await this.#file.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}
