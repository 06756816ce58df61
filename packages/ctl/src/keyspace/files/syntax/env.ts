/** Parses .env files. Tools disagree on the syntax, so input that they would interpret differently is rejected. */
import { InputError } from "../input-error.ts";
import { checkTrailingComment } from "./trailing-comment.ts";
import { alignToLines } from "./align-to-lines.ts";

export interface Variable {
  readonly name: string;
  readonly value: string;
  readonly line: number;
}

export const ASSIGNMENT: RegExp = /^[ \t]*(?:export[ \t]+)?([\p{L}\d_][\p{L}\d_.-]*)[ \t]*=/u;
const BLANK_OR_COMMENT = /^[ \t]*(?:#|$)/;
const ESCAPES: Readonly<Record<string, string>> = {
  n: "\n",
  r: "\r",
  t: "\t",
  '"': '"',
  "\\": "\\",
  $: "$",
  "`": "`",
  "\n": "",
};

function substitutionError(line: number): InputError {
  const text =
    "variables and commands are not expanded; write the result, or put the value in single quotes";
  return new InputError(line, text);
}

function parseUnquoted(rest: string, line: number): string {
  const comment = rest.search(/(?<![ \t])[ \t]+#/);
  const value = (comment < 0 ? rest : rest.slice(0, comment)).replace(
    /^[ \t]+|(?<![ \t])[ \t]+$/g,
    "",
  );
  if (comment >= 0) checkTrailingComment(value, rest.slice(comment), line);
  if (/\$[{(]|^`/.test(value)) throw substitutionError(line);
  return value;
}

function expandEscapes(text: string, line: number): string {
  return text.replaceAll(/\\(.)|\$[{(]/gs, (match, escaped: string | undefined) => {
    if (escaped === undefined) throw substitutionError(line);
    return ESCAPES[escaped] ?? match;
  });
}

function findClosingQuote(text: string, quote: string): number {
  for (let i = 0; i < text.length; i++) {
    if (text[i] === quote) return i;
    if (quote === '"' && text[i] === "\\") i++;
  }
  return -1;
}

/** A value in quotes, which may span lines. */
interface UnclosedValue {
  readonly name: string;
  readonly line: number;
  readonly quote: string;
  readonly lines: string[];
}

class EnvParser {
  unclosed: UnclosedValue | undefined;
  #line = 0;

  /** Returns the variable that ends on this line. */
  parseLine(text: string): Variable | undefined {
    const line = ++this.#line;
    if (this.unclosed !== undefined) return this.#continueQuoted(this.unclosed, text);
    if (BLANK_OR_COMMENT.test(text)) return undefined;
    const [start, name] = ASSIGNMENT.exec(text) ?? [];
    if (start === undefined || name === undefined) {
      throw new InputError(line, "expected NAME=value; quote a multi-line value");
    }
    const rest = text.slice(start.length);
    const [opening, quote] = /^[ \t]*(["'])/.exec(rest) ?? [];
    if (opening === undefined || quote === undefined) {
      return { name, line, value: parseUnquoted(rest, line) };
    }
    this.unclosed = { name, line, quote, lines: [] };
    return this.#continueQuoted(this.unclosed, rest.slice(opening.length));
  }

  #continueQuoted({ name, line, quote, lines }: UnclosedValue, text: string): Variable | undefined {
    const end = findClosingQuote(text, quote);
    lines.push(end < 0 ? text : text.slice(0, end));
    if (end < 0) return undefined;
    if (!/^(?:[ \t]+#|[ \t]*$)/.test(text.slice(end + 1))) {
      const problem = `unexpected text after the closing quote of the value from line ${line}; enclose it in the other kind of quotes`;
      throw new InputError(this.#line, problem);
    }
    this.unclosed = undefined;
    const value = lines.join("\n");
    return { name, line, value: quote === '"' ? expandEscapes(value, line) : value };
  }
}

export async function* parseEnv(chunks: AsyncIterable<string>): AsyncGenerator<Variable> {
  const parser = new EnvParser();
  for await (const text of alignToLines(chunks)) {
    const lines = text.split(/\r\n|\n|\r/);
    if (lines.at(-1) === "") lines.pop();
    for (const line of lines) {
      const variable = parser.parseLine(line);
      if (variable !== undefined) yield variable;
    }
  }
  if (parser.unclosed !== undefined) {
    throw new InputError(parser.unclosed.line, "the closing quote is missing");
  }
}
