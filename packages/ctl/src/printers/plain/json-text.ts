/** JSON kept in its original text form, because parsing it would round large numbers. */
import { CONTROL_CHARACTERS, escapeControl, isJson, parseJson } from "../../plain-json.ts";

const TOKENS = /"[^"\\]*(?:\\.[^"\\]*)*"|[[\]{}:,]|[^\s"[\]{}:,]+/g;
const INDENT = "  ";

const LONG_NUMBER = /^-?\d{16,}$/;

export class JsonText {
  readonly text: string;

  private constructor(text: string) {
    this.text = text;
  }

  /** Returns undefined if the text is not valid JSON. */
  static parse(text: string): JsonText | undefined {
    return isJson(text) ? new JsonText(text) : undefined;
  }

  /** The literals and punctuation, without whitespace. */
  tokens(): readonly string[] {
    return this.text.match(TOKENS) ?? [];
  }

  /** Parses the text for field access. Numbers that JavaScript would round become strings. */
  toValue(): unknown {
    return parseJson(this.text, (text) => (LONG_NUMBER.test(text) ? text : Number(text)));
  }
}

function stringifyCompact(value: unknown): string {
  if (value instanceof JsonText) return value.tokens().join("");
  if (Array.isArray(value)) return `[${value.map(stringifyCompact).join(",")}]`;
  if (typeof value !== "object" || value === null) return JSON.stringify(value);
  const members = Object.entries(value).filter(([, member]) => member !== undefined);
  return `{${members.map(([name, member]) => `${JSON.stringify(name)}:${stringifyCompact(member)}`).join(",")}}`;
}

/** `json` must be valid. Its number and string literals stay as they are. */
export function indentJson(json: string): string {
  let [text, indent, previous] = ["", "\n", ""];
  for (const token of json.match(TOKENS) ?? []) {
    const isEnd = token === "}" || token === "]";
    const isStart = previous === "{" || previous === "[";
    if (isEnd) indent = indent.slice(0, -INDENT.length);
    if (isEnd ? !isStart : isStart || previous === ",") text += indent;
    text += token === ":" ? ": " : token;
    if (token === "{" || token === "[") indent += INDENT;
    previous = token;
  }
  return text;
}

/** Serializes to single-line or indented JSON. Both are safe to print on a terminal. */
export function formatJson(
  value: unknown,
  { isPretty = false }: { isPretty?: boolean } = {},
): string {
  const line = stringifyCompact(value);
  return (isPretty ? indentJson(line) : line).replaceAll(CONTROL_CHARACTERS, escapeControl);
}
