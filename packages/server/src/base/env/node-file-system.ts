/** The real disk. It uses descriptors and callbacks, because `fs.promises` handles cost several times more. */
import * as fs from "node:fs";
import { measureDisk } from "@kvorum/proto/disk";
import { errorCode } from "../lib/error-code.ts";
import { DirectWriter } from "./direct-writer.ts";
import type { DiskSpace, File, FileStat, FileSystem, OpenOptions } from "./file-system.ts";
import { watchFiles } from "./watch-files.ts";

/** Errors of systems that cannot sync a directory: Windows, and some network and FUSE file systems. */
const NO_DIRECTORY_SYNC: ReadonlySet<string | undefined> = new Set(["EPERM", "EINVAL", "ENOTSUP"]);

/**
 * Windows controls access with ACLs. Node copies the owner's bits to the group and other bits there, so those are
 * masked out.
 */
const MODE_BITS = process.platform === "win32" ? 0o700 : 0o7777;

type FsCallback<T> = (error: NodeJS.ErrnoException | null, value?: T) => void;

function call<T>(start: (done: FsCallback<T>) => void): Promise<T> {
  return new Promise((resolve, reject) => {
    start((error, value) => {
      if (error) {
        reject(error);
      } else {
        resolve(value as T);
      }
    });
  });
}

function toFileStat(stats: fs.Stats): FileStat {
  const kind = stats.isFile() ? "file" : stats.isDirectory() ? "directory" : "other";
  return { kind, size: stats.size, mode: stats.mode & MODE_BITS, uid: stats.uid, inode: stats.ino };
}

function toFlags(options: OpenOptions): number {
  const { O_CREAT, O_DSYNC, O_EXCL, O_RDONLY, O_RDWR, O_TRUNC } = fs.constants;
  let flags = options.access === "read-write" ? O_RDWR : O_RDONLY;
  if (options.create !== undefined) {
    flags |= options.create === "exclusive" ? O_CREAT | O_EXCL : O_CREAT;
  }
  if (options.truncate === true) flags |= O_TRUNC;
  if (options.dataSync === true) flags |= O_DSYNC;
  return flags;
}

class NodeFile implements File {
  readonly path: string;
  readonly #fd: number;

  constructor(path: string, fd: number) {
    this.path = path;
    this.#fd = fd;
  }

  read(buffer: Uint8Array, position: number): Promise<number> {
    return call((done) => fs.read(this.#fd, buffer, 0, buffer.length, position, done));
  }

  readSync(buffer: Uint8Array, position: number): number {
    return fs.readSync(this.#fd, buffer, 0, buffer.length, position);
  }

  write(data: Uint8Array, position: number): Promise<number> {
    return call((done) => fs.write(this.#fd, data, 0, data.length, position, done));
  }

  writev(parts: readonly Uint8Array[], position: number): Promise<number> {
    return call((done) => fs.writev(this.#fd, parts, position, done));
  }

  datasync(): Promise<void> {
    return call((done) => fs.fdatasync(this.#fd, done));
  }

  sync(): Promise<void> {
    return call((done) => fs.fsync(this.#fd, done));
  }

  truncate(size: number): Promise<void> {
    return call((done) => fs.ftruncate(this.#fd, size, done));
  }

  async stat(): Promise<FileStat> {
    return toFileStat(await call<fs.Stats>((done) => fs.fstat(this.#fd, done)));
  }

  close(): Promise<void> {
    return call((done) => fs.close(this.#fd, done));
  }
}

/**
 * Durable writes without `O_DSYNC`, which Windows lacks and which leaves data in the drive's cache on macOS.
 * libuv's `fdatasync` flushes the drive on both.
 */
class ExplicitSyncFile extends NodeFile {
  override write(data: Uint8Array, position: number): Promise<number> {
    return this.writev([data], position);
  }

  override async writev(parts: readonly Uint8Array[], position: number): Promise<number> {
    const count = await super.writev(parts, position);
    await this.datasync();
    return count;
  }
}

/** Writes through a second descriptor that has `O_DIRECT`, unless the file system rejects such writes. */
class DirectFile extends NodeFile {
  readonly #writer: DirectWriter;
  #isSupported = true;

  constructor(path: string, fd: number, directFd: number) {
    super(path, fd);
    this.#writer = new DirectWriter(new NodeFile(path, directFd));
  }

  override async write(data: Uint8Array, position: number): Promise<number> {
    if (this.#isSupported) {
      try {
        return await this.#writer.write(data, position);
      } catch (error) {
        // The alignment is checked before anything is written.
        if (errorCode(error) !== "EINVAL") throw error;
        this.#isSupported = false;
      }
    }
    return super.write(data, position);
  }

  override writev(parts: readonly Uint8Array[], position: number): Promise<number> {
    return this.write(Buffer.concat(parts), position);
  }

  override truncate(size: number): Promise<void> {
    this.#writer.invalidate();
    return super.truncate(size);
  }

  override async close(): Promise<void> {
    await Promise.all([this.#writer.close(), super.close()]);
  }
}

/** Falls back to the page cache if the file cannot be opened with `O_DIRECT`, as on older tmpfs and ZFS. */
async function withDirectWrites(path: string, fd: number): Promise<File> {
  const { O_DIRECT, O_DSYNC, O_RDWR } = fs.constants;
  const opening = call<number>((done) => fs.open(path, O_RDWR | O_DSYNC | O_DIRECT, done));
  const directFd = await opening.catch(() => undefined);
  return directFd === undefined ? new NodeFile(path, fd) : new DirectFile(path, fd, directFd);
}

export class NodeFileSystem implements FileSystem {
  readonly uid: number = process.geteuid?.() ?? 0;
  readonly #platform: NodeJS.Platform;

  constructor(platform: NodeJS.Platform = process.platform) {
    this.#platform = platform;
  }

  async open(path: string, options: OpenOptions = {}): Promise<File> {
    const syncsExplicitly = options.dataSync === true && this.#platform !== "linux";
    const flags = toFlags(syncsExplicitly ? { ...options, dataSync: false } : options);
    const mode = options.mode ?? 0o600;
    const fd = await this.openDescriptor(path, flags, mode);
    if (syncsExplicitly) return new ExplicitSyncFile(path, fd);
    const isDirect = options.dataSync === true && options.direct === true;
    return isDirect ? withDirectWrites(path, fd) : new NodeFile(path, fd);
  }

  protected openDescriptor(path: string, flags: number, mode: number): Promise<number> {
    return call((done) => fs.open(path, flags, mode, done));
  }

  async stat(path: string): Promise<FileStat> {
    return toFileStat(await call<fs.Stats>((done) => fs.stat(path, done)));
  }

  async readdir(path: string): Promise<string[]> {
    const names = await call<string[]>((done) => fs.readdir(path, done));
    return names.sort();
  }

  mkdir(path: string, mode: number): Promise<void> {
    return call((done) => fs.mkdir(path, { mode }, done));
  }

  rename(from: string, to: string): Promise<void> {
    return call((done) => fs.rename(from, to, done));
  }

  link(from: string, to: string): Promise<void> {
    // Hard links are disabled on Windows, because none of a file's links can be removed while LevelDB has it open.
    if (this.#platform === "win32") {
      const error = new Error("hard links are not used on Windows");
      return Promise.reject(Object.assign(error, { code: "ENOTSUP" }));
    }
    return call((done) => fs.link(from, to, done));
  }

  unlink(path: string): Promise<void> {
    return call((done) => fs.unlink(path, done));
  }

  remove(path: string): Promise<void> {
    return call((done) => fs.rm(path, { recursive: true, force: true }, done));
  }

  removeEmptyDirectory(path: string): Promise<void> {
    return call((done) => fs.rmdir(path, done));
  }

  space(path: string): Promise<DiskSpace> {
    return measureDisk(path);
  }

  async watch(paths: readonly string[], onChange: () => void): Promise<(() => void) | undefined> {
    return this.#platform === "linux" ? watchFiles(paths, onChange) : undefined;
  }

  async syncDirectory(path: string): Promise<void> {
    const fd = await call<number>((done) => fs.open(path, fs.constants.O_RDONLY, done));
    try {
      await call((done) => fs.fsync(fd, done));
    } catch (error) {
      if (!NO_DIRECTORY_SYNC.has(errorCode(error))) throw error;
    } finally {
      await call((done) => fs.close(fd, done));
    }
  }
}
