/**
 * Replaces a file atomically: readers see either the old content or the complete new content.
 *
 * Data is written to `FILE.part`, as in etcdctl. Node has no file locks, so an existing `FILE.part` may belong to a
 * killed process or to a concurrent one. Either way, the writer unlinks it and creates a new inode.
 *
 * To commit, the writer renames `FILE.part` to a unique name, where no other process can swap it, and checks the inode.
 * If the file was replaced in the meantime, the writer copies the data from its open descriptor.
 */
import { randomBytes } from "node:crypto";
import * as fs from "node:fs";
import { type FileHandle, open, readdir, rename, rm, unlink } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import type { FreeSpaceGuard, FreeSpaceOptions } from "@kvorum/proto/disk";
import { followLinks, isSameFile, tryStat } from "./file-identity.ts";
import { formatOsError, withOsError } from "./os-error.ts";
import type { Destination } from "./output-stream.ts";
import { removeOnExit } from "./remove-on-exit.ts";

/** The file may contain secrets. */
const OWNER_ONLY = 0o600;
const COPY_BUFFER_BYTES = 1024 * 1024;
const SYNC_AHEAD_BYTES = 32 * 1024 * 1024;
/** On Windows, an unlinked file can keep its name for as long as another process has it open. */
const CREATE_ATTEMPTS = 100;
const UNIQUE_SUFFIX = /^\.[0-9a-f]{16}\.part$/;
/** Windows and some network file systems cannot sync a directory, and a write-only one cannot be opened. */
const DIR_SYNC_UNSUPPORTED = ["EPERM", "EINVAL", "ENOTSUP", "ENOSYS", "EISDIR", "EBADF", "EACCES"];

/** A rejection handler that swallows the errors with these codes. */
function ignoreErrors(...codes: readonly string[]): (error: unknown) => undefined {
  return (error) => {
    if (!codes.includes((error as NodeJS.ErrnoException).code ?? "")) throw error;
  };
}

async function recreate(path: string): Promise<FileHandle> {
  for (let attempt = 1; attempt < CREATE_ATTEMPTS; attempt++) {
    const file = await open(path, "wx+", OWNER_ONLY).catch(ignoreErrors("EEXIST"));
    if (file !== undefined) return file;
    await unlink(path).catch(ignoreErrors("ENOENT"));
  }
  return open(path, "wx+", OWNER_ONLY);
}

/** Removes the temporary files of processes that were killed while committing. */
async function removeLeftovers(path: string): Promise<void> {
  const [directory, prefix] = [dirname(path), basename(path)];
  for (const name of await readdir(directory)) {
    if (name.startsWith(prefix) && UNIQUE_SUFFIX.test(name.slice(prefix.length))) {
      await rm(join(directory, name), { force: true });
    }
  }
}

export async function syncDirectory(path: string): Promise<void> {
  await using directory = await open(path, "r");
  await directory.sync();
}

export interface SmallFile {
  readonly path: string;
  readonly text: string;
  /** The exact permissions. By default, the umask decides. */
  readonly mode?: number;
  /** True if processes may write the file concurrently. Each then uses its own temporary file, which a kill leaves behind. */
  readonly isShared?: boolean;
}

function stageSync(partPath: string, { text, mode }: SmallFile): void {
  fs.rmSync(partPath, { force: true });
  const fd = fs.openSync(partPath, "wx", mode);
  try {
    if (mode !== undefined && (mode & ~fs.fstatSync(fd).mode) !== 0) fs.fchmodSync(fd, mode);
    fs.writeFileSync(fd, text);
    fs.fsyncSync(fd);
  } finally {
    fs.closeSync(fd);
  }
}

function syncParentSync(path: string): void {
  let fd: number | undefined;
  try {
    fd = fs.openSync(dirname(path), "r");
    fs.fsyncSync(fd);
  } catch (error) {
    ignoreErrors(...DIR_SYNC_UNSUPPORTED)(error);
  } finally {
    if (fd !== undefined) fs.closeSync(fd);
  }
}

export class AtomicFile implements Destination {
  readonly partPath: string;
  readonly #path: string;
  readonly #uniquePath: string;
  readonly #file: FileHandle;
  readonly #space: FreeSpaceGuard;
  readonly #cancelRemoval: () => void;
  #unsyncedBytes = 0;
  #syncing: Promise<void> = Promise.resolve();

  private constructor(file: FileHandle, path: string, space: FreeSpaceGuard) {
    this.#file = file;
    this.#space = space;
    this.#path = path;
    this.partPath = `${path}.part`;
    this.#uniquePath = `${path}.${randomBytes(8).toString("hex")}.part`;
    this.#cancelRemoval = removeOnExit(this.partPath);
  }

  /** If `name` is a symbolic link, the link is preserved and its target is replaced. */
  static async create(name: string, options: FreeSpaceOptions = {}): Promise<AtomicFile> {
    const disk = await import("@kvorum/proto/disk");
    const path = await withOsError("open", name, () => followLinks(name));
    // Leftover files only waste space, so a failure to remove them is ignored.
    await removeLeftovers(path).catch(() => undefined);
    const part = `${path}.part`;
    const space = new disk.FreeSpaceGuard(dirname(path), { name, ...options });
    return new AtomicFile(await withOsError("open", part, () => recreate(part)), path, space);
  }

  static async write<T>(path: string, work: (file: AtomicFile) => Promise<T>): Promise<T> {
    const file = await AtomicFile.create(path);
    try {
      const result = await work(file);
      await file.commit();
      return result;
    } finally {
      await file.close();
    }
  }

  /**
   * Replaces small files durably, and none until all have been written. It installs no signal handler, so a command may
   * call it while it traps signals or exits. Unlike `write`, it replaces a symbolic link, and throws Node's own errors.
   */
  static writeSync(...files: readonly SmallFile[]): void {
    const unique = `.${randomBytes(8).toString("hex")}`;
    const partOf = ({ path, isShared }: SmallFile): string =>
      `${path}${isShared ? unique : ""}.part`;
    try {
      for (const file of files) stageSync(partOf(file), file);
      for (const file of files) fs.renameSync(partOf(file), file.path);
    } catch (error) {
      for (const part of files.map(partOf)) if (fs.existsSync(part)) fs.rmSync(part);
      throw error;
    }
    for (const { path } of files) syncParentSync(path);
  }

  reserve(bytes: number): Promise<void> {
    return withOsError("write", this.partPath, () => this.#space.reserve(bytes));
  }

  append(data: string | Uint8Array): Promise<void> {
    return withOsError("write", this.partPath, async () => {
      await this.#space.add(Buffer.byteLength(data));
      await this.#file.writeFile(data);
    });
  }

  /** Syncs a large file in the background as it grows, so that the commit has little left to wait for. */
  async appendAll(parts: readonly Uint8Array[]): Promise<void> {
    const length = parts.reduce((sum, part) => sum + part.length, 0);
    const { bytesWritten } = await withOsError("write", this.partPath, async () => {
      await this.#space.add(length);
      return this.#file.writev([...parts]);
    });
    if (bytesWritten < length) await this.append(Buffer.concat(parts).subarray(bytesWritten));
    this.#unsyncedBytes += length;
    if (this.#unsyncedBytes < SYNC_AHEAD_BYTES) return;
    this.#unsyncedBytes = 0;
    await this.#syncing;
    this.#syncing = withOsError("sync", this.partPath, () => this.#file.datasync());
    this.#syncing.catch(() => undefined);
  }

  async commit(): Promise<void> {
    // The kernel reports a failed writeback only once.
    await this.#syncing;
    await withOsError("sync", this.partPath, () => this.#file.sync());
    const movedOwnFile =
      (await this.#isSameFile(this.partPath)) &&
      (await this.#tryRename(this.partPath, this.#uniquePath)) &&
      (await this.#isSameFile(this.#uniquePath));
    const copy = () => withOsError("write", this.#uniquePath, () => this.#copy());
    if (!movedOwnFile) await copy();
    while (!(await this.#tryRename(this.#uniquePath, this.#path))) await copy();
    const directory = dirname(this.#path);
    await withOsError("sync", directory, () =>
      syncDirectory(directory).catch(ignoreErrors(...DIR_SYNC_UNSUPPORTED)),
    );
  }

  /** Discards the data unless it was committed. */
  async close(): Promise<void> {
    this.#cancelRemoval();
    const hasPart = await this.#isSameFile(this.partPath);
    await this.#file.close();
    if (hasPart) await rm(this.partPath, { force: true });
    await rm(this.#uniquePath, { force: true });
  }

  async #isSameFile(path: string): Promise<boolean> {
    return isSameFile(this.#file.fd, await tryStat(path));
  }

  /** Returns false if another process has removed `from`. */
  async #tryRename(from: string, to: string): Promise<boolean> {
    try {
      await rename(from, to);
      return true;
    } catch (error) {
      const { code } = error as NodeJS.ErrnoException;
      // An empty destination name also causes ENOENT, which must not be retried forever.
      if (code === "ENOENT" && (to === this.#uniquePath || !(await tryStat(from)))) return false;
      // When a directory has that name, Linux reports EISDIR, but Go prints "file exists".
      const reported = code === "EISDIR" ? { code: "EEXIST" } : error;
      const text = formatOsError("rename", reported, `${this.partPath} ${this.#path}`);
      throw new Error(`could not rename ${this.partPath} to ${this.#path} (${text})`, {
        cause: error,
      });
    }
  }

  async #copy(): Promise<void> {
    await using copy = await recreate(this.#uniquePath);
    const buffer = Buffer.allocUnsafe(COPY_BUFFER_BYTES);
    for (let offset = 0; ;) {
      const { bytesRead } = await this.#file.read(buffer, 0, COPY_BUFFER_BYTES, offset);
      if (bytesRead === 0) break;
      await this.#space.add(bytesRead);
      await copy.writeFile(buffer.subarray(0, bytesRead));
      offset += bytesRead;
    }
    await copy.sync();
  }
}
