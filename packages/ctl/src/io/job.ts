/**
 * Job control for a program that must not be suspended: a stopped command cannot renew its lease, and a stopped program
 * would keep it forever.
 *
 * On a terminal, the program runs in a process group of its own, so that a signal to the shell's job reaches it only
 * through this process. As under sudo, the terminal goes to whichever of the two groups has last stopped for lack of it.
 * In a script that runs a pager, the program shares the group instead, as under `timeout --foreground`. So does sudo, which
 * only the terminal may signal, while only one group can have the terminal.
 */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { basename } from "node:path";
import { readProc, wasIgnored } from "@kvorum/proto/unix";
import {
  blockSigttou,
  type GroupLeader,
  isTerminalNoncanonical,
  setForegroundGroup,
  startGroupLeader,
} from "./native-process.ts";
import { SLOW_POLL_MS } from "./pause.ts";
import { hasProcessTable, readProcess } from "./process-table.ts";
import { send } from "./process-tree.ts";

const STOP_SIGNALS = ["SIGTSTP", "SIGTTIN", "SIGTTOU"] as const;
const TERMINAL_SIGNALS: readonly unknown[] = ["SIGINT", "SIGQUIT", "SIGHUP"];
const PRIVILEGED_PROGRAMS: readonly string[] = ["sudo", "doas", "pkexec"];
const SENTINEL_NAME = "kvorumctl-job";
const QUIT_STATUS = 3;
/**
 * Leads the program's group. Its wait status shows which signals the terminal has sent there, even if the program handles
 * them. It outlasts a script's `kill 0`, and dumps no core.
 */
const SENTINEL = `trap "" TERM; trap "exit ${QUIT_STATUS}" QUIT; read -r line`;

/** Returns the group that a shell knows. That of a program counts as its command's, also if commands are nested. */
function getShellGroup(group: number): number {
  if (!readProc(group, "cmdline").endsWith(`\0${SENTINEL_NAME}\0`)) return group;
  return getShellGroup(readProcess(readProcess(group)?.parent ?? 0)?.group ?? 0);
}

export function isInBackground(): boolean {
  const self = hasProcessTable() ? readProcess(process.pid) : undefined;
  if (self?.hasTerminal !== true) return false;
  return getShellGroup(self.foregroundGroup) !== getShellGroup(self.group);
}

/** A pager that reads a lent terminal stops its whole group. The shell would see the script stop, and take the terminal. */
function isScriptWithPager(ownGroup: number): boolean {
  return (
    readProcess(process.ppid)?.group === ownGroup && !isInBackground() && isTerminalNoncanonical()
  );
}

export class Job {
  readonly #warn: (text: string) => void;
  readonly #hasTerminal: boolean;
  readonly #stall = new AbortController();
  /** Aborts when the job has stopped for a terminal that it cannot have. */
  readonly stalled: AbortSignal = this.#stall.signal;
  /** Zero without a terminal, and if the group belongs to another PID namespace. */
  readonly #ownGroup: number;
  readonly #sentinel: GroupLeader | undefined;
  readonly #sentinelDone: Promise<void> | undefined;
  /** If the program shares the group of this process, dies of a signal that went to both. */
  readonly #witness: ChildProcess | undefined;
  readonly #unblock = blockSigttou();
  #hasLentTerminal = false;
  #received: unknown;
  #nextResume: NodeJS.Timeout | undefined;

  constructor(program: string, hasTerminal: boolean, warn: (text: string) => void) {
    this.#warn = warn;
    this.#hasTerminal = hasTerminal;
    this.#ownGroup = (hasTerminal ? readProcess(process.pid)?.group : undefined) ?? 0;
    for (const name of STOP_SIGNALS) if (!wasIgnored(name)) process.on(name, this.#onStop);
    const isPrivileged = PRIVILEGED_PROGRAMS.includes(basename(program));
    if (this.#ownGroup !== 0 && !isPrivileged && !isScriptWithPager(this.#ownGroup)) {
      this.#sentinel = startGroupLeader(["/bin/sh", "-c", SENTINEL, SENTINEL_NAME]);
      this.#sentinelDone = this.#sentinel && this.#follow(this.#sentinel);
    }
    if (!hasTerminal || this.#sentinel !== undefined) return;
    this.#witness = spawn("/bin/sh", ["-c", "ulimit -c 0; read -r line"], { env: {} });
    this.#witness.on("error", () => undefined);
  }

  /** The process group for the program. If there is none, the program shares that of this process, or is detached. */
  get group(): number | undefined {
    return this.#sentinel?.child.pid;
  }

  /** Reports whether the program's group has received the signal that this process has. */
  async hasReceived(signal: unknown): Promise<boolean> {
    const witness = this.#witness;
    if (witness?.pid !== undefined && typeof signal === "string") {
      // A signal that is still pending ends the witness before the end of its input does.
      witness.stdin!.destroy();
      if (witness.kill("SIGCONT")) await once(witness, "exit");
      return witness.signalCode === signal;
    }
    // The shell reports a hangup before it exits, and the kernel then tells the foreground group.
    const isHangup = signal === "SIGHUP" && readProcess(process.pid)?.hasTerminal === false;
    return signal === this.#received || (isHangup && this.#hasLentTerminal);
  }

  /** Lets Ctrl-C reach a process that this one may not signal, such as sudo. A script's `&` ignores that key. */
  lendTerminal(): void {
    const isForeground = readProcess(process.pid)?.foregroundGroup === this.#ownGroup;
    if (this.group === undefined || !isForeground || wasIgnored("SIGINT")) return;
    this.#hasLentTerminal = setForegroundGroup(this.group);
  }

  async #follow({ child }: GroupLeader): Promise<void> {
    const resize = (): void => void send(-child.pid, "SIGWINCH");
    process.on("SIGWINCH", resize);
    child.on("stop", (signal: NodeJS.Signals) => {
      if (signal !== "SIGSTOP") this.#handleStop(signal, child.pid);
      child.kill("SIGCONT");
    });
    const [code, cause] = (await once(child, "close")) as [number | null, NodeJS.Signals];
    process.off("SIGWINCH", resize);
    const signal = code === QUIT_STATUS ? "SIGQUIT" : cause;
    if (!this.#hasLentTerminal || !TERMINAL_SIGNALS.includes(signal)) return;
    // Ctrl-C is also meant for this command, its pipeline and the script that runs it.
    this.#received = signal;
    const keepAlive = setInterval(() => undefined, SLOW_POLL_MS);
    const delivered = once(process, signal);
    process.kill(0, signal);
    await delivered;
    clearInterval(keepAlive);
  }

  readonly #onStop = (signal: NodeJS.Signals): void => this.#handleStop(signal, this.#ownGroup);

  #handleStop(signal: NodeJS.Signals, group: number): void {
    if (signal === "SIGTSTP") {
      this.#warn("the program cannot be suspended, because the lease would expire");
    } else if (this.#hasTerminal) {
      // A group that the program shares stops for the terminal only in the background.
      const isGranted = this.group !== undefined && !isInBackground() && setForegroundGroup(group);
      if (!isGranted) return this.#stall.abort();
      this.#hasLentTerminal = group !== this.#ownGroup;
    }
    if (!this.#hasTerminal) return;
    const resume = (): void => {
      send(0, "SIGCONT");
      if (this.group !== undefined) send(-this.group, "SIGCONT");
    };
    resume();
    // A pager or a password prompt handles the signal, and stops itself a little later.
    clearTimeout(this.#nextResume);
    this.#nextResume = setTimeout(resume, SLOW_POLL_MS);
  }

  /** Takes the terminal back. A Ctrl-C that has ended the program has reached this process when the promise resolves. */
  async close(): Promise<void> {
    this.#witness?.kill("SIGKILL");
    this.#sentinel?.writer.destroy();
    await this.#sentinelDone;
    const foreground = this.#sentinel && readProcess(process.pid)?.foregroundGroup;
    // A program such as a shell may have passed the terminal to another of its groups.
    if (foreground !== undefined && foreground > 1) {
      if (foreground === this.group || (this.#hasLentTerminal && !send(-foreground, 0))) {
        setForegroundGroup(this.#ownGroup);
      }
    }
    clearTimeout(this.#nextResume);
    for (const name of STOP_SIGNALS) process.off(name, this.#onStop);
    this.#unblock();
  }
}
