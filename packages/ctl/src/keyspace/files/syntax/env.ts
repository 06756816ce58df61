/** Parses .env files. Where tools disagree on the syntax, the input is rejected or causes a warning. */
import { DROPPED_COMMENT, InputError } from "@kvorum/proto/text";
import { isAmbiguousComment, type Warn } from "../warnings.ts";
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

const SUBSTITUTION = /\$[{(]/;
/** Matches a double-quoted value that is the rest of its line. A backslash does not escape the closing quote. */
const QUOTED_LINE = /^[ \t]*"([^"]*)"(?:[ \t]+#[^"]*|[ \t]*)$/;
/** The start of a Windows path: `C:\`, `.\`, `..\`, `%NAME%\` or `\\server\`. */
const PATH_START = /^(?:[A-Za-z]:|\.\.?|%\w+%|\\\\[\w.$?-]+)\\(?!\\)/;
/** A relative path has only a backslash that is no escape sequence to distinguish it, as in `logs\temp\app`. */
const RELATIVE_PATH = /^(?=.*\\[^nrt])[\p{L}\d_.-]+(?:\\[\p{L}\d_.-]+)+\\?$/u;
/** A drive or UNC path within other text, as in a connection string. */
const INNER_PATH =
  /(?<![\p{L}\d_\\])[A-Za-z]:\\(?![\\"])|(?<=[\s=;,|("'])\\\\[\w.$?-]+\\[\p{L}\d_]/u;
const KEPT_ESCAPE =
  "the value has a Windows path, so \\n, \\r and \\t are kept as written; use single quotes to confirm this, or double the backslashes of the path";
/** A second assignment or the end of a command. */
const SHELL_SYNTAX = /[ \t;][A-Za-z_]\w*=|;(?:[ \t]|$)|[ \t]&&[ \t]/;
const KEPT_SHELL_SYNTAX =
  'the rest of the line is read as one value, including any ";" or NAME=; put each variable on its own line without ";", or put the value in quotes';
const EXPANDED_ESCAPE =
  "\\n, \\r and \\t in double quotes are read as control characters; to keep the backslashes, use single quotes";

function substitutionError(line: number): InputError {
  const text =
    "variables and commands are not expanded; write the result, or put the value in single quotes";
  return new InputError(line, text);
}

function parseUnquoted(rest: string, isExport: boolean, line: number, warn: Warn): string {
  const comment = rest.search(/(?<![ \t])[ \t]+#/);
  const value = (comment < 0 ? rest : rest.slice(0, comment)).replace(
    /^[ \t]+|(?<![ \t])[ \t]+$/g,
    "",
  );
  if (comment >= 0 && isAmbiguousComment(value, rest.slice(comment))) warn(line, DROPPED_COMMENT);
  if (SUBSTITUTION.test(value)) throw substitutionError(line);
  const isConnectionString = !isExport && /^(?:Data Source|\w+)=/.test(value);
  if (!isConnectionString && SHELL_SYNTAX.test(value)) warn(line, KEPT_SHELL_SYNTAX);
  return value;
}

/** Reports whether double-quoted text has a Windows path, so that its backslashes are not escapes. */
function hasWindowsPath(text: string, line: number, warn: Warn): boolean {
  if (PATH_START.test(text) || RELATIVE_PATH.test(text)) return true;
  const start = text.search(INNER_PATH);
  if (start < 0) return false;
  const before = text.slice(0, start);
  const mayBeProse = /\s/.test(before.slice(-1)) && !/\\[^nrt"$`]/.test(text);
  // As in "Plan B:\nwait".
  if (mayBeProse && text.startsWith(":\\n", start + 1)) return false;
  if (mayBeProse || /\\[nrt]/.test(before)) warn(line, KEPT_ESCAPE);
  return true;
}

/** Returns the value if it is in double quotes on one line and has a Windows path, which may end with a backslash. */
function parseWindowsPath(rest: string, line: number, warn: Warn): string | undefined {
  const [, path = ""] = QUOTED_LINE.exec(rest) ?? [];
  if (!hasWindowsPath(path, line, warn)) return undefined;
  if (SUBSTITUTION.test(path)) throw substitutionError(line);
  return path;
}

/** Reports whether an escape sequence may instead be part of a path or a pattern, as in `run C:\new` or `\d+\t`. */
function hasAmbiguousEscape(text: string): boolean {
  const single = text.replaceAll("\\\\", "/");
  return /\\[nrt]/.test(single) && /\w\\t\w|(?:\b|\\[nrt])[A-Za-z]:\\|\\(?![nrt])\w/.test(single);
}

function expandEscapes(text: string, line: number, warn: Warn): string {
  const hasPath = INNER_PATH.test(text) && hasWindowsPath(text, line, warn);
  if (!hasPath && hasAmbiguousEscape(text)) warn(line, EXPANDED_ESCAPE);
  return text.replaceAll(/\\(.)|\$[{(]/gs, (match, escaped: string | undefined) => {
    if (escaped === undefined) throw substitutionError(line);
    return hasPath && escaped !== '"' ? match : (ESCAPES[escaped] ?? match);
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
  readonly #warn: Warn;

  constructor(warn: Warn) {
    this.#warn = warn;
  }

  /** Returns the variable that ends on this line. */
  parseLine(raw: string): Variable | undefined {
    const line = ++this.#line;
    if (this.unclosed !== undefined) return this.#continueQuoted(this.unclosed, raw);
    // Concatenated files have a BOM at the start of a line.
    const text = raw.replace(/^\ufeff/, "");
    if (BLANK_OR_COMMENT.test(text)) return undefined;
    const [start, name] = ASSIGNMENT.exec(text) ?? [];
    if (start === undefined || name === undefined) {
      throw new InputError(line, "expected NAME=value; quote a multi-line value");
    }
    const rest = text.slice(start.length);
    const path = parseWindowsPath(rest, line, this.#warn);
    if (path !== undefined) return { name, line, value: path };
    const [opening, quote] = /^[ \t]*(["'`])/.exec(rest) ?? [];
    if (opening === undefined || quote === undefined) {
      return {
        name,
        line,
        value: parseUnquoted(rest, /^\s*export\s/.test(start), line, this.#warn),
      };
    }
    this.unclosed = { name, line, quote, lines: [] };
    return this.#continueQuoted(this.unclosed, rest.slice(opening.length));
  }

  #continueQuoted({ name, line, quote, lines }: UnclosedValue, text: string): Variable | undefined {
    const end = findClosingQuote(text, quote);
    lines.push(end < 0 ? text : text.slice(0, end));
    if (end < 0) return undefined;
    if (!/^(?:[ \t]+#|[ \t]*$)/.test(text.slice(end + 1))) {
      const problem = `unexpected text after the closing quote of the value from line ${line}; enclose it in another kind of quotes`;
      throw new InputError(this.#line, problem);
    }
    this.unclosed = undefined;
    const value = lines.join("\n");
    return { name, line, value: quote === '"' ? expandEscapes(value, line, this.#warn) : value };
  }
}

export async function* parseEnv(
  chunks: AsyncIterable<string>,
  warn: Warn,
): AsyncGenerator<Variable> {
  const parser = new EnvParser(warn);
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
