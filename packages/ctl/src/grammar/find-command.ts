/**
 * Resolves the invoked command as Cobra's `Find` does: skips flags, accepts abbreviations, and suggests names for
 * typos. This precedes flag parsing, because the command determines which flags exist.
 */
import { distance } from "fastest-levenshtein";
import { quote } from "@kvorum/proto/go";
import {
  allFlags,
  leafCommand,
  type CommandPath,
  type CommandSpec,
  isRunnable,
  fullCommandName,
} from "./command-spec.ts";
import { guessCommands } from "./guesses.ts";
import { suggest } from "./suggest.ts";

const SUGGESTION_DISTANCE_MAX = 2;

export interface FoundCommand {
  readonly path: CommandPath;
  /** The arguments without the command names. */
  readonly args: readonly string[];
  readonly error?: string;
}

/** Reports whether `argument` consumes the next one. As in Cobra, an unknown flag does. */
function consumesNextArg(path: CommandPath, argument: string): boolean {
  if (argument.includes("=") || !argument.startsWith("-")) return false;
  const flags = allFlags(path);
  if (argument.startsWith("--")) {
    return flags.find((flag) => flag.name === argument.slice(2))?.kind !== "bool";
  }
  if (argument.length !== 2) return false;
  return flags.find((flag) => flag.shorthand === argument[1])?.kind !== "bool";
}

/** Returns the index of the first positional argument, or -1. */
function firstPositional(path: CommandPath, args: readonly string[]): number {
  for (let i = 0; i < args.length; i++) {
    const argument = args[i] as string;
    if (argument === "--") return -1;
    if (consumesNextArg(path, argument)) {
      i++;
    } else if (argument !== "" && !argument.startsWith("-")) {
      return i;
    }
  }
  return -1;
}

/**
 * Finds a subcommand by its name or an unambiguous abbreviation. If the parent is itself runnable, only exact names
 * match, because an abbreviation could be its argument.
 */
function matchCommand(parent: CommandSpec, name: string): CommandSpec | undefined {
  const commands = parent.commands ?? [];
  const exact = commands.find((command) => command.name === name);
  if (exact !== undefined || isRunnable(parent)) return exact;
  const matches = commands.filter((command) => command.name.startsWith(name));
  if (matches.length === 1) return matches[0];
  const inEtcdctl = matches.filter((command) => command.extension !== true);
  return inEtcdctl.length === 1 ? inEtcdctl[0] : undefined;
}

/** Returns the similar names that etcdctl would suggest or, if there are none, similar Kvorum commands. */
function suggestions(root: CommandSpec, name: string): string[] {
  const typed = name.toLowerCase();
  const commands = (root.commands ?? []).filter((command) => command.name !== "help");
  const [extensions, etcdctl] = [true, false].map((isExtension) =>
    commands
      .filter((command) => (command.extension === true) === isExtension)
      .map((command) => command.name),
  );
  const similar = etcdctl?.filter(
    (known) => distance(typed, known) <= SUGGESTION_DISTANCE_MAX || known.startsWith(typed),
  );
  if (similar !== undefined && similar.length > 0) return similar;
  // The distance limit scales with the name's length, because almost any short word is within two edits of a name such
  // as `ls`.
  return (extensions ?? []).filter((known) => distance(typed, known) <= known.length / 3);
}

/** Another tool's verb or a command without its group is more likely than a typo: `set` does not mean `get`. */
function suggestCommands({ commands = [] }: CommandSpec, typed: string): string[] {
  const names = commands.map(({ name }) => name);
  const nested = commands
    .filter((group) => group.commands?.some(({ name }) => name === typed))
    .map(({ name }) => `${name} ${typed}`);
  return (
    [guessCommands(typed, names), nested].find(({ length }) => length > 0) ?? suggest(typed, names)
  );
}

export function unknownCommand(path: CommandPath, name: string): string {
  const parent = leafCommand(path);
  const known =
    path[0].isDropIn === true ? suggestions(parent, name) : suggestCommands(parent, name);
  const hint = known.map((suggestion) => `\t${suggestion}\n`).join("");
  const text = `unknown command ${quote(name)} for ${quote(fullCommandName(path))}`;
  return hint === "" ? text : `${text}\n\nDid you mean this?\n${hint}`;
}

export function findCommand(root: CommandSpec, args: readonly string[]): FoundCommand {
  let path: CommandPath = [root];
  let rest = args;
  for (;;) {
    const index = firstPositional(path, rest);
    const name = rest[index];
    if (name === undefined) return { path, args: rest };
    const next = matchCommand(leafCommand(path), name);
    if (next === undefined) {
      const isRoot = path.length === 1;
      return isRoot
        ? { path, args: rest, error: unknownCommand(path, name) }
        : { path, args: rest };
    }
    path = [...path, next];
    rest = rest.toSpliced(index, 1);
  }
}
