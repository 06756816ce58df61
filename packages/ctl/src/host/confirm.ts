/** Asks a person before many keys are deleted. Scripts are never asked. */
import { CtlError } from "../ctl-error.ts";
import { ExitCode } from "../exit-codes.ts";
import type { Host } from "./host.ts";
import { StdinLines } from "./stdin-lines.ts";

/** More keys than this are worth a question. */
export const UNASKED_MAX = 100;

/** True when a person reads and types. */
export function hasPerson(host: Host): boolean {
  return host.stdinIsTerminal && host.stdoutIsTerminal && host.stderrHasAudience;
}

/** True if the person at the terminal agrees, or there is none. */
export async function isAgreed(host: Host, question: string): Promise<boolean> {
  if (!hasPerson(host)) return true;
  host.err(`${question} [y/N] `);
  const lines = new StdinLines(host.stdin);
  const answer = await lines.nextOrRest();
  await lines.close();
  return /^\s*y(?:es)?\s*$/i.test(answer);
}

/** Ends the command unless the person agrees. */
export async function confirmDeletion(host: Host, keys: number): Promise<void> {
  if (keys <= UNASKED_MAX) return;
  if (await isAgreed(host, `This deletes ${keys} keys. Go on?`)) return;
  throw new CtlError(ExitCode.interrupted, "nothing was deleted");
}
