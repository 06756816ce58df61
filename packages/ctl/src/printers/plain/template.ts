/**
 * Templates are text with fields in double braces, such as `{{.key}}={{.value}}`. They are rendered once per
 * entry of the response, one per line. `{{.value.spec.size}}` selects a field of a JSON value. Conditions and
 * functions are not supported; programs that need them should use JSON output.
 */
import { CtlError } from "../../ctl-error.ts";
import { ExitCode } from "../../exit-codes.ts";
import { quote } from "../../go/quote.ts";
import type { Output, Part } from "../output.ts";
import { type Document, entriesOf, type Fields, inlineText } from "./document.ts";
import { StoredValue } from "./stored-value.ts";

const FIELD = /\{\{\s*([\s\S]*?)\s*\}\}/g;
const PATH = /^\.[\w-]+(?:\.[\w-]+)*$/;
const ESCAPES: Readonly<Record<string, string>> = { "\\n": "\n", "\\t": "\t", "\\\\": "\\" };
const BASE64 = "Base64";

type Segment = string | { readonly path: readonly string[] };

function templateError(text: string): CtlError {
  return new CtlError(ExitCode.badFeature, text);
}

function literalText(text: string): string {
  if (text.includes("{{")) throw templateError(`unterminated field in template: ${quote(text)}`);
  return text.replaceAll(/\\[nt\\]/g, (escape) => ESCAPES[escape] ?? escape);
}

function bytesOf(value: unknown): Uint8Array | undefined {
  return value instanceof StoredValue
    ? value.bytes
    : value instanceof Uint8Array
      ? value
      : undefined;
}

function lookupPath(value: unknown, names: readonly string[]): unknown {
  const start = value instanceof StoredValue ? value.json?.parsed() : value;
  return names.reduce<unknown>((inner, name) => {
    const isObject = typeof inner === "object" && inner !== null && Object.hasOwn(inner, name);
    return isObject ? (inner as Fields)[name] : undefined;
  }, start);
}

function asText(value: unknown): Part {
  return bytesOf(value) ?? inlineText(value);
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
    const entries = entriesOf(document);
    const known = new Set(entries.flatMap((entry) => Object.keys(entry)));
    for (const entry of entries) {
      for (const segment of this.#segments) {
        if (typeof segment === "string") output.writeRaw(segment);
        else if (isValue(entry, segment.path)) {
          output.writeRaw(this.#field(entry, segment.path, known));
        } else output.write(this.#field(entry, segment.path, known));
      }
      output.line();
    }
  }

  /** Returns an empty string if this entry lacks a field that other entries have. */
  #field(entry: Fields, [name = "", ...rest]: readonly string[], known: ReadonlySet<string>): Part {
    const encoded = entry[name + BASE64];
    if (typeof encoded === "string") return Buffer.from(encoded, "base64");
    if (known.has(name)) {
      return asText(rest.length === 0 ? entry[name] : lookupPath(entry[name], rest));
    }
    if (known.has(name + BASE64)) return "";
    throw templateError(`unknown field .${name}; available fields: .${[...known].join(", .")}`);
  }
}

/** Throws CtlError if anything in braces is not a field reference. */
export function parseTemplate(text: string): Template {
  const segments: Segment[] = [];
  let end = 0;
  for (const found of text.matchAll(FIELD)) {
    const [whole, path = ""] = found;
    if (!PATH.test(path)) {
      throw templateError(
        `${quote(whole)} is not a field; use fields such as {{.key}} and {{.value.name}}`,
      );
    }
    segments.push(literalText(text.slice(end, found.index)), { path: path.slice(1).split(".") });
    end = found.index + whole.length;
  }
  segments.push(literalText(text.slice(end)));
  return new Template(segments);
}
