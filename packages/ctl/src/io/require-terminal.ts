import { badFeature } from "../ctl-error.ts";
import type { Io } from "./io.ts";

/** Throws CtlError unless stdin and stdout are terminals. `alternative` is the advice for non-interactive use. */
export function requireTerminal(
  { stdinIsTerminal, stdoutIsTerminal }: Io,
  feature: string,
  alternative: string,
): void {
  if (stdinIsTerminal && stdoutIsTerminal) return;
  const missing = stdinIsTerminal ? "stdout" : "stdin";
  throw badFeature(`${feature} requires a terminal, but ${missing} is not one; ${alternative}`);
}

/** Like `requireTerminal`, for a view that moves the cursor. */
export function requireScreen(io: Io, feature: string, alternative: string): void {
  requireTerminal(io, feature, alternative);
  if (io.env["TERM"] !== "dumb") return;
  throw badFeature(`${feature} requires cursor control, but TERM is dumb; ${alternative}`);
}
