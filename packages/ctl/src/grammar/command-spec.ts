/** The command tree as data. Handlers are imported lazily: `load` is called only for the invoked command. */

/** The value types of Go's pflag, named as help prints them. */
export type FlagKind = "bool" | "string" | "strings" | "int" | "uint" | "duration";

/** A duration is a number of nanoseconds. */
export type FlagValue = boolean | string | number | bigint | readonly string[];

/** A kind of resource whose names shell completion can look up. */
export type ResourceKind = "key" | "member" | "lease" | "user" | "role" | "context" | "setting";

export interface FlagSpec {
  readonly name: string;
  readonly shorthand?: string;
  readonly kind: FlagKind;
  /** The unit of a bare number. The flag also accepts a size or a duration with a unit suffix. */
  readonly unit?: "bytes" | "seconds";
  /** True for a `strings` flag whose values may contain commas, so that only repeating it makes a list. */
  readonly isUnsplit?: boolean;
  /** Defaults to the zero value of `kind`. */
  readonly default?: FlagValue;
  readonly usage: string;
  /** True if help omits the flag. */
  readonly hidden?: boolean;
  /** The values that shell completion offers. */
  readonly choices?: readonly string[];
  /** The kind of resource that the value names, for shell completion. */
  readonly completes?: ResourceKind;
  /** True if etcdctl's command has no such flag. Help lists these flags separately. */
  readonly extension?: boolean;
}

/** Validates a command's positional arguments. Returns an error message, or undefined. */
export type ArgumentRule = (args: readonly string[], commandPath: string) => string | undefined;

export interface CommandSpec {
  readonly name: string;
  /** The usage line without the parent commands: "get [options] <key> [range_end]". */
  readonly use: string;
  readonly short: string;
  /** Replaces `short` on the command's own help page. */
  readonly long?: string;
  readonly example?: string;
  /** The heading that the command is listed under in the top-level help. */
  readonly group?: string;
  readonly flags?: readonly FlagSpec[];
  /** Flags that subcommands inherit. */
  readonly persistentFlags?: readonly FlagSpec[];
  readonly commands?: readonly CommandSpec[];
  /** True if etcdctl has no such command. An ambiguous abbreviation resolves to the etcdctl command. */
  readonly extension?: boolean;
  /** True for a program that has the name of one of etcd's, and so keeps its usage errors and exit codes. */
  readonly isDropIn?: boolean;
  /** The commands that a program's help lists first, such as "lease grant". */
  readonly common?: readonly string[];
  /** Omits "[flags]" from the usage line. */
  readonly plainUseLine?: boolean;
  readonly argumentRule?: ArgumentRule;
  /** The kind of resource that each positional argument names, for shell completion. */
  readonly completes?: readonly ResourceKind[];
  /** For arguments that come in pairs, such as `user alice`: the first words, and what the second names. */
  readonly selectors?: Readonly<Record<string, ResourceKind | undefined>>;
  /** Imports the handler. Its context is typed `never` so that the grammar does not depend on `CommandContext`. */
  readonly load?: () => Promise<(context: never) => Promise<unknown>>;
}

export interface CommandDeclaration extends Omit<CommandSpec, "name" | "commands"> {
  readonly commands?: readonly CommandDeclaration[];
}

/** As in cobra, a command is named by the first word of its usage line. An extension's subcommands are extensions. */
export function defineCommand({ commands, ...own }: CommandDeclaration): CommandSpec {
  const inherited = own.extension === true && { extension: true };
  const specs = commands?.map((each) => defineCommand({ ...inherited, ...each }));
  return { ...own, name: own.use.split(" ", 1)[0]!, ...(specs && { commands: specs }) };
}

/** A command and its ancestors, root first. */
export type CommandPath = readonly [CommandSpec, ...CommandSpec[]];

export function leafCommand(path: CommandPath): CommandSpec {
  return path[path.length - 1] as CommandSpec;
}

/** Returns the full command name, such as "kvorumctl lease grant". */
export function fullCommandName(path: CommandPath): string {
  return path.map((command) => command.name).join(" ");
}

export const HELP_FLAG = "help";
/** The hidden command that completion scripts call with the partial command line. */
export const COMPLETE_COMMAND = "__complete";

function helpFlag(path: CommandPath): FlagSpec {
  return {
    name: HELP_FLAG,
    shorthand: "h",
    kind: "bool",
    usage: "Show this help",
    hidden: path.length === 1,
  };
}

/** The command's own flags, including those that its subcommands inherit. */
export function localFlags(path: CommandPath): FlagSpec[] {
  const command = leafCommand(path);
  return [...(command.flags ?? []), ...(command.persistentFlags ?? []), helpFlag(path)];
}

/** The flags that the command inherits from its parents. */
export function inheritedFlags(path: CommandPath): FlagSpec[] {
  return path.slice(0, -1).flatMap((command) => command.persistentFlags ?? []);
}

export function allFlags(path: CommandPath): FlagSpec[] {
  return [...localFlags(path), ...inheritedFlags(path)];
}

/** True if etcdctl lacks the command or one of its ancestors. */
export function isExtensionCommand(path: CommandPath): boolean {
  return path.some(({ extension }) => extension === true);
}

export function isRunnable(command: CommandSpec): boolean {
  return command.load !== undefined;
}
