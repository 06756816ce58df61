/** Points the commands in a member's message at its cluster. A member cannot know how its client reaches it. */
import { EtcdError } from "@kvorum/proto";
import { getConnectionFlags } from "./connection-flags.ts";
import { formatFlags, formatVariables } from "./suggested-command.ts";

/** Global flags may precede the command, so the end of the command in the sentence need not be found. */
const PROGRAM = /(?<=^|[\s"`(])kvorumctl(?= (?!of |release)[a-z])/g;

export function addConnectionFlags(message: string): string {
  const connection = getConnectionFlags();
  const [variables, flags] = [formatVariables(connection), formatFlags(connection.flags)];
  // The text may quote a suggested command, which has them already.
  if ([...variables, ...flags].every((word) => message.includes(word))) return message;
  const words = [...variables, "kvorumctl", ...flags];
  return message.replaceAll(PROGRAM, () => words.join(" "));
}

/** Changes only the part of `message` that a member wrote, which is that of `error` or of one of its causes. */
export function withMemberAdvice(message: string, error: unknown): string {
  if (error instanceof EtcdError) {
    return message.replace(error.message, () => addConnectionFlags(error.message));
  }
  return error instanceof Error ? withMemberAdvice(message, error.cause) : message;
}
