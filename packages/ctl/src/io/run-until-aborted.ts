import { execFile, spawn } from "node:child_process";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import {
  waitForExit,
  type ProgramFailure,
  startProgram,
  type StartOptions,
} from "./run-program.ts";
import { FASTEST_POLL_MS } from "./pause.ts";

/** Aborting `signal` terminates the child. It is killed if it is still running after `graceMs`. */
export interface TerminationOptions {
  readonly signal: AbortSignal;
  readonly graceMs: number;
}

/**
 * Like `runProgram`, but terminates the child and its descendants when the signal aborts or this process is
 * killed. Resolves when all of them have exited.
 */
export async function runUntilAborted(
  { signal, graceMs }: TerminationOptions,
  program: readonly string[],
  options: StartOptions,
): Promise<ProgramFailure | undefined> {
  const child = startProgram(program, { ...options, detached: HAS_PROCESS_GROUPS });
  const exited = waitForExit(program, child);
  const { pid } = child;
  if (pid === undefined) return exited;
  const stopWatchdog = startWatchdog(pid, graceMs);
  let termination: Promise<void> | undefined;
  const terminate = (): void => {
    termination = terminateGroup(pid, graceMs);
  };
  signal.addEventListener("abort", terminate, { once: true });
  if (signal.aborted) terminate();
  const failure = await exited;
  signal.removeEventListener("abort", terminate);
  await termination;
  stopWatchdog();
  return failure;
}

/** Windows has neither process groups nor SIGTERM. */
const HAS_PROCESS_GROUPS: boolean = process.platform !== "win32";

/**
 * Sends SIGTERM to the group (a process and all its descendants), then SIGKILL after the grace period. Resolves when
 * the group has exited or SIGKILL has been sent.
 */
async function terminateGroup(pgid: number, graceMs: number): Promise<void> {
  if (!HAS_PROCESS_GROUPS) return killTree(pgid);
  const deadline = performance.now() + graceMs;
  signalGroup(pgid, "SIGTERM");
  while (signalGroup(pgid, 0)) {
    const remainingMs = deadline - performance.now();
    if (remainingMs <= 0) {
      signalGroup(pgid, "SIGKILL");
      return;
    }
    // A canceled command must still end its children, so this wait is not a `pause`.
    await sleep(Math.min(FASTEST_POLL_MS, remainingMs));
  }
}

/** Kills a Windows process and its descendants, or only the process if `taskkill` fails. */
async function killTree(pid: number): Promise<void> {
  // Use an absolute path, because Windows searches the working directory first.
  const taskkill = join(process.env["SystemRoot"] ?? "C:/Windows", "System32/taskkill.exe");
  const error = await new Promise((resolve) => {
    execFile(taskkill, ["/f", "/t", "/pid", String(pid)], resolve);
  });
  if (error !== null) signalGroup(pid, "SIGKILL");
}

/** Returns false if the group has no processes left. */
function signalGroup(pgid: number, signal: NodeJS.Signals | 0): boolean {
  try {
    return process.kill(HAS_PROCESS_GROUPS ? -pgid : pgid, signal);
  } catch {
    return false;
  }
}

/** Waits for EOF on stdin, which occurs when the parent process dies, then terminates the process group. */
const WATCHDOG_SCRIPT = 'read -r end; kill -s TERM -- "-$1"; sleep "$2"; kill -s KILL -- "-$1"';

/**
 * Starts a watchdog that terminates the group if this process is killed and cannot clean up. Returns a
 * function that stops the watchdog.
 */
function startWatchdog(pgid: number, graceMs: number): () => void {
  // On Windows, libuv puts the child in a job object that is terminated with this process.
  if (!HAS_PROCESS_GROUPS) return () => undefined;
  const seconds = Math.ceil(graceMs / 1000);
  const watchdog = spawn("sh", ["-c", WATCHDOG_SCRIPT, "guard", String(pgid), String(seconds)], {
    stdio: ["pipe", "ignore", "ignore"],
    detached: true, // otherwise Ctrl-C in a terminal would also kill it
  });
  watchdog.on("error", () => undefined); // Without a shell, run without a watchdog.
  return () => void watchdog.kill("SIGKILL");
}
