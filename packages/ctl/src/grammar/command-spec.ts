/**
 * The command tree as data. Nothing here loads a command's code: `load` is called for the one
 * command that runs.
 */
/** The kinds of flag values of Go's pflag, by the names that help prints for them. */
export type FlagKind = "bool" | "string" | "strings" | "int" | "uint" | "duration";

/** A duration is a number of nanoseconds. */
export type FlagValue = boolean | string | number | bigint | readonly string[];

/** Things whose names completion looks up: keys in the cluster, contexts in their file, settings here. */
export type NamedThing = "key" | "member" | "lease" | "user" | "role" | "context" | "setting";

export interface FlagSpec {
  readonly name: string;
  readonly shorthand?: string;
  readonly kind: FlagKind;
  /** The unit of a plain number. The flag also takes a size or a duration with a unit. */
  readonly unit?: "bytes" | "seconds";
  /** The kind's zero value when absent. */
  readonly default?: FlagValue;
  readonly usage: string;
  /** Left out of help. */
  readonly hidden?: boolean;
  /** Offered by shell completion. */
  readonly choices?: readonly string[];
  /** The value names such a thing. Completion looks it up. */
  readonly completes?: NamedThing;
  /** True when etcdctl's command has no such flag. Help lists it apart. */
  readonly own?: boolean;
}

/** Checks a command's arguments before it runs. Returns the text of the error, or undefined. */
export type ArgumentRule = (args: readonly string[], commandPath: string) => string | undefined;

export interface CommandSpec {
  readonly name: string;
  /** The usage line after the path of the parent: "get [options] <key> [range_end]". */
  readonly use: string;
  readonly short: string;
  /** Printed in place of `short` by help. */
  readonly long?: string;
  readonly example?: string;
  /** Title of the group that the root's help lists it under. */
  readonly group?: string;
  readonly flags?: readonly FlagSpec[];
  /** Flags that subcommands take, too. */
  readonly persistentFlags?: readonly FlagSpec[];
  readonly commands?: readonly CommandSpec[];
  /** True when etcdctl has no such command. An abbreviation that fits both means etcdctl's command. */
  readonly own?: boolean;
  /** Leaves "[flags]" out of the usage line. */
  readonly plainUseLine?: boolean;
  readonly argumentRule?: ArgumentRule;
  /** The arguments name these things, one after another. Completion looks them up. */
  readonly completes?: readonly NamedThing[];
  /**
   * Loads the command's code, which `run.ts` calls. The grammar does not depend on the type of its context.
   */
  readonly load?: () => Promise<(context: never) => Promise<unknown>>;
}

/** A command together with the commands above it, the root first. */
export type CommandPath = readonly [CommandSpec, ...CommandSpec[]];

export function commandOf(path: CommandPath): CommandSpec {
  return path[path.length - 1] as CommandSpec;
}

/** "kvorumctl lease grant". */
export function pathName(path: CommandPath): string {
  return path.map((command) => command.name).join(" ");
}

export const HELP_FLAG = "help";
/** The hidden command that completion scripts call, with the words of the line so far. */
export const COMPLETE_COMMAND = "__complete";

function helpFlag(path: CommandPath): FlagSpec {
  return {
    name: HELP_FLAG,
    shorthand: "h",
    kind: "bool",
    usage: `help for ${commandOf(path).name}`,
    hidden: path.length === 1,
  };
}

/** The command's own flags, including those that its subcommands inherit. */
export function localFlags(path: CommandPath): FlagSpec[] {
  const command = commandOf(path);
  return [...(command.flags ?? []), ...(command.persistentFlags ?? []), helpFlag(path)];
}

/** The flags that the command inherits from its parents. */
export function inheritedFlags(path: CommandPath): FlagSpec[] {
  return path.slice(0, -1).flatMap((command) => command.persistentFlags ?? []);
}

export function allFlags(path: CommandPath): FlagSpec[] {
  return [...localFlags(path), ...inheritedFlags(path)];
}

/** True when etcdctl lacks the command, or one above it. */
export function isOwnCommand(path: CommandPath): boolean {
  return path.some(({ own }) => own === true);
}

export function isRunnable(command: CommandSpec): boolean {
  return command.load !== undefined;
}
