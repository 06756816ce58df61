/** Turns a snapshot that is remote, piped, encrypted or compressed into a plain file, and says what other input is. */
import { createReadStream, existsSync } from "node:fs";
import { open, readdir, realpath, stat } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { pipeline } from "node:stream";
import { createGunzip } from "node:zlib";
import { isError } from "@kvorum/proto";
import { isAgeFile } from "../../base/age/age-armor.ts";
import {
  decryptFile,
  type DecryptOptions,
  type PeekedStream,
  peekStream,
} from "../../base/age/age-file.ts";
import { stayAlive } from "../../base/env/stay-alive.ts";
import { errorCode } from "../../base/lib/error-code.ts";
import { ValueError } from "../../base/lib/value-error.ts";
import { decodeMeta, hasMagic } from "../../store/snapshot-file/bolt/meta.ts";
import { hasDigest } from "../../store/snapshot-file/digest.ts";
import { type FoundSnapshot, rejectUnreadable } from "./find-backup.ts";

const CHUNK_BYTES = 1024 * 1024;
/** The offsets at which a meta page can start. A file whose first one is corrupt is read through the second. */
const META_OFFSETS = [0, 4096, 8192, 16_384, 32_768, 65_536];
const HEAD_BYTES = 65_536 + 20;
const GZIP_MAGIC = "1f8b";
/** Each format has its magic bytes in hexadecimal, and the command that decompresses it. */
const OTHER_COMPRESSIONS = [
  ["zstd", "28b52ffd", "unzstd"],
  ["xz", "fd377a585a00", "unxz"],
  ["bzip2", "425a68", "bunzip2"],
  ["lz4", "04224d18", "unlz4"],
  ["zip", "504b0304", "unzip"],
] as const;

type Decryption = Omit<DecryptOptions, "name">;

export interface PlainOptions extends Decryption {
  /** Writes the chunks to a private file, and resolves to its path. The caller removes the file. */
  readonly spool: (chunks: AsyncIterable<Uint8Array>) => Promise<string>;
  /** A restore sets this. If it is undefined, `use` decides about a file without a digest. */
  readonly skipsHashCheck?: boolean | undefined;
  readonly warn?: (message: string) => void;
}

const startsWith = (head: Buffer, hex: string): boolean =>
  head.toString("hex", 0, hex.length / 2) === hex;

/** Calls `use` with a path that is valid only in this process. Errors name the snapshot instead. */
export async function withPlainSnapshot<T>(
  snapshot: FoundSnapshot,
  options: PlainOptions,
  use: (path: string) => Promise<T>,
): Promise<T> {
  const { name, location, stream } = snapshot;
  // The snapshot job may replace or delete the file between two reads. On Linux, its descriptor stays valid.
  await using file = stream ? undefined : await open(location).catch(rejectUnreadable(location));
  const pinned = `/proc/self/fd/${file?.fd}`;
  let path = existsSync(pinned) ? pinned : location;
  const source = read(snapshot, path);
  try {
    const plain = await stayAlive(decode(source, snapshot, options));
    if (plain.isCopied) path = await stayAlive(options.spool(plain.chunks));
    await checkSize(snapshot, plain.head, (await stat(path)).size, options);
    return await use(path);
  } catch (error) {
    if (isError(error) && path !== location && error.message.includes(path)) {
      error.message = error.message.replaceAll(path, () => name);
    }
    throw error;
  } finally {
    // A pending read of a pipe delays the return, so it is not awaited.
    source.return().catch(() => undefined);
  }
}

async function* read(
  { name, stream }: FoundSnapshot,
  path: string,
): AsyncGenerator<Uint8Array, void> {
  try {
    yield* stream?.() ?? createReadStream(path, { highWaterMark: CHUNK_BYTES });
  } catch (error) {
    if (errorCode(error) !== undefined) rejectUnreadable(name)(error);
    throw error;
  }
}

/** Checks a regular file like `withPlainSnapshot`, without a copy. Resolves to true if the file needs none. */
export async function checkSnapshot(
  snapshot: FoundSnapshot,
  options: Decryption,
): Promise<boolean> {
  const source = read(snapshot, snapshot.location);
  try {
    const { head, chunks, isCopied } = await decode(source, snapshot, options);
    let bytes = isCopied ? 0 : (await stat(snapshot.location)).size;
    if (isCopied) for await (const chunk of chunks) bytes += chunk.length;
    await checkSize(snapshot, head, bytes, { skipsHashCheck: false });
    return !isCopied;
  } finally {
    await source.return();
  }
}

/** Rejects input that cannot be a snapshot. */
async function decode(
  source: AsyncIterable<Uint8Array>,
  { name, stream }: FoundSnapshot,
  options: Decryption,
): Promise<PeekedStream & { readonly isCopied: boolean }> {
  const raw = await peekStream(source, HEAD_BYTES);
  let plain = raw;
  if (isAgeFile(raw.head)) {
    plain = await peekStream(decryptFile(raw.chunks, { ...options, name }), HEAD_BYTES);
  }
  if (startsWith(plain.head, GZIP_MAGIC)) plain = await peekStream(gunzip(name, plain), HEAD_BYTES);
  const isCopied = plain !== raw || stream !== undefined;
  const problem = await describeOtherInput(plain.head, isCopied ? "-c" : name);
  if (problem !== undefined) throw new ValueError(`${name} ${problem}`);
  return { ...plain, isCopied };
}

async function* gunzip(name: string, { chunks }: PeekedStream): AsyncGenerator<Uint8Array> {
  try {
    yield* pipeline(chunks, createGunzip({ chunkSize: CHUNK_BYTES }), () => undefined);
  } catch (error) {
    throw errorCode(error)?.startsWith("Z_") ? truncatedError(name) : error;
  }
}

const truncatedError = (name: string): ValueError =>
  new ValueError(`${name} is truncated or corrupt; use another backup`);

/** `argument` is what a command that decompresses the input needs. */
async function describeOtherInput(head: Buffer, argument: string): Promise<string | undefined> {
  if (META_OFFSETS.some((offset) => hasMagic(head.subarray(offset)))) return undefined;
  if (head.length === 0) return "is empty; check the command that wrote it, or use another backup";
  const [format, , command] = OTHER_COMPRESSIONS.find(([, hex]) => startsWith(head, hex)) ?? [];
  if (format !== undefined) {
    return `is compressed with ${format}; decompress it first: ${command} ${argument}`;
  }
  const { isCaBackup } = await import("../../features/pki/ca-backup.ts");
  return isCaBackup(head)
    ? "is a CA backup, which holds no data; name a snapshot or an archive, and pass this file to kvorum init --ca-backup"
    : 'is not a snapshot; specify a file written by "snapshot save"';
}

async function checkSize(
  { name, location }: FoundSnapshot,
  head: Buffer,
  bytes: number,
  { skipsHashCheck, warn }: Pick<PlainOptions, "skipsHashCheck" | "warn">,
): Promise<void> {
  const meta = decodeMeta(head);
  if (typeof meta !== "string" && bytes < meta.highWater * meta.pageSize)
    throw truncatedError(name);
  if (hasDigest(bytes) || skipsHashCheck === undefined) return;
  if (!skipsHashCheck) {
    throw new ValueError(
      `${name} has no digest, so it is truncated; use another backup, or for a copy of etcd's database file, ` +
        "pass --skip-hash-check to kvorum init --restore or kvorumctl snapshot restore",
    );
  }
  const warning = await findMissingWrites(location);
  if (warning !== undefined) warn?.(warning);
}

/** A database file in a data directory may lack recent writes, because etcd acknowledges them once they are in the WAL. */
async function findMissingWrites(path: string): Promise<string | undefined> {
  const snapDir = dirname(await realpath(path).catch(() => path));
  if (basename(snapDir) !== "snap") return undefined;
  const memberDir = dirname(snapDir);
  if (existsSync(join(memberDir, "STORE"))) {
    return 'this file was left by etcd in a Kvorum data directory and lacks all writes made through Kvorum; start Kvorum on that directory and use "snapshot save"';
  }
  const walDir = join(memberDir, "wal");
  const hasWal = (await readdir(walDir).catch(() => [])).some((name) => name.endsWith(".wal"));
  if (!hasWal && basename(memberDir) !== "member") return undefined;
  return `recent writes may be missing: etcd's WAL (${hasWal ? walDir : "its --wal-dir"}) is not replayed; to include them, start etcd on that data directory and use "snapshot save"`;
}
