/**
 * Encodes protobuf messages like Go's encoding/json: fields in declaration order under their protobuf names,
 * zero values omitted, bytes in base64, 64-bit integers as plain numbers, and `<`, `>` and `&` escaped.
 */
import type { FieldInfo, MessageType } from "@kvorum/proto";

const ESCAPES: Readonly<Record<string, string>> = {
  "<": "\\u003c",
  ">": "\\u003e",
  "&": "\\u0026",
  "\u2028": "\\u2028",
  "\u2029": "\\u2029",
};

export function jsonString(text: string): string {
  return JSON.stringify(text.replaceAll(/\p{Surrogate}/gu, "\ufffd")).replaceAll(
    /[<>&\u2028\u2029]/g,
    (character) => ESCAPES[character] ?? character,
  );
}

export function jsonBytes(bytes: Uint8Array): string {
  return `"${Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString("base64")}"`;
}

/** Builds an object from values that are already JSON-encoded. Undefined values are omitted. */
export function jsonObject(members: Readonly<Record<string, string | undefined>>): string {
  const present = Object.entries(members).filter(([, value]) => value !== undefined);
  return `{${present.map(([name, value]) => `${jsonString(name)}:${value}`).join(",")}}`;
}

export function jsonArray(values: readonly string[]): string {
  return `[${values.join(",")}]`;
}

/** Kvorum numbers its additions to etcd's messages from here on. etcdctl does not print them. */
const EXTENSION_FIELD_MIN = 1000;

type Fields = readonly { readonly info: FieldInfo; readonly prefix: string }[];
const fieldCache = new WeakMap<object, Fields>();

function fieldsWithNames(type: MessageType<unknown>): Fields {
  return fieldCache.getOrInsertComputed(type, () => {
    const known = type.fields().filter(({ number }) => number < EXTENSION_FIELD_MIN);
    return known.map((info) => ({ info, prefix: `${jsonString(info.name)}:` }));
  });
}

function isZero(value: unknown): boolean {
  if (value === undefined || value === 0 || value === 0n || value === false || value === "") {
    return true;
  }
  return (value instanceof Uint8Array || Array.isArray(value)) && value.length === 0;
}

function jsonScalar(info: FieldInfo, value: unknown): string {
  if (info.messageType !== undefined) return jsonMessage(info.messageType, value);
  if (value instanceof Uint8Array) return jsonBytes(value);
  return typeof value === "string" ? jsonString(value) : String(value);
}

export function jsonMessage<T>(type: MessageType<T>, value: T): string {
  const record = value as Readonly<Record<string, unknown>>;
  const parts: string[] = [];
  for (const { info, prefix } of fieldsWithNames(type as MessageType<unknown>)) {
    const field = record[info.localName];
    if (isZero(field)) continue;
    const json = Array.isArray(field)
      ? jsonArray(field.map((item) => jsonScalar(info, item)))
      : jsonScalar(info, field);
    parts.push(prefix + json);
  }
  return `{${parts.join(",")}}`;
}
