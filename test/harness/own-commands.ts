/** Removes kvorumctl's own commands, flags and examples from help text before it is compared with etcdctl's. */
import { EXAMPLES } from "../../packages/ctl/src/commands/tree/examples.ts";
import { ROOT } from "../../packages/ctl/src/commands/tree/root.ts";
import type { CommandSpec } from "../../packages/ctl/src/grammar/command-spec.ts";

const escaped = (text: string): string => text.replaceAll(/[$()*+.?[\\\]^{|}]/g, "\\$&");
const below = (command: CommandSpec): CommandSpec[] =>
  (command.commands ?? []).flatMap((each) => [each, ...below(each)]);
const own = below(ROOT).filter((command) => command.own === true);
const lines = own.map(({ name, short }) => `${name} +${escaped(short)}`);

const COMMANDS = new RegExp(`^ {2}(?:${lines.join("|")})\\r?\\n`, "gm");
/** The usage section that lists a command's kvorumctl-only flags. */
const FLAGS = /\r?\n\r?\nFlags that etcdctl does not have:(?:\r?\n +-[^\r\n]*)+/g;
/** The examples that etcdctl's help lacks. */
const examples = Object.values(EXAMPLES).map((text) => escaped(text).replaceAll("\n", "\\r?\\n"));
const EXAMPLE_SECTIONS = new RegExp(
  `\\r?\\n\\r?\\nExamples:\\r?\\n(?:${examples.join("|")})(?=\\r?\\n\\r?\\n)`,
  "g",
);

/** Patterns that match kvorumctl-only help text, with their replacements. */
export const OWN_HELP: readonly (readonly [RegExp, string])[] = [
  [COMMANDS, ""],
  [FLAGS, ""],
  [EXAMPLE_SECTIONS, ""],
];
