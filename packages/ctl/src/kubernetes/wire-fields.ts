/** Reads protobuf messages without a schema. */
import { isUtf8 } from "node:buffer";
import { BinaryReader, DecodeError, EMPTY_BYTES, toBuffer } from "@kvorum/proto";
import type { Tree, TreeMap } from "./tree.ts";

/** A varint, a length-delimited value, or the bytes of a fixed-width number. */
export type WireValue = bigint | Buffer | { readonly fixed: Buffer };
/** The occurrences of each field, by number. */
export type WireFields = ReadonlyMap<number, readonly WireValue[]>;

const [VARINT, FIXED_64, LENGTH_DELIMITED, FIXED_32] = [0, 1, 2, 5];
/** Each level parses its bytes again, so this bounds the work. */
const GUESSED_DEPTH_MAX = 16;
/** Nearly every message starts with a control character, and text rarely contains one. */
const TEXT = /^(?:[^\p{Cc}][\P{Cc}\t\r\n]*)?$/u;

export const isBytes = (value: WireValue | undefined): value is Buffer => Buffer.isBuffer(value);

function readValue(reader: BinaryReader, tag: number, message: Buffer): WireValue {
  const [wireType, start] = [tag & 7, reader.pos];
  if (wireType === VARINT) return reader.int64();
  if (wireType === LENGTH_DELIMITED) return toBuffer(reader.bytes());
  if (wireType !== FIXED_64 && wireType !== FIXED_32) {
    throw new DecodeError(`unsupported wire type ${wireType}`);
  }
  reader.skip(tag);
  return { fixed: message.subarray(start, reader.pos) };
}

export function readFields(message: Buffer): WireFields {
  const fields = new Map<number, WireValue[]>();
  const reader = new BinaryReader(message);
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    const values = fields.get(tag >>> 3) ?? [];
    values.push(readValue(reader, tag, message));
    fields.set(tag >>> 3, values);
  }
  return fields;
}

export function bytesField(fields: WireFields, number: number): Buffer {
  const value = fields.get(number)?.at(-1) ?? EMPTY_BYTES;
  if (!isBytes(value)) throw new DecodeError(`field ${number} has the wrong wire type`);
  return value;
}

export function integerField(fields: WireFields, number: number): bigint {
  const value = fields.get(number)?.at(-1) ?? 0n;
  if (typeof value !== "bigint") throw new DecodeError(`field ${number} has the wrong wire type`);
  return value;
}

function tryReadFields(message: Buffer): WireFields | undefined {
  try {
    return readFields(message);
  } catch {
    return undefined;
  }
}

function guessValue(value: WireValue, depth: number): Tree {
  if (typeof value === "bigint") return value;
  if (!isBytes(value)) return `0x${Buffer.from(value.fixed).reverse().toString("hex")}`;
  const text = isUtf8(value) ? value.toString("utf8") : undefined;
  if (text !== undefined && TEXT.test(text)) return text;
  const fields = depth < GUESSED_DEPTH_MAX ? tryReadFields(value) : undefined;
  if (fields === undefined) return text ?? new Map([["base64", value.toString("base64")]]);
  const message: TreeMap = new Map();
  for (const [number, values] of fields) message.set(...unknownField(number, values, depth + 1));
  return message;
}

/** Names a field by its number, and guesses whether its bytes are text, a message or binary data. */
export function unknownField(
  number: number,
  values: readonly WireValue[],
  depth = 0,
): [string, Tree] {
  const guesses = values.map((value) => guessValue(value, depth));
  return [`#${number}`, guesses.length === 1 ? guesses[0]! : guesses];
}
