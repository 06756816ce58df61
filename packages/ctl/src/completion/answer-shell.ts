/** The hidden command that the completion scripts call. Its first argument says in which form the words come. */
import type { CommandSpec } from "../grammar/command-spec.ts";
import type { Host } from "../host/host.ts";
import { complete } from "./complete.ts";
import { bashReply, splitLine } from "./shell-line.ts";

interface Request {
  /** Without the program's name. */
  readonly words: readonly string[];
  readonly reply?: (candidate: string) => string;
}

function requestOf(args: readonly string[]): Request {
  const [form, text = "", breaks = ""] = args;
  switch (form) {
    case "--bash": {
      const line = splitLine(text, breaks);
      return { words: line.words.slice(1), reply: (candidate) => bashReply(candidate, line) };
    }
    case "--line":
      return { words: splitLine(text).words.slice(1) };
    case "--base64":
      return {
        words: Buffer.from(text, "base64").toString().split("\0").slice(1),
        reply: (candidate) => Buffer.from(candidate).toString("base64"),
      };
    default:
      // The words themselves, as fish and the scripts of earlier releases give them.
      return { words: form === "--" ? args.slice(1) : args };
  }
}

/** Prints one candidate on each line. */
export async function answerShell(root: CommandSpec, host: Host): Promise<void> {
  const { words, reply = String } = requestOf(host.args.slice(1));
  for (const candidate of await complete(root, words, host)) host.out(`${reply(candidate)}\n`);
}
