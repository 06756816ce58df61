/** An object store in a directory. An object is written under a temporary name, and appears by an atomic rename. */
import { constants } from "node:os";
import { isError } from "@kvorum/proto";
import { DiskSpaceError, type FreeSpaceGuard } from "@kvorum/proto/disk";
import type { Env } from "../env/env.ts";
import { readFully, tryStat, writeFully } from "../env/file-io.ts";
import type { File, FileStat, FileSystem, OpenOptions } from "../env/file-system.ts";
import { ensurePrivateDirectory } from "../env/private-directory.ts";
import { crc32c } from "../lib/crc32c.ts";
import { errorCode, toError } from "../lib/error-code.ts";
import { isOutOfSpace } from "../env/out-of-space.ts";
import { DISK_TIMEOUT_MS, DiskCalls, DiskTimeoutError } from "./disk-calls.ts";
import { checkObjectName, closedError, sortByName } from "./object-names.ts";
import {
  type ObjectInfo,
  type ObjectStore,
  ObjectStoreError,
  type ObjectStoreErrorKind,
} from "./object-store.ts";
import { objectUrl } from "./store-url.ts";

const READ_BYTES = 256 * 1024;
/** Syncing as the file grows keeps each sync short, for the timeout and for a WAL on the same disk. */
const SYNC_BYTES = 16 * 1024 * 1024;
const CREATE_ATTEMPTS = 5;
const STALE_ATTEMPTS = 3;
/** The name holds the upload's start time, because file times are not reliable. */
const TEMPORARY_NAME = /^\.upload-(\d+)-[0-9a-f]+\.tmp$/;
/** NFS renames a file to such a name if it is deleted while open. */
const NFS_NAME = /^\.nfs[0-9a-f]+$/;

interface Entry extends ObjectInfo {
  /** Undefined for a complete object. */
  readonly uploadStartMs: number | undefined;
}

/** Returns the check of free space for an object, if it needs one. */
export type GuardOf = (name: string) => FreeSpaceGuard | undefined;

export class DirectoryStore implements ObjectStore {
  readonly url: string;
  readonly #env: Pick<Env, "random" | "clock">;
  readonly #fs: FileSystem;
  readonly #path: string;
  readonly #guardOf: GuardOf | undefined;
  readonly #calls: DiskCalls;
  /** An existing directory may not be durable yet, if its creator is still running or has crashed. */
  readonly #durableDirectories = new Set<string>();
  #isClosed = false;

  constructor(
    env: Pick<Env, "fs" | "random" | "clock">,
    path: string,
    url: string = path,
    guardOf?: GuardOf,
  ) {
    this.#guardOf = guardOf;
    this.url = url;
    this.#env = env;
    this.#fs = env.fs;
    this.#path = path;
    this.#calls = new DiskCalls(env.clock);
  }

  localPath(name: string): string {
    checkObjectName(this.url, name);
    return this.#pathOf(name);
  }

  async put(name: string, data: Uint8Array): Promise<void> {
    for (let attempt = 1; ; attempt++) {
      try {
        return await this.#write(name, [data], data.length);
      } catch (error) {
        if (!isStaleHandle(toError(error).cause) || attempt === STALE_ATTEMPTS) throw error;
      }
    }
  }

  putStream(name: string, chunks: AsyncIterable<Uint8Array>, expectedBytes = 0): Promise<void> {
    return this.#write(name, chunks, expectedBytes);
  }

  /** After a stale handle, the file is opened again. It may have been replaced, so what was read must match. */
  async *get(name: string, start = 0, chunkBytes = 0): AsyncGenerator<Uint8Array> {
    const checksums: number[] = [];
    for (let attempt = 1; ; attempt++) {
      try {
        let index = 0;
        for await (const chunk of this.#read(name, start, Math.max(READ_BYTES, chunkBytes))) {
          const checksum = crc32c(chunk);
          if (index === checksums.length) {
            checksums.push(checksum);
            yield chunk;
          } else if (checksums[index] !== checksum) break;
          index++;
        }
        if (index < checksums.length) throw new Error("the file was replaced during the read");
        return;
      } catch (error) {
        if (isStaleHandle(error) && attempt < STALE_ATTEMPTS) continue;
        if (errorCode(error) !== "ENOENT") throw this.#error("read", name, error);
        throw new ObjectStoreError("not-found", `${objectUrl(this.url, name)} does not exist`);
      }
    }
  }

  async list(directory: string, startAfter = ""): Promise<ObjectInfo[]> {
    const objects: ObjectInfo[] = [];
    for await (const { name, bytes, uploadStartMs } of this.#walk(directory, startAfter)) {
      if (uploadStartMs === undefined && name > startAfter) objects.push({ name, bytes });
    }
    return sortByName(objects);
  }

  /** As in S3, a directory exists only while it holds an object. */
  async listDirectories(directory: string): Promise<string[]> {
    const names: string[] = [];
    for (const name of await this.#readDirectory(directory)) {
      if ((await this.#stat(directory + name))?.kind !== "directory") continue;
      for await (const { uploadStartMs } of this.#walk(`${directory}${name}/`)) {
        if (uploadStartMs !== undefined) continue;
        names.push(name);
        break;
      }
    }
    return names;
  }

  async delete(names: readonly string[]): Promise<void> {
    for (const name of names) checkObjectName(this.url, name);
    for (const name of names) {
      await this.#ifPresent("delete", name, (path) => this.#fs.unlink(path));
    }
    for (const directory of new Set(names.map(parentOf))) {
      await this.#ifPresent("delete in", directory, (path) => this.#fs.syncDirectory(path));
      await this.#removeEmptyDirectories(directory);
    }
  }

  async removeAbandonedUploads(directory: string, beforeMs: number): Promise<void> {
    const names: string[] = [];
    for await (const { name, uploadStartMs } of this.#walk(directory)) {
      if (uploadStartMs !== undefined && uploadStartMs < beforeMs) names.push(name);
    }
    await this.delete(names);
  }

  close(): void {
    this.#isClosed = true;
    this.#calls.abortAll(closedError(this.url));
  }

  async *#read(name: string, start: number, chunkBytes: number): AsyncGenerator<Uint8Array> {
    const file = await this.#open(this.localPath(name));
    try {
      const { size } = await this.#call(() => file.stat());
      for (let position = start; position < size; position += chunkBytes) {
        const chunk = Buffer.allocUnsafeSlow(Math.min(chunkBytes, size - position));
        const count = await this.#call(() => readFully(file, chunk, position));
        if (count < chunk.length) throw new Error("the file was truncated during the read");
        yield chunk;
      }
    } finally {
      await this.#calls.cleanUp(file.close.bind(file));
    }
  }

  async #write(
    name: string,
    chunks: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
    expectedBytes: number,
  ): Promise<void> {
    const path = this.localPath(name);
    const directory = parentOf(name);
    const fail = (error: unknown): never => {
      throw this.#error("write", name, error);
    };
    const step = (call: () => Promise<void>): Promise<void> => this.#call(call).catch(fail);
    const file = await this.#createTemporary(directory).catch(fail);
    let isOpen = true;
    try {
      const guard = this.#guardOf?.(name);
      let position = 0;
      let syncedBytes = 0;
      for await (const chunk of chunks) {
        if (guard && position === 0) await step(() => guard.reserve(expectedBytes));
        if (guard) await step(() => guard.add(chunk.length));
        await step(() => writeFully(file, chunk, position));
        position += chunk.length;
        if (position - syncedBytes < SYNC_BYTES) continue;
        await step(() => file.datasync());
        syncedBytes = position;
      }
      await step(() => file.sync());
      await step(() => {
        isOpen = false;
        return file.close();
      });
      await step(() => this.#fs.rename(file.path, path));
    } catch (error) {
      await this.#discard(file, { isOpen });
      throw error;
    }
    await step(() => this.#fs.syncDirectory(this.#pathOf(directory)));
  }

  async #createTemporary(directory: string): Promise<File> {
    const { clock, random } = this.#env;
    const name = `.upload-${Math.floor(clock.wallMs())}-${random.nextUint64().toString(16)}.tmp`;
    const path = this.#pathOf(directory + name);
    for (let attempt = 1; ; attempt++) {
      try {
        await this.#ensureDirectory(directory);
        return await this.#open(path, { access: "read-write", create: "exclusive" });
      } catch (error) {
        // Another process may have removed the directory because it was empty.
        const isGone = errorCode(error) === "ENOENT" || isStaleHandle(error);
        if (!isGone || attempt === CREATE_ATTEMPTS) throw error;
        this.#durableDirectories.clear();
      }
    }
  }

  async #ensureDirectory(directory: string): Promise<void> {
    if (this.#durableDirectories.has(directory)) return;
    if (directory !== "") await this.#ensureDirectory(parentOf(directory));
    else await this.#checkTilde();
    await this.#call(() => ensurePrivateDirectory(this.#fs, this.#pathOf(directory)));
    this.#durableDirectories.add(directory);
  }

  /** Members share the URL but no home directory, so `file:///~/x` is not expanded. An existing archive there still works. */
  async #checkTilde(): Promise<void> {
    if (!/^\/~(?:\/|$)/.test(this.#path) || (await this.#call(() => tryStat(this.#fs, "/~"))))
      return;
    throw new ObjectStoreError(
      "misconfigured",
      `cannot create ${this.url}: ~ is not expanded in a URL; give the full path`,
    );
  }

  async #removeEmptyDirectories(directory: string): Promise<void> {
    const remove = this.#fs.removeEmptyDirectory?.bind(this.#fs);
    if (remove === undefined) return;
    for (let current = directory; current !== ""; current = parentOf(current)) {
      try {
        await this.#call(() => remove(this.#pathOf(current)));
      } catch {
        // The directory is still in use. If it is not, leaving it does no harm.
        return;
      }
      this.#durableDirectories.delete(current);
    }
  }

  async *#walk(directory: string, startAfter = ""): AsyncGenerator<Entry> {
    for (const entry of await this.#readDirectory(directory)) {
      if (NFS_NAME.test(entry)) continue;
      const name = directory + entry;
      // "0" follows "/", so this also bounds every name below a directory.
      if (`${name}0` <= startAfter) continue;
      const stat = await this.#stat(name);
      if (stat?.kind === "directory") yield* this.#walk(`${name}/`, startAfter);
      if (stat?.kind !== "file") continue;
      const start = TEMPORARY_NAME.exec(entry)?.[1];
      yield { name, bytes: stat.size, uploadStartMs: start === undefined ? start : Number(start) };
    }
  }

  async #readDirectory(directory: string): Promise<string[]> {
    return (await this.#ifPresent("list", directory, (path) => this.#fs.readdir(path))) ?? [];
  }

  #stat(name: string): Promise<FileStat | undefined> {
    return this.#ifPresent("list", name, (path) => this.#fs.stat(path));
  }

  async #ifPresent<T>(
    verb: string,
    name: string,
    call: (path: string) => Promise<T>,
  ): Promise<T | undefined> {
    for (let attempt = 1; ; attempt++) {
      try {
        return await this.#call(() => call(this.#pathOf(name)));
      } catch (error) {
        if (errorCode(error) === "ENOENT") return undefined;
        // A stale handle does not prove absence: the whole mount may be stale. The retry looks the path up again.
        if (!isStaleHandle(error) || attempt === STALE_ATTEMPTS) {
          throw this.#error(verb, name, error);
        }
      }
    }
  }

  #open(path: string, options?: OpenOptions): Promise<File> {
    const isNew = options?.create !== undefined;
    return this.#call(
      () => this.#fs.open(path, options),
      (file) =>
        void (isNew
          ? this.#discard(file, { isOpen: true })
          : this.#calls.cleanUp(() => file.close())),
    );
  }

  #discard(temporary: File, { isOpen }: { isOpen: boolean }): Promise<void> {
    return this.#calls.cleanUp(async () => {
      // On NFS, a failed write can make the close fail too.
      if (isOpen) await temporary.close().catch(() => undefined);
      await this.#fs.unlink(temporary.path);
    });
  }

  #call<T>(call: () => Promise<T>, discard?: (result: T) => void): Promise<T> {
    return this.#isClosed ? Promise.reject(closedError(this.url)) : this.#calls.run(call, discard);
  }

  #pathOf(name: string): string {
    if (name === "") return this.#path;
    return `${this.#path.replace(/\/$/, "")}/${name.replace(/\/$/, "")}`;
  }

  #error(verb: string, name: string, cause: unknown): ObjectStoreError {
    return directoryError(`${verb} ${objectUrl(this.url, name)}`, cause, this.#fs.uid);
  }
}

/** Returns the directory that contains an object or a directory. */
function parentOf(name: string): string {
  return name.slice(0, name.lastIndexOf("/", name.length - 2) + 1);
}

/**
 * NFS reports ESTALE for a cached file or directory that another host has removed or replaced. libuv has no name for
 * that error, so Node gives only its number.
 */
export function isStaleHandle(error: unknown): boolean {
  if (errorCode(error) === "ESTALE") return true;
  return isError(error) && "errno" in error && error.errno === -constants.errno.ESTALE;
}

/** Explains a file system error. `action` is a verb with a location, and `uid` is the current user. */
function directoryError(action: string, cause: unknown, uid: number): ObjectStoreError {
  if (cause instanceof ObjectStoreError) return cause;
  if (cause instanceof DiskSpaceError) return new ObjectStoreError("unavailable", cause.message);
  const [kind, text] = explain(toError(cause), uid);
  return new ObjectStoreError(kind, `cannot ${action}: ${text}`, { cause });
}

function explain(error: Error, uid: number): [ObjectStoreErrorKind, string] {
  if (error instanceof DiskTimeoutError) {
    const seconds = DISK_TIMEOUT_MS / 1000;
    return ["unavailable", `the file system has not responded for ${seconds}s; check its mount`];
  }
  if (isOutOfSpace(error)) return ["unavailable", "no space left on device; free some space"];
  if (isStaleHandle(error)) {
    return [
      "unavailable",
      "stale file handle (ESTALE); if it persists, mount the file system again",
    ];
  }
  switch (error.name === "DirectoryAccessError" ? "ENOTDIR" : errorCode(error)) {
    case "EACCES":
    case "EPERM":
      return ["denied", `permission denied; give user ${uid} access to the directory`];
    case "EROFS":
      return ["denied", "the file system is read-only; mount it read-write"];
    case "ENOTDIR":
      return ["misconfigured", "a part of the path is not a directory; correct the URL"];
    case "EISDIR":
      return ["misconfigured", "it is a directory; move it away or correct the URL"];
    default:
      return ["unavailable", `${error.message}; check the disk or its mount`];
  }
}
