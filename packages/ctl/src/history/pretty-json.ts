import { isJson } from "../plain-json.ts";

/** Pretty-prints single-line JSON, so that a change to one property is a one-line diff. */

const TOKEN = /"(?:[^"\\]|\\.)*"|[{}[\],:]|[^\s"{}[\],:]+/g;
const ENDS_WITH_OPEN_BRACKET = /[{[]$/;
const CLOSE_BRACKETS: ReadonlySet<string> = new Set(["}", "]"]);

/**
 * Returns one line per property or element, preserving number and string literals. Returns undefined if
 * `text` is not an object or array.
 */
export function prettyJsonLines(text: string): readonly string[] | undefined {
  if (!/^\s*[{[]/.test(text) || !isJson(text)) return undefined;
  const lines: string[] = [];
  let depth = 0;
  let line = "";
  const endLine = (): void => {
    lines.push(line);
    line = "  ".repeat(depth);
  };
  for (const [token] of text.matchAll(TOKEN)) {
    const followsOpenBracket = ENDS_WITH_OPEN_BRACKET.test(line);
    const isClosing = CLOSE_BRACKETS.has(token);
    if (isClosing) depth--;
    // An empty object or array stays on its line.
    if (followsOpenBracket !== isClosing) endLine();
    line += token === ":" ? ": " : token;
    if (ENDS_WITH_OPEN_BRACKET.test(token)) depth++;
    if (token === ",") endLine();
  }
  return [...lines, line];
}
