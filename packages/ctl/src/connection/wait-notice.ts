/**
 * Reports why a command is waiting. On a TTY, the notice is printed after one second. Otherwise it is logged one second
 * after `--command-timeout` elapses.
 */
import type { NoLeaderError, UnreachableError } from "@kvorum/client";
import type { Io } from "../io/io.ts";

type Cause = UnreachableError | NoLeaderError;

const NOTICE_DELAY_MS = 1000;

export class WaitNotice {
  readonly #io: Io;
  readonly #delayMs: number;
  #timer: NodeJS.Timeout | undefined;
  #cause: Cause | undefined;
  #notified = false;

  constructor(io: Io, commandTimeoutMs: number) {
    this.#io = io;
    this.#delayMs = NOTICE_DELAY_MS + (io.stderrIsTTY ? 0 : commandTimeoutMs);
  }

  /** `cause` is undefined when the command resumes or has finished. */
  readonly update = (cause: Cause | undefined): void => {
    this.#cause = cause;
    if (cause === undefined) {
      clearTimeout(this.#timer);
      this.#timer = undefined;
    } else if (!this.#notified) {
      this.#timer ??= setTimeout(() => void this.#notify(), this.#delayMs).unref();
    }
  };

  async #notify(): Promise<void> {
    const { message = "" } = this.#cause ?? {};
    this.#notified = true;
    if (this.#io.stderrIsTTY) return this.#io.err(`${message}; retrying\n`);
    const { logLine } = await import("../io/log.ts");
    return logLine(this.#io, "warn", "waiting for the cluster", { error: message });
  }
}
