/**
 * Committed entries that have left the in-memory log, but that a lagging follower still needs. They are kept in blocks
 * of one message each, in files that are unlinked as soon as they are open. Nothing is synced, and nothing outlives the
 * process: losing these entries only costs a snapshot.
 */
import type { Env } from "../../base/env/env.ts";
import { OVERWRITE, readFully, writevFully } from "../../base/env/file-io.ts";
import type { File } from "../../base/env/file-system.ts";
import { CorruptionError } from "../../base/lib/corruption-error.ts";
import { crc32c } from "../../base/lib/crc32c.ts";
import { partitionPoint, searchLast } from "../../base/lib/partition-point.ts";
import { ByteReader } from "../../consensus/raft/codec/byte-reader.ts";
import { ByteWriter } from "../../consensus/raft/codec/byte-writer.ts";
import { readEntry, writeEntry } from "../../consensus/raft/codec/state-codec.ts";
import { payloadsSize } from "../../consensus/raft/log/entry-size.ts";
import type { Entry } from "../../consensus/raft/messages.ts";
import { MESSAGE_BYTES_MAX } from "../log/raft-node.ts";
import type { LogPosition, StableLog } from "../log/stable-log.ts";

export interface RetainedLogOptions {
  readonly env: Pick<Env, "fs" | "log">;
  readonly path: string;
  readonly stableLog: Pick<StableLog, "entries" | "firstIndex" | "term">;
  /** Called when entries that `entries` could not return have been read, or are lost. */
  readonly onRead: () => void;
}

interface Segment {
  readonly file: File;
  size: number;
}

interface Block {
  /** The block holds the entries in (after, last]. */
  readonly after: number;
  readonly last: number;
  readonly payloadBytes: number;
  readonly segment: Segment;
  readonly offset: number;
  readonly length: number;
  readonly crc: number;
}

/** Disk space is freed in units of this size. */
const SEGMENT_BYTES = 32 * 1024 * 1024;
/** The bytes that are encoded in one event-loop iteration. */
const WRITE_BYTES = 1024 * 1024;
const READ_AHEAD_BYTES = 2 * 1024 * 1024;
/** Blocks that were read, but that no follower has taken, are evicted beyond this size. */
const CACHE_BYTES_MAX = 16 * 1024 * 1024;

export class RetainedLog {
  readonly #options: RetainedLogOptions;
  #blocks: Block[] = [];
  #segments: Segment[] = [];
  /** The first retained position of each term. */
  #terms: LogPosition[] = [];
  /** The bytes of each block that has been read, oldest first, or undefined while it is being read. */
  readonly #cache = new Map<Block, Uint8Array | undefined>();
  /** Incremented by `clear`, which abandons the write in progress. */
  #generation = 0;
  #isSaving = false;
  /** Writes and closes, in order. Never rejects. */
  #work: Promise<void> = Promise.resolve();

  constructor(options: RetainedLogOptions) {
    this.#options = options;
  }

  /** The index before the first retained entry, or Infinity if there is none. */
  get after(): number {
    return this.#blocks[0]?.after ?? Infinity;
  }

  /** The size on disk. */
  get bytes(): number {
    return this.#segments.reduce((sum, { size }) => sum + size, 0);
  }

  /** The payload bytes after `index`, to within a block. */
  bytesAfter(index: number): number {
    return this.#blocks.slice(this.#find(index + 1)).reduce((sum, b) => sum + b.payloadBytes, 0);
  }

  term(index: number): number | undefined {
    if (index < this.after || index >= this.#last) return undefined;
    return this.#terms[searchLast(this.#terms, (start) => start.index <= index)]!.term;
  }

  /** Returns the entries from `index` to the end of its block, or none if that has yet to be read. */
  entries(index: number): Entry[] {
    const position = this.#find(index);
    const block = this.#blocks[position]!;
    const bytes = this.#cache.get(block);
    for (let i = position, ahead = 0; i < this.#blocks.length && ahead < READ_AHEAD_BYTES; i++) {
      const next = this.#blocks[i]!;
      if (!this.#cache.has(next)) void this.#read(next);
      ahead += next.length;
    }
    if (bytes === undefined) return [];
    this.#cache.delete(block);
    const reader = new ByteReader(bytes);
    const entries = Array.from({ length: block.last - block.after }, () => readEntry(reader));
    return entries.slice(index - block.after - 1);
  }

  /**
   * Copies the entries in (after, last] from the in-memory log, unless they are already here. Never rejects: after a
   * failure, nothing is retained.
   */
  async save(after: number, last: number): Promise<void> {
    const start = Math.max(after, this.#options.stableLog.firstIndex() - 1);
    if (start > this.#last || start < this.after) void this.clear();
    const generation = this.#generation;
    this.#isSaving = true;
    await this.#enqueue(async () => {
      const { stableLog } = this.#options;
      for (let next = Math.max(start, this.#last); next < last; next = this.#last) {
        if (generation !== this.#generation || next + 1 < stableLog.firstIndex()) return;
        await this.#write(next, last, generation);
      }
    });
    this.#isSaving = false;
  }

  /** Frees the files that hold no entry after `index`, and then the oldest until at most `bytesMax` are left. */
  release(index: number, bytesMax: number): void {
    while (this.#blocks.length > 0) {
      const { segment } = this.#blocks[0]!;
      const count = partitionPoint(
        this.#blocks.length,
        (i) => this.#blocks[i]!.segment === segment,
      );
      const isLast = segment === this.#segments.at(-1);
      const isNeeded = this.#blocks[count - 1]!.last > index || (isLast && this.#isSaving);
      if (isNeeded && this.bytes <= bytesMax) return;
      if (isLast) return void this.clear();
      for (const block of this.#blocks.splice(0, count)) this.#cache.delete(block);
      this.#segments.shift();
      void this.#enqueue(() => segment.file.close());
    }
  }

  /** Resolves once all files are gone. Never rejects. */
  clear(): Promise<void> {
    this.#generation++;
    for (const { file } of this.#segments) void this.#enqueue(() => file.close());
    this.#blocks = [];
    this.#segments = [];
    this.#terms = [];
    this.#cache.clear();
    return this.#work;
  }

  get #last(): number {
    return this.#blocks.at(-1)?.last ?? -1;
  }

  /** Returns the position of the first block that ends at or after `index`. */
  #find(index: number): number {
    return partitionPoint(this.#blocks.length, (i) => this.#blocks[i]!.last < index);
  }

  #enqueue(step: () => Promise<void>): Promise<void> {
    this.#work = this.#work.then(step).catch((error: unknown) => this.#fail(error));
    return this.#work;
  }

  /** Writes some of the entries in (after, last]. */
  async #write(after: number, last: number, generation: number): Promise<void> {
    const { stableLog } = this.#options;
    const terms = [{ index: after, term: stableLog.term(after) }];
    const parts: { bytes: Uint8Array; last: number; payloadBytes: number }[] = [];
    for (let index = after, total = 0; index < last && total < WRITE_BYTES;) {
      const entries = stableLog.entries(index + 1, last + 1, MESSAGE_BYTES_MAX);
      const payloadBytes = payloadsSize(entries);
      const writer = new ByteWriter(payloadBytes + 16 * entries.length);
      for (const entry of entries) {
        if (entry.term !== terms.at(-1)!.term) terms.push({ index: entry.index, term: entry.term });
        writeEntry(writer, entry);
      }
      index += entries.length;
      parts.push({ bytes: writer.bytes(), last: index, payloadBytes });
      total += parts.at(-1)!.bytes.length;
    }
    let segment = this.#segments.at(-1);
    if (segment === undefined || segment.size >= SEGMENT_BYTES) {
      segment = { file: await this.#createFile(), size: 0 };
      if (generation !== this.#generation) return segment.file.close();
      this.#segments.push(segment);
    }
    await writevFully(
      segment.file,
      parts.map(({ bytes }) => bytes),
      segment.size,
    );
    if (generation !== this.#generation) return;
    for (const { bytes, ...part } of parts) {
      const place = { segment, offset: segment.size, length: bytes.length, crc: crc32c(bytes) };
      this.#blocks.push({ after: Math.max(after, this.#last), ...part, ...place });
      segment.size += bytes.length;
    }
    this.#terms.push(...terms.filter(({ term }) => term !== this.#terms.at(-1)?.term));
  }

  async #createFile(): Promise<File> {
    const { env, path } = this.#options;
    const file = await env.fs.open(path, OVERWRITE);
    await env.fs.unlink(path).catch(async (error: unknown) => {
      await file.close();
      throw error;
    });
    return file;
  }

  async #read(block: Block): Promise<void> {
    const { segment, offset, length, crc } = block;
    this.#cache.set(block, undefined);
    const bytes = Buffer.allocUnsafe(length);
    try {
      await readFully(segment.file, bytes, offset);
      if (crc32c(bytes) !== crc) {
        throw new CorruptionError(segment.file.path, offset, "a block does not match its checksum");
      }
      if (!this.#cache.has(block)) return;
      this.#cache.set(block, bytes);
      this.#evict(block);
    } catch (error) {
      // The file may have been released meanwhile.
      if (this.#cache.has(block)) this.#fail(error);
    }
    this.#options.onRead();
  }

  #evict(newest: Block): void {
    let bytes = [...this.#cache.keys()].reduce((sum, { length }) => sum + length, 0);
    for (const [block, content] of this.#cache) {
      if (bytes <= CACHE_BYTES_MAX + newest.length) return;
      if (block === newest || content === undefined) continue;
      this.#cache.delete(block);
      bytes -= block.length;
    }
  }

  #fail(error: unknown): void {
    this.#options.env.log.warn("failed to retain the log for a lagging member", { error });
    void this.clear();
  }
}
