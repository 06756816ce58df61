/** Resolves the location that an operator gives to any command that reads a backup. It consumes no pipe. */
import { createReadStream } from "node:fs";
import { readdir, stat } from "node:fs/promises";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { shellQuote } from "@kvorum/proto/text";
import { TIMELINES } from "../../store/archive/layout.ts";
import { isNotFound, ObjectStoreError } from "../../base/object-store/object-store.ts";
import { objectUrl, parseStoreUrl } from "../../base/object-store/store-url.ts";
import type { Environment } from "../../config/environment.ts";
import { stayAlive } from "../../base/env/stay-alive.ts";
import { errorCode, toError } from "../../base/lib/error-code.ts";
import { ValueError } from "../../base/lib/value-error.ts";
import { findNewestSnapshot } from "./newest-snapshot.ts";
import { openObject, openStore } from "./objects.ts";

const HAS_SCHEME = /^[a-z][a-z0-9+.-]+:\/\//i;
const NAMES_OBJECT = /^s3:\/\/[^/?]+\/[^?]*[^/?](?:\?|$)/i;
const STDIN_PATH = /^\/dev\/(?:stdin|fd\/0)$/;

export interface FoundSnapshot {
  readonly kind: "snapshot";
  /** Names the snapshot in messages. */
  readonly name: string;
  /** Selects the same snapshot in another command. */
  readonly location: string;
  /** True if it is the newest one of a directory or a prefix. The command must then name it. */
  readonly isChosen?: boolean;
  /** Absent for a regular file. A pipe can be read only once. */
  readonly stream?: () => AsyncIterable<Uint8Array>;
}

export type FoundBackup = FoundSnapshot | { readonly kind: "archive"; readonly url: string };

export interface FindOptions {
  readonly environment: Environment;
  /** Returns undefined if stdin is a terminal. */
  readonly getStdin: () => AsyncIterable<Uint8Array> | undefined;
  /** The flags on the command line that only an archive can satisfy. */
  readonly archiveFlags: readonly string[];
  readonly warn: (message: string) => void;
}

/** The command line is wrong, whatever the state of the backup. */
class ArgumentError extends ValueError {
  override readonly name = "ArgumentError";
}

export async function findBackup(location: string, options: FindOptions): Promise<FoundBackup> {
  const backup = await find(location, options);
  const [flag] = options.archiveFlags;
  if (backup.kind === "archive" || flag === undefined) return backup;
  throw new ArgumentError(
    `${backup.name} is a snapshot file, which holds one point in time; omit --${flag}, or name a continuous backup`,
  );
}

async function find(location: string, options: FindOptions): Promise<FoundBackup> {
  if (location === "-") return findStdin(location, options);
  if (!HAS_SCHEME.test(location)) return findPath(location, options);
  let url;
  try {
    url = parseStoreUrl(location);
  } catch (error) {
    throw new ArgumentError(toError(error).message);
  }
  // A backoff between retries is a timer, which would not keep the process alive.
  return url.scheme === "file" ? findPath(url.path, options) : stayAlive(findS3(location, options));
}

function findStdin(location: string, { getStdin }: FindOptions): FoundSnapshot {
  const input = getStdin();
  if (input === undefined) {
    throw new ArgumentError("stdin is a terminal; pipe a snapshot in or name a file");
  }
  return { kind: "snapshot", name: "stdin", location, stream: () => input };
}

async function findPath(path: string, options: FindOptions): Promise<FoundBackup> {
  const stats = await stat(path).catch(rejectUnreadable(path));
  if (stats.isDirectory()) return findInDirectory(path, options);
  const file = { kind: "snapshot", name: path, location: path } as const;
  if (stats.isFile()) return file;
  // Stdin cannot be reopened when it is a socket, or another user's pipe.
  if (STDIN_PATH.test(path)) return findStdin(path, options);
  return { ...file, stream: () => createReadStream(path) };
}

async function findInDirectory(path: string, options: FindOptions): Promise<FoundBackup> {
  const names = await readdir(path).catch(rejectUnreadable(path));
  if (names.some((name) => `${name}/` === TIMELINES)) {
    return { kind: "archive", url: pathToFileURL(path).href };
  }
  if (names.includes("member")) {
    throw new ValueError(
      `${path} is the data directory of a member, not a backup; start the member on it, or run: kvorumctl snapshot save FILE --data-dir ${shellQuote(path)}`,
    );
  }
  const read = (name: string): AsyncIterable<Uint8Array> => createReadStream(join(path, name));
  const newest = await findNewestSnapshot({ location: path, names, read }, options.warn);
  const location = join(path, newest);
  return { kind: "snapshot", name: location, location, isChosen: true };
}

/** A policy may cover only the object or only the prefix, so the refusal of one does not end the search. */
async function findS3(url: string, { environment, warn }: FindOptions): Promise<FoundBackup> {
  const store = await openStore(parseStoreUrl(url), environment);
  const location = objectUrl(store.url, "");
  const namesObject = NAMES_OBJECT.test(url);
  const orEmpty = (error: unknown): never[] => {
    if (namesObject && isRefusal(error)) return [];
    throw error;
  };
  try {
    const timelines = await store.listDirectories(TIMELINES).catch(orEmpty);
    if (timelines.length > 0) return { kind: "archive", url };
    let refusal: Error | undefined;
    if (namesObject) {
      const object = toSnapshot(url, environment);
      try {
        // An empty object may mark a directory.
        for await (const chunk of readUrl(url, environment)) if (chunk.length > 0) return object;
      } catch (error) {
        if (!isRefusal(error)) throw error;
        refusal = error;
      }
    }
    const names = (await store.list("").catch(orEmpty)).map(({ name }) => name);
    if (names.length === 0 && namesObject) {
      if (refusal === undefined) return toSnapshot(url, environment);
      if (!isNotFound(refusal)) throw refusal;
      throw new ValueError(`${refusal.message}; check the path`, { cause: refusal });
    }
    const newest = await findNewestSnapshot({ location, names, read: store.get.bind(store) }, warn);
    const chosen = url.replace(/\/?(\?|$)/, `/${newest}$1`);
    return { ...toSnapshot(chosen, environment), isChosen: true };
  } finally {
    store.close();
  }
}

function isRefusal(error: unknown): error is ObjectStoreError {
  return error instanceof ObjectStoreError && error.kind !== "unavailable";
}

function toSnapshot(url: string, environment: Environment): FoundSnapshot {
  const stream = () => readUrl(url, environment);
  return { kind: "snapshot", name: objectUrl(url, ""), location: url, stream };
}

async function* readUrl(url: string, environment: Environment): AsyncGenerator<Uint8Array> {
  const { store, name } = await openObject(url, environment);
  try {
    yield* store.get(name);
  } finally {
    store.close();
  }
}

export function rejectUnreadable(path: string): (cause: unknown) => never {
  return (cause) => {
    const code = errorCode(cause);
    const problem = code === "ENOENT" ? "does not exist" : `cannot be read (${code})`;
    throw new ValueError(`${path} ${problem}; check the path`, { cause });
  };
}
