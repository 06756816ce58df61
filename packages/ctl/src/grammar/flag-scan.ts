/**
 * Reads an argument list by the rules of Go's pflag, as etcdctl does. yargs cannot follow them: a flag that
 * needs a value takes the next argument, even if it looks like a flag; a boolean never takes one (`put
 * --prev-kv true x` writes the key "true"); everything after `--` is an argument.
 *
 * The first rule lets an unset shell variable turn `--prefix $PREFIX --dry-run` into a real run. So it holds only
 * where etcdctl dictates it: between two of its own flags, in one of its own commands.
 */
import { looksLikeFlag } from "@kvorum/proto";
import { quote, quoteRune } from "../go/quote.ts";
import type { FlagSpec, FlagValue } from "./command-spec.ts";
import { unitHint } from "./flag-units.ts";
import { defaultOf, FlagValues, parseFlagValue } from "./flag-values.ts";

/** A flag that was given, with the text of its value. */
export interface GivenFlag {
  readonly flag: FlagSpec;
  readonly text: string;
  readonly value: FlagValue;
}

export interface ScannedArguments {
  readonly given: readonly GivenFlag[];
  /** Arguments that are neither flags nor their values, in order, without the `--`. */
  readonly args: readonly string[];
  /** Number of `args` before the `--`; undefined without a `--`. */
  readonly dashAt?: number;
  /** The error at which reading stopped. `given` holds the flags before it. */
  readonly error?: string;
}

/** Never a value, even in commands that lack the flag: whoever types it expects that nothing changes. */
const DRY_RUN = /^--?dry[-_]?run(?:=|$)/i;

class FlagScanner {
  readonly given: GivenFlag[] = [];
  readonly args: string[] = [];
  dashAt: number | undefined;
  readonly #flags: readonly FlagSpec[];
  readonly #rest: string[];
  readonly #isOwnCommand: boolean;

  constructor(flags: readonly FlagSpec[], args: readonly string[], isOwnCommand: boolean) {
    this.#isOwnCommand = isOwnCommand;
    this.#flags = flags;
    this.#rest = [...args];
  }

  /** The first error, or undefined when all arguments have been read. */
  scan(): string | undefined {
    for (let next = this.#rest.shift(); next !== undefined; next = this.#rest.shift()) {
      if (next === "--") {
        this.dashAt = this.args.length;
        this.args.push(...this.#rest.splice(0));
        return undefined;
      }
      const error = this.#one(next);
      if (error !== undefined) return error;
    }
    return undefined;
  }

  #one(argument: string): string | undefined {
    if (!argument.startsWith("-") || argument === "-") {
      this.args.push(argument);
      return undefined;
    }
    return argument.startsWith("--") ? this.#long(argument) : this.#shorts(argument.slice(1));
  }

  #long(argument: string): string | undefined {
    const text = argument.slice(2);
    if (text.startsWith("-") || text.startsWith("=")) return `bad flag syntax: ${argument}`;
    const equals = text.indexOf("=");
    const name = equals < 0 ? text : text.slice(0, equals);
    const flag = this.#flags.find((candidate) => candidate.name === name);
    if (flag === undefined) return `unknown flag: --${name}`;
    if (equals >= 0) return this.#inline(flag, text.slice(equals + 1));
    if (flag.kind === "bool") return this.#set(flag, "true");
    return this.#takeNext(flag, `flag needs an argument: --${name}`);
  }

  /** `--prefix` takes a value in some commands and none in others, so ours accept `--prefix=/app/` in both. */
  #inline(flag: FlagSpec, text: string): string | undefined {
    const isPrefixSwitch = this.#isOwnCommand && flag.name === "prefix" && flag.kind === "bool";
    if (!isPrefixSwitch || parseFlagValue(flag, text).error === undefined) {
      return this.#set(flag, text);
    }
    // An unset variable must not select all keys.
    if (text === "") return `--prefix= is empty; give a prefix, or --prefix '' for all keys`;
    this.args.push(text);
    return this.#set(flag, "true");
  }

  #takeNext(flag: FlagSpec, missing: string): string | undefined {
    const next = this.#rest.shift();
    if (next === undefined) return missing;
    if (!this.#isMistakenForValue(next, flag)) return this.#set(flag, next);
    // The argument is not repeated, because it may be a password.
    return (
      `flag needs an argument: --${flag.name} is followed by ${next === "--" ? "--" : "a flag"}; ` +
      `give it a value, as --${flag.name}=VALUE if the value begins with a dash`
    );
  }

  #isMistakenForValue(next: string, flag: FlagSpec): boolean {
    if (this.#isOwn(flag)) return looksLikeFlag(next);
    const name = /^--([^=]+)/.exec(next)?.[1];
    return DRY_RUN.test(next) || this.#flags.some((one) => one.own === true && one.name === name);
  }

  #isOwn(flag: FlagSpec): boolean {
    return this.#isOwnCommand || flag.own === true;
  }

  #shorts(letters: string): string | undefined {
    let rest = letters;
    while (rest !== "") {
      const letter = String.fromCodePoint(rest.codePointAt(0) as number);
      const flag = this.#flags.find((candidate) => candidate.shorthand === letter);
      if (flag === undefined) return `unknown shorthand flag: ${quoteRune(letter)} in -${rest}`;
      const after = rest.slice(letter.length);
      if (after.startsWith("=") && after.length > 1) return this.#set(flag, after.slice(1));
      if (flag.kind !== "bool") return this.#shortValue(flag, letter, after, rest);
      const error = this.#set(flag, "true");
      if (error !== undefined) return error;
      rest = after;
    }
    return undefined;
  }

  #shortValue(flag: FlagSpec, letter: string, after: string, all: string): string | undefined {
    if (after !== "") return this.#set(flag, after);
    return this.#takeNext(flag, `flag needs an argument: ${quoteRune(letter)} in -${all}`);
  }

  #set(flag: FlagSpec, text: string): string | undefined {
    const parsed = parseFlagValue(flag, text);
    if (parsed.error === undefined) {
      this.given.push({ flag, text, value: parsed.value });
      return undefined;
    }
    const short = flag.shorthand === undefined ? "" : `-${flag.shorthand}, `;
    const why = (this.#isOwn(flag) ? unitHint(flag) : undefined) ?? parsed.error;
    return `invalid argument ${quote(text)} for "${short}--${flag.name}" flag: ${why}`;
  }
}

export function scanArguments(
  flags: readonly FlagSpec[],
  args: readonly string[],
  isOwnCommand = false,
): ScannedArguments {
  const scanner = new FlagScanner(flags, args, isOwnCommand);
  const error = scanner.scan();
  const dash = scanner.dashAt === undefined ? {} : { dashAt: scanner.dashAt };
  const scanned = { given: scanner.given, args: scanner.args, ...dash };
  return error === undefined ? scanned : { ...scanned, error };
}

/** The flags given, and the defaults of the others. */
export function scannedFlags(flags: readonly FlagSpec[], scanned: ScannedArguments): FlagValues {
  const values = new Map(flags.map((flag) => [flag.name, defaultOf(flag)]));
  const changed = new Set<string>();
  for (const { flag, value } of scanned.given) {
    // A repeated list flag appends to its earlier values. Its first use replaces the default.
    const before = changed.has(flag.name) ? values.get(flag.name) : undefined;
    const isList = Array.isArray(value) && Array.isArray(before);
    values.set(flag.name, isList ? [...(before as string[]), ...value] : value);
    changed.add(flag.name);
  }
  return new FlagValues(values, changed);
}
