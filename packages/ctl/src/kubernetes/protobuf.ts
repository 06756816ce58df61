/** Decodes Kubernetes' protobuf messages into the JSON form that Go gives them. */
import {
  BinaryReader,
  DecodeError,
  readFields,
  type WireFields,
  type WireValue,
} from "@kvorum/proto";
import { formatDuration } from "@kvorum/proto/go";
import { CBOR_PREFIX, decodeCbor } from "./cbor.ts";
import { decodeJson } from "./json.ts";
import type { MessageSchema, Schema } from "./schema.ts";
import { descend, finiteNumber, sortedMap, type Tree, type TreeMap } from "./tree.ts";
import { bytesField, integerField, isBytes, unknownField } from "./wire-fields.ts";

/** The metadata is the first field of every kind, so even an unknown kind has a readable name. */
const UNKNOWN_KIND: MessageSchema = new Map([
  [1, { name: "metadata", type: "meta.ObjectMeta", keepsEmpty: false }],
]);
const VARINT_TYPES: ReadonlySet<string> = new Set(["bool", "int32", "int64"]);
const NULLABLE_TYPE = /^(?:\W|bytes$)/;
const [MAP_KEY, MAP_VALUE] = [1, 2];

function formatTime(fields: WireFields, { hasMicroseconds = false } = {}): Tree {
  if (fields.size === 0) return null;
  const date = new Date(Number(integerField(fields, 1)) * 1000);
  const nanoseconds = integerField(fields, 2);
  if (Number.isNaN(date.getTime()) || nanoseconds < 0n || nanoseconds >= 1e9) {
    throw new DecodeError("a timestamp is out of range");
  }
  const fraction = hasMicroseconds ? `.${String(nanoseconds / 1000n).padStart(6, "0")}` : "";
  return date.toISOString().replace(".000", fraction);
}

function decodeEmbedded(fields: WireFields, depth: number): Tree {
  const raw = bytesField(fields, 1);
  if (raw.length === 0) return null;
  const isCbor = raw.subarray(0, CBOR_PREFIX.length).equals(CBOR_PREFIX);
  return (isCbor ? decodeCbor : decodeJson)(raw, depth);
}

/** The messages that JSON represents as one value. The generator rejects such a type unless it is listed there too. */
const SCALAR_FORMS = new Map<string, (fields: WireFields, depth: number) => Tree>([
  ["Time", (fields) => formatTime(fields)],
  ["MicroTime", (fields) => formatTime(fields, { hasMicroseconds: true })],
  ["Duration", (fields) => formatDuration(Number(integerField(fields, 1)))],
  ["Quantity", (fields) => bytesField(fields, 1).toString() || "0"],
  [
    "IntOrString",
    (fields) =>
      integerField(fields, 1) === 0n ? integerField(fields, 2) : bytesField(fields, 3).toString(),
  ],
  ["FieldsV1", decodeEmbedded],
  ["RawExtension", decodeEmbedded],
  ["JSON", decodeEmbedded],
]);

/** The messages that JSON represents as one of their fields: the first of these that is set. */
const UNION_FORMS = new Map<string, readonly string[]>([
  ["JSONSchemaPropsOrArray", ["JSONSchemas", "Schema"]],
  ["JSONSchemaPropsOrBool", ["Schema", "Allows"]],
  ["JSONSchemaPropsOrStringArray", ["Property", "Schema"]],
]);

function isEmpty(value: Tree, type: string): boolean {
  if (type.startsWith("*")) return false;
  if (value instanceof Map) return value.size === 0;
  return Array.isArray(value) ? value.length === 0 : !value;
}

function hasWireType(value: WireValue, type: string): boolean {
  const element = type.replace(/^(?:\*|\[\])+/, "");
  // A list of numbers may be packed.
  if (isBytes(value) && type.startsWith("[]")) return element !== "float64";
  if (VARINT_TYPES.has(element)) return typeof value === "bigint";
  if (element !== "float64") return isBytes(value);
  return typeof value === "object" && !isBytes(value) && value.fixed.length === 8;
}

function unpack(value: WireValue): WireValue[] {
  if (!isBytes(value)) return [value];
  const reader = new BinaryReader(value);
  const numbers: bigint[] = [];
  while (reader.pos < reader.end) numbers.push(reader.int64());
  return numbers;
}

export class ProtobufDecoder {
  readonly #schema: Schema;

  constructor(schema: Schema) {
    this.#schema = schema;
  }

  /** Throws DecodeError if the message is malformed. */
  decode(apiVersion: string, kind: string, message: Buffer): TreeMap {
    const fields = readFields(message);
    const schema = this.#schema.find(`${apiVersion}.${kind}`) ?? UNKNOWN_KIND;
    return this.#message(fields, schema, 0);
  }

  #message(fields: WireFields, schema: MessageSchema, depth: number): TreeMap {
    const members: [string, Tree][] = [];
    for (const [number, values] of fields) {
      const field = schema.get(number);
      if (field === undefined || !values.every((value) => hasWireType(value, field.type))) {
        members.push(unknownField(number, values));
        continue;
      }
      const value = this.#value(values, field.type, descend(depth));
      if (field.name === "" && value instanceof Map) {
        // The numbers of an inlined message may repeat those of its parent.
        for (const [name, inner] of value) {
          members.push([name.startsWith("#") ? `#${number}.${name.slice(1)}` : name, inner]);
        }
      } else if (field.keepsEmpty || !isEmpty(value, field.type)) members.push([field.name, value]);
    }
    // Kubernetes writes every other type even if it is zero, so its absence means that the writer predates the field.
    for (const [number, { name, type, keepsEmpty }] of schema) {
      const isNull = keepsEmpty && name !== "" && !fields.has(number) && NULLABLE_TYPE.test(type);
      if (isNull) members.push([name, null]);
    }
    return sortedMap(members);
  }

  #value(values: readonly WireValue[], type: string, depth: number): Tree {
    if (type.startsWith("*")) return this.#value(values, type.slice(1), depth);
    const element = type.slice(2);
    if (type.startsWith("[]")) {
      const items = VARINT_TYPES.has(element) ? values.flatMap(unpack) : values;
      return items.map((item) => this.#value([item], element, descend(depth)));
    }
    if (type.startsWith("{}")) {
      return sortedMap(values.map((entry) => this.#entry(entry as Buffer, element, depth)));
    }
    const last = values.at(-1);
    if (type === "bool") return (last ?? 0n) !== 0n;
    if (type === "int32") return BigInt.asIntN(32, (last ?? 0n) as bigint);
    if (type === "int64") return (last ?? 0n) as bigint;
    if (type === "float64") {
      return finiteNumber((last as { fixed: Buffer } | undefined)?.fixed.readDoubleLE() ?? 0);
    }
    if (type === "string" || type === "bytes") {
      return (last as Buffer | undefined)?.toString(type === "bytes" ? "base64" : "utf8") ?? "";
    }
    // Occurrences of a message are merged, which is the same as concatenating them.
    const parts = values as readonly Buffer[];
    const fields = readFields(parts.length === 1 ? parts[0]! : Buffer.concat(parts));
    return type.startsWith("()")
      ? this.#field(fields, 1, `[]${element}`, depth)
      : this.#nested(fields, type, depth);
  }

  #entry(entry: Buffer, type: string, depth: number): [string, Tree] {
    const fields = readFields(entry);
    const key = bytesField(fields, MAP_KEY).toString();
    return [key, this.#field(fields, MAP_VALUE, type, descend(depth))];
  }

  #field(fields: WireFields, number: number, type: string, depth: number): Tree {
    const values = fields.get(number) ?? [];
    if (values.every((value) => hasWireType(value, type))) return this.#value(values, type, depth);
    throw new DecodeError(`field ${number} has the wrong wire type`);
  }

  #nested(fields: WireFields, type: string, depth: number): Tree {
    const name = type.slice(type.lastIndexOf(".") + 1);
    const decodeScalar = SCALAR_FORMS.get(name);
    if (decodeScalar !== undefined) return decodeScalar(fields, depth);
    const message = this.#message(fields, this.#schema.find(type)!, depth);
    const choices = UNION_FORMS.get(name)?.map((choice) => message.get(choice) ?? null);
    return choices === undefined ? message : (choices.find((choice) => choice !== null) ?? null);
  }
}
