import { endGroup, guardGroup, HAS_PROCESS_GROUPS } from "./process-group.ts";
import { outcomeOf, type ProgramFailure, startProgram, type StartOptions } from "./run-program.ts";

/** The signal that terminates a child process, and the grace period before it is killed. */
export interface Ending {
  readonly signal: AbortSignal;
  readonly graceMs: number;
}

/**
 * Like `runProgram`, but terminates the child and its descendants when the signal aborts or this process is
 * killed. Resolves when all of them have exited.
 */
export async function runUntil(
  { signal, graceMs }: Ending,
  program: readonly string[],
  options: StartOptions,
): Promise<ProgramFailure | undefined> {
  const child = startProgram(program, { ...options, detached: HAS_PROCESS_GROUPS });
  const outcome = outcomeOf(program, child);
  const { pid } = child;
  if (pid === undefined) return outcome;
  const release = guardGroup(pid, graceMs);
  let ending: Promise<void> | undefined;
  const end = (): void => {
    ending = endGroup(pid, graceMs);
  };
  signal.addEventListener("abort", end, { once: true });
  if (signal.aborted) end();
  const failure = await outcome;
  signal.removeEventListener("abort", end);
  await ending;
  release();
  return failure;
}
