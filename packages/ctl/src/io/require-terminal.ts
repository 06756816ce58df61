import { CtlError } from "../ctl-error.ts";
import { ExitCode } from "../exit-codes.ts";
import type { Io } from "./io.ts";

/** Throws CtlError unless stdin and stdout are terminals. `alternative` is the advice for non-interactive use. */
export function requireTerminal(
  { stdinIsTerminal, stdoutIsTerminal }: Io,
  feature: string,
  alternative: string,
): void {
  if (stdinIsTerminal && stdoutIsTerminal) return;
  const missing = stdinIsTerminal ? "stdout" : "stdin";
  const text = `${feature} requires a terminal, but ${missing} is not one; ${alternative}`;
  throw new CtlError(ExitCode.badFeature, text);
}
