/** Quotes and unquotes strings like Go's `%q`. */
import { fromBytes, toBytes } from "./byte-string.ts";

const SHORT_ESCAPES: Readonly<Record<string, string>> = {
  "\x07": "\\a",
  "\b": "\\b",
  "\f": "\\f",
  "\n": "\\n",
  "\r": "\\r",
  "\t": "\\t",
  "\v": "\\v",
  "\\": "\\\\",
  '"': '\\"',
};
/** Matches text that needs no escaping. Testing it first saves compiling the Unicode classes below. */
const PLAIN_ASCII = /^[ !#-[\]-~]*$/;
const NEEDS_ESCAPE = /["\\]|[^\p{L}\p{M}\p{N}\p{P}\p{S} ]/gu;

const hex = (value: number, digits: number): string => value.toString(16).padStart(digits, "0");

function escapeCharacter(character: string): string {
  const short = SHORT_ESCAPES[character];
  if (short !== undefined) return short;
  const point = character.codePointAt(0) ?? 0;
  const isInvalidByte = point >= 0xdc80 && point <= 0xdcff;
  if (point < 0x80 || isInvalidByte) return `\\x${hex(point & 0xff, 2)}`;
  return point < 0x10000 ? `\\u${hex(point, 4)}` : `\\U${hex(point, 8)}`;
}

/** Quotes bytes or text like Go's `%q`. */
export function quote(value: Uint8Array | string): string {
  if (typeof value === "string" && PLAIN_ASCII.test(value)) return `"${value}"`;
  const text = fromBytes(typeof value === "string" ? toBytes(value) : value);
  return `"${PLAIN_ASCII.test(text) ? text : text.replaceAll(NEEDS_ESCAPE, escapeCharacter)}"`;
}

/** Quotes one character like Go's `%q` quotes a rune: 'x'. */
export function quoteRune(character: string): string {
  if (character === "'") return "'\\''";
  if (character === '"') return `'"'`;
  return `'${quote(character).slice(1, -1)}'`;
}

const UNESCAPED_BYTES: Readonly<Record<string, number>> = {
  a: 7,
  b: 8,
  f: 12,
  n: 10,
  r: 13,
  t: 9,
  v: 11,
  "\\": 0x5c,
  '"': 0x22,
};
const ESCAPE =
  /^(?:x([0-9a-fA-F]{2})|u([0-9a-fA-F]{4})|U([0-9a-fA-F]{8})|([0-7]{3})|([abfnrtv\\"]))/;

/** Decodes the escape at the start of `rest`, after its backslash. `length` is the length of the escape. */
function unescape(rest: string): { bytes: Buffer; length: number } | undefined {
  const match = ESCAPE.exec(rest);
  if (match === null) return undefined;
  const [all, byte, short, long, octal, simple] = match;
  const length = all.length;
  if (byte !== undefined) return { bytes: Buffer.of(Number.parseInt(byte, 16)), length };
  if (simple !== undefined) return { bytes: Buffer.of(UNESCAPED_BYTES[simple] ?? 0), length };
  if (octal !== undefined) {
    const value = Number.parseInt(octal, 8);
    return value > 255 ? undefined : { bytes: Buffer.of(value), length };
  }
  const point = Number.parseInt(short ?? long ?? "", 16);
  if (point > 0x10ffff || (point >= 0xd800 && point <= 0xdfff)) return undefined;
  return { bytes: Buffer.from(String.fromCodePoint(point), "utf8"), length };
}

/** An unquoted string and the offset just past its closing quote. */
export interface Unquoted {
  readonly value: string;
  readonly end: number;
}

/**
 * Parses the Go string literal, interpreted or raw, at the start of `text`. Returns undefined if there is
 * none or it is malformed.
 */
export function unquotePrefix(text: string): Unquoted | undefined {
  if (text.startsWith("`")) {
    const close = text.indexOf("`", 1);
    if (close < 0) return undefined;
    return { value: text.slice(1, close).replaceAll("\r", ""), end: close + 1 };
  }
  if (!text.startsWith('"')) return undefined;
  const parts: Buffer[] = [];
  for (let i = 1; i < text.length;) {
    const character = text[i] as string;
    if (character === '"') return { value: fromBytes(Buffer.concat(parts)), end: i + 1 };
    if (character === "\n") return undefined;
    if (character !== "\\") {
      const next = text.slice(i).search(/["\\\n]/);
      const stop = next < 0 ? text.length : i + next;
      parts.push(toBytes(text.slice(i, stop)));
      i = stop;
      continue;
    }
    const escape = unescape(text.slice(i + 1));
    if (escape === undefined) return undefined;
    parts.push(escape.bytes);
    i += 1 + escape.length;
  }
  return undefined;
}
