/** Formats plain data as readable YAML, with multi-line strings as blocks. */
import { parseDocument, visit } from "yaml";
import { exactScalar, stringifyYaml, type YamlStyle } from "../yaml-writer.ts";
import { JsonText } from "./json-text.ts";

/** Parses JSON as YAML, so that long numbers keep all digits and the style matches the rest of the document. */
function fromJson({ text }: JsonText): unknown {
  const document = parseDocument(text, { intAsBigInt: true, uniqueKeys: false });
  visit(document, {
    Collection: (_, node) => void (node.flow = node.items.length === 0),
    Scalar: (_, node) => {
      // Drop JSON's quotes unless they are needed.
      if (typeof node.value !== "string") return;
      const { value, type } = exactScalar(node.value);
      Object.assign(node, { value, type });
    },
  });
  return document.contents;
}

function toYamlNodes(value: unknown): unknown {
  if (typeof value === "string") return exactScalar(value);
  if (value instanceof JsonText) return fromJson(value);
  if (Array.isArray(value)) return value.map(toYamlNodes);
  if (typeof value !== "object" || value === null) return value;
  const members =
    value instanceof Map ? [...(value as Map<string, unknown>)] : Object.entries(value);
  return new Map(members.map(([name, member]) => [exactScalar(name), toYamlNodes(member)]));
}

/** The result ends with a newline. */
export function formatYaml(value: unknown, style?: YamlStyle): string {
  return stringifyYaml(toYamlNodes(value), style);
}
