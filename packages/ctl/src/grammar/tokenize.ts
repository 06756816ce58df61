/**
 * Rewrites arguments so that yargs-parser reads them as pflag does:
 *
 * - A boolean never consumes the next argument (`put --prev-kv true x` writes the key "true"), so `--hex` becomes
 *   `--hex=true`.
 * - A shorthand's value may follow it directly, so `-wjson` becomes `-w=json`.
 * - Unknown and malformed flags are errors, so they become positionals with an error attached. yargs-parser
 *   would accept `--_`, `-5` and `---`.
 *
 * Arguments are rewritten without regard to their neighbors. yargs-parser decides which ones are flags, values and
 * positionals, and `original` undoes the rewrite for the last two.
 */
import { hidePrivateKeys } from "@kvorum/proto/text";
import { parseBool, quoteRune } from "@kvorum/proto/go";
import type { FlagSpec } from "./command-spec.ts";

export interface Grammar {
  /** If two flags share a name or a shorthand, the first one wins. */
  readonly flags: readonly FlagSpec[];
  /** True if etcdctl has no such command. */
  readonly isExtensionCommand: boolean;
}

export interface Tokens {
  readonly tokens: string[];
  /** Returns the argument that a token stands for. */
  readonly original: (token: string) => string;
  /** The error to report if yargs-parser returns the token as a positional before `--`. */
  readonly errors: ReadonlyMap<string, string>;
}

/**
 * Marks rewritten text. No real argument starts with this lone surrogate, because invalid UTF-8 maps to U+DC80 and
 * above.
 */
const MARK = "\udc00";

/** Always the last token. Its place in the result reveals a trailing `--` or a flag without a value. */
export const END: string = `${MARK}end`;

/** Returns the text of a value that was attached to its flag, or undefined if it was a separate argument. */
export function inlineValue(token: string): string | undefined {
  return token.startsWith(MARK) && token.includes("=")
    ? token.slice(token.indexOf("=") + 1)
    : undefined;
}

/** A flag argument: `head` is the part up to the attached value. */
type FlagWord = { flag: FlagSpec; head: string; value: string | undefined } | { error: string };

function parseLongFlag({ flags }: Grammar, word: string): FlagWord {
  if (/^--[-=]/.test(word)) return { error: `bad flag syntax: ${hidePrivateKeys(word)}` };
  const [head = ""] = word.split("=", 1);
  const flag = flags.find(({ name }) => head === `--${name}`);
  if (flag === undefined) return { error: `unknown flag: ${head}` };
  return { flag, head, value: head === word ? undefined : word.slice(head.length + 1) };
}

/** Finds the last flag in a group of shorthands such as `-iw`. All flags before it are booleans. */
function parseShortFlag({ flags }: Grammar, word: string): FlagWord {
  for (let pos = 1; ; pos++) {
    const [letter = ""] = word.slice(pos);
    const flag = flags.find(({ shorthand }) => shorthand === letter);
    if (flag === undefined) {
      return { error: `unknown shorthand flag: ${quoteRune(letter)} in -${word.slice(pos)}` };
    }
    const [head, rest] = [word.slice(0, pos + 1), word.slice(pos + 1)];
    if (/^=./s.test(rest)) return { flag, head, value: rest.slice(1) };
    if (flag.kind !== "bool" || rest === "") return { flag, head, value: rest || undefined };
  }
}

export function tokenize(grammar: Grammar, words: readonly string[]): Tokens {
  const originals = new Map<string, string>();
  const errors = new Map<string, string>();
  const substitute = (token: string, word: string): string => {
    originals.set(token, word);
    return token;
  };
  const dash = words.indexOf("--");
  const tokens = words.flatMap((word, index) => {
    if (!word.startsWith("-") || word === "-" || word === "--") return word;
    const tag = `${MARK}${index}`;
    const reject = (error: string): string => {
      errors.set(tag, error);
      return substitute(tag, word);
    };
    const found = word.startsWith("--")
      ? parseLongFlag(grammar, word)
      : parseShortFlag(grammar, word);
    if ("error" in found) return reject(found.error);
    const { flag, head, value = flag.kind === "bool" ? "true" : undefined } = found;
    if (value === undefined) return word;
    // `--prefix` takes a value in some commands and is a boolean in others, so extension commands accept
    // `--prefix=/app/` either way.
    const isPrefixSwitch =
      grammar.isExtensionCommand && head === "--prefix" && flag.kind === "bool";
    if (!isPrefixSwitch || parseBool(value).error === undefined || (dash >= 0 && index > dash)) {
      return substitute(`${head}=${tag}=${value}`, word);
    }
    // `--prefix=$VAR` with an unset variable must not select all keys.
    if (value === "") {
      return reject("--prefix= is empty; give a prefix, or --prefix '' for all keys");
    }
    return [substitute(`${head}=${tag}=true`, word), substitute(tag, value)];
  });
  return { tokens: [...tokens, END], original: (token) => originals.get(token) ?? token, errors };
}
