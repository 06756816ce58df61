import { closeSync, existsSync, fstatSync, mkdirSync, openSync, renameSync } from "node:fs";
import { dirname } from "node:path";
import { createOwnedFile } from "../../base/env/owned-directory.ts";
import type { LogRotation } from "../../config/log-rotation.ts";
import type { Log } from "../../base/env/env.ts";
import { writeLine, writeAll } from "../../base/env/node-env.ts";
import { LogBackups, type LogFileEnv } from "./log-backups.ts";

const STDERR = 2;
const MODE = 0o600;

export interface LogFileSettings {
  readonly path: string;
  /** Undefined if the file is never rotated. */
  readonly rotation: LogRotation | undefined;
}

/**
 * A log file with rotation. A full file is renamed and a new one started, always at a line boundary; old
 * files are compressed and deleted in the background. No line is lost: lines that cannot be written go to
 * stderr, and a file that cannot be renamed keeps growing.
 */
export class LogFile {
  readonly #path: string;
  readonly #bytesMax: number;
  readonly #backups: LogBackups | undefined;
  readonly #errorLog: Log;
  #fd: number;
  /** The size of the file, reset to 0 by every attempt to rotate it, even a failed one. */
  #bytes: number;
  #isFailing = false;

  /** Appends to an existing file. Throws the system error if the file cannot be opened. */
  constructor({ path, rotation }: LogFileSettings, env: LogFileEnv) {
    this.#path = path;
    this.#errorLog = env.errorLog;
    if (rotation !== undefined) mkdirSync(dirname(path), { recursive: true });
    createOwnedFile(path, MODE);
    this.#fd = openSync(path, "a", MODE);
    const file = fstatSync(this.#fd);
    this.#bytes = file.size;
    // Devices and pipes are never renamed.
    const canRotate = rotation !== undefined && file.isFile();
    this.#bytesMax = canRotate ? rotation.bytesMax : Infinity;
    this.#backups = canRotate ? new LogBackups(path, rotation, env) : undefined;
    void this.#backups?.cleanUp();
  }

  write(line: string): void {
    const bytes = Buffer.byteLength(line);
    if (this.#bytes > 0 && this.#bytes + bytes > this.#bytesMax) this.#rotate();
    this.#bytes += bytes;
    try {
      // Start a new line after a failure, because part of the failed line may have been written.
      writeAll(this.#fd, this.#isFailing ? `\n${line}` : line);
      this.#isFailing = false;
    } catch (error) {
      if (!this.#isFailing) {
        this.#warn("failed to write to the log file; logging to stderr instead", error);
      }
      this.#isFailing = true;
      writeLine(STDERR, line);
    }
  }

  #rotate(): void {
    this.#bytes = 0;
    try {
      if (existsSync(this.#path)) renameSync(this.#path, this.#backups!.nextBackupPath());
      const { mode } = fstatSync(this.#fd);
      createOwnedFile(this.#path, mode);
      const next = openSync(this.#path, "a", mode);
      closeSync(this.#fd);
      this.#fd = next;
      void this.#backups!.cleanUp();
    } catch (error) {
      this.#warn("failed to rotate the log file; the current file keeps growing", error);
    }
  }

  #warn(msg: string, error: unknown): void {
    this.#errorLog.warn(msg, { path: this.#path, error });
  }
}
