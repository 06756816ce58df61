/** Runs a program that must not outlive what this process holds. */
import { execFile } from "node:child_process";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { isatty } from "node:tty";
import { ExitCode } from "../exit-codes.ts";
import { isInBackground, Job } from "./job.ts";
import type { StartOptions } from "./native-process.ts";
import { FASTEST_POLL_MS } from "./pause.ts";
import { hasProcessTable, readProcess } from "./process-table.ts";
import { ProcessTree } from "./process-tree.ts";
import { INTERRUPTED, type ProgramFailure, startProgram, waitForExit } from "./run-program.ts";

/** Aborting `signal` terminates the child. It is killed if it is still running after `graceMs`. */
export interface TerminationOptions {
  readonly signal: AbortSignal;
  readonly graceMs: number;
  /**
   * Set if the program runs under a lock or a similar resource. Its descendants then end with it, also if it exits by
   * itself, and it cannot be suspended.
   */
  readonly holder?: { readonly warn: (text: string) => void };
}

/** The time for descendants that are about to exit anyway, such as a `tee` that has read the end of its input. */
const LINGER_MS = 500;
const KEYBOARD_SIGNALS: readonly unknown[] = ["SIGINT", "SIGQUIT"];
const NEEDS_TERMINAL: ProgramFailure = {
  message:
    "the program was terminated, because its job is in the background and needs the terminal; run it in the foreground",
  exitCode: ExitCode.error,
};

/**
 * Like `runProgram`, but terminates the child and its descendants when the signal aborts or this process is
 * killed. Resolves when all of them have exited. A program that was told to terminate has failed, even if it exits with 0.
 */
export async function runUntilAborted(
  termination: TerminationOptions,
  program: readonly string[],
  options: StartOptions,
): Promise<ProgramFailure | undefined> {
  if (termination.signal.aborted) return INTERRUPTED;
  const run = process.platform === "win32" ? runOnWindows : runInTree;
  const failure = await run(termination, program, options);
  return failure ?? (termination.signal.aborted ? INTERRUPTED : undefined);
}

async function runInTree(
  { signal: requested, graceMs, holder }: TerminationOptions,
  program: readonly string[],
  options: StartOptions,
): Promise<ProgramFailure | undefined> {
  // A program can use the terminal only in the session of this process.
  const detached = !hasProcessTable() || readProcess(process.pid)?.hasTerminal !== true;
  // The job comes first, so that the tree does not count its sentinel as part of the program.
  const job = holder && new Job(program[0]!, !detached, holder.warn);
  const tree = new ProcessTree({
    graceMs,
    detached,
    adoptsOrphans: holder !== undefined,
    onUnreachable: () => job?.lendTerminal(),
  });
  const signal = job ? AbortSignal.any([requested, job.stalled]) : requested;
  try {
    // ssh reads stdin even if its command does not, which would stop it in the background.
    const isInputDenied = options.input === "inherit" && isatty(0) && isInBackground();
    const input = isInputDenied ? undefined : options.input;
    const child = startProgram(program, { ...options, input, detached, group: job?.group });
    const exited = waitForExit(program, child);
    if (child.pid === undefined) return await exited;
    tree.track(child.pid);
    await untilAborted(exited, signal);
    if (holder !== undefined && !signal.aborted && (await exited) === undefined) {
      // A shell does not wait for `>(gzip >file)`, which may still be writing the program's result.
      await exitsBy(tree, performance.now() + graceMs, signal);
    }
    if (signal.aborted) {
      const isKey = !detached && KEYBOARD_SIGNALS.includes(signal.reason);
      // `timeout` signals this process first, and then the group that the program may share.
      if (!detached && job && job.group === undefined) await sleep(FASTEST_POLL_MS);
      const hasSignal = (await job?.hasReceived(signal.reason)) ?? isKey;
      if (isKey && !hasSignal) {
        tree.signal(signal.reason as NodeJS.Signals);
        if (tree.hasUnreachable)
          holder?.warn("the key did not reach a process of another user; press it again");
      }
      // A second signal could cut the program's cleanup short.
      const isTerminated = hasSignal && signal.reason === "SIGTERM";
      // SIGTERM reaches a program directly only in the group that it shares with this process.
      const exceptGroup = isTerminated ? readProcess(process.pid)?.group : undefined;
      const delayMs = isKey || (hasSignal && !isTerminated) ? graceMs / 2 : 0;
      await terminate(tree, graceMs, delayMs, () => tree.signal("SIGTERM", exceptGroup));
    } else if (holder !== undefined) {
      await terminate(tree, graceMs, Math.min(LINGER_MS, graceMs / 2), () => {
        holder.warn("the program has left processes running; terminating them");
        tree.signal("SIGTERM");
      });
    }
    const failure = await exited;
    if (holder !== undefined && tree.isRunning()) {
      holder.warn("the program has left processes of another user, which cannot be terminated");
    }
    return job?.stalled.aborted && !requested.aborted ? NEEDS_TERMINAL : failure;
  } finally {
    tree.close();
    await job?.close();
  }
}

/** Resolves when `work` does, or when the signal aborts. */
function untilAborted(work: Promise<unknown>, signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    const finish = (): void => {
      signal.removeEventListener("abort", finish);
      resolve();
    };
    signal.addEventListener("abort", finish);
    void work.then(finish);
  });
}

/** Resolves to false if a process is still running at the deadline, or when the signal aborts. */
async function exitsBy(
  tree: ProcessTree,
  deadlineMs: number,
  signal?: AbortSignal,
): Promise<boolean> {
  while (tree.isRunning()) {
    const remainingMs = deadlineMs - performance.now();
    if (remainingMs <= 0 || signal?.aborted === true) return false;
    // A canceled command must still end its children, so this wait is not a `pause`.
    await sleep(Math.min(FASTEST_POLL_MS, remainingMs));
  }
  return true;
}

/** Sends SIGTERM after `delayMs` and SIGKILL after `graceMs`, both from now on, unless the processes have exited. */
async function terminate(
  tree: ProcessTree,
  graceMs: number,
  delayMs: number,
  sendSigterm: () => void,
): Promise<void> {
  const startMs = performance.now();
  if (await exitsBy(tree, startMs + delayMs)) return;
  sendSigterm();
  tree.resume();
  if (await exitsBy(tree, startMs + graceMs)) return;
  // Without /proc, a zombie that no process reaps looks like a running process.
  while (tree.signal("SIGKILL") && hasProcessTable()) await sleep(FASTEST_POLL_MS);
}

/** Windows has neither process groups nor SIGTERM. libuv puts the child in a job object that ends with this process. */
async function runOnWindows(
  { signal }: TerminationOptions,
  program: readonly string[],
  options: StartOptions,
): Promise<ProgramFailure | undefined> {
  const child = startProgram(program, options);
  const exited = waitForExit(program, child);
  await untilAborted(exited, signal);
  if (!signal.aborted || child.pid === undefined) return exited;
  // Use an absolute path, because Windows searches the working directory first.
  const taskkill = join(process.env["SystemRoot"] ?? "C:/Windows", "System32/taskkill.exe");
  const error = await new Promise((resolve) => {
    execFile(taskkill, ["/f", "/t", "/pid", String(child.pid)], resolve);
  });
  if (error !== null) child.kill("SIGKILL");
  return exited;
}
