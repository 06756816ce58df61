/** Prompts for confirmation before deleting many keys. Non-interactive runs are never prompted. */
import { CtlError } from "../ctl-error.ts";
import { ExitCode } from "../exit-codes.ts";
import type { Host } from "./host.ts";
import { StdinLines } from "./stdin-lines.ts";

export const CONFIRM_THRESHOLD = 100;

export function isInteractive(host: Host): boolean {
  return host.stdinIsTerminal && host.stdoutIsTerminal && host.stderrIsTTY;
}

/** Prompts the user and returns true on confirmation. Always true in a non-interactive run. */
export async function promptYesNo(host: Host, prompt: string): Promise<boolean> {
  if (!isInteractive(host)) return true;
  host.err(`${prompt} [y/N] `);
  const lines = new StdinLines(host.stdin);
  const response = await lines.nextOrRest();
  await lines.close();
  return /^\s*y(?:es)?\s*$/i.test(response);
}

/** Prompts if more than `CONFIRM_THRESHOLD` keys would be deleted, and throws if the user declines. */
export async function confirmDeletion(host: Host, keys: number): Promise<void> {
  if (keys <= CONFIRM_THRESHOLD) return;
  if (await promptYesNo(host, `This deletes ${keys} keys. Continue?`)) return;
  throw new CtlError(ExitCode.interrupted, "nothing was deleted");
}
