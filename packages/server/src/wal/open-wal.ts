/** Creates a log, or opens an existing one for writing after a clean shutdown or a crash. */
import type { Env } from "../env/env.ts";
import { writeFully } from "../env/file-io.ts";
import { type File, type FileSystem, LINK_UNSUPPORTED_CODES } from "../env/file-system.ts";
import { ensurePrivateDirectory } from "../env/private-directory.ts";
import { assert } from "../lib/assert.ts";
import { errorCode } from "../lib/error-code.ts";
import type { HardState } from "../raft/messages.ts";
import { WalError, withPathInError } from "./errors.ts";
import { PREALLOCATED_NAME } from "./segment-allocator.ts";
import { SegmentChain, type SegmentChainOptions } from "./segment-chain.ts";
import { BROKEN_SUFFIX, listSegments } from "./segment-files.ts";
import { type LogPosition, SECTOR_BYTES, type WalMetadata } from "./segment-header.ts";
import {
  type ReadSegmentInfo,
  readWal,
  type WalContent,
  type WalReadResult,
} from "./wal-reader.ts";
import { Wal, type WalObserver } from "./wal.ts";
import type { LogHead } from "./write-group.ts";

const MIB = 1024 * 1024;

export type WalEnv = Pick<Env, "clock" | "fs" | "log">;

export interface WalOptions {
  /** Size of a segment file, a multiple of 512. Default 64 MiB. */
  readonly segmentBytes?: number;
  /** The size of the first segment. Each later one doubles, up to `segmentBytes`. Default 4 MiB. */
  readonly firstSegmentBytes?: number;
  /** Appends are rejected while more than this many bytes are queued. Default 64 MiB. */
  readonly queueBytesMax?: number;
  readonly observe?: WalObserver;
  /**
   * Called with the content of an existing log before anything is modified. If it rejects, the log is left unchanged.
   */
  readonly beforeWriting?: (content: WalContent) => Promise<void>;
}

export interface CreateWalOptions extends WalOptions {
  /** The initial position and hard state, for a log that starts from a restored snapshot. */
  readonly start?: { readonly position: LogPosition; readonly hardState: HardState };
}

export interface OpenedWal extends WalContent {
  readonly wal: Wal;
}

/** Reports whether the directory holds a log. Returns false if the directory does not exist. */
export async function hasWal(fs: FileSystem, directory: string): Promise<boolean> {
  try {
    return (await listSegments(fs, directory)).length > 0;
  } catch (error) {
    if (error instanceof Error && "code" in error && error.code === "ENOENT") return false;
    throw error;
  }
}

/**
 * Creates a log in a directory that has none, creating the directory with mode 0700 if needed. The log is
 * durable when the promise resolves. After a crash before that, the directory is still considered empty.
 */
export async function createWal(
  env: WalEnv,
  directory: string,
  metadata: WalMetadata,
  options: CreateWalOptions = {},
): Promise<Wal> {
  await ensurePrivateDirectory(env.fs, directory, env.log);
  if ((await listSegments(env.fs, directory)).length > 0) {
    throw new WalError("wal/exists", `${directory} already holds a write-ahead log`);
  }
  const position = options.start?.position ?? { index: 0, term: 0 };
  const hardState = options.start?.hardState ?? { term: 0, vote: 0n, commit: 0 };
  const head: LogHead = { last: position, hardState, checkpoint: position, chain: 0 };
  const chain = await SegmentChain.create(chainOptions(env, directory, metadata, options), head);
  return toWal(env, chain, head, options);
}

/**
 * Opens a log for writing and returns its content, all of which is durable by then. A tail torn by a crash is
 * truncated with a warning, and a copy of the file is kept as `<segment>.broken`. Rejects with `WalError`
 * `wal/not-found` if there is no log, and with `CorruptionError` if the log cannot be trusted.
 */
export async function openWal(
  env: WalEnv,
  directory: string,
  options: WalOptions = {},
): Promise<OpenedWal> {
  await ensurePrivateDirectory(env.fs, directory, env.log);
  const readResult = await readWal(env.fs, directory);
  const { content, segments, lastBytes } = readResult;
  await options.beforeWriting?.(content);
  const current = segments.at(-1)!;
  const { path } = current;
  if (current.content.tail === "torn") {
    env.log.warn("truncating a torn write at the end of the write-ahead log", {
      path,
      offset: current.content.goodEnd,
    });
    await withPathInError(path, "written", truncateTornTail(env.fs, directory, current, lastBytes));
  }
  await env.fs.remove(`${directory}/${PREALLOCATED_NAME}`);
  await env.fs.syncDirectory(directory);
  const file = await withPathInError(path, "written", openDurably(env.fs, current, lastBytes));
  const { inode } = await env.fs.stat(path);
  const { end } = current.content;
  const chain = new SegmentChain(
    chainOptions(env, directory, content.metadata, options),
    segments.map((segment) => ({ ...segment, previousIndex: segment.header.previous.index })),
    { file, inode, position: end, capacity: current.size, zeroedEnd: end },
  );
  return { ...content, wal: toWal(env, chain, toLogHead(readResult), options) };
}

function toLogHead(readResult: WalReadResult): LogHead {
  const { previous, entries, hardState, checkpoint } = readResult.content;
  const { index, term } = entries.at(-1) ?? previous;
  const { chain } = readResult.segments.at(-1)!.content;
  return { last: { index, term }, hardState, checkpoint, chain };
}

function chainOptions(
  env: WalEnv,
  directory: string,
  metadata: WalMetadata,
  options: WalOptions,
): SegmentChainOptions {
  const segmentBytes = options.segmentBytes ?? 64 * MIB;
  const firstSegmentBytes = Math.min(options.firstSegmentBytes ?? 4 * MIB, segmentBytes);
  assert(segmentBytes % SECTOR_BYTES === 0, `segment of ${segmentBytes} bytes`);
  assert(firstSegmentBytes % SECTOR_BYTES === 0, `first segment of ${firstSegmentBytes} bytes`);
  assert(firstSegmentBytes > SECTOR_BYTES, `first segment of ${firstSegmentBytes} bytes`);
  return { env, directory, metadata, sizes: { segmentBytes, firstSegmentBytes } };
}

function toWal(env: WalEnv, chain: SegmentChain, head: LogHead, options: WalOptions): Wal {
  return new Wal({
    chain,
    head,
    clock: env.clock,
    log: env.log,
    queueBytesMax: options.queueBytesMax ?? 64 * MIB,
    observe: options.observe,
  });
}

/**
 * Opens a segment for durable writes and rewrites its last group. The group is taken from `bytes`, the file
 * as it was read, because a second read might return different data. A crash during the rewrite is harmless,
 * because the new bytes equal the old ones.
 *
 * After a failed write or sync, the kernel may keep the data in the page cache and mark it clean. The next
 * start then reads the data from the cache, but no sync will flush it to disk; only rewriting it does.
 *
 * Only the last group can be in this state: each group is durable before the next one begins, and startup
 * rewrites the last group before appending to the log. The zeros after that group are on disk, because a file
 * gets its final name only once all of it is durable. To preserve this invariant, a file with a torn tail is
 * replaced rather than modified in place.
 */
async function openDurably(
  fs: FileSystem,
  segment: ReadSegmentInfo,
  bytes: Uint8Array,
): Promise<File> {
  const { maybeUnsyncedStart, end } = segment.content;
  const file = await fs.open(segment.path, { access: "read-write", dataSync: true, direct: true });
  if (maybeUnsyncedStart < end) {
    await writeFully(file, bytes.subarray(maybeUnsyncedStart, end), maybeUnsyncedStart);
  }
  await file.sync();
  return file;
}

/**
 * Replaces the segment with a file that is zeroed after the last good record, and keeps the old file for inspection.
 * `bytes` holds the file as it was read, and is zeroed in place. A full disk can tear a write, so this uses as little
 * space as it can.
 */
async function truncateTornTail(
  fs: FileSystem,
  directory: string,
  segment: ReadSegmentInfo,
  bytes: Uint8Array,
): Promise<void> {
  const brokenPath = `${segment.path}${BROKEN_SUFFIX}`;
  // After a crash, this name may be a link to the segment, which must not be overwritten.
  await fs.remove(brokenPath);
  try {
    await fs.link(segment.path, brokenPath);
  } catch (error) {
    if (!LINK_UNSUPPORTED_CODES.has(errorCode(error))) throw error;
    await writeNewFile(fs, brokenPath, bytes, bytes.length);
  }
  const { goodEnd } = segment.content;
  bytes.fill(0, goodEnd);
  const tempPath = `${directory}/${PREALLOCATED_NAME}`;
  await writeNewFile(fs, tempPath, bytes.subarray(0, goodEnd), bytes.length);
  await fs.syncDirectory(directory);
  await fs.rename(tempPath, segment.path);
  await fs.syncDirectory(directory);
}

/** Leaves the file sparse from the end of `bytes` to `size`. */
async function writeNewFile(
  fs: FileSystem,
  path: string,
  bytes: Uint8Array,
  size: number,
): Promise<void> {
  const file = await fs.open(path, { access: "read-write", create: "if-missing", truncate: true });
  try {
    await writeFully(file, bytes, 0);
    await file.truncate(size);
    await file.sync();
  } finally {
    await file.close();
  }
}
