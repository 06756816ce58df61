/**
 * Monitors the free space on the disk that holds a directory. A full disk is treated as a transient
 * condition, not a failure: operations that need space block here until it is available.
 */
import { lowDiskBytes } from "@kvorum/proto/disk";
import { errorCode } from "../lib/error-code.ts";
import type { Env, Random } from "./env.ts";
import { tryStat, withFile, writeFully } from "./file-io.ts";
import type { DiskSpace, FileSystem } from "./file-system.ts";
import { isOutOfSpace } from "./out-of-space.ts";
import { RetryingFileSystem } from "./retrying-file-system.ts";
import { sleep } from "./sleep.ts";

export { lowDiskBytes };

const MIB = 1024 * 1024;
const GIB = 1024 * MIB;

const RESERVE_BYTES_MAX = 64 * MIB;
/** The reserve file grows by at most this many MiB per measurement, to limit the impact on other I/O. */
const RESERVE_STEPS = 8;
/** The reserve starts to grow after this many measurements, so that short-lived members do not write one. */
const MEASUREMENTS_BEFORE_RESERVE = 5;

const RETRY_MS = 100;
/**
 * A disk is considered broken if it reports ENOSPC this many times in a row while showing plenty of free space. A
 * volume may advertise more space than it has, and waiting does not fix that.
 */
const SPURIOUS_ERRORS_MAX = 10;

/** The free space at which the low-disk state clears. It includes the space needed to recreate the reserve. */
export function lowDiskClearBytes(space: DiskSpace): number {
  return 2 * lowDiskBytes(space) + reserveBytes(space);
}

function reserveBytes(space: DiskSpace): number {
  return Math.min(RESERVE_BYTES_MAX, lowDiskBytes(space));
}

/** True if more space is free than any single operation of a member needs. */
function hasAmpleSpace({ freeBytes, totalBytes }: DiskSpace): boolean {
  return freeBytes >= Math.min(GIB, totalBytes / 4);
}

/** A synthetic ENOSPC for a write that was not attempted. */
class OutOfSpaceError extends Error {
  override readonly name = "OutOfSpaceError";
  readonly code = "ENOSPC";
}

export interface DiskSpaceMonitorOptions {
  readonly env: Pick<Env, "clock" | "fs" | "log" | "random">;
  readonly directory: string;
  /** The path of the reserve file, which holds space that is released when the disk fills up. */
  readonly reservePath?: string;
}

export class DiskSpaceMonitor {
  /** Wraps `env.fs` so that operations that run out of space wait and retry. Reads and syncs are unaffected. */
  readonly files: FileSystem;
  readonly #options: DiskSpaceMonitorOptions;
  readonly #reserve: ReserveFile | undefined;
  #space: DiskSpace | undefined;
  #isLow = false;
  #measurements = 0;
  /** True while statfs fails, as under a seccomp filter or on some network file systems. */
  #isUnmeasurable = false;
  /** The number of calls that are waiting for free space. */
  #waiting = 0;
  #isStopped = false;

  constructor(options: DiskSpaceMonitorOptions) {
    this.#options = options;
    const { env, reservePath: path } = options;
    const { fs, random } = env;
    this.files = fs.space === undefined ? fs : new RetryingFileSystem(fs, this);
    if (path !== undefined && fs.space !== undefined) {
      this.#reserve = new ReserveFile(fs, random, path);
    }
  }

  /** The result of the last measurement, or undefined if the file system does not report its space. */
  get space(): DiskSpace | undefined {
    return this.#space;
  }

  /** True if the member should reject new writes. In-flight work still has space to finish. */
  get isLow(): boolean {
    return this.#isLow || this.isFull;
  }

  /** True while an operation is waiting for free space. */
  get isFull(): boolean {
    return this.#waiting > 0;
  }

  /** Measures the free space and grows the reserve. Call this periodically. */
  async measure(): Promise<void> {
    const space = await this.#querySpace();
    if (space === undefined) {
      // A stale measurement must not reject writes forever.
      this.#isLow = false;
      return;
    }
    const reserved = (await this.#reserve?.size()) ?? 0;
    const hasRecovered = space.freeBytes >= lowDiskClearBytes(space) - reserved;
    if (space.freeBytes < lowDiskBytes(space)) this.#isLow = true;
    else if (hasRecovered) this.#isLow = false;
    if (!hasRecovered || ++this.#measurements <= MEASUREMENTS_BEFORE_RESERVE) return;
    try {
      await this.#reserve?.grow(reserveBytes(space), RESERVE_STEPS);
    } catch (error) {
      // The next measurement detects that the disk is full.
      if (!isOutOfSpace(error)) throw error;
    }
  }

  /**
   * Retries `attempt` as long as it fails because the disk is full. Other errors propagate. Gives up after more than
   * `spuriousErrorsMax` consecutive failures while the disk shows plenty of free space.
   */
  async retryWhileFull<T>(
    attempt: () => Promise<T>,
    spuriousErrorsMax: number = SPURIOUS_ERRORS_MAX,
  ): Promise<T> {
    try {
      return await attempt();
    } catch (error) {
      if (!isOutOfSpace(error)) throw error;
      this.#waiting += 1;
      try {
        return await this.#retry(attempt, error, spuriousErrorsMax);
      } finally {
        this.#waiting -= 1;
      }
    }
  }

  /**
   * Rejects with ENOSPC if less than `bytes` is free, capped at 1/16 of the disk. Use this inside
   * `retryWhileFull`, before work that must not run out of space midway.
   */
  async requireFree(bytes: number): Promise<void> {
    const space = await this.#querySpace();
    if (space === undefined) return;
    const required = Math.min(bytes, space.totalBytes / 16);
    if (space.freeBytes < required) throw new OutOfSpaceError("the disk is full");
  }

  /**
   * Call this when the member stops. Operations that are waiting for space fail with the error of their last attempt.
   */
  stopRetrying(): void {
    this.#isStopped = true;
  }

  async #retry<T>(
    attempt: () => Promise<T>,
    firstError: unknown,
    spuriousErrorsMax: number,
  ): Promise<T> {
    const { clock, log } = this.#options.env;
    let error = firstError;
    let isReported = false;
    for (let spuriousErrors = 0; ;) {
      const space = await this.#querySpace();
      const isSpurious =
        space !== undefined && hasAmpleSpace(space) && !(error instanceof OutOfSpaceError);
      spuriousErrors = isSpurious ? spuriousErrors + 1 : 0;
      const canWait = space !== undefined || this.#isUnmeasurable;
      if (!canWait || spuriousErrors > spuriousErrorsMax || this.#isStopped) throw error;
      if (!(await this.#reserve?.release())) {
        if (!isReported) log.warn("the disk is full; writes are waiting for free space", { error });
        isReported = true;
        await sleep(clock, RETRY_MS);
      }
      try {
        const result = await attempt();
        if (isReported) log.info("disk space is available again; writes have resumed");
        return result;
      } catch (retryError) {
        if (!isOutOfSpace(retryError)) throw retryError;
        error = retryError;
      }
    }
  }

  async #querySpace(): Promise<DiskSpace | undefined> {
    const { env, directory } = this.#options;
    try {
      this.#space = await env.fs.space?.(directory);
      this.#isUnmeasurable = false;
    } catch (error) {
      this.#space = undefined;
      // The directory does not exist before the first start.
      const isFailure = errorCode(error) !== "ENOENT";
      if (isFailure && !this.#isUnmeasurable) {
        env.log.warn(
          "cannot measure free disk space; only a failed write will reveal a full disk",
          { error },
        );
      }
      this.#isUnmeasurable = isFailure;
    }
    return this.#space;
  }
}

const CHUNK_BYTES = 1024 * 1024;

/**
 * A ballast file that reserves disk space, which is released when the disk is full. It may be released while
 * it is growing.
 */
export class ReserveFile {
  readonly #fs: FileSystem;
  readonly #path: string;
  readonly #random: Random;

  constructor(fs: FileSystem, random: Random, path: string) {
    this.#fs = fs;
    this.#random = random;
    this.#path = path;
  }

  /** Returns the size of the file, or 0 if it does not exist. */
  async size(): Promise<number> {
    return (await tryStat(this.#fs, this.#path))?.size ?? 0;
  }

  /**
   * Appends up to `steps` MiB, stopping at a size of `bytes`. The content is random, because some file
   * systems compress data.
   */
  async grow(bytes: number, steps: number): Promise<void> {
    let size = await this.size();
    if (size >= bytes) return;
    const options = { access: "read-write", create: "if-missing", dataSync: true } as const;
    await withFile(this.#fs, this.#path, options, async (file) => {
      for (let step = 0; step < steps && size < bytes; step++) {
        const chunk = this.#random.bytes(Math.min(CHUNK_BYTES, Math.ceil(bytes - size)));
        await writeFully(file, chunk, size);
        size += chunk.length;
      }
    });
  }

  /** Deletes the file to free its space. Resolves to false if no space was reserved. */
  async release(): Promise<boolean> {
    if ((await this.size()) === 0) return false;
    await this.#fs.remove(this.#path);
    return true;
  }
}
