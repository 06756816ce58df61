import { CtlError } from "../ctl-error.ts";
import { ExitCode } from "../exit-codes.ts";
import type { Io } from "../io/io.ts";

/** Reduces lists of age recipients to their keys, so that no private key is sent to a member. `label` names the option. */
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
