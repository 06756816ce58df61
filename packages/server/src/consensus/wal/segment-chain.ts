/** Manages the segment files of an open log: the active segment, the earlier ones, and the preallocated next one. */
import type { Env } from "../../base/env/env.ts";
import type { File } from "../../base/env/file-system.ts";
import { checkFile, type FileDamage, lostFile } from "../../base/env/file-damage.ts";
import { tryStat, writeFully } from "../../base/env/file-io.ts";
import { type LogHead, paddingGroup } from "./write-group.ts";
import { SegmentAllocator } from "./segment-allocator.ts";
import { BROKEN_SUFFIX } from "./segment-files.ts";
import {
  encodeHeader,
  HEADER_BYTES,
  PAGE_BYTES,
  segmentName,
  type WalMetadata,
} from "./segment-header.ts";

/**
 * A write into a hole must also sync the file's extents. That would dominate the latency of a small group, so those
 * overwrite zeros. For a group of at least this size, writing the zeros first would cost more than it saves.
 */
const LARGE_GROUP_BYTES = 64 * 1024;
/** A small group that reaches a hole is followed by this many zeros, which the next groups overwrite. */
const ZEROS = new Uint8Array(128 * 1024);

export interface SegmentSizes {
  readonly segmentBytes: number;
  /** The size of the first segment. Later ones grow with the load, up to `segmentBytes`. */
  readonly firstSegmentBytes: number;
}

export interface SegmentInfo {
  readonly sequence: number;
  readonly path: string;
  /** The index of the last entry before this segment. */
  readonly previousIndex: number;
  /** The least size of the file. The active segment is truncated when it is cut. */
  readonly size: number;
}

export interface OpenSegment {
  readonly file: File;
  readonly inode: number | undefined;
  /** The offset of the next group. */
  readonly position: number;
  /** Size of the file in bytes. */
  readonly capacity: number;
  /** The file may have a hole from this offset on. */
  readonly zeroedEnd: number;
  /** True if the segment holds no records but padding. */
  readonly isEmpty: boolean;
}

export interface SegmentChainOptions {
  readonly env: Pick<Env, "clock" | "fs">;
  readonly directory: string;
  readonly metadata: WalMetadata;
  readonly sizes: SegmentSizes;
}

export class SegmentChain {
  readonly #options: SegmentChainOptions;
  readonly #segments: SegmentInfo[];
  #file: File;
  #position: number;
  #capacity: number;
  #zeroedEnd: number;
  #isEmpty: boolean;
  /** Bytes of large groups in the active segment. */
  #largeBytes = 0;
  #next: SegmentAllocator;
  /** The inode of the active segment, if the file system has them. */
  #inode: number | undefined;

  /** `segments` lists the segments on disk, and `open` is the last of them. */
  constructor(options: SegmentChainOptions, segments: readonly SegmentInfo[], open: OpenSegment) {
    this.#options = options;
    this.#segments = [...segments];
    this.#file = open.file;
    this.#inode = open.inode;
    this.#position = open.position;
    this.#capacity = open.capacity;
    this.#zeroedEnd = open.zeroedEnd;
    this.#isEmpty = open.isEmpty;
    this.#next = this.#prepareNext(2);
  }

  get segments(): readonly SegmentInfo[] {
    return this.#segments;
  }

  /** Creates the first segment of a log. It is durable when the promise resolves. */
  static async create(
    options: SegmentChainOptions,
    head: LogHead,
    sequence = 0,
  ): Promise<{ chain: SegmentChain; head: LogHead }> {
    const { env, directory, sizes } = options;
    const allocator = new SegmentAllocator(env.fs, env.clock, directory, sizes.firstSegmentBytes);
    await allocator.fill();
    const segment = await installSegment(options, allocator, sequence, head);
    return { chain: new SegmentChain(options, [segment.info], segment), head: segment.head };
  }

  /** The size of all segments, without the unused part of the active one. */
  get bytes(): number {
    return this.#segments.slice(0, -1).reduce((sum, { size }) => sum + size, this.#position);
  }

  /** Reports whether a group of this size needs a `cut` first. An empty segment is extended instead. */
  isTooFullFor(bytes: number): boolean {
    return !this.#isEmpty && this.#position + bytes > this.#capacity;
  }

  /** Writes a group of whole pages durably. */
  async write(bytes: Uint8Array): Promise<void> {
    if (this.#position + bytes.length > this.#capacity) {
      await this.#extend(this.#position + bytes.length);
    }
    const end = this.#position + bytes.length;
    const isLarge = bytes.length >= LARGE_GROUP_BYTES;
    const needsZeros = !isLarge && end > this.#zeroedEnd;
    const data = needsZeros
      ? Buffer.concat([bytes, ZEROS.subarray(0, this.#capacity - end)])
      : bytes;
    await writeFully(this.#file, data, this.#position);
    if (needsZeros) this.#zeroedEnd = this.#position + data.length;
    if (isLarge) this.#largeBytes += bytes.length;
    this.#position = end;
    this.#isEmpty = false;
    // The next segment is likely to get the same mix of groups as this one.
    if (2 * this.#largeBytes < end) this.#next.advance(end / this.#capacity);
  }

  /** Removes the segments that hold only entries up to `index`, oldest first. Never removes the last segment. */
  async release(index: number): Promise<void> {
    const { fs } = this.#options.env;
    while (this.#segments.length > 1 && this.#segments[1]!.previousIndex <= index) {
      const { path } = this.#segments.shift()!;
      await fs.remove(path);
      await fs.syncDirectory(this.#options.directory);
    }
  }

  /** Finds the segments that the next start would miss. Writes to a deleted file still succeed. */
  async findDamage(): Promise<FileDamage[]> {
    const { fs } = this.#options.env;
    const damage: FileDamage[] = [];
    for (const segment of this.#segments.slice()) {
      const found =
        (await checkFile(fs, segment.path, segment.size)) ?? (await this.#checkIdentity(segment));
      // The segment may have been cut or released meanwhile.
      if (found !== undefined && this.#segments.includes(segment)) damage.push(found);
    }
    return damage;
  }

  async #checkIdentity(segment: SegmentInfo): Promise<FileDamage | undefined> {
    if (segment !== this.#segments.at(-1)) return undefined;
    const inode = this.#inode;
    const stat = await tryStat(this.#options.env.fs, segment.path);
    return stat?.inode === inode ? undefined : lostFile(segment.path, "replaced");
  }

  async close(): Promise<void> {
    await this.#next.discard();
    await this.#file.close();
  }

  /** Removes the copies of segments that ended in a torn write. */
  async removeBroken(): Promise<void> {
    const { env, directory } = this.#options;
    for (const name of await env.fs.readdir(directory)) {
      if (name.endsWith(BROKEN_SUFFIX)) await env.fs.remove(`${directory}/${name}`);
    }
    await env.fs.syncDirectory(directory);
  }

  /** Creates the next segment's file, so that a cut blocks writes for less time. */
  async prepareCut(): Promise<void> {
    if (!this.#isEmpty) await this.#next.take();
  }

  /**
   * Truncates the current segment after its last group and switches to the preallocated one. Does nothing if the
   * current segment is empty. The next segment to be preallocated is `growth` times as large. The default is 1, because
   * an early cut is no sign that larger segments are needed. Resolves to the state of the log after the new segment's
   * padding.
   */
  async cut(head: LogHead, growth = 1): Promise<LogHead> {
    if (this.#isEmpty) return head;
    const active = this.#segments.pop()!;
    this.#segments.push({ ...active, size: this.#position });
    await this.#next.take();
    await this.#file.truncate(this.#position);
    await this.#file.datasync();
    const installed = await installSegment(this.#options, this.#next, active.sequence + 1, head);
    const { info, file, inode, position, capacity, zeroedEnd } = installed;
    await this.#file.close();
    this.#segments.push(info);
    this.#file = file;
    this.#inode = inode;
    this.#position = position;
    this.#capacity = capacity;
    this.#zeroedEnd = zeroedEnd;
    this.#largeBytes = 0;
    this.#isEmpty = true;
    this.#next = this.#prepareNext(growth);
    return installed.head;
  }

  /**
   * Extends the file for a group that is larger than a segment. The zeros must be durable before the group is written.
   */
  async #extend(size: number): Promise<void> {
    await this.#file.truncate(size);
    await this.#file.datasync();
    this.#capacity = size;
  }

  #prepareNext(growth: number): SegmentAllocator {
    const { env, directory, sizes } = this.#options;
    const desired = growth * Math.max(this.#capacity, sizes.firstSegmentBytes);
    const aligned = Math.ceil(desired / PAGE_BYTES) * PAGE_BYTES;
    const size = Math.min(sizes.segmentBytes, Math.max(aligned, sizes.firstSegmentBytes));
    return new SegmentAllocator(env.fs, env.clock, directory, size);
  }
}

interface InstalledSegment extends OpenSegment {
  readonly info: SegmentInfo;
  readonly head: LogHead;
}

/** Writes the header, padded to a page, to a preallocated file and renames it. Both are durable when the promise resolves. */
async function installSegment(
  options: SegmentChainOptions,
  allocator: SegmentAllocator,
  sequence: number,
  head: LogHead,
): Promise<InstalledSegment> {
  const { env, directory, metadata } = options;
  const file = await allocator.take();
  const { last: previous, hardState, checkpoint, chain } = head;
  const header = encodeHeader({ metadata, sequence, previous, hardState, checkpoint, chain });
  const padding = paddingGroup(head, PAGE_BYTES - HEADER_BYTES);
  await writeFully(file, Buffer.concat([header, padding.bytes]), 0);
  const path = `${directory}/${segmentName(sequence, previous.index + 1)}`;
  await env.fs.rename(allocator.path, path);
  await env.fs.syncDirectory(directory);
  const { size: capacity, zeroedBytes: zeroedEnd } = allocator;
  const info = { sequence, path, previousIndex: previous.index, size: capacity };
  const { inode } = await env.fs.stat(path);
  const open = { file, inode, position: PAGE_BYTES, capacity, zeroedEnd, isEmpty: true };
  return { ...open, info, head: padding.head };
}
