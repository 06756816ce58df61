/** Finds out whether `--restore` names an archive or a snapshot, and turns a snapshot into a plain local file. */
import { createReadStream } from "node:fs";
import { readdir, stat, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import type { FreeSpaceGuard } from "@kvorum/proto/disk";
import { isEncoded, toPlainSnapshot } from "../../store/archive/encoded-snapshot.ts";
import { type PeekedStream, peekStream } from "../../base/age/age-file.ts";
import type { Decryptor } from "../../base/age/cipher.ts";
import { TIMELINES } from "../../store/archive/layout.ts";
import { ObjectStoreError } from "../../base/object-store/object-store.ts";
import { openObjectStore } from "../../base/object-store/open-store.ts";
import { objectUrl, parseStoreUrl } from "../../base/object-store/store-url.ts";
import type { Environment } from "../../config/environment.ts";
import type { Env } from "../../base/env/env.ts";
import { getPipedInput } from "../../base/env/process-stdin.ts";
import { errorCode, toError } from "../../base/lib/error-code.ts";
import { ValueError } from "../../base/lib/value-error.ts";
import { openObject } from "../offline/objects.ts";
import { findNewestSnapshot } from "./newest-snapshot.ts";

const CHUNK_BYTES = 1024 * 1024;
const HAS_SCHEME = /^[a-z][a-z0-9+.-]+:\/\//i;
const NAMES_OBJECT = /^s3:\/\/[^/?]+\/[^?]*[^/?](?:\?|$)/i;

export type RestoreSource =
  | { readonly kind: "archive"; readonly url: string }
  | { readonly kind: "snapshot"; readonly name: string; readonly path: string };

export interface SourceOptions {
  readonly environment: Environment;
  readonly decryptor: Decryptor | undefined;
  /** Receives the copy of a snapshot that is remote, piped, encrypted or compressed. The caller removes it. */
  readonly spoolPath: string;
  readonly space: FreeSpaceGuard;
  readonly env: Env;
  readonly warn: (message: string) => void;
}

export function openRestoreSource(
  location: string,
  options: SourceOptions,
): Promise<RestoreSource> {
  if (location === "-") return openStdin(options);
  if (!HAS_SCHEME.test(location)) return openPath(location, options);
  const url = parseStoreUrl(location);
  return url.scheme === "file" ? openPath(url.path, options) : openS3(location, options);
}

async function openPath(path: string, options: SourceOptions): Promise<RestoreSource> {
  const stats = await stat(path).catch(rejectUnreadable(path));
  if (stats.isDirectory()) return openDirectory(path, options);
  const stream = createReadStream(path, { highWaterMark: CHUNK_BYTES });
  try {
    const input = await peekStream(stream).catch(rejectUnreadable(path));
    if (!isEncoded(input.head) && stats.isFile()) return { kind: "snapshot", name: path, path };
    return await spool(path, input, options);
  } finally {
    stream.destroy();
  }
}

async function openDirectory(path: string, options: SourceOptions): Promise<RestoreSource> {
  const names = await readdir(path).catch(rejectUnreadable(path));
  const read = (name: string): AsyncIterable<Uint8Array> => createReadStream(join(path, name));
  if (names.some((name) => `${name}/` === TIMELINES)) {
    return { kind: "archive", url: pathToFileURL(path).href };
  }
  const newest = await findNewestSnapshot({ location: path, names, read }, options.warn);
  return openPath(join(path, newest), options);
}

async function openS3(url: string, options: SourceOptions): Promise<RestoreSource> {
  if (!NAMES_OBJECT.test(url)) return openPrefix(url, options);
  const { store, name } = await openObject(url, options.environment);
  try {
    const input = await peekStream(store.get(name)).catch((error: unknown) => {
      // A policy that covers only the archive's prefix denies access to an object of that name.
      if (error instanceof ObjectStoreError && ["not-found", "denied"].includes(error.kind)) return;
      throw error;
    });
    if (input === undefined || input.head.length === 0) return await openPrefix(url, options);
    return await spool(objectUrl(store.url, name), input, options);
  } finally {
    store.close();
  }
}

async function openPrefix(url: string, options: SourceOptions): Promise<RestoreSource> {
  const store = await openObjectStore(parseStoreUrl(url), options.env, options.environment);
  try {
    if ((await store.listDirectories(TIMELINES)).length > 0) return { kind: "archive", url };
    const names = (await store.list("")).map(({ name }) => name);
    const listing = { location: objectUrl(store.url, ""), names, read: store.get.bind(store) };
    const newest = await findNewestSnapshot(listing, options.warn);
    return await spool(objectUrl(store.url, newest), await peekStream(store.get(newest)), options);
  } finally {
    store.close();
  }
}

async function openStdin(options: SourceOptions): Promise<RestoreSource> {
  const input = getPipedInput();
  if (input === undefined) throw new ValueError("--restore - reads stdin: pipe a snapshot into it");
  return spool("stdin", await peekStream(input), options);
}

/** Creates a private file, and rejects before it takes the space that `space` protects. */
export async function writeSpool(
  path: string,
  chunks: AsyncIterable<Uint8Array>,
  space: FreeSpaceGuard,
): Promise<void> {
  async function* guarded(): AsyncGenerator<Uint8Array> {
    for await (const chunk of chunks) {
      await space.add(chunk.length);
      yield chunk;
    }
  }
  await writeFile(path, guarded(), { flag: "wx", mode: 0o600 });
}

async function spool(
  name: string,
  input: PeekedStream,
  options: SourceOptions,
): Promise<RestoreSource> {
  const { decryptor, spoolPath: path } = options;
  const getDecryptor = () => Promise.resolve(decryptor);
  try {
    const chunks = await toPlainSnapshot(input.chunks, { name, getDecryptor });
    await writeSpool(path, chunks, options.space);
  } catch (error) {
    throw explainDecoding(name, error);
  }
  return { kind: "snapshot", name, path };
}

function rejectUnreadable(path: string): (error: unknown) => never {
  return (error) => {
    const code = errorCode(error);
    const problem = code === "ENOENT" ? "does not exist" : `cannot be read (${code})`;
    throw new ValueError(`--restore ${path} ${problem}: check the path`);
  };
}

/** Adds the file's name and a remedy to an error of gzip. */
function explainDecoding(name: string, error: unknown): Error {
  if (errorCode(error)?.startsWith("Z_") !== true) return toError(error);
  return new ValueError(`${name} is truncated, corrupt or in another format: use another file`);
}
