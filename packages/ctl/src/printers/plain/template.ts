/**
 * Templates are text with fields in double braces, such as `{{.key}}={{.value}}`. They are rendered once per
 * entry of the response, one per line. `{{.value.spec.size}}` selects a field of a JSON value. Conditions and
 * functions are not supported; programs that need them should use JSON output.
 */
import { quote } from "@kvorum/proto/go";
import { badFeature } from "../../ctl-error.ts";
import type { Output, Part } from "../output.ts";
import { type Document, getEntries, type Fields, formatInline } from "./document.ts";
import { JsonText } from "./json-text.ts";
import { StoredValue } from "./stored-value.ts";

const FIELD = /\{\{\s*([\s\S]*?)\s*\}\}/g;
const PATH = /^\.[\w-]+(?:\.[\w-]+)*$/;
const ESCAPES: Readonly<Record<string, string>> = { "\\n": "\n", "\\t": "\t", "\\\\": "\\" };
const BASE64_SUFFIX = "Base64";

type Segment = string | { readonly path: readonly string[] };

function parseLiteral(text: string): string {
  if (text.includes("{{")) throw badFeature(`unterminated field in template: ${quote(text)}`);
  return text.replaceAll(/\\[nt\\]/g, (escape) => ESCAPES[escape] ?? escape);
}

function asBytes(value: unknown): Uint8Array | undefined {
  return value instanceof StoredValue
    ? value.bytes
    : value instanceof Uint8Array
      ? value
      : undefined;
}

function lookupPath(value: unknown, names: readonly string[]): unknown {
  const json = value instanceof StoredValue ? value.json : value;
  const start = json instanceof JsonText ? json.toValue() : json;
  return names.reduce<unknown>((inner, name) => {
    const isObject = typeof inner === "object" && inner !== null && Object.hasOwn(inner, name);
    return isObject ? (inner as Fields)[name] : undefined;
  }, start);
}

function formatField(value: unknown): Part {
  return asBytes(value) ?? formatInline(value);
}

/** Values are printed verbatim, because the user requested them. Keys and other names are escaped. */
function isValue(entry: Fields, [name = "", ...rest]: readonly string[]): boolean {
  return [name, ...rest].includes("value") || entry[name] instanceof StoredValue;
}

export class Template {
  readonly #segments: readonly Segment[];

  constructor(segments: readonly Segment[]) {
    this.#segments = segments;
  }

  render(document: Document, output: Output): void {
    const entries = getEntries(document);
    const knownFields = new Set(entries.flatMap((entry) => Object.keys(entry)));
    for (const entry of entries) {
      for (const segment of this.#segments) {
        if (typeof segment === "string") output.writeRaw(segment);
        else if (isValue(entry, segment.path)) {
          output.writeRaw(this.#renderField(entry, segment.path, knownFields));
        } else output.write(this.#renderField(entry, segment.path, knownFields));
      }
      output.line();
    }
  }

  /** Returns an empty string if this entry lacks a field that other entries have. */
  #renderField(
    entry: Fields,
    [name = "", ...rest]: readonly string[],
    knownFields: ReadonlySet<string>,
  ): Part {
    const encoded = entry[name + BASE64_SUFFIX];
    if (typeof encoded === "string") return Buffer.from(encoded, "base64");
    if (knownFields.has(name)) {
      return formatField(rest.length === 0 ? entry[name] : lookupPath(entry[name], rest));
    }
    if (knownFields.has(name + BASE64_SUFFIX)) return "";
    throw badFeature(`unknown field .${name}; available fields: .${[...knownFields].join(", .")}`);
  }
}

/** Throws CtlError if anything in braces is not a field reference. */
export function parseTemplate(text: string): Template {
  const segments: Segment[] = [];
  let end = 0;
  for (const match of text.matchAll(FIELD)) {
    const [placeholder, path = ""] = match;
    if (!PATH.test(path)) {
      throw badFeature(
        `${quote(placeholder)} is not a field; use fields such as {{.key}} and {{.value.name}}`,
      );
    }
    segments.push(parseLiteral(text.slice(end, match.index)), { path: path.slice(1).split(".") });
    end = match.index + placeholder.length;
  }
  segments.push(parseLiteral(text.slice(end)));
  return new Template(segments);
}
