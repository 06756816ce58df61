/** Prompts for confirmation before destructive changes. Non-interactive runs are never prompted. */
import { badArguments, interruptedError } from "../ctl-error.ts";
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
  throw badArguments("nothing was changed: pass --yes to continue without a prompt");
}

/**
 * Prompts the user, and ends the command with the message `outcome` unless they confirm. A non-interactive run continues.
 * `unseen` is the plan to confirm, if the output format does not show it as text.
 */
export async function confirmOrAbort(
  io: Io,
  prompt: string,
  outcome = "nothing was changed",
  unseen?: { lines(style: Style): Iterable<string> },
): Promise<void> {
  if (!isInteractive(io) || io.assumesYes === true) return;
  for (const line of unseen?.lines(await io.loadStyle("stderr")) ?? []) io.err(`${line}\n`);
  io.err(`${prompt} [y/N] `);
  const lines = new StdinLines(io.stdin);
  const response = await lines.readLineOrRemainder();
  await lines.close();
  if (!/^\s*y(?:es)?\s*$/i.test(response)) throw interruptedError(outcome);
}

/** Prompts if more than `CONFIRM_THRESHOLD` keys would be deleted, and throws if the user declines. */
export async function confirmDeletion(io: Io, keyCount: number): Promise<void> {
  if (keyCount <= CONFIRM_THRESHOLD) return;
  await confirmOrAbort(io, `This deletes ${keyCount} keys. Continue?`, "nothing was deleted");
}
