/**
 * Parses values with the syntax and error messages of Go's `flag` and `strconv` packages, which etcd
 * operators and scripts rely on.
 */

const TRUE_WORDS: ReadonlySet<string> = new Set(["1", "t", "T", "TRUE", "true", "True"]);
const FALSE_WORDS: ReadonlySet<string> = new Set(["0", "f", "F", "FALSE", "false", "False"]);

/** Returns undefined when the text is not a Go boolean. */
export function parseGoBool(text: string): boolean | undefined {
  if (TRUE_WORDS.has(text)) return true;
  if (FALSE_WORDS.has(text)) return false;
  return undefined;
}

const DECIMAL = /^(0|[1-9](_?[0-9])*)$/;
const PREFIXED = /^0([xX](_?[0-9a-fA-F])+|[bB](_?[01])+|[oO](_?[0-7])+)$/;
const OLD_OCTAL = /^0(_?[0-7])+$/;

function parseMagnitude(text: string): bigint | undefined {
  const digits = text.replaceAll("_", "");
  if (DECIMAL.test(text) || PREFIXED.test(text)) return BigInt(digits);
  if (OLD_OCTAL.test(text)) return BigInt(`0o${digits.slice(1)}`);
  return undefined;
}

export interface IntegerRange {
  readonly min: bigint;
  readonly max: bigint;
}

export type IntegerFailure = "syntax" | "range";

/**
 * Parses an integer like Go's `strconv` with base 0 (`0x`, `0o`, `0b`, underscores). Values above 2^53 are
 * clamped, since they effectively mean "no limit".
 */
export function parseGoInteger(text: string, range: IntegerRange): number | IntegerFailure {
  const sign = /^[+-]/.exec(text)?.[0] ?? "";
  if (sign !== "" && range.min === 0n) return "syntax";
  const magnitude = parseMagnitude(text.slice(sign.length));
  if (magnitude === undefined) return "syntax";
  const value = sign === "-" ? -magnitude : magnitude;
  if (value < range.min || value > range.max) return "range";
  return Math.max(Math.min(Number(value), Number.MAX_SAFE_INTEGER), Number.MIN_SAFE_INTEGER);
}
