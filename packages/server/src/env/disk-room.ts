/**
 * Monitors the free space on the disk that holds a directory. A full disk is treated as a transient
 * condition, not a failure: operations that need space block here until it is available.
 */
import { errorCode } from "../lib/error-code.ts";
import type { Env } from "./env.ts";
import type { DiskSpace, FileSystem } from "./file-system.ts";
import { isLackOfRoom } from "./lack-of-room.ts";
import { PatientFileSystem } from "./patient-file-system.ts";
import { ReserveFile } from "./reserve-file.ts";
import { sleep } from "./sleep.ts";

const MIB = 1024 * 1024;
const GIB = 1024 * MIB;

const RESERVE_BYTES_MAX = 64 * MIB;
/** The reserve grows by this many MiB per measurement, to limit the impact on other I/O. */
const RESERVE_STEPS = 8;
/** The reserve starts to grow after this many measurements, so that short-lived members do not write one. */
const MEASUREMENTS_BEFORE_RESERVE = 5;

const RETRY_MS = 100;
/**
 * A disk that reports ENOSPC this many times in a row while the file system shows plenty of free space is
 * considered broken: a volume may advertise more space than it has. Waiting does not fix that.
 */
const REFUSALS_MAX = 10;

/** The low-disk threshold: 1/64 of the disk, clamped to 16 to 256 MiB, or 1/8 of a tiny disk. */
export function shortBytes({ totalBytes }: DiskSpace): number {
  const least = Math.min(16 * MIB, totalBytes / 8);
  return Math.min(256 * MIB, Math.max(least, totalBytes / 64));
}

/** The free space at which the low-disk state clears. It includes the space needed to recreate the reserve. */
export function ampleBytes(space: DiskSpace): number {
  return 2 * shortBytes(space) + reserveBytes(space);
}

function reserveBytes(space: DiskSpace): number {
  return Math.min(RESERVE_BYTES_MAX, shortBytes(space));
}

/** True if more space is free than any single operation of a member needs. */
function hasPlenty({ freeBytes, totalBytes }: DiskSpace): boolean {
  return freeBytes >= Math.min(GIB, totalBytes / 4);
}

/** A synthetic ENOSPC for a write that was not attempted. */
class NoRoomError extends Error {
  override readonly name = "NoRoomError";
  readonly code = "ENOSPC";
}

export interface DiskRoomOptions {
  readonly env: Pick<Env, "clock" | "fs" | "log" | "random">;
  readonly directory: string;
  /** The path of the reserve file, which holds space that is released when the disk fills up. */
  readonly reservePath?: string;
}

export class DiskRoom {
  /** Wraps `env.fs` so that operations that run out of space wait and retry. Reads and syncs are unaffected. */
  readonly files: FileSystem;
  readonly #options: DiskRoomOptions;
  readonly #reserve: ReserveFile | undefined;
  #space: DiskSpace | undefined;
  #isShort = false;
  #measurements = 0;
  /** True while statfs fails, as under a seccomp filter or on some network file systems. */
  #isUnmeasurable = false;
  /** The number of calls that are waiting for free space. */
  #waiting = 0;
  #hasGivenUp = false;

  constructor(options: DiskRoomOptions) {
    this.#options = options;
    const { env, reservePath: path } = options;
    const { fs, random } = env;
    this.files = fs.space === undefined ? fs : new PatientFileSystem(fs, this);
    if (path !== undefined && fs.space !== undefined) {
      this.#reserve = new ReserveFile(fs, random, path);
    }
  }

  /** The result of the last measurement, or undefined if the file system does not report its space. */
  get space(): DiskSpace | undefined {
    return this.#space;
  }

  /** True if the member should reject new writes. In-flight work still has space to finish. */
  get isShort(): boolean {
    return this.#isShort || this.isFull;
  }

  /** True while an operation is waiting for free space. */
  get isFull(): boolean {
    return this.#waiting > 0;
  }

  /** Measures the free space and grows the reserve. Call this periodically. */
  async measure(): Promise<void> {
    const space = await this.#look();
    if (space === undefined) {
      // A stale measurement must not reject writes forever.
      this.#isShort = false;
      return;
    }
    const held = (await this.#reserve?.size()) ?? 0;
    const isAmple = space.freeBytes >= ampleBytes(space) - held;
    if (space.freeBytes < shortBytes(space)) this.#isShort = true;
    else if (isAmple) this.#isShort = false;
    if (!isAmple || ++this.#measurements <= MEASUREMENTS_BEFORE_RESERVE) return;
    try {
      await this.#reserve?.grow(reserveBytes(space), RESERVE_STEPS);
    } catch (error) {
      // The next measurement detects that the disk is full.
      if (!isLackOfRoom(error)) throw error;
    }
  }

  /**
   * Retries `attempt` as long as it fails because the disk is full. Other errors propagate. For
   * `spuriousErrorsMax`, see `SPURIOUS_ERRORS_MAX`.
   */
  async outlast<T>(attempt: () => Promise<T>, refusalsMax: number = REFUSALS_MAX): Promise<T> {
    try {
      return await attempt();
    } catch (error) {
      if (!isLackOfRoom(error)) throw error;
      this.#waiting += 1;
      try {
        return await this.#repeat(attempt, error, refusalsMax);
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
    const space = await this.#look();
    if (space === undefined) return;
    const wanted = Math.min(bytes, space.totalBytes / 16);
    if (space.freeBytes < wanted) throw new NoRoomError("the disk is full");
  }

  /**
   * Call this when the member stops. Operations that are waiting for space fail with the error of their last
   * attempt.
   */
  giveUp(): void {
    this.#hasGivenUp = true;
  }

  async #repeat<T>(attempt: () => Promise<T>, first: unknown, refusalsMax: number): Promise<T> {
    const { clock, log } = this.#options.env;
    let error = first;
    let isReported = false;
    for (let refusals = 0; ; ) {
      const space = await this.#look();
      const isOdd = space !== undefined && hasPlenty(space) && !(error instanceof NoRoomError);
      refusals = isOdd ? refusals + 1 : 0;
      const canWait = space !== undefined || this.#isUnmeasurable;
      if (!canWait || refusals > refusalsMax || this.#hasGivenUp) throw error;
      if (!(await this.#reserve?.release())) {
        if (!isReported) log.warn("the disk is full; writes are waiting for free space", { error });
        isReported = true;
        await sleep(clock, RETRY_MS);
      }
      try {
        const result = await attempt();
        if (isReported) log.info("disk space is available again; writes have resumed");
        return result;
      } catch (again) {
        if (!isLackOfRoom(again)) throw again;
        error = again;
      }
    }
  }

  async #look(): Promise<DiskSpace | undefined> {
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
