import type { File, FileSystem } from "../../../base/env/file-system.ts";
import { errorCode } from "../../../base/lib/error-code.ts";

/** Matches LevelDB's tables and logs. */
const FILE_PATTERN = /\.(?:ldb|log)$/;
const FILES_MAX = 1000;
/**
 * The fraction of the process's open-file limit to use. LevelDB uses the same fraction, and the rest is for
 * connections.
 */
const FD_FRACTION = 1 / 5;

const OUT_OF_FD_CODES: ReadonlySet<string> = new Set(["EMFILE", "ENFILE"]);

interface FileHandle {
  readonly file: File;
  /** Number of in-flight reads. */
  reads: number;
  /** Set once the file is being closed, and resolved when the last read finishes. */
  idle: PromiseWithResolvers<void> | undefined;
}

/** Returns how many files to keep open, given the process's open-file limit. */
export function fileHandlesMax(openFilesMax: number): number {
  return Math.min(FILES_MAX, Math.floor(openFilesMax * FD_FRACTION));
}

/**
 * Keeps LevelDB's files open so that deleting them is fast. LevelDB 1.20 deletes files while holding the lock
 * that every read takes. Freeing one table's blocks takes the file system up to a millisecond, so the deletes
 * after a compaction would block the event loop for tens of milliseconds. Deleting an open file only unlinks
 * it. Its blocks are freed when it is closed here, on a thread that no request waits for.
 *
 * Large reads also use the open files (`table-reads.ts`).
 *
 * A file that is not open here is deleted as usual. If the process runs out of file descriptors, all files are
 * closed, and none is opened again.
 */
export class FileHandles {
  readonly #fs: FileSystem;
  readonly #directory: string;
  readonly #filesMax: number;
  readonly #files = new Map<string, FileHandle>();
  /** Incremented whenever the set of open files changes. */
  version = 0;
  #updating: Promise<void> | undefined = undefined;
  #isClosed = false;

  constructor(fs: FileSystem, directory: string, filesMax: number) {
    this.#fs = fs;
    this.#directory = directory;
    this.#filesMax = filesMax;
  }

  get names(): Iterable<string> {
    return this.#files.keys();
  }

  /** Runs `read` on a file, keeping it open meanwhile. Resolves to undefined if the file is not handle. */
  async read<T>(name: string, read: (file: File) => Promise<T>): Promise<T | undefined> {
    const handle = this.#files.get(name);
    if (handle === undefined) return undefined;
    handle.reads += 1;
    try {
      return await read(handle.file);
    } finally {
      handle.reads -= 1;
      if (handle.reads === 0) handle.idle?.resolve();
    }
  }

  /** Returns a handle file for synchronous use. */
  get(name: string): File | undefined {
    return this.#files.get(name)?.file;
  }

  /** Opens new files and closes deleted ones; `names` are the files in the directory. Never rejects. */
  update(names: readonly string[]): Promise<void> {
    this.#updating ??= this.#update(names).finally(() => {
      this.#updating = undefined;
    });
    return this.#updating;
  }

  /** Closes all files. Later updates are no-ops. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#updating;
    await this.#release([...this.#files.keys()]);
  }

  async #update(names: readonly string[]): Promise<void> {
    const present = new Set(names);
    await this.#release([...this.#files.keys()].filter((name) => !present.has(name)));
    for (const name of present) {
      if (this.#isClosed || this.#files.size >= this.#filesMax) return;
      if (FILE_PATTERN.test(name) && !this.#files.has(name)) await this.#open(name);
    }
  }

  async #open(name: string): Promise<void> {
    try {
      const file = await this.#fs.open(`${this.#directory}/${name}`);
      this.#files.set(name, { file, reads: 0, idle: undefined });
      this.version += 1;
    } catch (error) {
      // Other errors are ignored, because LevelDB may have deleted the file already.
      if (OUT_OF_FD_CODES.has(errorCode(error) ?? "")) {
        this.#isClosed = true;
        await this.#release([...this.#files.keys()]);
      }
    }
  }

  async #release(names: readonly string[]): Promise<void> {
    for (const name of names) {
      const handle = this.#files.get(name);
      if (handle === undefined) continue;
      this.#files.delete(name);
      this.version += 1;
      if (handle.reads > 0) {
        handle.idle = Promise.withResolvers();
        await handle.idle.promise;
      }
      // Nothing was written through this descriptor, so errors can be ignored.
      await handle.file.close().catch(() => undefined);
    }
  }
}
