/**
 * Validates JSON syntax with the error messages of Go's `encoding/json`, which is the first parser that a
 * request goes through in etcd.
 */
import { ValueError } from "../lib/value-error.ts";

export const LINE_FEED = 0x0a;
export const QUOTE = 0x22;
export const COMMA = 0x2c;
export const COLON = 0x3a;
export const BACKSLASH = 0x5c;
export const OPEN_LIST = 0x5b;
export const CLOSE_LIST = 0x5d;
export const OPEN_OBJECT = 0x7b;
export const CLOSE_OBJECT = 0x7d;
const [TAB, CARRIAGE_RETURN, SPACE] = [0x09, 0x0d, 0x20];
const [ZERO, NINE, MINUS, DOT] = [0x30, 0x39, 0x2d, 0x2e];
const DEPTH_MAX = 10_000;

const ESCAPED = new Set(Buffer.from('bfnrt\\/"'));
const HEX_DIGITS = new Set(Buffer.from("0123456789abcdefABCDEF"));
/** The characters that are special inside a string: quotes, backslashes and control characters. */
const NOTABLE = /[^ !#-[\]-\u00ff]/g;
const WORDS: ReadonlyMap<number, string> = new Map(
  ["true", "false", "null"].map((word) => [word.charCodeAt(0), word]),
);

export function isSpace(byte: number | undefined): boolean {
  return byte === SPACE || byte === LINE_FEED || byte === CARRIAGE_RETURN || byte === TAB;
}

function isDigit(byte: number | undefined): boolean {
  return byte !== undefined && byte >= ZERO && byte <= NINE;
}

const SHOWN: ReadonlyMap<number, string> = new Map(
  ["a", "b", "t", "n", "v", "f", "r"].map((letter, index) => [7 + index, `\\${letter}`]),
)
  .set(0x27, String.raw`\'`)
  .set(BACKSLASH, String.raw`\\`);

/** Formats a byte like Go, which treats it as a Latin-1 character. */
function shown(byte: number): string {
  const hex = byte.toString(16);
  if (byte < SPACE || byte === 0x7f) return SHOWN.get(byte) ?? `\\x${hex.padStart(2, "0")}`;
  if ((byte > 0x7f && byte <= 0xa0) || byte === 0xad) return `\\u00${hex}`;
  return SHOWN.get(byte) ?? String.fromCharCode(byte);
}

/** Throws `ValueError` unless the bytes are a single JSON value, optionally surrounded by whitespace. */
export function checkJson(bytes: Buffer): void {
  new SyntaxCheck(bytes).run();
}

/** Tracks nesting on an explicit stack instead of recursing, so that a request cannot overflow the call stack. */
class SyntaxCheck {
  readonly #bytes: Buffer;
  /** The input as Latin-1 (one character per byte), for fast scanning with regular expressions. */
  readonly #characters: string;
  readonly #open: number[] = [];
  #at = 0;

  constructor(bytes: Buffer) {
    this.#bytes = bytes;
    this.#characters = bytes.toString("latin1");
  }

  run(): void {
    do this.#value();
    while (this.#hasNextValue());
    if (this.#peek() !== undefined) throw this.#unexpected("after top-level value");
  }

  /** Skips whitespace and returns the next byte. */
  #peek(): number | undefined {
    while (isSpace(this.#bytes[this.#at])) this.#at++;
    return this.#bytes[this.#at];
  }

  #unexpected(where: string): ValueError {
    const byte = this.#bytes[this.#at];
    if (byte === undefined) return new ValueError("unexpected EOF");
    return new ValueError(`invalid character '${shown(byte)}' ${where}`);
  }

  /** Reads a scalar, or descends into objects and arrays until it reaches their first value. */
  #value(): void {
    for (;;) {
      const byte = this.#peek();
      if (byte !== OPEN_OBJECT && byte !== OPEN_LIST) return this.#scalar(byte);
      this.#at++;
      if (this.#open.push(byte) > DEPTH_MAX) throw new ValueError("exceeded max depth");
      const next = this.#peek();
      // `#hasNextValue` closes an empty object or array.
      if (next === (byte === OPEN_LIST ? CLOSE_LIST : CLOSE_OBJECT)) return;
      if (byte === OPEN_OBJECT) this.#name();
    }
  }

  #scalar(byte: number | undefined): void {
    const word = WORDS.get(byte ?? 0);
    if (byte === QUOTE) this.#text();
    else if (byte === MINUS || isDigit(byte)) this.#number();
    else if (word === undefined) throw this.#unexpected("looking for beginning of value");
    else this.#word(word);
  }

  /** Closes the objects and arrays that end here. Returns true if a comma and another value follow. */
  #hasNextValue(): boolean {
    for (let within = this.#open.at(-1); within !== undefined; within = this.#open.at(-1)) {
      const isList = within === OPEN_LIST;
      const byte = this.#peek();
      if (byte === COMMA) {
        this.#at++;
        if (!isList) this.#name();
        return true;
      }
      if (byte !== (isList ? CLOSE_LIST : CLOSE_OBJECT)) {
        throw this.#unexpected(isList ? "after array element" : "after object key:value pair");
      }
      this.#at++;
      this.#open.pop();
    }
    return false;
  }

  #name(): void {
    if (this.#peek() !== QUOTE) {
      throw this.#unexpected("looking for beginning of object key string");
    }
    this.#text();
    if (this.#peek() !== COLON) throw this.#unexpected("after object key");
    this.#at++;
  }

  #text(): void {
    this.#at++;
    for (;;) {
      NOTABLE.lastIndex = this.#at;
      this.#at = NOTABLE.exec(this.#characters)?.index ?? this.#bytes.length;
      const byte = this.#bytes[this.#at];
      if (byte === undefined || byte < SPACE) throw this.#unexpected("in string literal");
      this.#at++;
      if (byte === QUOTE) return;
      this.#escape();
    }
  }

  #escape(): void {
    const byte = this.#bytes[this.#at] ?? 0;
    const digits = byte === 0x75 ? 4 : 0;
    if (digits === 0 && !ESCAPED.has(byte)) throw this.#unexpected("in string escape code");
    this.#at++;
    for (let i = 0; i < digits; i++, this.#at++) {
      if (!HEX_DIGITS.has(this.#bytes[this.#at] ?? 0)) {
        throw this.#unexpected(String.raw`in \u hexadecimal character escape`);
      }
    }
  }

  #word(word: string): void {
    for (const letter of word) {
      if (this.#bytes[this.#at] !== letter.charCodeAt(0)) {
        throw this.#unexpected(`in literal ${word} (expecting '${letter}')`);
      }
      this.#at++;
    }
  }

  #number(): void {
    const bytes = this.#bytes;
    if (bytes[this.#at] === MINUS) this.#at++;
    if (bytes[this.#at] === ZERO) this.#at++;
    else this.#digits("in numeric literal");
    if (bytes[this.#at] === DOT) {
      this.#at++;
      this.#digits("after decimal point in numeric literal");
    }
    if (((bytes[this.#at] ?? 0) | 0x20) !== 0x65) return;
    this.#at++;
    if (bytes[this.#at] === MINUS || bytes[this.#at] === 0x2b) this.#at++;
    this.#digits("in exponent of numeric literal");
  }

  #digits(where: string): void {
    if (!isDigit(this.#bytes[this.#at])) throw this.#unexpected(where);
    while (isDigit(this.#bytes[this.#at])) this.#at++;
  }
}
