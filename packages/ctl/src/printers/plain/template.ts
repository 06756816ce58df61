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

type Piece = string | { readonly path: readonly string[] };

function bad(text: string): CtlError {
  return new CtlError(ExitCode.badFeature, text);
}

function plainText(text: string): string {
  if (text.includes("{{")) throw bad(`unterminated field in template: ${quote(text)}`);
  return text.replaceAll(/\\[nt\\]/g, (escape) => ESCAPES[escape] ?? escape);
}

function bytesOf(value: unknown): Uint8Array | undefined {
  return value instanceof StoredValue
    ? value.bytes
    : value instanceof Uint8Array
      ? value
      : undefined;
}

function below(value: unknown, names: readonly string[]): unknown {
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
  readonly #pieces: readonly Piece[];

  constructor(pieces: readonly Piece[]) {
    this.#pieces = pieces;
  }

  fill(document: Document, output: Output): void {
    const entries = entriesOf(document);
    const known = new Set(entries.flatMap((entry) => Object.keys(entry)));
    for (const entry of entries) {
      for (const piece of this.#pieces) {
        if (typeof piece === "string") output.exact(piece);
        else if (isValue(entry, piece.path)) output.exact(this.#field(entry, piece.path, known));
        else output.write(this.#field(entry, piece.path, known));
      }
      output.line();
    }
  }

  /** Empty for a field that only other entries have. */
  #field(entry: Fields, [name = "", ...rest]: readonly string[], known: ReadonlySet<string>): Part {
    const encoded = entry[name + BASE64];
    if (typeof encoded === "string") return Buffer.from(encoded, "base64");
    if (known.has(name)) return asText(rest.length === 0 ? entry[name] : below(entry[name], rest));
    if (known.has(name + BASE64)) return "";
    throw bad(`unknown field .${name}; available fields: .${[...known].join(", .")}`);
  }
}

/** Throws CtlError if anything in braces is not a field reference. */
export function parseTemplate(text: string): Template {
  const pieces: Piece[] = [];
  let end = 0;
  for (const found of text.matchAll(FIELD)) {
    const [whole, path = ""] = found;
    if (!PATH.test(path)) {
      throw bad(`${quote(whole)} is not a field; use fields such as {{.key}} and {{.value.name}}`);
    }
    pieces.push(plainText(text.slice(end, found.index)), { path: path.slice(1).split(".") });
    end = found.index + whole.length;
  }
  pieces.push(plainText(text.slice(end)));
  return new Template(pieces);
}
