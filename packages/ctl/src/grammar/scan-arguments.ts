/**
 * Parses a command's arguments with yargs-parser, and reports errors in the words of Go's pflag, as etcdctl does.
 * `tokenize.ts` prepares the input so that both libraries read it the same way.
 *
 * In pflag, a flag that needs a value consumes the next argument even if that looks like a flag, so an unset shell
 * variable turns `--prefix $PREFIX --dry-run` into a real run. That rule therefore applies only where compatibility
 * requires it: between two etcdctl flags in an etcdctl command.
 */
import { looksLikeFlag } from "@kvorum/proto";
import { quote, quoteRune } from "@kvorum/proto/go";
import { badArguments } from "../ctl-error.ts";
import {
  type FlagSpec,
  type FlagValue,
  allFlags,
  type CommandPath,
  isExtensionCommand,
} from "./command-spec.ts";
import { unitHint, defaultValue, FlagValues, parseFlagValue } from "./flag-values.ts";
import { END, type Grammar, inlineValue, tokenize } from "./tokenize.ts";

import yargsParser from "yargs-parser";

/** One occurrence of a flag on the command line. */
export interface FlagOccurrence {
  readonly flag: FlagSpec;
  readonly value: FlagValue;
}

export interface ScannedArguments {
  /** The occurrences of a repeated flag are in command-line order. */
  readonly given: readonly FlagOccurrence[];
  /** The positional arguments, in order, without the `--`. */
  readonly args: readonly string[];
  /** The number of `args` before `--`, or undefined if there is no `--`. */
  readonly dashIndex?: number;
  /** The leftmost error. If it is set, the other fields cover only the arguments before it. */
  readonly error?: string;
}

interface ParseResult extends ScannedArguments {
  /** The last flag, if the arguments end before its value. */
  readonly incomplete?: FlagSpec;
}

/** Disables the conversions that pflag does not have, and lets a value start with a dash. */
const PARSER_CONFIG = {
  "boolean-negation": false,
  "camel-case-expansion": false,
  "dot-notation": false,
  "nargs-eats-options": true,
  "parse-numbers": false,
  "parse-positional-numbers": false,
  "populate--": true,
};

/**
 * `--dry-run` is never consumed as a flag's value, even in commands that lack it, because a user who types it expects
 * no changes.
 */
const DRY_RUN = /^--?dry[-_]?run(?:=|$)/i;

/** Returns an error if `next`, the argument after `flag`, is more likely another flag than a value. */
function checkSeparateValue(grammar: Grammar, flag: FlagSpec, next: string): string | undefined {
  const name = /^--([^=]+)/.exec(next)?.[1];
  const isFlag =
    grammar.isExtensionCommand || flag.extension === true
      ? looksLikeFlag(next)
      : DRY_RUN.test(next) ||
        grammar.flags.some((flag) => flag.extension === true && flag.name === name);
  if (!isFlag) return undefined;
  // The message omits the argument, which may be a password.
  return (
    `flag needs an argument: --${flag.name} is followed by ${next === "--" ? "--" : "a flag"}; ` +
    `give it a value, as --${flag.name}=VALUE if the value begins with a dash`
  );
}

function invalidValue(grammar: Grammar, flag: FlagSpec, text: string, cause: string): string {
  const short = flag.shorthand === undefined ? "" : `-${flag.shorthand}, `;
  const hint = grammar.isExtensionCommand || flag.extension === true ? unitHint(flag) : undefined;
  return `invalid argument ${quote(text)} for "${short}--${flag.name}" flag: ${hint ?? cause}`;
}

/** Runs yargs-parser and converts the values. If there are several errors, any one of them is returned. */
function parse(grammar: Grammar, words: readonly string[]): ParseResult {
  const { tokens, original, errors } = tokenize(grammar, words);
  const { flags } = grammar;
  const shorthands = flags.flatMap(({ name, shorthand }) => (shorthand ? [[shorthand, name]] : []));
  const argv = yargsParser(tokens, {
    configuration: PARSER_CONFIG,
    narg: Object.fromEntries(flags.map(({ name }) => [name, 1])),
    alias: Object.fromEntries(shorthands.toReversed()) as Record<string, string>,
  });
  const positionals = argv._.map(String).filter((token) => token !== END);
  const afterDash = argv["--"]?.map(String).slice(0, -1);

  const given: FlagOccurrence[] = [];
  let error = positionals.map((token) => errors.get(token)).find(Boolean);
  let incomplete: FlagSpec | undefined;
  for (const [name, values] of Object.entries(argv)) {
    const flag = flags.find((candidate) => candidate.name === name);
    if (flag === undefined) continue;
    // For a boolean inside a group of shorthands, like the i of -iw, yargs-parser returns `true` instead of a string
    // token.
    for (const token of [values as unknown].flat()) {
      if (token === END) {
        incomplete = flag;
        continue;
      }
      const inline = token === true ? "true" : inlineValue(String(token));
      const text = inline ?? original(String(token));
      if (inline === undefined) error ??= checkSeparateValue(grammar, flag, text);
      const parsed = parseFlagValue(flag, text);
      if (parsed.error === undefined) given.push({ flag, value: parsed.value });
      else error ??= invalidValue(grammar, flag, text, parsed.error);
    }
  }
  return {
    given,
    args: [...positionals, ...(afterDash ?? [])].map(original),
    ...(afterDash && { dashIndex: positionals.length }),
    ...(error && { error }),
    ...(incomplete && { incomplete }),
  };
}

export function scanArguments(
  flags: readonly FlagSpec[],
  words: readonly string[],
  { isExtensionCommand = false }: { isExtensionCommand?: boolean } = {},
): ScannedArguments {
  const grammar = { flags, isExtensionCommand };
  const { incomplete, ...scanned } = parse(grammar, words);
  if (scanned.error !== undefined) return scanUpToFirstError(grammar, words, scanned.error);
  if (incomplete === undefined) return scanned;
  const { name, shorthand = "" } = incomplete;
  const isLong = words.at(-1) === `--${name}`;
  const spelling = isLong ? `--${name}` : `${quoteRune(shorthand)} in -${shorthand}`;
  return { ...scanned, error: `flag needs an argument: ${spelling}` };
}

/**
 * pflag stops at the leftmost error, but yargs-parser does not report positions. A binary search finds the shortest
 * prefix of the arguments that fails.
 */
function scanUpToFirstError(
  grammar: Grammar,
  words: readonly string[],
  anyError: string,
): ScannedArguments {
  let [valid, invalid, error] = [0, words.length, anyError];
  while (invalid - valid > 1) {
    const middle = (valid + invalid) >>> 1;
    const found = parse(grammar, words.slice(0, middle)).error;
    if (found === undefined) valid = middle;
    else [invalid, error] = [middle, found];
  }
  const { given, args } = parse(grammar, words.slice(0, valid));
  return { given, args, error };
}

/** Returns the values of the given flags and the defaults of all others. */
export function toFlagValues(flags: readonly FlagSpec[], scanned: ScannedArguments): FlagValues {
  const values = new Map(flags.map((flag) => [flag.name, defaultValue(flag)]));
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

/**
 * Parses the arguments of a command. A usage error normally exits with code 1. With `--exit-code`, 1 means that
 * differences were found, so the error is thrown with `ExitCode.badArgs` instead.
 */
export function scanCommand(path: CommandPath, args: readonly string[]): ScannedArguments {
  const flags = allFlags(path);
  const scanned = scanArguments(flags, args, { isExtensionCommand: isExtensionCommand(path) });
  if (scanned.error === undefined) return scanned;
  const hasExitCode =
    flags.some(({ name }) => name === "exit-code") &&
    args.some((argument) => /^--exit-code(?:=|$)/.test(argument));
  if (hasExitCode) throw badArguments(scanned.error);
  return scanned;
}
