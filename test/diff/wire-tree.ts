/**
 * Encodes requests from values, and decodes responses field by field as they appear on the wire. Unknown
 * fields and explicitly encoded default values are therefore compared as well.
 */
import { createHash } from "node:crypto";
import {
  BinaryReader,
  BinaryWriter,
  type FieldInfo,
  type FieldKind,
  type MessageType,
} from "@kvorum/proto";
import { type Bindings, type Fields, isReference, resolve, type Value } from "./value.ts";

/** A message or part of one. Bytes are Latin-1 strings. */
export type Tree = number | string | boolean | readonly Tree[] | { readonly [name: string]: Tree };

const DISPLAY_BYTES_MAX = 256;

const fieldsOf = (type: MessageType<unknown>): readonly FieldInfo[] => type.fields();

function wireType(kind: FieldKind): number {
  return kind === "bytes" || kind === "string" || kind === "message" ? 2 : 0;
}

/** Encodes the fields in the given order, including default values. */
export function encodeTree(type: MessageType<unknown>, fields: Fields, bindings: Bindings): Buffer {
  const writer = new BinaryWriter();
  for (const [name, value] of Object.entries(fields)) {
    if (name === "$raw") {
      writer.raw(Buffer.from(value as string, "hex"));
      continue;
    }
    const field = fieldsOf(type).find((item) => item.name === name);
    if (field === undefined) throw new Error(`${type.typeName} has no field ${name}`);
    const values = Array.isArray(value) ? (value as readonly Value[]) : [value];
    for (const value of values) {
      writer.bigint(BigInt(field.number * 8 + wireType(field.kind)));
      writeValue(writer, field, value, bindings);
    }
  }
  return Buffer.from(writer.finish());
}

function writeValue(w: BinaryWriter, field: FieldInfo, value: Value, bindings: Bindings): void {
  const resolved = isReference(value) ? resolve(value, bindings) : value;
  if (wireType(field.kind) === 0) {
    w.bigint(BigInt(resolved as bigint | number | boolean));
  } else if (field.messageType === undefined) {
    w.bytes(Buffer.from(resolved as string, "latin1"));
  } else {
    w.bytes(encodeTree(field.messageType, resolved as Fields, bindings));
  }
}

function integerToTree(value: bigint): Tree {
  const small = Number(value);
  return Number.isSafeInteger(small) ? small : `${value}n`;
}

function formatBytes(bytes: Uint8Array): string {
  if (bytes.length <= DISPLAY_BYTES_MAX) return Buffer.from(bytes).toString("latin1");
  const digest = createHash("sha256").update(bytes).digest("hex").slice(0, 12);
  return `<${bytes.length} bytes ${digest}>`;
}

function readScalar(reader: BinaryReader, kind: FieldKind | undefined): Tree {
  switch (kind) {
    case "bool":
      return reader.bool();
    case "uint64":
      return integerToTree(reader.uint64());
    default:
      return integerToTree(reader.int64());
  }
}

function readField(reader: BinaryReader, field: FieldInfo): Tree {
  if (wireType(field.kind) === 0) return readScalar(reader, field.kind);
  const bytes = reader.bytes();
  return field.messageType === undefined
    ? formatBytes(bytes)
    : decodeTree(field.messageType, bytes);
}

function readUnknown(reader: BinaryReader, tag: number): Tree {
  if ((tag & 7) === 2) return formatBytes(reader.bytes());
  if ((tag & 7) === 0) return readScalar(reader, undefined);
  reader.skip(tag);
  return "?";
}

/** Decodes a message. Throws DecodeError when the bytes are not valid. */
export function decodeTree(type: MessageType<unknown>, bytes: Uint8Array): Tree {
  const reader = new BinaryReader(bytes);
  const tree: Record<string, Tree> = {};
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    const field = fieldsOf(type).find(
      (item) => item.number === tag >>> 3 && wireType(item.kind) === (tag & 7),
    );
    const name = field?.name ?? `#${tag >>> 3}`;
    const value = field === undefined ? readUnknown(reader, tag) : readField(reader, field);
    const repeated = field === undefined || field.repeated;
    if (repeated) tree[name] = [...((tree[name] as Tree[] | undefined) ?? []), value];
    else tree[name] = value;
  }
  return tree;
}
