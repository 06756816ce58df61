/**
 * Validates JSON syntax with the error messages of Go's `encoding/json`, which is the first parser that a
 * request goes through in etcd.
 */
import { quoteRune } from "@kvorum/proto/go";
import type { Meter, Steps } from "../../base/lib/steps.ts";
import { ValueError } from "../../base/lib/value-error.ts";

export const LINE_FEED = 0x0a;
export const QUOTE = 0x22;
export const COMMA = 0x2c;
export const COLON = 0x3a;
export const BACKSLASH = 0x5c;
export const OPEN_ARRAY = 0x5b;
export const CLOSE_ARRAY = 0x5d;
export const OPEN_OBJECT = 0x7b;
export const CLOSE_OBJECT = 0x7d;
const [TAB, CARRIAGE_RETURN, SPACE] = [0x09, 0x0d, 0x20];
const [ZERO, NINE, MINUS, DOT] = [0x30, 0x39, 0x2d, 0x2e];
const DEPTH_MAX = 10_000;
export const VALUES_PER_STEP = 256;

const ESCAPED = new Set(Buffer.from('bfnrt\\/"'));
const HEX_DIGITS = new Set(Buffer.from("0123456789abcdefABCDEF"));
/** The characters that are special inside a string: quotes, backslashes and control characters. */
const STRING_SPECIALS = /[^ !#-[\]-\u00ff]/g;
/** Skips many valid escapes, with the text between them, in one call. */
const ESCAPES = /(?:\\(?:["\\/bfnrt]|u[\da-fA-F]{4})[ !#-[\]-\u00ff]{0,64}){1,1024}/y;
const LITERALS: ReadonlyMap<number, string> = new Map(
  ["true", "false", "null"].map((word) => [word.charCodeAt(0), word]),
);

export function isSpace(byte: number | undefined): boolean {
  return byte === SPACE || byte === LINE_FEED || byte === CARRIAGE_RETURN || byte === TAB;
}

function isDigit(byte: number | undefined): boolean {
  return byte !== undefined && byte >= ZERO && byte <= NINE;
}

/** Throws `ValueError` unless the bytes are a single JSON value, optionally surrounded by whitespace. */
export function checkJson(bytes: Buffer, meter: Meter): Steps<void> {
  return new SyntaxChecker(bytes).run(meter);
}

/** Tracks nesting on an explicit stack instead of recursing, so that a request cannot overflow the call stack. */
class SyntaxChecker {
  readonly #bytes: Buffer;
  /** The input as Latin-1 (one character per byte), for fast scanning with regular expressions. */
  readonly #characters: string;
  readonly #stack: number[] = [];
  #offset = 0;

  constructor(bytes: Buffer) {
    this.#bytes = bytes;
    this.#characters = bytes.toString("latin1");
  }

  *run(meter: Meter): Steps<void> {
    let values = 0;
    do {
      this.#value();
      if (++values % VALUES_PER_STEP !== 0) continue;
      meter.count(VALUES_PER_STEP);
      yield;
    } while (this.#hasNextValue());
    if (this.#peek() !== undefined) throw this.#unexpected("after top-level value");
  }

  /** Skips whitespace and returns the next byte. */
  #peek(): number | undefined {
    while (isSpace(this.#bytes[this.#offset])) this.#offset++;
    return this.#bytes[this.#offset];
  }

  #unexpected(where: string): ValueError {
    const byte = this.#bytes[this.#offset];
    if (byte === undefined) return new ValueError("unexpected EOF");
    // Go formats the byte as a Latin-1 character.
    return new ValueError(`invalid character ${quoteRune(String.fromCharCode(byte))} ${where}`);
  }

  /** Reads a scalar, or descends into objects and arrays until it reaches their first value. */
  #value(): void {
    for (;;) {
      const byte = this.#peek();
      if (byte !== OPEN_OBJECT && byte !== OPEN_ARRAY) return this.#scalar(byte);
      this.#offset++;
      this.#stack.push(byte);
      if (this.#stack.length > DEPTH_MAX) throw new ValueError("exceeded max depth");
      const next = this.#peek();
      // `#hasNextValue` closes an empty object or array.
      if (next === (byte === OPEN_ARRAY ? CLOSE_ARRAY : CLOSE_OBJECT)) return;
      if (byte === OPEN_OBJECT) this.#name();
    }
  }

  #scalar(byte: number | undefined): void {
    const word = LITERALS.get(byte ?? 0);
    if (byte === QUOTE) this.#string();
    else if (byte === MINUS || isDigit(byte)) this.#number();
    else if (word === undefined) throw this.#unexpected("looking for beginning of value");
    else this.#literal(word);
  }

  /** Closes the objects and arrays that end here. Returns true if a comma and another value follow. */
  #hasNextValue(): boolean {
    for (let bracket = this.#stack.at(-1); bracket !== undefined; bracket = this.#stack.at(-1)) {
      const isArray = bracket === OPEN_ARRAY;
      const byte = this.#peek();
      if (byte === COMMA) {
        this.#offset++;
        if (!isArray) this.#name();
        return true;
      }
      if (byte !== (isArray ? CLOSE_ARRAY : CLOSE_OBJECT)) {
        throw this.#unexpected(isArray ? "after array element" : "after object key:value pair");
      }
      this.#offset++;
      this.#stack.pop();
    }
    return false;
  }

  #name(): void {
    if (this.#peek() !== QUOTE) {
      throw this.#unexpected("looking for beginning of object key string");
    }
    this.#string();
    if (this.#peek() !== COLON) throw this.#unexpected("after object key");
    this.#offset++;
  }

  #string(): void {
    this.#offset++;
    for (;;) {
      ESCAPES.lastIndex = this.#offset;
      if (ESCAPES.test(this.#characters)) this.#offset = ESCAPES.lastIndex;
      STRING_SPECIALS.lastIndex = this.#offset;
      this.#offset = STRING_SPECIALS.exec(this.#characters)?.index ?? this.#bytes.length;
      const byte = this.#bytes[this.#offset];
      if (byte === undefined || byte < SPACE) throw this.#unexpected("in string literal");
      this.#offset++;
      if (byte === QUOTE) return;
      this.#escape();
    }
  }

  #escape(): void {
    const byte = this.#bytes[this.#offset] ?? 0;
    const digits = byte === 0x75 ? 4 : 0;
    if (digits === 0 && !ESCAPED.has(byte)) throw this.#unexpected("in string escape code");
    this.#offset++;
    for (let i = 0; i < digits; i++, this.#offset++) {
      if (!HEX_DIGITS.has(this.#bytes[this.#offset] ?? 0)) {
        throw this.#unexpected(String.raw`in \u hexadecimal character escape`);
      }
    }
  }

  #literal(word: string): void {
    for (const letter of word) {
      if (this.#bytes[this.#offset] !== letter.charCodeAt(0)) {
        throw this.#unexpected(`in literal ${word} (expecting '${letter}')`);
      }
      this.#offset++;
    }
  }

  #number(): void {
    const bytes = this.#bytes;
    if (bytes[this.#offset] === MINUS) this.#offset++;
    if (bytes[this.#offset] === ZERO) this.#offset++;
    else this.#digits("in numeric literal");
    if (bytes[this.#offset] === DOT) {
      this.#offset++;
      this.#digits("after decimal point in numeric literal");
    }
    if (((bytes[this.#offset] ?? 0) | 0x20) !== 0x65) return;
    this.#offset++;
    if (bytes[this.#offset] === MINUS || bytes[this.#offset] === 0x2b) this.#offset++;
    this.#digits("in exponent of numeric literal");
  }

  #digits(where: string): void {
    if (!isDigit(this.#bytes[this.#offset])) throw this.#unexpected(where);
    while (isDigit(this.#bytes[this.#offset])) this.#offset++;
  }
}
