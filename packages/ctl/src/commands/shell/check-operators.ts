/** An operator inside a word is text, as in `put dsn a=1;b=2`, except where the line shows that it was not meant so. */
import { badArguments } from "../../ctl-error.ts";
import { allFlags, type CommandSpec, leafCommand } from "../../grammar/command-spec.ts";
import { countExtraArguments } from "../../grammar/extra-arguments.ts";
import { findCommand } from "../../grammar/find-command.ts";
import { scanArguments, toFlagValues } from "../../grammar/scan-arguments.ts";
import { checkUnquotedRange, INNER_OPERATOR } from "../../input/range-mistake.ts";
import { NO_OPERATORS, scanLine } from "./parse-line.ts";

/** `words` is the command that `line` was parsed to. Throws CtlError. */
export function checkOperators(root: CommandSpec, line: string, words: readonly string[]): void {
  if (!words.some((word) => INNER_OPERATOR.test(word))) return;
  const suspects = scanLine(line)
    .filter(({ unquoted }) => INNER_OPERATOR.test(unquoted))
    .map(({ text }) => text);
  const { path, args } = findCommand(root, words);
  const command = leafCommand(path);
  const scanned = scanArguments(allFlags(path), args);
  const flags = toFlagValues(allFlags(path), scanned);
  const startsCommand = (word: string): boolean => {
    const last = /[;&|]([a-z-]+)$/.exec(word)?.[1];
    return [root, ...(root.commands ?? [])].some(({ name }) => name === last);
  };
  // The operator may also follow a flag's value, as in `del /a -w json;del /z`.
  const isRange = command.name === "del" && scanned.args.length > 1 && !flags.bool("range");
  if (isRange) checkUnquotedRange(scanned.args, suspects);
  const hasExtra = countExtraArguments(command, scanned) > 0;
  const isSplit = (word: string): boolean => hasExtra || (isRange && !scanned.args.includes(word));
  if (suspects.some((word) => startsCommand(word) && isSplit(word))) {
    throw badArguments(NO_OPERATORS);
  }
}
