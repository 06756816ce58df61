import { CtlError } from "../ctl-error.ts";
import { ExitCode } from "../exit-codes.ts";
import type { Io } from "../io/io.ts";

/**
 * Reduces lists of age recipients to their keys. That keeps a private key from being sent to a member, and lets members
 * of older releases accept the contents of a recipients file. `label` names the option.
 */
export async function parseRecipientLists(
  io: Io,
  label: string,
  texts: readonly string[],
  exitCode: ExitCode = ExitCode.badArgs,
): Promise<string[]> {
  const { parseRecipients } = await import("@kvorum/server/offline");
  try {
    return parseRecipients(texts, (warning) => io.err(`Warning: ${label}: ${warning}\n`));
  } catch (error) {
    throw new CtlError(exitCode, `${label}: ${(error as Error).message}`);
  }
}
