/**
 * Parses users' JSON files, whole or from a sliding window. `JSON.parse` would round numbers, hide duplicate names, and
 * quote the input in its errors.
 */
import { InputError } from "./input-error.ts";

export type JsonNode =
  /** A "literal" is a number, a boolean or null. */
  | { readonly kind: "string" | "literal"; readonly line: number; readonly text: string }
  | { readonly kind: "list"; readonly line: number; readonly items: readonly JsonNode[] }
  | { readonly kind: "map"; readonly line: number; readonly members: readonly JsonMember[] };

export interface JsonMember {
  readonly name: string;
  readonly line: number;
  readonly value: JsonNode;
}

const JSON_LITERAL = /^(?:true|false|null|-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?)$/;

export const isJsonLiteral = (text: string): boolean => JSON_LITERAL.test(text);

/** Thrown when the parser reaches the end of the window before the end of the input. */
export const JSON_INCOMPLETE: Error = new Error("more input is needed");

const WORD = /[\w.+-]*/y;
/** Matches backslashes and control characters. */
const NEEDS_DECODING = /[^ -[\]-\uffff]/;
const UNCLOSED_STRING = "a string lacks its closing quote";
const CAUSES: Readonly<Record<string, string>> = {
  "": "the file ends too early",
  "/": "comments are not allowed",
  "#": "comments are not allowed",
  "'": "strings need double quotes",
};

export class JsonParser {
  text = "";
  pos = 0;
  line = 1;
  /** True if the window extends to the end of the input. */
  isLastWindow = false;

  /** `cause` is replaced if the next character explains the error better. */
  syntaxError(cause: string): InputError {
    const next = this.text[this.pos] ?? "";
    return new InputError(this.line, `not valid JSON: ${CAUSES[next] ?? cause}`);
  }

  /** Skips white space and returns the next character, or "" at the end of the input. */
  peek(): string {
    for (; this.pos < this.text.length; this.pos++) {
      const character = this.text[this.pos]!;
      if (character === "\n") this.line++;
      else if (character !== " " && character !== "\r" && character !== "\t") return character;
    }
    if (this.isLastWindow) return "";
    throw JSON_INCOMPLETE;
  }

  consume(character: string): boolean {
    if (this.peek() !== character) return false;
    this.pos++;
    return true;
  }

  /** Consumes a comma or the closing bracket `end`. Returns true if another element follows. */
  hasNext(end: string, isFirst: boolean): boolean {
    if (this.consume(end)) return false;
    if (isFirst) return true;
    if (!this.consume(",")) throw this.syntaxError(`expected "," or "${end}"`);
    const { line } = this;
    if (this.peek() !== end) return true;
    throw new InputError(line, `not valid JSON: remove the comma before "${end}"`);
  }

  value(depth: number): JsonNode {
    const first = this.peek();
    const { line } = this;
    if (first === '"') return { kind: "string", line, text: this.#parseString() };
    if (this.consume("{")) {
      const members: JsonMember[] = [];
      this.members(members, depth);
      return { kind: "map", line, members };
    }
    if (!this.consume("[")) return { kind: "literal", line, text: this.#parseLiteral() };
    const items: JsonNode[] = [];
    while (this.hasNext("]", items.length === 0)) items.push(this.value(depth + 1));
    return { kind: "list", line, items };
  }

  /**
   * Appends the remaining members of a map. If it reaches a list named `stopAt`, it stops after the opening bracket and
   * returns true.
   */
  members(members: JsonMember[], depth: number, stopAt?: string): boolean {
    while (this.hasNext("}", members.length === 0)) {
      if (this.peek() !== '"') throw this.syntaxError("expected a name in double quotes");
      const { line } = this;
      const name = this.#parseString();
      if (!this.consume(":")) throw this.syntaxError('expected ":" after the name');
      if (name === stopAt && this.consume("[")) return true;
      members.push({ name, line, value: this.value(depth + 1) });
    }
    return false;
  }

  #parseLiteral(): string {
    WORD.lastIndex = this.pos;
    const [word = ""] = WORD.exec(this.text) ?? [];
    const end = this.pos + word.length;
    if (end === this.text.length && !this.isLastWindow) throw JSON_INCOMPLETE;
    if (!isJsonLiteral(word)) throw this.syntaxError("expected a value; put text in double quotes");
    this.pos = end;
    return word;
  }

  #parseString(): string {
    const end = this.#findClosingQuote() + 1;
    let content = this.text.slice(this.pos + 1, end - 1);
    try {
      if (NEEDS_DECODING.test(content)) content = JSON.parse(`"${content}"`) as string;
    } catch {
      throw this.syntaxError(
        content.includes("\n")
          ? UNCLOSED_STRING
          : "a string has an invalid escape or a control character; write a backslash as \\\\ and a tab as \\t",
      );
    }
    this.pos = end;
    return content;
  }

  #findClosingQuote(): number {
    for (let end = this.pos; ;) {
      end = this.text.indexOf('"', end + 1);
      if (end < 0) throw this.isLastWindow ? this.syntaxError(UNCLOSED_STRING) : JSON_INCOMPLETE;
      let backslashes = 0;
      while (this.text[end - 1 - backslashes] === "\\") backslashes++;
      if (backslashes % 2 === 0) return end;
    }
  }
}
