/**
 * Parses JSON values from a sliding window over the input. `JSON.parse` would round numbers and hide duplicate keys.
 */
import { InputError } from "../input-error.ts";
import { DEPTH_MAX, JSON_VALUES_MAX } from "../limits.ts";
import { isJsonLiteral, type Member, type Node, tooDeep, tooManyElements } from "./tree.ts";

/** Thrown when the parser reaches the end of the window before the end of the input. */
export const INCOMPLETE: Error = new Error("more input is needed");

const WORD = /[\w.+-]*/y;
/** Matches backslashes and control characters. */
const NOT_VERBATIM = /[^ -[\]-\uffff]/;

export class JsonParser {
  text = "";
  at = 0;
  line = 1;
  /** True if the window extends to the end of the input. */
  isLast = false;
  #values = 0;
  /** The line to report in errors while a single-line entry is being parsed. */
  #entryLine: number | undefined;

  /** A truncated JSON Lines entry is detected only on a later line, so this records its starting line for the error. */
  startEntry(): void {
    this.#values = 0;
    this.#entryLine = undefined;
    if (this.peek() === "{" && this.text[this.at + 1] === '"') this.#entryLine = this.line;
  }

  endEntry(): void {
    this.#entryLine = undefined;
  }

  invalid(): InputError {
    return new InputError(this.#entryLine ?? this.line, "not valid JSON");
  }

  /** Skips white space and returns the next character, or "" at the end of the input. */
  peek(): string {
    for (; this.at < this.text.length; this.at++) {
      const character = this.text[this.at]!;
      if (character === "\n") this.line++;
      else if (character !== " " && character !== "\r" && character !== "\t") return character;
    }
    if (this.isLast) return "";
    throw INCOMPLETE;
  }

  consume(character: string): boolean {
    if (this.peek() !== character) return false;
    this.at++;
    return true;
  }

  /** Consumes a comma or the closing bracket `end`. Returns true if another element follows. */
  hasNext(end: string, isFirst: boolean): boolean {
    if (this.consume(end)) return false;
    if (isFirst || this.consume(",")) return true;
    throw this.invalid();
  }

  value(depth: number): Node {
    const first = this.peek();
    const { line } = this;
    if (depth > DEPTH_MAX) throw tooDeep(line);
    if (++this.#values > JSON_VALUES_MAX) throw tooManyElements(line, JSON_VALUES_MAX);
    if (first === '"') return { kind: "string", line, text: this.#string() };
    if (this.consume("{")) {
      const members: Member[] = [];
      this.members(members, depth);
      return { kind: "map", line, members };
    }
    if (!this.consume("[")) return { kind: "literal", line, text: this.#literal() };
    const items: Node[] = [];
    while (this.hasNext("]", items.length === 0)) items.push(this.value(depth + 1));
    return { kind: "list", line, items };
  }

  /** Appends the remaining members of a map. Returns true if it stopped inside the list named `stopAt`. */
  members(members: Member[], depth: number, stopAt?: string): boolean {
    while (this.hasNext("}", members.length === 0)) {
      if (this.peek() !== '"') throw this.invalid();
      const { line } = this;
      const name = this.#string();
      if (!this.consume(":")) throw this.invalid();
      if (name === stopAt && this.consume("[")) return true;
      members.push({ name, line, value: this.value(depth + 1) });
    }
    return false;
  }

  #literal(): string {
    WORD.lastIndex = this.at;
    const [word = ""] = WORD.exec(this.text) ?? [];
    this.at += word.length;
    if (this.at === this.text.length && !this.isLast) throw INCOMPLETE;
    if (!isJsonLiteral(word)) throw this.invalid();
    return word;
  }

  #string(): string {
    const start = this.at;
    this.at = this.#closingQuote() + 1;
    const content = this.text.slice(start + 1, this.at - 1);
    if (!NOT_VERBATIM.test(content)) return content;
    try {
      return JSON.parse(this.text.slice(start, this.at)) as string;
    } catch {
      throw this.invalid();
    }
  }

  #closingQuote(): number {
    for (let end = this.at; ; ) {
      end = this.text.indexOf('"', end + 1);
      if (end < 0) throw this.isLast ? this.invalid() : INCOMPLETE;
      let backslashes = 0;
      while (this.text[end - 1 - backslashes] === "\\") backslashes++;
      if (backslashes % 2 === 0) return end;
    }
  }
}
