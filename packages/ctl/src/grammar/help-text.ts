/** Renders help and usage text in Cobra's format. */
import { quote } from "@kvorum/proto/go";
import {
  leafCommand,
  type CommandPath,
  type CommandSpec,
  type FlagSpec,
  inheritedFlags,
  isRunnable,
  localFlags,
  fullCommandName,
} from "./command-spec.ts";
import { findCommand } from "./find-command.ts";
import { defaultValue, isDefaultZero, formatFlagValue } from "./flag-values.ts";

const NAME_WIDTH_MIN = 11;
export const EXTENSION_FLAGS_HEADING = "Flags that etcdctl does not have:";

/** Highlights section headings on a terminal. */
export type Emphasis = (text: string) => string;
const plain: Emphasis = (text) => text;

const byName = (a: { name: string }, b: { name: string }): number =>
  a.name < b.name ? -1 : Number(a.name > b.name);

function formatDefault(flag: FlagSpec): string {
  const value = defaultValue(flag);
  return flag.kind === "string" ? quote(String(value)) : formatFlagValue(flag.kind, value);
}

/** Formats one line per flag, with aligned descriptions. */
export function flagUsages(flags: readonly FlagSpec[]): string {
  const visible = flags.filter((flag) => flag.hidden !== true).toSorted(byName);
  const heads = visible.map((flag) => {
    const short = flag.shorthand === undefined ? "    " : `-${flag.shorthand}, `;
    return `  ${short}--${flag.name}${flag.kind === "bool" ? "" : ` ${flag.kind}`}`;
  });
  const width = Math.max(0, ...heads.map((head) => head.length)) + 3;
  const lines = visible.map((flag, i) => {
    const defaultNote = isDefaultZero(flag) ? "" : ` (default ${formatDefault(flag)})`;
    return `${(heads[i] ?? "").padEnd(width)}${flag.usage}${defaultNote}\n`;
  });
  return lines.join("");
}

function commandLines(commands: readonly CommandSpec[], width: number): string {
  return commands.map((command) => `\n  ${command.name.padEnd(width)} ${command.short}`).join("");
}

function commandSection(command: CommandSpec, strong: Emphasis): string {
  const commands = (command.commands ?? []).toSorted(byName);
  const width = Math.max(NAME_WIDTH_MIN, ...commands.map(({ name }) => name.length));
  const groups = [...new Set((command.commands ?? []).flatMap(({ group }) => group ?? []))];
  if (groups.length === 0) {
    return `\n\n${strong("Available Commands:")}${commandLines(commands, width)}`;
  }
  return GROUPS.filter((title) => groups.includes(title))
    .map((title) => {
      const members = commands.filter(({ group }) => group === title);
      return `\n\n${strong(title)}${commandLines(members, width)}`;
    })
    .join("");
}

/** The command group headings, in the order of the top-level help. */
const GROUPS = [
  "Key-value commands",
  "Cluster maintenance commands",
  "Concurrency commands",
  "Authentication commands",
  "Utility commands",
] as const;

function useLine(path: CommandPath): string {
  const command = leafCommand(path);
  const parents = path.slice(0, -1).map(({ name }) => name);
  return [...parents, command.use].join(" ") + (command.plainUseLine === true ? "" : " [flags]");
}

function flagSection(title: string, flags: readonly FlagSpec[]): string {
  const usages = flagUsages(flags).trimEnd();
  return usages === "" ? "" : `\n\n${title}\n${usages}`;
}

/** Returns the usage text that is printed after a usage error. It ends with a newline. */
export function formatUsage(
  path: CommandPath,
  strong: Emphasis = plain,
  example: string | undefined = leafCommand(path).example,
): string {
  const command = leafCommand(path);
  const hasCommands = (command.commands ?? []).length > 0;
  const parts = [strong("Usage:")];
  if (isRunnable(command)) parts.push(`\n  ${useLine(path)}`);
  if (hasCommands) parts.push(`\n  ${fullCommandName(path)} [command]`);
  if (example !== undefined) parts.push(`\n\n${strong("Examples:")}\n${example}`);
  if (hasCommands) parts.push(commandSection(command, strong));
  const flags = localFlags(path);
  const isExtension = (flag: FlagSpec): boolean => flag.extension === true;
  parts.push(
    flagSection(
      strong("Flags:"),
      flags.filter((flag) => !isExtension(flag)),
    ),
  );
  parts.push(flagSection(strong(EXTENSION_FLAGS_HEADING), flags.filter(isExtension)));
  parts.push(flagSection(strong("Global Flags:"), inheritedFlags(path)));
  if (hasCommands) {
    parts.push(
      `\n\nRun "${fullCommandName(path)} [command] --help" to see a command's usage and flags.`,
    );
  }
  return `${parts.join("")}\n`;
}

function commonSection(root: CommandSpec, strong: Emphasis): string {
  const { common = [] } = root;
  if (common.length === 0) return "";
  const commands = common.map((name) => ({
    ...leafCommand(findCommand(root, name.split(" ")).path),
    name,
  }));
  const width = Math.max(...common.map((name) => name.length)) + 1;
  return `${strong("Common commands:")}${commandLines(commands, width)}\n\n`;
}

/** Returns a command's help page. */
export function formatHelp(path: CommandPath, strong: Emphasis = plain, example?: string): string {
  const command = leafCommand(path);
  const description = (command.long ?? command.short).trimEnd();
  const [root] = path;
  const page = `${description}\n\n${commonSection(command, strong)}${formatUsage(path, strong, example)}`;
  if (root.commands?.some(({ name }) => name === "options") !== true) return page;
  return `${page}Run "${root.name} options" to list the flags that every command accepts.\n`;
}
