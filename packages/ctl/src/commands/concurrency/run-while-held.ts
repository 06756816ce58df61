import type { FlagValues } from "../../grammar/flag-values.ts";
import type { ProgramFailure } from "../../io/run-program.ts";
import { runUntilAborted } from "../../io/run-until-aborted.ts";

/** The outcome of a program that was terminated because the resource it depends on was lost. */
export const LOST: unique symbol = Symbol("lost");

/** The exit status that shells report for a process terminated by SIGTERM. */
const SIGTERM_STATUS = 143;

interface HoldSignals {
  /** Aborts when the held resource is lost. */
  readonly held: AbortSignal;
  /** Aborts when this command receives a signal, which also terminates the program. */
  readonly interruption: AbortSignal;
}

/** Runs a program until it exits or must be terminated. `--grace` limits how long it may take to exit. */
export async function runWhileHeld(
  flags: FlagValues,
  { held, interruption }: HoldSignals,
  program: readonly string[],
  env: NodeJS.ProcessEnv,
): Promise<ProgramFailure | typeof LOST | undefined> {
  const signal = AbortSignal.any([held, interruption]);
  const termination = { signal, graceMs: flags.number("grace") * 1000 };
  const failure = await runUntilAborted(termination, program, { env });
  if (interruption.aborted) return exitedOnSigterm(failure) ? undefined : failure;
  return held.aborted ? LOST : failure;
}

function exitedOnSigterm(failure: ProgramFailure | undefined): boolean {
  return failure?.signal === "SIGTERM" || failure?.exitCode === SIGTERM_STATUS;
}
