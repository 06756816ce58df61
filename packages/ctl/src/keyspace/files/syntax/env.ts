/**
 * Parses .env files. Tools disagree on the syntax, so input that they would interpret differently is
 * rejected.
 */
import { InputError } from "../input-error.ts";
import { checkTrailingComment } from "./trailing-comment.ts";
import { wholeLines } from "./whole-lines.ts";

export interface Variable {
  readonly name: string;
  readonly value: string;
  readonly line: number;
}

export const ASSIGNMENT: RegExp = /^[ \t]*(?:export[ \t]+)?([\p{L}\d_][\p{L}\d_.-]*)[ \t]*=/u;
const NO_CONTENT = /^[ \t]*(?:#|$)/;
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

function substitution(line: number): InputError {
  const text =
    "variables and commands are not expanded; write the result, or put the value in single quotes";
  return new InputError(line, text);
}

function unquoted(rest: string, line: number): string {
  const comment = rest.search(/(?<![ \t])[ \t]+#/);
  const value = (comment < 0 ? rest : rest.slice(0, comment)).replace(
    /^[ \t]+|(?<![ \t])[ \t]+$/g,
    "",
  );
  if (comment >= 0) checkTrailingComment(value, rest.slice(comment), line);
  if (/\$[{(]|^`/.test(value)) throw substitution(line);
  return value;
}

function unescaped(text: string, line: number): string {
  return text.replaceAll(/\\(.)|\$[{(]/gs, (whole, escaped: string | undefined) => {
    if (escaped === undefined) throw substitution(line);
    return ESCAPES[escaped] ?? whole;
  });
}

function closingQuote(text: string, quote: string): number {
  for (let at = 0; at < text.length; at++) {
    if (text[at] === quote) return at;
    if (quote === '"' && text[at] === "\\") at++;
  }
  return -1;
}

/** A value in quotes, which may span lines. */
interface OpenValue {
  readonly name: string;
  readonly line: number;
  readonly quote: string;
  readonly lines: string[];
}

class EnvParser {
  open: OpenValue | undefined;
  #line = 0;

  /** Returns the variable that ends on this line. */
  next(text: string): Variable | undefined {
    const line = ++this.#line;
    if (this.open !== undefined) return this.#continue(this.open, text);
    if (NO_CONTENT.test(text)) return undefined;
    const [start, name] = ASSIGNMENT.exec(text) ?? [];
    if (start === undefined || name === undefined) {
      throw new InputError(line, "expected NAME=value; quote a multi-line value");
    }
    const rest = text.slice(start.length);
    const [opening, quote] = /^[ \t]*(["'])/.exec(rest) ?? [];
    if (opening === undefined || quote === undefined) {
      return { name, line, value: unquoted(rest, line) };
    }
    this.open = { name, line, quote, lines: [] };
    return this.#continue(this.open, rest.slice(opening.length));
  }

  #continue({ name, line, quote, lines }: OpenValue, text: string): Variable | undefined {
    const end = closingQuote(text, quote);
    lines.push(end < 0 ? text : text.slice(0, end));
    if (end < 0) return undefined;
    if (!/^(?:[ \t]+#|[ \t]*$)/.test(text.slice(end + 1))) {
      const problem = `unexpected text after the closing quote of the value from line ${line}; enclose it in the other kind of quotes`;
      throw new InputError(this.#line, problem);
    }
    this.open = undefined;
    const value = lines.join("\n");
    return { name, line, value: quote === '"' ? unescaped(value, line) : value };
  }
}

export async function* variablesOf(chunks: AsyncIterable<string>): AsyncGenerator<Variable> {
  const parser = new EnvParser();
  for await (const text of wholeLines(chunks)) {
    const lines = text.split(/\r\n|\n|\r/);
    if (lines.at(-1) === "") lines.pop();
    for (const line of lines) {
      const variable = parser.next(line);
      if (variable !== undefined) yield variable;
    }
  }
  if (parser.open !== undefined) {
    throw new InputError(parser.open.line, "the closing quote is missing");
  }
}
