/** A command that kvorumctl advises the user to run. The compiler checks its name and flags against the command specs. */
import { toBytes } from "@kvorum/proto/go";
import { shellQuote } from "@kvorum/proto/text";
import { toEnvName } from "../grammar/environment.ts";
import { CONTEXT_FLAGS } from "../grammar/global-flags.ts";
import type { CommandFlags, GlobalFlag } from "./command-flags.gen.ts";
import { type ConnectionFlags, type FlagTexts, getConnectionFlags } from "./connection-flags.ts";
import { getScope } from "./invocation-scope.ts";

export type CommandName = keyof CommandFlags;
type Word = string | number | bigint;

/** A flag that is false or undefined is left out. */
export type SuggestedFlags<Name extends CommandName> = {
  readonly [Flag in CommandFlags[Name] | GlobalFlag]?: Word | boolean | undefined;
};

interface Parts {
  readonly name: CommandName;
  readonly args: readonly string[];
  readonly flags: FlagTexts;
  readonly isStandalone: boolean;
  /** The shell text after `--`. */
  readonly program?: string;
}

/** Released advice spells these flags with "=". */
const JOINED_FLAGS = ["endpoints", "command-timeout"];
const NO_CONNECTION: ConnectionFlags = { variables: {}, flags: {} };

/** Writes an unprintable argument with the shell's dollar-single-quotes. */
function quoteArgument(text: string): string {
  // Output escapes these characters, or a terminal alters them, so they would not survive a paste.
  if (!/[\p{Cc}\p{Cs}\p{Zl}\p{Zp}\p{Bidi_Control}]/u.test(text)) return shellQuote(text);
  const escaped = Buffer.from(toBytes(text))
    .toString("latin1")
    .replaceAll(/[^ -~]|['\\!]/g, (byte) => `\\${byte.charCodeAt(0).toString(8).padStart(3, "0")}`);
  return `$'${escaped}'`;
}

export function formatFlags(flags: FlagTexts): string[] {
  return Object.entries(flags).map(([name, value]) => {
    if (value === true) return `--${name}`;
    // A separate word would be read as another flag, or as an argument after a boolean flag.
    const isJoined = JOINED_FLAGS.includes(name) || value === "false" || value.startsWith("-");
    return `--${name}${isJoined ? "=" : " "}${shellQuote(value)}`;
  });
}

export function formatVariables({ variables, flags }: ConnectionFlags): string[] {
  const { env = {} } = getScope();
  // As in etcdctl, a flag that contradicts its variable is an error, so the command sets the variable too.
  const overrides = CONTEXT_FLAGS.flatMap(({ name }): [string, string][] => {
    const [variable, value] = [toEnvName(name), flags[name]];
    const isSet = env[variable] !== undefined && value !== undefined;
    return isSet && env[variable] !== String(value) ? [[variable, String(value)]] : [];
  });
  return [...Object.entries(variables), ...overrides].map(
    ([name, value]) => `${name}=${shellQuote(value)}`,
  );
}

export class SuggestedCommand {
  readonly #parts: Parts;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  get name(): CommandName {
    return this.#parts.name;
  }

  /** Omits the invocation's connection, for a command that reads only files, runs on another host, or names another cluster. */
  standalone(): SuggestedCommand {
    return new SuggestedCommand({ ...this.#parts, isStandalone: true });
  }

  /** Appends `--` and a program, which must already be quoted. */
  running(program: string): SuggestedCommand {
    return new SuggestedCommand({ ...this.#parts, program });
  }

  /** Renders the command for the running invocation, so call it when printing, not when a module loads. */
  toString(): string {
    const { name, args, flags: own, isStandalone, program } = this.#parts;
    const connection = isStandalone ? NO_CONNECTION : getConnectionFlags("endpoints" in own);
    // The command's own flags come first, and take precedence.
    const flags = { ...own, ...connection.flags, ...own };
    const quoted = args.map(quoteArgument);
    const words = args.some((argument) => /^-./s.test(argument))
      ? [...formatFlags(flags), "--", ...quoted]
      : [...quoted, ...formatFlags(flags), ...(program === undefined ? [] : ["--", program])];
    return [...formatVariables({ ...connection, flags }), "kvorumctl", name, ...words].join(" ");
  }

  toJSON(): string {
    return this.toString();
  }
}

/** Each argument and value is one word, and is quoted as needed. A command with `--data-dir` is standalone. */
export function kvorumctl<Name extends CommandName>(
  name: Name,
  args: readonly Word[] = [],
  flags: SuggestedFlags<Name> = {},
): SuggestedCommand {
  const texts: Record<string, string | true> = {};
  for (const [flag, value] of Object.entries<Word | boolean | undefined>(flags)) {
    if (value !== undefined && value !== false) texts[flag] = value === true || String(value);
  }
  const isStandalone = "data-dir" in texts;
  return new SuggestedCommand({ name, args: args.map(String), flags: texts, isStandalone });
}
