/**
 * The room on the disk of one directory. A full disk is a state that passes, not a failure: what needs room waits here
 * until there is some.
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
/** Mebibytes that the reserve grows by with each measurement, so that it disturbs nobody. */
const RESERVE_STEPS = 8;
/** The reserve begins to grow after this many measurements, so that members that run briefly write none. */
const MEASUREMENTS_BEFORE_RESERVE = 5;

const RETRY_MS = 100;
/**
 * A disk that refuses so many times in a row, although the file system has plenty of room, is broken: a volume may promise
 * more than it has. That does not pass by waiting.
 */
const REFUSALS_MAX = 10;

/** If less is left, the disk is short of room: a sixty-fourth of it, but 16 to 256 MiB, and an eighth of a tiny one. */
export function shortBytes({ totalBytes }: DiskSpace): number {
  const least = Math.min(16 * MIB, totalBytes / 8);
  return Math.min(256 * MIB, Math.max(least, totalBytes / 64));
}

/** If so much is left, the disk is not short of room any more, even when the reserve is there again. */
export function ampleBytes(space: DiskSpace): number {
  return 2 * shortBytes(space) + reserveBytes(space);
}

function reserveBytes(space: DiskSpace): number {
  return Math.min(RESERVE_BYTES_MAX, shortBytes(space));
}

/** No work of a member needs so much at once. */
function hasPlenty({ freeBytes, totalBytes }: DiskSpace): boolean {
  return freeBytes >= Math.min(GIB, totalBytes / 4);
}

/** Stands for the error of a write that was not even tried. */
class NoRoomError extends Error {
  override readonly name = "NoRoomError";
  readonly code = "ENOSPC";
}

export interface DiskRoomOptions {
  readonly env: Pick<Env, "clock" | "fs" | "log" | "random">;
  readonly directory: string;
  /** A file that holds some room for when the disk is full. */
  readonly reservePath?: string;
}

export class DiskRoom {
  /** The file system of `env`, but what lacks room waits for it. Reading and syncing are as before. */
  readonly files: FileSystem;
  readonly #options: DiskRoomOptions;
  readonly #reserve: ReserveFile | undefined;
  #space: DiskSpace | undefined;
  #isShort = false;
  #measurements = 0;
  /** True while statfs fails, as under a seccomp filter or on some network file systems. */
  #isUnmeasurable = false;
  /** Calls that wait for room. */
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

  /** At the last measurement; undefined if the file system does not tell. */
  get space(): DiskSpace | undefined {
    return this.#space;
  }

  /** True if the member should take nothing new. What is under way still has room. */
  get isShort(): boolean {
    return this.#isShort || this.isFull;
  }

  /** True while something waits for room. */
  get isFull(): boolean {
    return this.#waiting > 0;
  }

  /** Call it at intervals. Keeps the reserve, too. */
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
      // The next measurement notices that the disk has become full.
      if (!isLackOfRoom(error)) throw error;
    }
  }

  /**
   * Repeats `attempt` for as long as it fails because the disk is full. Other errors are the caller's. `refusalsMax`: see
   * `REFUSALS_MAX`.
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
   * For `outlast`, before work that a lack of room would break: rejects if fewer bytes are free, or less than a sixteenth
   * of a tiny disk.
   */
  async requireFree(bytes: number): Promise<void> {
    const space = await this.#look();
    if (space === undefined) return;
    const wanted = Math.min(bytes, space.totalBytes / 16);
    if (space.freeBytes < wanted) throw new NoRoomError("the disk is full");
  }

  /** To be called when the member stops: whoever waits for room gets the error of the last attempt. */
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
        if (!isReported) log.warn("the disk is full; writes wait for room", { error });
        isReported = true;
        await sleep(clock, RETRY_MS);
      }
      try {
        const result = await attempt();
        if (isReported) log.info("the disk has room again; writes go on");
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
      // Before the first start there is no directory yet.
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
