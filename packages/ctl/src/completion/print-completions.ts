/** Handles the hidden command that completion scripts call. Its first argument selects the input format. */
import type { CommandSpec } from "../grammar/command-spec.ts";
import type { Io } from "../io/io.ts";
import { complete } from "./complete.ts";
import { bashReply, splitLine } from "./shell-line.ts";

interface Request {
  /** The command line without the program name. */
  readonly words: readonly string[];
  readonly formatReply?: (candidate: string) => string;
}

function parseRequest(args: readonly string[]): Request {
  const [format, text = "", breaks = ""] = args;
  switch (format) {
    case "--bash": {
      const line = splitLine(text, breaks);
      return { words: line.words.slice(1), formatReply: (candidate) => bashReply(candidate, line) };
    }
    case "--line":
      return { words: splitLine(text).words.slice(1) };
    case "--base64":
      return {
        words: Buffer.from(text, "base64").toString().split("\0").slice(1),
        formatReply: (candidate) => Buffer.from(candidate).toString("base64"),
      };
    default:
      // fish passes the words as separate arguments.
      return { words: format === "--" ? args.slice(1) : args };
  }
}

/** Prints one candidate per line. */
export async function printCompletions(root: CommandSpec, io: Io): Promise<void> {
  const { words, formatReply = String } = parseRequest(io.args.slice(1));
  for (const candidate of await complete(root, words, io)) io.out(`${formatReply(candidate)}\n`);
}
