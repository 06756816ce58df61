/** Splits a line of the shell into words, with the quoting of sh and no expansion. */
import { badArguments } from "../../ctl-error.ts";

/** A quoted string, an escaped character, or a run of other characters. */
const PART = /'[^']*'|"[^"\\]*(?:\\.[^"\\]*)*"|\\.|[^ \t'"\\]+/sy;
const BLANKS = /[ \t]*/y;
/** As an argument, an operator could become the end of a range: `del a | cat` would delete from `a` to `|`. */
const OPERATOR = /^(?:[|<&]|\d?>)|(?<!\\);$/;

export const NO_OPERATORS =
  "the shell has no pipes, redirections or command lists; quote |, <, >, & and ; to use them as text";

interface Word {
  readonly text: string;
  /** The characters that are neither quoted nor escaped. */
  readonly unquoted: string;
}

function matchAt(pattern: RegExp, line: string, offset: number): string {
  pattern.lastIndex = offset;
  return pattern.exec(line)?.[0] ?? "";
}

function unquote(part: string): string {
  if (part.startsWith("'")) return part.slice(1, -1);
  if (part.startsWith('"')) return part.slice(1, -1).replaceAll(/\\([$`"\\])/g, "$1");
  return part.startsWith("\\") ? part.slice(1) : part;
}

/** Throws CtlError, which never quotes the line. */
export function scanLine(line: string): Word[] {
  if (line.includes("\r")) {
    throw badArguments("the line contains a carriage return; end lines with LF or CRLF");
  }
  const words: Word[] = [];
  for (let offset = matchAt(BLANKS, line, 0).length; offset < line.length;) {
    const start = offset;
    const word = { text: "", unquoted: "" };
    for (let part; (part = matchAt(PART, line, offset)) !== ""; offset += part.length) {
      word.text += unquote(part);
      if (!/^['"\\]/.test(part)) word.unquoted += part;
    }
    const raw = line.slice(start, offset);
    // A value such as #fff is no comment.
    if (raw === "#" || (words.length === 0 && raw.startsWith("#"))) break;
    if (raw === "") {
      throw badArguments(
        "the line ends inside quotes or after a backslash; write each command on one line",
      );
    }
    if (OPERATOR.test(raw)) throw badArguments(NO_OPERATORS);
    words.push(word);
    offset += matchAt(BLANKS, line, offset).length;
  }
  return words;
}

export function parseLine(line: string): string[] {
  return scanLine(line).map(({ text }) => text);
}
