/** Plain data as YAML for people: the lines of a text are lines. */
import { parseDocument, Scalar, stringify, visit } from "yaml";
import { isSafe } from "../../host/escape.ts";
import { escapedControl } from "../../plain-json.ts";
import { JsonText } from "./json-text.ts";

/** Quotes what older readers take for a number or a truth, and never folds a line. */
const STYLE = {
  lineWidth: 0,
  compat: "yaml-1.1",
  aliasDuplicateObjects: false,
  doubleQuotedMinMultiLineLength: Infinity,
} as const;

/** Lines of nothing but blanks, which the library's block scalars do not always bring back. */
const BLANK_LINE = /(?:^|\n)[ \t]+(?:\n|$)/;

/** Only double quotes allow escapes. */
const needsQuotes = (text: string): boolean =>
  !isSafe(text.replaceAll("\n", "")) || BLANK_LINE.test(text) || text.includes("\ufeff");

function yamlScalar(text: string): string | Scalar {
  if (!needsQuotes(text)) return text;
  const quoted = new Scalar(text);
  quoted.type = Scalar.QUOTE_DOUBLE;
  return quoted;
}

/** JSON is YAML, too. Read as such, its long numbers keep all digits, and it takes the same shape as the rest. */
function fromJson({ text }: JsonText): unknown {
  const document = parseDocument(text, { intAsBigInt: true, uniqueKeys: false });
  visit(document, {
    Collection: (_, node) => void (node.flow = node.items.length === 0),
    Scalar: (_, node) => {
      // Without JSON's quotes, unless they are needed.
      if (typeof node.value === "string" && !needsQuotes(node.value)) delete node.type;
    },
  });
  return document.contents;
}

function nodes(value: unknown): unknown {
  if (typeof value === "string") return yamlScalar(value);
  if (value instanceof JsonText) return fromJson(value);
  if (Array.isArray(value)) return value.map(nodes);
  if (typeof value !== "object" || value === null) return value;
  return new Map(Object.entries(value).map(([name, member]) => [yamlScalar(name), nodes(member)]));
}

/** Ends with a newline. */
export function yamlText(value: unknown): string {
  return stringify(nodes(value), STYLE).replaceAll(/[^\n -~]/gu, (character) =>
    isSafe(character) ? character : escapedControl(character),
  );
}
