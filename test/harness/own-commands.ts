/** What only kvorumctl has is left out of the help that is compared with etcdctl's. */
import { EXAMPLES } from "../../packages/ctl/src/commands/examples.ts";
import { ROOT } from "../../packages/ctl/src/commands/root.ts";
import type { CommandSpec } from "../../packages/ctl/src/grammar/command-spec.ts";

const escaped = (text: string): string => text.replaceAll(/[$()*+.?[\\\]^{|}]/g, "\\$&");
const below = (command: CommandSpec): CommandSpec[] =>
  (command.commands ?? []).flatMap((each) => [each, ...below(each)]);
const own = below(ROOT).filter((command) => command.own === true);
const lines = own.map(({ name, short }) => `${name} +${escaped(short)}`);

const COMMANDS = new RegExp(`^ {2}(?:${lines.join("|")})\\r?\\n`, "gm");
/** The section of a command's usage that lists its flags of our own. */
const FLAGS = /\r?\n\r?\nFlags that etcdctl does not have:(?:\r?\n +-[^\r\n]*)+/g;
/** The examples that etcdctl's help lacks. */
const examples = Object.values(EXAMPLES).map((text) => escaped(text).replaceAll("\n", "\\r?\\n"));
const EXAMPLE_SECTIONS = new RegExp(
  `\\r?\\n\\r?\\nExamples:\\r?\\n(?:${examples.join("|")})(?=\\r?\\n\\r?\\n)`,
  "g",
);

/** Patterns for lines of help, with what replaces them. */
export const OWN_HELP: readonly (readonly [RegExp, string])[] = [
  [COMMANDS, ""],
  [FLAGS, ""],
  [EXAMPLE_SECTIONS, ""],
];
