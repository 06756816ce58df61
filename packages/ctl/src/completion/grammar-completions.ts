/**
 * Completes command names, flag names and flag choices with yargs. Loading yargs costs more CPU than a short command
 * can afford, so only completion imports it; commands are parsed with yargs-parser alone.
 */
import type { Argv, Options } from "yargs";
import {
  allFlags,
  leafCommand,
  type CommandPath,
  type CommandSpec,
  type FlagSpec,
} from "../grammar/command-spec.ts";
import { findCommand } from "../grammar/find-command.ts";

/** Disables the yargs parsing features that etcdctl does not have. */
const PARSER_CONFIG = {
  "boolean-negation": false,
  "camel-case-expansion": false,
  "dot-notation": false,
  "duplicate-arguments-array": true,
  "parse-numbers": false,
  "parse-positional-numbers": false,
  "short-option-groups": true,
};

async function createYargs(): Promise<Argv> {
  const { default: yargs } = await import("yargs");
  return yargs([])
    .parserConfiguration(PARSER_CONFIG)
    .locale("en")
    .exitProcess(false)
    .help(false)
    .version(false)
    .recommendCommands();
}

function completionOption(flag: FlagSpec): Options {
  return {
    type: flag.kind === "bool" ? "boolean" : "string",
    description: flag.usage,
    ...(flag.choices === undefined ? {} : { choices: flag.choices }),
  };
}

/** Declares a command's flags, and the commands directly below it, to yargs. */
function declareCommand(yargs: Argv, path: CommandPath): Argv {
  const options = allFlags(path).map((flag) => [flag.name, completionOption(flag)] as const);
  yargs.options(Object.fromEntries(options));
  for (const child of leafCommand(path).commands ?? []) yargs.command(child.name, child.short);
  return yargs;
}

/**
 * Lists completions for the last of `words`, a command line without the program name. The words before it
 * select the command by the same rules as when it runs, abbreviations included.
 */
export async function grammarCompletions(
  root: CommandSpec,
  words: readonly string[],
): Promise<readonly string[]> {
  const last = words.at(-1) ?? "";
  const { path, args } = findCommand(root, words.slice(0, -1));
  const yargs = declareCommand(await createYargs(), path);
  const completions = await yargs.getCompletion([...args, last]);
  // If $SHELL is zsh, yargs appends ":description", which the completion scripts would insert as part of the word.
  const candidates = completions.map((candidate) => candidate.replace(/^([\w-]+):.*/s, "$1"));
  return candidates.filter((candidate) => candidate.startsWith(last)).toSorted();
}
