/** The shell's job that this process belongs to. */
import { wasIgnored } from "@kvorum/proto/unix";
import { blockSigttou } from "./native-process.ts";
import { SLOW_POLL_MS } from "./pause.ts";
import { hasProcessTable, readProcess } from "./process-table.ts";
import { send } from "./process-tree.ts";

const STOP_SIGNALS = ["SIGTSTP", "SIGTTIN", "SIGTTOU"] as const;

/** Returns undefined without a controlling terminal, and without a process table. */
export function getJobPosition(): "foreground" | "background" | undefined {
  const self = hasProcessTable() ? readProcess(process.pid) : undefined;
  if (self?.hasTerminal !== true) return undefined;
  return self.foregroundGroup === self.group ? "foreground" : "background";
}

/** Keeps this process from being suspended, because it could neither renew its lease nor terminate its program. */
export class Job {
  readonly #warn: (text: string) => void;
  readonly #unblock = blockSigttou();
  #continuedMs = -Infinity;
  #nextResume: NodeJS.Timeout | undefined;

  constructor(warn: (text: string) => void) {
    this.#warn = warn;
    for (const name of STOP_SIGNALS) if (!wasIgnored(name)) process.on(name, this.#onStop);
    process.on("SIGCONT", this.#onContinue);
  }

  /**
   * Reports whether a SIGTERM at that time went to the whole job, which the kernel does not tell. `timeout` sends SIGCONT
   * with it. `kill %1` can name a job that has started in the foreground only after Ctrl-Z.
   */
  wasTerminatedAt(timeMs: number): boolean {
    // After Ctrl-Z, a SIGCONT proves nothing, because this process sends it too.
    if (this.#nextResume !== undefined) return getJobPosition() === "background";
    return this.#continuedMs > timeMs - SLOW_POLL_MS;
  }

  readonly #onContinue = (): void => void (this.#continuedMs = performance.now());

  /** A process that has stopped for the terminal waits for `fg`, as under flock. */
  readonly #onStop = (signal: NodeJS.Signals): void => {
    if (signal !== "SIGTSTP") return;
    this.#warn("the program cannot be suspended, because the lease would expire");
    if (getJobPosition() === undefined) return;
    send(0, "SIGCONT");
    // A pager or a password prompt handles the signal, and stops itself a little later.
    clearTimeout(this.#nextResume);
    this.#nextResume = setTimeout(() => send(0, "SIGCONT"), SLOW_POLL_MS);
  };

  [Symbol.dispose](): void {
    clearTimeout(this.#nextResume);
    for (const name of STOP_SIGNALS) process.off(name, this.#onStop);
    process.off("SIGCONT", this.#onContinue);
    this.#unblock();
  }
}
