/** Plain data as YAML for people: the lines of a text are lines. */
import { parseDocument, visit } from "yaml";
import { exactScalar, yamlDocument } from "../yaml-writer.ts";
import { JsonText } from "./json-text.ts";

/** JSON is YAML, too. Read as such, its long numbers keep all digits, and it takes the same shape as the rest. */
function fromJson({ text }: JsonText): unknown {
  const document = parseDocument(text, { intAsBigInt: true, uniqueKeys: false });
  visit(document, {
    Collection: (_, node) => void (node.flow = node.items.length === 0),
    Scalar: (_, node) => {
      // Without JSON's quotes, unless they are needed.
      if (typeof node.value !== "string") return;
      const { value, type } = exactScalar(node.value);
      Object.assign(node, { value, type });
    },
  });
  return document.contents;
}

function nodes(value: unknown): unknown {
  if (typeof value === "string") return exactScalar(value);
  if (value instanceof JsonText) return fromJson(value);
  if (Array.isArray(value)) return value.map(nodes);
  if (typeof value !== "object" || value === null) return value;
  return new Map(Object.entries(value).map(([name, member]) => [exactScalar(name), nodes(member)]));
}

/** Ends with a newline. */
export function yamlText(value: unknown): string {
  return yamlDocument(nodes(value));
}
