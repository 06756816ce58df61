/** Iterates over the tokens of JSON that `checkJson` has validated, without building values. */
import { isUtf8 } from "node:buffer";
import { ValueError } from "../../base/lib/value-error.ts";
import {
  BACKSLASH,
  CLOSE_ARRAY,
  CLOSE_OBJECT,
  COLON,
  COMMA,
  isSpace,
  LINE_FEED,
  OPEN_ARRAY,
  OPEN_OBJECT,
  QUOTE,
} from "./json-syntax.ts";

/** `start` and `end` are byte offsets. A literal is `true`, `false` or `null`. */
export interface Token {
  readonly kind: "{" | "}" | "[" | "]" | "string" | "number" | "literal" | "end";
  readonly start: number;
  readonly end: number;
}

const BRACKETS: ReadonlyMap<number, Token["kind"]> = new Map([
  [OPEN_OBJECT, "{"],
  [CLOSE_OBJECT, "}"],
  [OPEN_ARRAY, "["],
  [CLOSE_ARRAY, "]"],
]);
/** Matches a lone surrogate, which UTF-8 cannot encode. */
const LONE_SURROGATE = /\p{Surrogate}/u;
const EXCERPT_BYTES_MAX = 256;

export class JsonCursor {
  readonly #bytes: Buffer;
  readonly #start: number;
  #offset = 0;
  #lookahead: Token | undefined;

  constructor(bytes: Buffer) {
    this.#bytes = bytes;
    this.#skipSeparators();
    this.#start = this.#offset;
  }

  #skipSeparators(): void {
    for (let byte = this.#bytes[this.#offset]; ; byte = this.#bytes[++this.#offset]) {
      if (!isSpace(byte) && byte !== COMMA && byte !== COLON) return;
    }
  }

  peek(): Token {
    this.#lookahead ??= this.#read();
    return this.#lookahead;
  }

  next(): Token {
    const token = this.peek();
    this.#lookahead = undefined;
    this.#offset = token.end;
    return token;
  }

  #read(): Token {
    this.#skipSeparators();
    const start = this.#offset;
    const byte = this.#bytes[start];
    if (byte === undefined) return { kind: "end", start, end: start };
    const bracket = BRACKETS.get(byte);
    if (bracket !== undefined) return { kind: bracket, start, end: start + 1 };
    if (byte === QUOTE) return { kind: "string", start, end: this.#endOfString(start + 1) };
    return { kind: byte < 0x3a ? "number" : "literal", start, end: this.#endOfLiteral(start) };
  }

  /** Finds the closing quote of a string: the first one preceded by an even number of backslashes. */
  #endOfString(from: number): number {
    for (let quote = this.#bytes.indexOf(QUOTE, from); ;) {
      let before = quote;
      while (before > from && this.#bytes[before - 1] === BACKSLASH) before--;
      if ((quote - before) % 2 === 0) return quote + 1;
      quote = this.#bytes.indexOf(QUOTE, quote + 1);
    }
  }

  #endOfLiteral(from: number): number {
    let offset = from;
    for (let byte = this.#bytes[offset]; byte !== undefined; byte = this.#bytes[++offset]) {
      if (isSpace(byte) || byte === COMMA || byte === CLOSE_ARRAY || byte === CLOSE_OBJECT) break;
    }
    return offset;
  }

  decodeString(token: Token): string {
    const bytes = this.#bytes.subarray(token.start + 1, token.end - 1);
    if (!isUtf8(bytes)) throw this.syntaxError(token, "invalid UTF-8 in string");
    const raw = bytes.toString();
    if (!raw.includes("\\")) return raw;
    const text = JSON.parse(`"${raw}"`) as string;
    if (!LONE_SURROGATE.test(text)) return text;
    throw this.syntaxError(token, `invalid escape code in string ${this.rawText(token)}`);
  }

  /** Returns the source text of a token, truncated if it is long. */
  rawText({ start, end }: Token): string {
    const text = this.#bytes.toString("utf8", start, Math.min(end, start + EXCERPT_BYTES_MAX));
    return end - start > EXCERPT_BYTES_MAX ? `${text}…` : text;
  }

  syntaxError(token: Token, reason: string): ValueError {
    return new ValueError(`proto: syntax error ${this.#position(token)}: ${reason}`);
  }

  error(token: Token, reason: string): ValueError {
    return new ValueError(`proto: ${this.#position(token)}: ${reason}`);
  }

  /** Lines and columns are 1-based and relative to the first character of the value. */
  #position({ start }: Token): string {
    let [line, column] = [1, 1];
    for (let offset = this.#start; offset < start; offset++) {
      const byte = this.#bytes[offset]!;
      if (byte === LINE_FEED) {
        line++;
        column = 1;
      } else if ((byte & 0xc0) !== 0x80) {
        // Only the first byte of a UTF-8 sequence starts a character.
        column++;
      }
    }
    return `(line ${line}:${column})`;
  }
}
