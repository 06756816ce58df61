/** Splits a line like etcdctl's interactive modes: on whitespace, with 'literal' and "escaped" quoting. */
import { unquotePrefix } from "@kvorum/proto/go";
import { invalidInput } from "../ctl-error.ts";

const WORD = /"(?:[^"\\]|\\.)*"|'[^']*'|[^'"\t\n\f\r ][^\t\n\f\r ]*[^'"\t\n\f\r ]?/g;

export const hasOpenQuote = (line: string): boolean => /['"]/.test(line.replaceAll(WORD, ""));

/** Throws "invalid syntax" for an unknown escape in double quotes. A quote that is not closed is dropped, with a warning. */
export function argify(line: string, warn?: (text: string) => void): string[] {
  if (hasOpenQuote(line)) {
    warn?.(
      "a quote is not closed, so it is ignored and spaces separate the words after it; close it on the same line",
    );
  }
  return (line.match(WORD) ?? []).map((word) => {
    if (word.startsWith("'")) return word.slice(1, -1);
    if (!word.startsWith('"')) return word;
    const unquoted = unquotePrefix(word);
    if (unquoted === undefined) throw invalidInput("invalid syntax");
    return unquoted.value;
  });
}
