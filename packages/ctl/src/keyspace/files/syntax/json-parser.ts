/**
 * Parses JSON values from a sliding window over the input. `JSON.parse` would round numbers and hide duplicate keys.
 */
import { InputError } from "../input-error.ts";
import { DEPTH_MAX, JSON_VALUES_MAX } from "../limits.ts";
import {
  isJsonLiteral,
  type Member,
  type Node,
  tooDeepError,
  tooManyElementsError,
} from "./tree.ts";

/** Thrown when the parser reaches the end of the window before the end of the input. */
export const INCOMPLETE: Error = new Error("more input is needed");

const WORD = /[\w.+-]*/y;
/** Matches backslashes and control characters. */
const NEEDS_DECODING = /[^ -[\]-\uffff]/;

export class JsonParser {
  text = "";
  pos = 0;
  line = 1;
  /** True if the window extends to the end of the input. */
  isLastWindow = false;
  #valueCount = 0;
  /** The line to report in errors while a single-line entry is being parsed. */
  #entryLine: number | undefined;

  /** A truncated JSON Lines entry is detected only on a later line, so this records its starting line for the error. */
  startEntry(): void {
    this.#valueCount = 0;
    this.#entryLine = undefined;
    if (this.peek() === "{" && this.text[this.pos + 1] === '"') this.#entryLine = this.line;
  }

  endEntry(): void {
    this.#entryLine = undefined;
  }

  syntaxError(): InputError {
    return new InputError(this.#entryLine ?? this.line, "not valid JSON");
  }

  /** Skips white space and returns the next character, or "" at the end of the input. */
  peek(): string {
    for (; this.pos < this.text.length; this.pos++) {
      const character = this.text[this.pos]!;
      if (character === "\n") this.line++;
      else if (character !== " " && character !== "\r" && character !== "\t") return character;
    }
    if (this.isLastWindow) return "";
    throw INCOMPLETE;
  }

  consume(character: string): boolean {
    if (this.peek() !== character) return false;
    this.pos++;
    return true;
  }

  /** Consumes a comma or the closing bracket `end`. Returns true if another element follows. */
  hasNext(end: string, isFirst: boolean): boolean {
    if (this.consume(end)) return false;
    if (isFirst || this.consume(",")) return true;
    throw this.syntaxError();
  }

  value(depth: number): Node {
    const first = this.peek();
    const { line } = this;
    if (depth > DEPTH_MAX) throw tooDeepError(line);
    if (++this.#valueCount > JSON_VALUES_MAX) throw tooManyElementsError(line, JSON_VALUES_MAX);
    if (first === '"') return { kind: "string", line, text: this.#parseString() };
    if (this.consume("{")) {
      const members: Member[] = [];
      this.members(members, depth);
      return { kind: "map", line, members };
    }
    if (!this.consume("[")) return { kind: "literal", line, text: this.#parseLiteral() };
    const items: Node[] = [];
    while (this.hasNext("]", items.length === 0)) items.push(this.value(depth + 1));
    return { kind: "list", line, items };
  }

  /**
   * Appends the remaining members of a map. If it reaches a list named `stopAt`, it stops after the opening bracket and
   * returns true.
   */
  members(members: Member[], depth: number, stopAt?: string): boolean {
    while (this.hasNext("}", members.length === 0)) {
      if (this.peek() !== '"') throw this.syntaxError();
      const { line } = this;
      const name = this.#parseString();
      if (!this.consume(":")) throw this.syntaxError();
      if (name === stopAt && this.consume("[")) return true;
      members.push({ name, line, value: this.value(depth + 1) });
    }
    return false;
  }

  #parseLiteral(): string {
    WORD.lastIndex = this.pos;
    const [word = ""] = WORD.exec(this.text) ?? [];
    this.pos += word.length;
    if (this.pos === this.text.length && !this.isLastWindow) throw INCOMPLETE;
    if (!isJsonLiteral(word)) throw this.syntaxError();
    return word;
  }

  #parseString(): string {
    const start = this.pos;
    this.pos = this.#findClosingQuote() + 1;
    const content = this.text.slice(start + 1, this.pos - 1);
    if (!NEEDS_DECODING.test(content)) return content;
    try {
      return JSON.parse(this.text.slice(start, this.pos)) as string;
    } catch {
      throw this.syntaxError();
    }
  }

  #findClosingQuote(): number {
    for (let end = this.pos; ; ) {
      end = this.text.indexOf('"', end + 1);
      if (end < 0) throw this.isLastWindow ? this.syntaxError() : INCOMPLETE;
      let backslashes = 0;
      while (this.text[end - 1 - backslashes] === "\\") backslashes++;
      if (backslashes % 2 === 0) return end;
    }
  }
}
