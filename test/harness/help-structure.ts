/**
 * Reduces help and usage text to the structure that kvorumctl shares with etcdctl: usage lines, commands, and flags
 * with their types and defaults. Descriptions, examples and kvorumctl's additions are removed.
 */
import { ROOT } from "../../packages/ctl/src/commands/root.ts";
import type { CommandSpec } from "../../packages/ctl/src/grammar/command-spec.ts";

const descendants = (command: CommandSpec): CommandSpec[] =>
  (command.commands ?? []).flatMap((command) => [command, ...descendants(command)]);
const EXTENSION_COMMANDS = new Set(
  descendants(ROOT).flatMap(({ extension, name, short }) =>
    extension === true ? `${name} ${short}` : [],
  ),
);

/**
 * Matches the description at the start of a help page. Help pages, unlike usage errors, end with a reference to
 * `options`.
 */
const DESCRIPTION = /^[\s\S]+?(?=\r?\n\r?\nUsage:[\s\S]*\n(?:Use|Run) "\w+ options")/;
/** The closing lines that refer to other help pages. Only the quoted command is compared. */
const FOOTER = /\b(?:Use|Run) ("\w+ (?:options|[\w -]*\[command\] --help)") .*/g;
const OPTIONS_TITLE = /^.*\bcommand\b.*:(?=\r?\n\r?\n +--)/;
const EXAMPLES = /\r?\n\r?\nExamples:(?:(?:\r?\n)+ .*)+/g;
const EXTENSION_FLAGS = /\r?\n\r?\nFlags that etcdctl does not have:(?:\r?\n +-.*)+/g;
const COMMAND_LIST = /^(?:Available Commands:|[\w -]+ commands)(?:\r?\n {2}\S.*)+/gm;
const COMMAND = /(\r?\n {2})(\S+) +(.*)/g;
const FLAG = /^( {2}(?:-\w,| {3}) --[\w-]+(?: \w+)?) {3,}.*?( \(default .*\))?$/gm;

function toCommandNames(list: string): string {
  return list.replaceAll(COMMAND, (_, indent: string, name: string, short: string) =>
    EXTENSION_COMMANDS.has(`${name} ${short}`) ? "" : indent + name,
  );
}

export function toHelpStructure(text: string): string {
  return text
    .replace(DESCRIPTION, "<description>")
    .replace(OPTIONS_TITLE, "<description>")
    .replaceAll(FOOTER, "<see $1>")
    .replaceAll(EXAMPLES, "")
    .replaceAll(EXTENSION_FLAGS, "")
    .replaceAll(COMMAND_LIST, toCommandNames)
    .replaceAll(FLAG, "$1$2");
}
