/**
 * Resolves a snapshot argument to a regular file. Stdin, pipes, S3 objects, and gzip and age input are copied to a
 * temporary file. Input that cannot be a snapshot is rejected with a description of what it is.
 */
import { createReadStream, existsSync } from "node:fs";
import { stat } from "node:fs/promises";
import { join } from "node:path";
import { pipeline, Readable } from "node:stream";
import { createGunzip } from "node:zlib";
import { badArguments, commandError, CtlError } from "../ctl-error.ts";
import { isSameFile } from "../io/file-identity.ts";
import type { Io } from "../io/io.ts";
import { formatOsError } from "../io/os-error.ts";
import { checkIdentityFlag, type IdentitySource, readIdentities } from "./identities.ts";
import { isObjectUrl, openObjectUrl } from "./object-url.ts";
import { createSpoolFile } from "./spool-file.ts";

export interface SnapshotArgument extends IdentitySource {
  /** A file, an `s3://` URL, or "-" for stdin. */
  readonly path: string;
  /** The verb that etcdutl prints when the file cannot be read. */
  readonly operation: "open" | "stat";
  /** Fallback directories for the temporary copy if the system temporary directory is not writable. */
  readonly spoolFallbacks?: readonly string[];
}

const STDIN = 0;
const CHUNK_BYTES = 1024 * 1024;
const REMEDY = 'specify a file written by "snapshot save"';

interface Compression {
  readonly name: string;
  /** The format's magic bytes, in hexadecimal. */
  readonly head: string;
  /** The command that decompresses the file in place. */
  readonly command: string;
}

const COMPRESSIONS: readonly Compression[] = [
  { name: "gzip", head: "1f8b", command: "gunzip" },
  { name: "zstd", head: "28b52ffd", command: "unzstd" },
  { name: "xz", head: "fd377a585a00", command: "unxz" },
  { name: "bzip2", head: "425a68", command: "bunzip2" },
  { name: "lz4", head: "04224d18", command: "unlz4" },
  { name: "zip", head: "504b0304", command: "unzip" },
];

/** Magic number of the database's two meta pages, which are its first two pages. */
const PAGE_MAGIC = Buffer.from("edda0ced", "hex");
const PAGE_MAGIC_OFFSET = 16;
const PAGE_SIZES = [4096, 8192, 16_384, 32_768, 65_536];
const HEAD_BYTES = Math.max(...PAGE_SIZES) + PAGE_MAGIC_OFFSET + PAGE_MAGIC.length;

function hasMagic(head: Buffer): boolean {
  return [0, ...PAGE_SIZES].some((page) => {
    const offset = page + PAGE_MAGIC_OFFSET;
    return head.subarray(offset, offset + PAGE_MAGIC.length).equals(PAGE_MAGIC);
  });
}

function detectCompression(head: Buffer): Compression | undefined {
  return COMPRESSIONS.find(
    (compression) => head.toString("hex", 0, compression.head.length / 2) === compression.head,
  );
}

interface Source {
  readonly name: string;
  readonly stream: Readable;
  /** Undefined unless the source is a regular file. */
  readonly file: string | undefined;
  readonly close?: () => void;
}

function describeInvalidInput(head: Buffer, { file }: Source): string | undefined {
  if (head.length === 0) {
    return file === undefined
      ? "is empty; check the command that writes it"
      : "is empty: it was never written, or the disk was full; take another backup";
  }
  const compression = detectCompression(head);
  if (compression !== undefined) {
    return `is compressed with ${compression.name}; decompress it first: ${compression.command} ${file ?? "-c"}`;
  }
  return hasMagic(head) ? undefined : `is not a snapshot; ${REMEDY}`;
}

/** The errors of `chunks` already name the input, and keep their messages. */
function toReadable(chunks: AsyncIterable<Uint8Array>): Readable {
  async function* read(): AsyncGenerator<Uint8Array> {
    try {
      yield* chunks;
    } catch (error) {
      if (error instanceof CtlError) throw error;
      throw commandError((error as Error).message, { cause: error });
    }
  }
  return Readable.from(read(), { objectMode: false, highWaterMark: CHUNK_BYTES });
}

async function openObjectSource(io: Io, url: string): Promise<Source> {
  const { store, name } = await openObjectUrl(url, io.env);
  const stream = toReadable(store.get(name));
  return { name: url, stream, file: undefined, close: () => store.close() };
}

async function openSource({ io, path, operation }: SnapshotArgument): Promise<Source> {
  if (isObjectUrl(path)) return openObjectSource(io, path);
  if (path !== "-") {
    const stats = await stat(path, { bigint: true }).catch((error: unknown) => {
      throw commandError(formatOsError(operation, error, path), { cause: error });
    });
    if (stats.isDirectory()) {
      const description = existsSync(join(path, "member"))
        ? "the data directory of a member"
        : "a directory";
      throw commandError(`${path} is ${description}; ${REMEDY}`);
    }
    // /dev/stdin cannot be reopened when it is a socket, or another user's pipe.
    if (stats.isFile() || !isSameFile(STDIN, stats)) {
      const stream = createReadStream(path, { highWaterMark: CHUNK_BYTES });
      return { name: path, stream, file: stats.isFile() ? path : undefined };
    }
  }
  if (io.stdinIsTerminal) {
    throw badArguments("stdin is a terminal; pipe a snapshot in or name a file");
  }
  return { name: path === "-" ? "stdin" : path, stream: io.stdin, file: undefined };
}

async function* readChunks(stream: Readable, name: string): AsyncGenerator<Buffer, void> {
  try {
    yield* stream as AsyncIterable<Buffer>;
  } catch (error) {
    if (error instanceof CtlError) throw error;
    const { code = "", message, syscall = "read" } = error as NodeJS.ErrnoException;
    const text = code.startsWith("Z_")
      ? `${name} is truncated or corrupt (gzip: ${message}); use another backup`
      : formatOsError(syscall, error, name);
    throw commandError(text, { cause: error });
  }
}

interface Peeked {
  /** Enough bytes to recognize the format. */
  readonly head: Buffer;
  /** The whole stream, including `head`. */
  readonly chunks: AsyncIterable<Buffer>;
}

async function peek(stream: Readable, name: string): Promise<Peeked> {
  const rest = readChunks(stream, name);
  let head = Buffer.alloc(0);
  while (head.length < HEAD_BYTES) {
    const next = await rest.next();
    if (next.done === true) break;
    head = Buffer.concat([head, next.value]);
  }
  async function* replay(): AsyncGenerator<Buffer> {
    yield head;
    yield* rest;
  }
  return { head, chunks: replay() };
}

/** Errors from either stream propagate to the returned stream. */
function gunzip(chunks: AsyncIterable<Buffer>): Readable {
  return pipeline(chunks, createGunzip({ chunkSize: CHUNK_BYTES }), () => undefined);
}

/** Returns `input` itself if it is not encrypted. */
async function decrypt(input: Peeked, name: string, argument: SnapshotArgument): Promise<Peeked> {
  const { decryptFile, isAgeFile } = await import("@kvorum/server/offline");
  if (!isAgeFile(input.head)) return input;
  if (argument.flags?.has("identity") !== true) {
    throw commandError(`${name} is encrypted with age; decrypt it first: age -d -i KEYFILE`);
  }
  const getIdentities = () => readIdentities(argument);
  return peek(toReadable(decryptFile(input.chunks, { name, getIdentities })), name);
}

async function decompress(input: Peeked, name: string): Promise<Peeked> {
  return detectCompression(input.head)?.name === "gzip" ? peek(gunzip(input.chunks), name) : input;
}

/**
 * Calls `work` with the path of an uncompressed regular file. Errors refer to the original argument, not to
 * the temporary copy.
 */
export async function withSnapshotFile<T>(
  argument: SnapshotArgument,
  work: (file: string) => Promise<T>,
): Promise<T> {
  checkIdentityFlag(argument, argument.path);
  const source = await openSource(argument);
  const { name, stream, file } = source;
  try {
    const raw = await peek(stream, name);
    const decrypted = await decrypt(raw, name, argument);
    const plain = await decompress(decrypted, name);
    const { head, chunks } = plain;
    const problem = describeInvalidInput(
      head,
      decrypted === raw ? source : { ...source, file: undefined },
    );
    if (problem !== undefined) throw commandError(`${name} ${problem}`);
    if (file !== undefined && plain === raw) return await work(file);
    const spool = await createSpoolFile(argument.spoolFallbacks ?? []);
    try {
      for await (const chunk of chunks) await spool.append(chunk);
      return await work(spool.path);
    } catch (error) {
      if (error instanceof Error) error.message = error.message.split(spool.path).join(name);
      throw error;
    } finally {
      await spool.close();
    }
  } finally {
    stream.destroy();
    source.close?.();
  }
}
