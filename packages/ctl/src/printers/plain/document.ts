/** An answer as plain data, from which all formats of `--output` are made. */
import { textField } from "../key-text.ts";
import { kubernetesObject } from "./kubernetes.ts";
import { JsonText, jsonText } from "./json-text.ts";
import { StoredValue } from "./stored-value.ts";

/**
 * Values are what JSON can hold, and these: bytes for keys, StoredValue for values, bigints for ids. Undefined
 * stands for a field that this answer lacks and others have.
 */
export type Fields = Readonly<Record<string, unknown>>;

export interface Document {
  readonly fields: Fields;
  /** The field that lists what was asked for. Templates and tables have a line for each of its entries. */
  readonly each?: string;
}

/** The entries, or the whole answer if it is about one thing. */
export function entriesOf({ fields, each }: Document): readonly Fields[] {
  return each === undefined ? [fields] : ((fields[each] ?? []) as readonly Fields[]);
}

const idText = (id: bigint): string => BigInt.asUintN(64, id).toString(16);

function valueFields(name: string, value: StoredValue): Fields {
  const { json } = value;
  if (json !== undefined) return { [name]: json };
  const object = kubernetesObject(value.bytes);
  return { ...(object && { kubernetes: object }), ...textField(name, value.bytes) };
}

/** Text as text, JSON as JSON, other bytes in base64 under another name, ids in hexadecimal. */
export function readable(value: unknown): unknown {
  if (typeof value === "bigint") return idText(value);
  if (typeof value === "number") return Number.isSafeInteger(value) ? value : String(value);
  if (Array.isArray(value)) return value.map(readable);
  if (typeof value !== "object" || value === null) return value;
  if (Object.getPrototypeOf(value) !== Object.prototype) return value;
  const members = Object.entries(value).flatMap(([name, member]) => {
    if (member instanceof StoredValue) return Object.entries(valueFields(name, member));
    if (member instanceof Uint8Array) return Object.entries(textField(name, member));
    return [[name, readable(member)] as const];
  });
  return Object.fromEntries(members);
}

/** A field within a line: words of a list with commas between them, anything else that is nested as JSON. */
export function inlineText(value: unknown): string {
  const plain = readable(value);
  if (plain === undefined || plain === null) return "";
  if (typeof plain === "string") return plain;
  if (plain instanceof JsonText || !Array.isArray(plain)) return jsonText(plain, false);
  const isSimple = plain.every((item) => typeof item !== "object");
  return isSimple ? plain.join(",") : jsonText(plain, false);
}
