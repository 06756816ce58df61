/**
 * The blob files of one engine directory. A file is a sequence of record blocks with no framing of its own, because
 * the index has their locations and each record has a checksum.
 *
 * Only the engine that created a file appends to it. A hard-link clone therefore never modifies the original's files.
 */
import { unpooled } from "@kvorum/proto";
import type { Clock } from "../../../base/env/env.ts";
import { checkFile, type FileDamage, lostFile } from "../../../base/env/file-damage.ts";
import { writevFully } from "../../../base/env/file-io.ts";
import type { File, FileSystem } from "../../../base/env/file-system.ts";
import { yieldToEventLoop } from "../../../base/env/sleep.ts";
import { fail } from "../../../base/lib/assert.ts";
import { compareBytes } from "../../../base/lib/bytes.ts";
import { CorruptionError, REPLACE_MEMBER } from "../../../base/lib/corruption-error.ts";
import type { FileExtent } from "../engine.ts";
import {
  type BlobEntry,
  type BlobHandle,
  type BlobIndex,
  ENTRIES_PER_SLICE,
} from "./blob-index.ts";

/** Every file stays open, so files grow with the store: 8 GiB then take about 120 descriptors. */
const STORE_FRACTION_PER_FILE = 1 / 32;
const FILE_BYTES_MAX = 1024 ** 3;

/** A torn write can destroy any sector that it touches, so an append never shares one with durable blocks. */
const SECTOR_BYTES = 4096;
const ZEROS = new Uint8Array(SECTOR_BYTES);

export class BlobFile {
  readonly number: number;
  readonly name: string;
  size = 0;
  /** The end of the last block that is known to be durable. */
  durableBytes = 0;
  /** Set if an append found the file too short. The append extends it again, so its size proves nothing afterward. */
  wasTruncated = false;
  /** Bytes that the index references, or that an unfinished write is about to add to it. */
  liveBytes = 0;
  /** The zeros between appends. In a file from an earlier run they cannot be told from garbage, and count as such. */
  paddingBytes = 0;
  /** The generation of the index that stopped referencing the last block. Older readers may still need the file. */
  releasedAt = 0;
  /** True if nothing more may be appended. */
  isSealed = true;
  /** Bounds of the keys that the file has ever held. */
  firstKey: Uint8Array | undefined = undefined;
  lastKey: Uint8Array | undefined = undefined;
  /** Undefined for a file that was already unreferenced when the engine was opened. */
  handle: File | undefined = undefined;

  constructor(number: number, prefix: string) {
    this.number = number;
    this.name = `${prefix}${String(number).padStart(6, "0")}.blob`;
  }

  get garbageBytes(): number {
    return this.size - this.liveBytes - this.paddingBytes;
  }

  addBlock(key: Uint8Array, length: number): void {
    this.liveBytes += length;
    if (this.firstKey === undefined || compareBytes(key, this.firstKey) < 0) this.firstKey = key;
    if (this.lastKey === undefined || compareBytes(key, this.lastKey) > 0) this.lastKey = key;
  }
}

export class BlobFiles {
  readonly #fs: FileSystem;
  readonly #directory: string;
  readonly #prefix: string;
  readonly #files = new Map<number, BlobFile>();
  #lastNumber = 0;

  constructor(fs: FileSystem, directory: string, prefix: string) {
    this.#fs = fs;
    this.#prefix = prefix;
    this.#directory = directory;
  }

  get all(): BlobFile[] {
    return [...this.#files.values()];
  }

  get bytes(): number {
    return this.all.reduce((sum, { size }) => sum + size, 0);
  }

  get(number: number): BlobFile {
    return this.#files.get(number) ?? fail(`blob file ${number} is not open`);
  }

  locate({ file, offset, length }: BlobHandle): FileExtent | undefined {
    const name = this.#files.get(file)?.name;
    return name === undefined ? undefined : { directory: this.#directory, name, offset, length };
  }

  /** Opens the files that `index` references. Throws `CorruptionError` if one is missing or truncated. */
  async load(index: BlobIndex, clock: Clock): Promise<void> {
    const ends = new Map<number, number>();
    let count = 0;
    for (const { key, file, offset, length } of index.entries()) {
      // A serving member loads the index when it reopens its engine.
      if (++count % ENTRIES_PER_SLICE === 0) await yieldToEventLoop(clock);
      (this.#files.get(file) ?? this.#add(file)).addBlock(key, length);
      ends.set(file, Math.max(ends.get(file) ?? 0, offset + length));
    }
    const names = new Set(await this.#fs.readdir(this.#directory));
    for (const file of this.#files.values()) {
      const path = this.#path(file);
      if (!names.has(file.name)) {
        const reason = "the file is missing, but the store references it";
        throw new CorruptionError(path, 0, `${reason}; ${REPLACE_MEMBER}`);
      }
      file.handle = await this.#fs.open(path);
      file.size = (await file.handle.stat()).size;
      file.durableBytes = ends.get(file.number)!;
      if (file.size < file.durableBytes) {
        throw new CorruptionError(path, file.size, `it is truncated; ${REPLACE_MEMBER}`);
      }
    }
  }

  /** Finds the files that the next `load` would reject. A deleted file is still readable through its descriptor. */
  async findDamage(): Promise<FileDamage[]> {
    const checks = this.all.map(async (file) => {
      const path = this.#path(file);
      const damage = file.wasTruncated
        ? lostFile(path, "truncated")
        : await checkFile(this.#fs, path, file.durableBytes);
      return damage !== undefined && file.liveBytes > 0 ? [damage] : [];
    });
    return (await Promise.all(checks)).flat();
  }

  /** Adds the files that a crash left unreferenced, so that they are removed and their numbers are not reused. */
  async loadUnreferenced(): Promise<void> {
    const pattern = new RegExp(`^${this.#prefix}(\\d+)\\.blob$`);
    for (const name of await this.#fs.readdir(this.#directory)) {
      const number = Number(pattern.exec(name)?.[1]);
      if (Number.isNaN(number) || this.#files.has(number)) continue;
      this.#add(number).size = (await this.#fs.stat(`${this.#directory}/${name}`)).size;
    }
  }

  /** Creates an empty file with a durable directory entry. The caller must `adopt` it. */
  async create(): Promise<BlobFile> {
    const file = new BlobFile(++this.#lastNumber, this.#prefix);
    const handle = await this.#fs.open(this.#path(file), {
      access: "read-write",
      create: "exclusive",
    });
    try {
      await this.#fs.syncDirectory(this.#directory);
    } catch (error) {
      await handle.close();
      throw error;
    }
    return Object.assign(file, { handle, isSealed: false });
  }

  adopt(file: BlobFile): void {
    this.#files.set(file.number, file);
  }

  /** Accounts for a block that the index of this generation does not reference. */
  release({ file: number, length }: BlobHandle, generation: number): void {
    const file = this.get(number);
    file.liveBytes -= length;
    file.releasedAt = Math.max(file.releasedAt, generation);
  }

  async remove(file: BlobFile): Promise<void> {
    file.isSealed = true;
    await this.#fs.remove(this.#path(file));
    this.#files.delete(file.number);
    await file.handle?.close();
  }

  async close(): Promise<void> {
    const files = this.all;
    this.#files.clear();
    for (const { handle } of files) await handle?.close();
  }

  #add(number: number): BlobFile {
    const file = new BlobFile(number, this.#prefix);
    this.#lastNumber = Math.max(this.#lastNumber, number);
    this.adopt(file);
    return file;
  }

  #path({ name }: BlobFile): string {
    return `${this.#directory}/${name}`;
  }
}

/** Appends blocks to one file after another. Calls must not overlap. */
export class BlobAppender {
  readonly #files: BlobFiles;
  readonly #fileBytes: number;
  #file: BlobFile | undefined;

  /** In a small store, a file is sealed once it has reached `fileBytes`. */
  constructor(files: BlobFiles, fileBytes: number) {
    this.#files = files;
    this.#fileBytes = fileBytes;
  }

  /** Resolves when the blocks are durable. They count as live until the caller releases them. */
  async append(keys: readonly Uint8Array[], blocks: readonly Uint8Array[]): Promise<BlobEntry[]> {
    const file = this.#file?.isSealed === false ? this.#file : await this.#files.create();
    // No await may separate this from the accounting below, because a file without live bytes is removed.
    this.#files.adopt(file);
    this.#file = file;
    const start = Math.ceil(file.size / SECTOR_BYTES) * SECTOR_BYTES;
    file.paddingBytes += start - file.size;
    file.size = start;
    const entries = blocks.map(({ length }, i): BlobEntry => {
      const entry = { key: keys[i]!, file: file.number, offset: file.size, length };
      file.addBlock(entry.key, length);
      file.size += length;
      return entry;
    });
    // The caller may reuse the memory of its keys.
    file.firstKey &&= unpooled(file.firstKey);
    file.lastKey &&= unpooled(file.lastKey);
    const share = Math.min(FILE_BYTES_MAX, this.#files.bytes * STORE_FRACTION_PER_FILE);
    if (file.size >= Math.max(this.#fileBytes, share)) file.isSealed = true;
    try {
      if ((await file.handle!.stat()).size < file.durableBytes) file.wasTruncated = true;
      // Extending a file that ends within a sector could make the file system write that sector again.
      const padding = ZEROS.subarray(0, (SECTOR_BYTES - (file.size % SECTOR_BYTES)) % SECTOR_BYTES);
      await writevFully(file.handle!, [...blocks, padding], start);
      await file.handle!.datasync();
      file.durableBytes = file.size;
    } catch (error) {
      await this.#abandon(file, start);
      throw error;
    }
    return entries;
  }

  /** Frees the space of a failed write at once, because the usual cause is a full disk. */
  async #abandon(file: BlobFile, start: number): Promise<void> {
    const failedBytes = file.size - start;
    file.isSealed = true;
    try {
      await file.handle!.truncate(start);
      file.size = start;
    } catch {
      // The bytes remain as garbage.
    }
    file.liveBytes -= failedBytes;
  }
}
