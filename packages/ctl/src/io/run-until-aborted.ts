import { terminateGroup, startWatchdog, HAS_PROCESS_GROUPS } from "./process-group.ts";
import {
  waitForExit,
  type ProgramFailure,
  startProgram,
  type StartOptions,
} from "./run-program.ts";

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
