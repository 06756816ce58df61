/**
 * Recognizes two arguments that were not meant as a range. Any second argument is a valid range end, and a word such as
 * `–prefix` or `|` sorts after nearly every key.
 */
import { prefixEnd } from "@kvorum/proto";
import { quote, toBytes } from "@kvorum/proto/go";
import { distance } from "fastest-levenshtein";
import { badArguments, type CtlError } from "../ctl-error.ts";

const FLAG = "looks like a mistyped flag";
const OPERATOR = "looks like shell syntax";
const COMMENT = "looks like a comment";
const PASTED = "has a stray quote, space or invisible character";

/** A pattern does not count if both words match it, as in the range from `#a` to `#z`. */
const ONE_SIDED: readonly (readonly [RegExp, string])[] = [
  [/^\p{Dash}|[\s\p{Cf}]\p{Dash}+[a-z]/iu, FLAG],
  [/^(?:#.|\/\/|\/\*)/, COMMENT],
  [/^(?:[|&;<>`]|\d+[<>]|\$[\w({])/, OPERATOR],
  [/^[\s\p{Cf}\p{Quotation_Mark}]./u, PASTED],
];
/** These patterns apply only to the end, because a range may well start at a space or a `#`. */
const AT_END: readonly (readonly [RegExp, string])[] = [
  [/^[#(]/, COMMENT],
  [/^(?:[|&;<>`\\^)*]|\.\.\.$)|[;&]$/, OPERATOR],
  [/^\p{Dash}/u, FLAG],
  [/^[\s\p{Cf}\p{Quotation_Mark}]|[\r\u00a0\u200b\ufeff]$/u, PASTED],
];
const SECOND_COMMAND = /[;&|]\s*(?:del|get|put)$/;

/** These flags are also recognized with a typing error. Names are compared without their dashes. */
const RANGE_FLAGS = ["prefix", "fromkey", "prevkv", "dryrun", "inbatches", "recursive"];
/** A boolean flag takes no separate value, so `--prev-kv true` leaves `true` as an argument. */
const FLAG_WORDS = ["range", "yes", "true", "false", "withprefix", "allowchanges"];
/** These are ordinary words too, so they count only with a value or beside a path. */
const OTHER_FLAGS =
  /^(?:endpoints?|context|user|password|(?:ca)?cert|key|writeout|output|\w+timeout|debug|hex|diff|decode|force|help|json)$/;

function commonLength(a: string, b: string): number {
  let length = 0;
  while (length < a.length && a[length] === b[length]) length++;
  return length;
}

function isTypoOf(name: string, flag: string): boolean {
  const at = commonLength(name, flag);
  const swapped = name.slice(0, at) + name.charAt(at + 1) + name.charAt(at) + name.slice(at + 2);
  return swapped === flag || (!/\d/.test(name) && distance(name, flag) <= 1);
}

function namesFlag(word: string, other: string): boolean {
  const [head = "", value] = word
    .normalize("NFKC")
    .toLowerCase()
    .split(/(?<=\w)=/, 2);
  // A lost space leaves the flag attached to the argument before it.
  const attached = /.(?:--|[–—])([a-z-]+)$/.exec(head)?.[1]?.replaceAll("-", "");
  if (attached !== undefined && RANGE_FLAGS.includes(attached)) return true;
  if (head.includes("/") || commonLength(word, other) > 2) return false;
  const name = head.replaceAll(/[^a-z\d]/g, "");
  if (FLAG_WORDS.includes(name) || RANGE_FLAGS.some((flag) => isTypoOf(name, flag))) return true;
  return OTHER_FLAGS.test(name) && (value !== undefined || other.startsWith("/"));
}

function findPattern(patterns: typeof ONE_SIDED, word: string, other: string): string | undefined {
  // Normalization turns full-width punctuation into ASCII.
  const forms = [word, word.normalize("NFKC")];
  return patterns.find(
    ([pattern]) => forms.some((form) => pattern.test(form)) && !pattern.test(other),
  )?.[1];
}

/** Reports whether the range stays within the keys that start with `key`, like the one from `user:` to `user;`. */
function isWithinPrefix(key: string, end: string): boolean {
  if (key === "") return false;
  return end.startsWith(key) || Buffer.compare(prefixEnd(toBytes(key)), toBytes(end)) === 0;
}

function describeWord(word: string, other: string): string | undefined {
  if (namesFlag(word, other)) return FLAG;
  if (word.search(SECOND_COMMAND) >= commonLength(word, other)) return OPERATOR;
  return word.length > 1 ? findPattern(ONE_SIDED, word, other) : undefined;
}

function rangeError(word: string, problem: string): CtlError {
  // A mistyped flag may carry a password.
  const shown = quote(word.replace(/(?<=\w=|(?:password|user|token)\s).+/s, "..."));
  return badArguments(
    `${shown} ${problem}, but would be one end of a range of keys, so nothing was changed; retype it, or add --range if you mean that range`,
  );
}

/** Throws CtlError if either word is plainly a flag, an operator or a comment. */
export function checkRangeWords(key: string, end: string): void {
  if (end === "" || (isWithinPrefix(key, end) && !namesFlag(end, key))) return;
  const endProblem = describeWord(end, key) ?? findPattern(AT_END, end, key);
  if (endProblem !== undefined) throw rangeError(end, endProblem);
  const keyProblem = describeWord(key, end);
  if (keyProblem !== undefined) throw rangeError(key, keyProblem);
}

/** An operator inside a word, or a comment sign that is attached to it. */
export const INNER_OPERATOR: RegExp = /[;&|<>]|#$/;

/**
 * Throws CtlError if sh would have split one of the words, as in `del /a|grep x`. An operator in the common prefix of
 * both words is part of the keys. `unquoted` lists the words whose operators have no quotes.
 */
export function checkUnquotedRange(args: readonly string[], unquoted: readonly string[]): void {
  const [key = "", end] = args;
  if (end === undefined || Buffer.compare(prefixEnd(toBytes(key)), toBytes(end)) === 0) return;
  const common = commonLength(key, end);
  const word = args.find((arg) => unquoted.includes(arg) && INNER_OPERATOR.test(arg.slice(common)));
  if (word !== undefined) throw rangeError(word, OPERATOR);
}
