/** Parses numbers and booleans like Go's strconv, with its error texts. */
import { quote } from "./quote.ts";

export type Parsed<T> =
  | { readonly value: T; readonly error?: undefined }
  | { readonly value?: undefined; readonly error: string };

const TRUE = new Set(["1", "t", "T", "true", "TRUE", "True"]);
const FALSE = new Set(["0", "f", "F", "false", "FALSE", "False"]);
const DECIMAL = /^[0-9]+$/;
const HEXADECIMAL = /^[0-9a-f]+$/i;
/** Go's integer literals, in which single underscores may separate the digits. */
const LITERAL = /^(0|[1-9](_?[0-9])*|0x(_?[0-9a-f])+|0b(_?[01])+|0o?(_?[0-7])+)$/i;

/** The end of the error text for a number that is too large. */
export const OUT_OF_RANGE = "value out of range";

/** Base 0 reads the base from the text's prefix. */
type Base = 0 | 10 | 16;

function parseError(name: string, text: string, reason: string): { error: string } {
  return { error: `strconv.${name}: parsing ${quote(text)}: ${reason}` };
}

function parseMagnitude(text: string, base: Base): bigint | undefined {
  if (base === 10) return DECIMAL.test(text) ? BigInt(text) : undefined;
  if (base === 16) return HEXADECIMAL.test(text) ? BigInt(`0x${text}`) : undefined;
  if (!LITERAL.test(text)) return undefined;
  return BigInt(text.replaceAll("_", "").replace(/^0(?=\d)/, "0o"));
}

/** strconv.ParseInt(text, base, 64). */
export function parseInt64(text: string, base: Base): Parsed<bigint> {
  const negative = text.startsWith("-");
  const value = parseMagnitude(text.replace(/^[+-]/, ""), base);
  if (value === undefined) return parseError("ParseInt", text, "invalid syntax");
  const signed = negative ? -value : value;
  if (BigInt.asIntN(64, signed) !== signed) return parseError("ParseInt", text, OUT_OF_RANGE);
  return { value: signed };
}

/** strconv.ParseUint(text, base, bits). */
export function parseUint64(text: string, base: Base, bits: 32 | 64 = 64): Parsed<bigint> {
  const value = parseMagnitude(text, base);
  if (value === undefined) return parseError("ParseUint", text, "invalid syntax");
  if (BigInt.asUintN(bits, value) !== value) return parseError("ParseUint", text, OUT_OF_RANGE);
  return { value };
}

export function parseBool(text: string): Parsed<boolean> {
  if (TRUE.has(text)) return { value: true };
  if (FALSE.has(text)) return { value: false };
  return parseError("ParseBool", text, "invalid syntax");
}

/** Converts to a `number`. A value beyond the safe integers becomes the nearest safe integer. */
export function toSafeNumber(value: bigint): number {
  const bound = BigInt(Number.MAX_SAFE_INTEGER);
  if (value > bound) return Number.MAX_SAFE_INTEGER;
  return value < -bound ? -Number.MAX_SAFE_INTEGER : Number(value);
}
