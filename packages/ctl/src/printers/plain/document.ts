/** A response as plain data, from which all `--output` formats are rendered. */
import { textField } from "../format-key.ts";
import { hexId } from "../table-data.ts";
import { parseKubernetesObject } from "./kubernetes.ts";
import { JsonText, formatJson } from "./json-text.ts";
import { StoredValue } from "./stored-value.ts";

/**
 * Each value is JSON-serializable, a Uint8Array (a key), a StoredValue, or a bigint (an ID). An optional field that is
 * absent is undefined.
 */
export type Fields = Readonly<Record<string, unknown>>;

export interface Document {
  readonly fields: Fields;
  /** The name of the field that holds the list of results. Templates and tables print one line per entry. */
  readonly listField?: string;
}

export function listDocument(
  listField: string,
  entries: readonly Fields[],
  head?: Fields,
): Document {
  return { fields: { ...head, [listField]: entries }, listField };
}

/** Returns the entries of the list field, or the whole document as one entry if it has no list. */
export function getEntries({ fields, listField }: Document): readonly Fields[] {
  return listField === undefined ? [fields] : ((fields[listField] ?? []) as readonly Fields[]);
}

function valueFields(name: string, value: StoredValue): Fields {
  const { json } = value;
  if (json !== undefined) return { [name]: json };
  const object = parseKubernetesObject(value.bytes);
  return { ...(object && { kubernetes: object }), ...textField(name, value.bytes) };
}

/**
 * Converts to JSON-compatible data: text and JSON as is, binary data as base64 in a separate field, and IDs
 * in hexadecimal.
 */
export function toJsonData(value: unknown): unknown {
  if (typeof value === "bigint") return hexId(value);
  if (typeof value === "number") {
    // Readers round a larger integer, and JSON has no NaN or infinity.
    return Math.abs(value) <= Number.MAX_SAFE_INTEGER ? value : String(value);
  }
  if (Array.isArray(value)) return value.map(toJsonData);
  if (typeof value !== "object" || value === null) return value;
  if (Object.getPrototypeOf(value) !== Object.prototype) return value;
  const members = Object.entries(value).flatMap(([name, member]) => {
    if (member instanceof StoredValue) return Object.entries(valueFields(name, member));
    if (member instanceof Uint8Array) return Object.entries(textField(name, member));
    return [[name, toJsonData(member)] as const];
  });
  return Object.fromEntries(members);
}

/** Formats a field inline: a list of scalars is comma-separated, and other nested values are JSON. */
export function formatInline(value: unknown): string {
  const plain = toJsonData(value);
  if (plain === undefined || plain === null) return "";
  if (typeof plain === "string") return plain;
  if (plain instanceof JsonText || !Array.isArray(plain)) return formatJson(plain);
  const isSimple = plain.every((item) => typeof item !== "object");
  return isSimple ? plain.join(",") : formatJson(plain);
}
