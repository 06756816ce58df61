/** Renders commands.md from the kvorumctl command specs. */
import { getExamples } from "../../packages/ctl/src/commands/examples.ts";
import { ROOT } from "../../packages/ctl/src/commands/root.ts";
import {
  leafCommand,
  type CommandPath,
  type FlagSpec,
  isExtensionCommand,
  isRunnable,
  fullCommandName,
} from "../../packages/ctl/src/grammar/command-spec.ts";
import { variableNames } from "../../packages/ctl/src/grammar/environment.ts";
import {
  defaultValue,
  isDefaultZero,
  formatFlagValue,
} from "../../packages/ctl/src/grammar/flag-values.ts";
import { byName, code, codeBlock, escapeText, table } from "./markdown.ts";

const EXTENSION = " †";
const FLAG_HEADINGS = ["Flag", "Type", "Default", "Description"];
/** A flag that this many commands describe in the same words is described once, under "Shared flags". */
const MIN_SHARING_COMMANDS = 2;
const MIN_LINKED_WORDS = 40;

export function commandsPage(): string[] {
  const topLevel = children([ROOT]);
  const groups = [...new Set((ROOT.commands ?? []).map((command) => groupOf([ROOT, command])))];
  const commands = topLevel.flatMap(withDescendants);
  const shared = findSharedFlags(commands);
  const sharedRows = new Set(shared.map(rowText));
  return [
    "# kvorumctl commands",
    "Commands and flags marked † are Kvorum extensions that etcdctl does not have. See also " +
      "[output formats](json-output.md) and [exit codes](exit-codes.md).",
    ...groups.map((group) =>
      renderIndex(
        group,
        topLevel.filter((path) => groupOf(path) === group),
      ),
    ),
    "## Global flags",
    "Every command accepts these flags. A flag [takes precedence](../guides/cli.md#flags-and-variables) over its variables, and the first variable over the second.",
    table(
      ["Flag", "Environment variables", "Type", "Default", "Description"],
      (ROOT.persistentFlags ?? []).toSorted(byName).map((flag) =>
        flagRow(flag).toSpliced(
          1,
          0,
          variableNames(flag)
            .map((name) => code(name))
            .join(", "),
        ),
      ),
    ),
    "## Shared flags",
    "A command accepts one of these flags only if its section names it.",
    table(FLAG_HEADINGS, shared.map(sharedRow)),
    ...commands.flatMap((path) => renderSection(path, commands, sharedRows)),
  ];
}

function withDescendants(path: CommandPath): CommandPath[] {
  return [path, ...children(path).flatMap(withDescendants)];
}

function visibleFlags(path: CommandPath): FlagSpec[] {
  const inherited = path.slice(1).flatMap(({ persistentFlags = [] }) => persistentFlags);
  return [...(leafCommand(path).flags ?? []), ...inherited]
    .filter(({ hidden }) => hidden !== true)
    .toSorted(byName);
}

/** Returns at most one flag of each name, the most common one, so that a name identifies its row. */
function findSharedFlags(commands: readonly CommandPath[]): FlagSpec[] {
  const uses = [...Map.groupBy(commands.flatMap(visibleFlags), rowText).values()]
    .filter(({ length }) => length >= MIN_SHARING_COMMANDS)
    .toSorted((a, b) => a.length - b.length);
  return [...new Map(uses.flat().map((flag) => [flag.name, flag])).values()].toSorted(byName);
}

/** The mark of an extension depends on the command, so it goes with the flag's name in the command's section. */
function sharedRow(flag: FlagSpec): string[] {
  return flagRow({ ...flag, extension: false });
}

function rowText(flag: FlagSpec): string {
  return sharedRow(flag).join("|");
}

function children(path: CommandPath): CommandPath[] {
  return (leafCommand(path).commands ?? []).toSorted(byName).map((child) => [...path, child]);
}

function groupOf(path: CommandPath): string {
  return leafCommand(path).group ?? "Other commands";
}

/** Returns the command as typed after the binary name, such as "lease grant". */
function shortName(path: CommandPath): string {
  return fullCommandName(path).slice(ROOT.name.length + 1);
}

function link(path: CommandPath): string {
  const name = shortName(path);
  return `[${code(name)}](#${name.replaceAll(" ", "-")})`;
}

function renderIndex(heading: string, paths: readonly CommandPath[]): string {
  const rows = paths.map((path) => [
    link(path) + (isExtensionCommand(path) ? EXTENSION : ""),
    escapeText(leafCommand(path).short),
  ]);
  return table([heading, "Description"], rows);
}

function markedName(flag: FlagSpec): string {
  return code(`--${flag.name}`) + (flag.extension === true ? EXTENSION : "");
}

function flagRow(flag: FlagSpec): string[] {
  const shorthand = flag.shorthand === undefined ? "" : `${code(`-${flag.shorthand}`)}, `;
  return [
    shorthand + markedName(flag),
    flag.unit === undefined ? flag.kind : `${flag.kind} (${flag.unit})`,
    isDefaultZero(flag) ? "" : code(formatFlagValue(flag.kind, defaultValue(flag))),
    escapeText(flag.usage),
  ];
}

function paragraphsOf(path: CommandPath): string[] {
  const { long, short } = leafCommand(path);
  return (long ?? short).trim().split(/\n{2,}/);
}

/** Renders a paragraph of prose, or a link to it if it is long and an earlier command has it too. */
function renderParagraph(
  text: string,
  path: CommandPath,
  commands: readonly CommandPath[],
): string {
  const first = commands.find((other) => paragraphsOf(other).includes(text)) ?? path;
  const words = text.split(/\s+/);
  if (first === path || words.length < MIN_LINKED_WORDS) return escapeText(text);
  return `The paragraph "${escapeText(words.slice(0, 5).join(" "))} …" of ${link(first)} applies too.`;
}

/** Renders a help description. Runs of paragraphs with indented or aligned lines become one code block. */
function renderDescription(path: CommandPath, commands: readonly CommandPath[]): string[] {
  const blocks: { text: string; isCode: boolean }[] = [];
  for (const paragraph of paragraphsOf(path)) {
    const isCode = /^[ \t#]|\S {3,}\S/m.test(paragraph);
    const last = blocks.at(-1);
    if (isCode && last?.isCode === true) last.text += `\n\n${paragraph}`;
    else blocks.push({ text: paragraph, isCode });
  }
  return blocks.map(({ text, isCode }) =>
    isCode ? codeBlock("text", text) : renderParagraph(text, path, commands),
  );
}

/** Omits a group's examples, which repeat its subcommands', and a lone example that only fills in the usage line. */
function usefulExamples(path: CommandPath): string | undefined {
  if (!isRunnable(leafCommand(path))) return undefined;
  const examples = getExamples(path)?.replace(/^ {2}/gm, "").trim();
  return /^(?:#.*\n)?kvorumctl(?: [\w/][\w/.:-]*)+$/.test(examples ?? "") ? undefined : examples;
}

function renderSection(
  path: CommandPath,
  commands: readonly CommandPath[],
  sharedRows: ReadonlySet<string>,
): string[] {
  const command = leafCommand(path);
  const usage = [...path.slice(0, -1).map(({ name }) => name), command.use].join(" ");
  const { own = [], shared = [] } = Object.groupBy(visibleFlags(path), (flag) =>
    sharedRows.has(rowText(flag)) ? "shared" : "own",
  );
  const sharedNames = shared.map(markedName).join(", ");
  const examples = usefulExamples(path);
  // The mark is not in the heading, because it would become a part of the anchor.
  const isMarked = path.length > 2 && path.find(({ extension }) => extension === true) === command;
  return [
    `${"#".repeat(path.length)} ${shortName(path)}`,
    ...(isMarked ? ["† etcdctl does not have this subcommand."] : []),
    ...renderDescription(path, commands),
    ...(isRunnable(command) && command.use !== command.name ? [codeBlock("text", usage)] : []),
    ...(own.length > 0 ? [table(FLAG_HEADINGS, own.map(flagRow))] : []),
    ...(shared.length > 0 ? [`[Shared flags](#shared-flags): ${sharedNames}`] : []),
    ...(examples === undefined ? [] : ["Examples:", codeBlock("sh", examples)]),
  ];
}
