/** Pretty-prints single-line JSON, so that a change to one property is a one-line diff. */
import { isJson } from "../plain-json.ts";
import { indentJson } from "../printers/plain/json-text.ts";

/**
 * Returns one line per property or element, preserving number and string literals. Returns undefined if
 * `text` is not an object or array.
 */
export function prettyJsonLines(text: string): readonly string[] | undefined {
  if (!/^\s*[{[]/.test(text) || !isJson(text)) return undefined;
  return indentJson(text).split("\n");
}
