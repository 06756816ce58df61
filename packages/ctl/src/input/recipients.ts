import { commandError, CtlError } from "../ctl-error.ts";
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

/** Releases before 0.7.0 give these reasons for keys that `parseRecipientLists` has accepted. */
const OLD_REJECTION = /recipient is not an age public key|has an unsupported key type/;

export function explainRejectedRecipient(error: unknown): never {
  if (!(error instanceof Error) || !OLD_REJECTION.test(error.message)) throw error;
  throw commandError(
    "SSH and hardware keys need Kvorum 0.7.0 or later: upgrade the members, or use a key from age-keygen",
  );
}
