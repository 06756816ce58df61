/**
 * Runs a program that must not outlive what this process holds. In a terminal's foreground the program shares the process
 * group of this process, as under flock. Otherwise it gets its own session.
 */
import { execFile } from "node:child_process";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { isatty } from "node:tty";
import { getJobPosition, Job } from "./job.ts";
import type { StartOptions } from "./native-process.ts";
import { FASTEST_POLL_MS, SLOW_POLL_MS } from "./pause.ts";
import { hasProcessTable, readProcess } from "./process-table.ts";
import { ProcessTree, send } from "./process-tree.ts";
import { INTERRUPTED, type ProgramFailure, startProgram, waitForExit } from "./run-program.ts";
import { unlessAborted } from "./signals.ts";

/** Aborting `signal` terminates the child. It is killed if it is still running after `graceMs`. */
export interface TerminationOptions {
  readonly signal: AbortSignal;
  readonly graceMs: number;
  /** Set if the program runs under a lock or a similar resource. It then cannot be suspended. */
  readonly holder?: Holder;
}

export interface Holder {
  readonly warn: (text: string) => void;
  /** Lets descendants outlive a program that exits by itself. */
  readonly keepsDescendants?: boolean;
  /** The signals that do not terminate the program. It gets them as if it shared the group of this process. */
  readonly relayedSignals?: readonly NodeJS.Signals[];
}

/** The time for descendants that are about to exit anyway, such as a `tee` that has read the end of its input. */
const LINGER_MS = 500;
/** The time for a program to exit on a SIGTERM that may have reached it together with this process. */
const SHARED_SIGTERM_MS = 1000;
const KEYBOARD_SIGNALS: readonly unknown[] = ["SIGINT", "SIGQUIT"];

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
  termination: TerminationOptions,
  program: readonly string[],
  options: StartOptions,
): Promise<ProgramFailure | undefined> {
  const { signal, graceMs, holder } = termination;
  const position = getJobPosition();
  const detached = position !== "foreground";
  using job = holder && new Job(holder.warn);
  using tree = new ProcessTree({ graceMs, detached, adoptsOrphans: holder !== undefined });
  // Job control does not apply to another session, so the program would take the keys that are meant for the shell.
  const isInputDenied = options.input === "inherit" && isatty(0) && position === "background";
  const input = isInputDenied ? undefined : options.input;
  const child = startProgram(program, { ...options, input, detached });
  const exited = waitForExit(program, child);
  if (child.pid === undefined) return await exited;
  tree.track(child.pid);
  using _relay = detached ? relaySignals(holder?.relayedSignals ?? [], child.pid) : undefined;
  await unlessAborted(exited, signal);
  // This process may learn of the program's exit before it handles the Ctrl-C that has caused it.
  if (!detached && !signal.aborted) await sleep(FASTEST_POLL_MS);
  if (!signal.aborted && (holder === undefined || holder.keepsDescendants)) return await exited;
  if (!signal.aborted && (await exited) === undefined) {
    // A shell does not wait for `>(gzip >file)`, which may still be writing the program's result.
    await exitsBy(tree, performance.now() + graceMs, signal);
  }
  if (signal.aborted) {
    await terminateOnAbort(tree, termination, detached, job);
  } else {
    await terminate(tree, graceMs, Math.min(LINGER_MS, graceMs / 2), () => {
      holder?.warn("the program has left processes running; terminating them");
      tree.signal("SIGTERM");
    });
  }
  if (holder !== undefined && tree.isRunning()) {
    holder.warn("the program has processes of another user, which cannot be terminated");
  }
  return await exited;
}

/** Passes signals on to a process group, until the result is disposed of. */
function relaySignals(names: readonly NodeJS.Signals[], group: number): Disposable {
  const sentMs = new Map<NodeJS.Signals, number>();
  const relay = (name: NodeJS.Signals): void => {
    // `timeout` signals this process twice, once directly and once through its group.
    if (performance.now() - (sentMs.get(name) ?? -Infinity) < SLOW_POLL_MS) return;
    sentMs.set(name, performance.now());
    send(-group, name);
  };
  for (const name of names) process.on(name, relay);
  return { [Symbol.dispose]: () => names.forEach((name) => process.off(name, relay)) };
}

/** A second signal could cut the program's cleanup short, so SIGTERM waits if the program may have had one. */
function terminateOnAbort(
  tree: ProcessTree,
  { signal: { reason }, graceMs }: TerminationOptions,
  detached: boolean,
  job: Job | undefined,
): Promise<void> {
  if (!detached && reason === "SIGTERM") {
    const startMs = performance.now();
    return terminate(tree, graceMs, Math.min(SHARED_SIGTERM_MS, graceMs / 2), () => {
      const signaled = job?.wasTerminatedAt(startMs) ? readProcess(process.pid)?.group : undefined;
      tree.signal("SIGTERM", signaled);
    });
  }
  const isKey = KEYBOARD_SIGNALS.includes(reason) && getJobPosition() !== undefined;
  // After `fg`, the terminal still does not know the program's session.
  if (isKey && detached) tree.signal(reason as NodeJS.Signals);
  const hasSignal = isKey || (!detached && reason === "SIGHUP");
  return terminate(tree, graceMs, hasSignal ? graceMs / 2 : 0, () => tree.signal("SIGTERM"));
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
  await unlessAborted(exited, signal);
  if (!signal.aborted || child.pid === undefined) return exited;
  // Use an absolute path, because Windows searches the working directory first.
  const taskkill = join(process.env["SystemRoot"] ?? "C:/Windows", "System32/taskkill.exe");
  const error = await new Promise((resolve) => {
    execFile(taskkill, ["/f", "/t", "/pid", String(child.pid)], resolve);
  });
  if (error !== null) child.kill("SIGKILL");
  return exited;
}
