/** Prompts for confirmation before destructive changes. Non-interactive runs are never prompted. */
import { CtlError } from "../ctl-error.ts";
import { ExitCode } from "../exit-codes.ts";
import type { Io } from "./io.ts";
import { StdinLines } from "./stdin-lines.ts";
import type { Style } from "./style.ts";

export const CONFIRM_THRESHOLD = 100;

export function isInteractive(io: Io): boolean {
  return io.stdinIsTerminal && io.stdoutIsTerminal && io.stderrIsTTY;
}

/** Throws unless the user can be prompted, for changes that a script must confirm with `--yes`. */
export function requireInteractive(io: Io): void {
  if (isInteractive(io) || io.assumesYes === true) return;
  const text = "nothing was changed: pass --yes to continue without a prompt";
  throw new CtlError(ExitCode.badArgs, text);
}

/**
 * Prompts the user and returns true on confirmation. Always true in a non-interactive run. `unseen` is the plan to
 * confirm, if the output format does not show it as text.
 */
export async function promptYesNo(
  io: Io,
  prompt: string,
  unseen?: { lines(style: Style): Iterable<string> },
): Promise<boolean> {
  if (!isInteractive(io) || io.assumesYes === true) return true;
  for (const line of unseen?.lines(await io.loadStyle("stderr")) ?? []) io.err(`${line}\n`);
  io.err(`${prompt} [y/N] `);
  const lines = new StdinLines(io.stdin);
  const response = await lines.readLineOrRemainder();
  await lines.close();
  return /^\s*y(?:es)?\s*$/i.test(response);
}

/** Prompts if more than `CONFIRM_THRESHOLD` keys would be deleted, and throws if the user declines. */
export async function confirmDeletion(io: Io, keyCount: number): Promise<void> {
  if (keyCount <= CONFIRM_THRESHOLD) return;
  if (await promptYesNo(io, `This deletes ${keyCount} keys. Continue?`)) return;
  throw new CtlError(ExitCode.interrupted, "nothing was deleted");
}
