/** Reads the input once and sequentially, so that pipes work like files. */
import { open } from "node:fs/promises";
import { pipeline, Readable } from "node:stream";
import { ioError } from "../../ctl-error.ts";
import { peek } from "../../input/peek.ts";
import type { Io } from "../../io/io.ts";
import { formatOsError, withOsError } from "../../io/os-error.ts";
import { InputError } from "@kvorum/proto/text";
import { INPUT_BYTES_MAX, formatSizeLimit } from "./limits.ts";

export type OnProgress = (bytesRead: number, totalBytes: number | undefined) => void;

const STDIN = "-";
const CHUNK_BYTES = 64 * 1024;
const GZIP_MAGIC = Buffer.of(0x1f, 0x8b);

export const inputName = (path: string): string => (path === STDIN ? "standard input" : path);

const tooLargeError = (): InputError =>
  new InputError(
    undefined,
    `larger than ${formatSizeLimit(INPUT_BYTES_MAX)}; split it into several files`,
  );

async function* fileChunks(path: string, onSize: (bytes: number) => void): AsyncGenerator<Buffer> {
  await using file = await withOsError("open", path, () => open(path));
  const stats = await file.stat();
  if (stats.isFile()) onSize(stats.size);
  // Do not use a stream: it reads ahead, and a pending read on an idle pipe delays exit after an error.
  for (;;) {
    const chunk = Buffer.allocUnsafeSlow(CHUNK_BYTES);
    const read = () => file.read(chunk, 0, CHUNK_BYTES, null);
    const { bytesRead } = await withOsError(stats.isDirectory() ? "open" : "read", path, read);
    if (bytesRead === 0) return;
    yield bytesRead === CHUNK_BYTES ? chunk : Buffer.from(chunk.subarray(0, bytesRead));
  }
}

async function* stdinChunks({ stdin }: Io): AsyncGenerator<Buffer> {
  try {
    yield* stdin as AsyncIterable<Buffer>;
  } catch (error) {
    throw ioError(formatOsError("read", error, inputName(STDIN)), { cause: error });
  }
}

async function* rawChunks(path: string, io: Io, onProgress?: OnProgress): AsyncGenerator<Buffer> {
  let total: number | undefined;
  let read = 0;
  const onSize = (bytes: number): void => {
    if (bytes > INPUT_BYTES_MAX) throw tooLargeError();
    total = bytes;
  };
  // A process spawned by Node.js gets a socket as stdin, which cannot be opened through /dev/stdin.
  const isStdin = path === STDIN || path === "/dev/stdin";
  for await (const chunk of isStdin ? stdinChunks(io) : fileChunks(path, onSize)) {
    read += chunk.length;
    onProgress?.(read, total);
    yield chunk;
  }
}

async function* gunzip(chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  const { createGunzip } = await import("node:zlib");
  const source = Readable.from(chunks, { objectMode: false });
  try {
    // The pipeline passes its errors to the last stream, whose iteration throws them.
    yield* pipeline(
      source,
      createGunzip({ chunkSize: CHUNK_BYTES }),
      () => {},
    ) as AsyncIterable<Buffer>;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code?.startsWith("Z_") !== true) throw error;
    throw new InputError(undefined, "the gzip data is corrupt or truncated; copy the file again");
  }
}

/** Yields the content of a file, or of stdin for "-", decompressing gzip. */
export async function* readInputBytes(
  path: string,
  io: Io,
  onProgress?: OnProgress,
): AsyncGenerator<Buffer> {
  const { head, stream } = await peek(rawChunks(path, io, onProgress), GZIP_MAGIC.length);
  const isGzip = Buffer.concat(head).subarray(0, GZIP_MAGIC.length).equals(GZIP_MAGIC);
  let size = 0;
  for await (const chunk of isGzip ? gunzip(stream) : stream) {
    size += chunk.length;
    if (size > INPUT_BYTES_MAX) throw tooLargeError();
    yield chunk;
  }
}
