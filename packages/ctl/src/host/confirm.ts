/** Prompts for confirmation before deleting many keys. Non-interactive runs are never prompted. */
import { CtlError } from "../ctl-error.ts";
import { ExitCode } from "../exit-codes.ts";
import type { Host } from "./host.ts";
import { StdinLines } from "./stdin-lines.ts";

/** Deleting more keys than this requires confirmation. */
export const UNASKED_MAX = 100;

/** True if stdin, stdout and stderr are all terminals. */
export function hasPerson(host: Host): boolean {
  return host.stdinIsTerminal && host.stdoutIsTerminal && host.stderrHasAudience;
}

/** Prompts the user and returns true on confirmation. Always true in a non-interactive run. */
export async function isAgreed(host: Host, question: string): Promise<boolean> {
  if (!hasPerson(host)) return true;
  host.err(`${question} [y/N] `);
  const lines = new StdinLines(host.stdin);
  const answer = await lines.nextOrRest();
  await lines.close();
  return /^\s*y(?:es)?\s*$/i.test(answer);
}

/** Throws unless the user confirms. */
export async function confirmDeletion(host: Host, keys: number): Promise<void> {
  if (keys <= UNASKED_MAX) return;
  if (await isAgreed(host, `This deletes ${keys} keys. Continue?`)) return;
  throw new CtlError(ExitCode.interrupted, "nothing was deleted");
}
