/** Interprets protobuf fields without a schema. */
import { isUtf8 } from "node:buffer";
import {
  attempt,
  DecodeError,
  EMPTY_BYTES,
  readFields,
  type WireFields,
  type WireValue,
} from "@kvorum/proto";
import type { Tree, TreeMap } from "./tree.ts";

/** Each level parses its bytes again, so this bounds the work. */
const GUESSED_DEPTH_MAX = 16;
/** Nearly every message starts with a control character, and text rarely contains one. */
const TEXT = /^(?:[^\p{Cc}][\P{Cc}\t\r\n]*)?$/u;

export const isBytes = (value: WireValue | undefined): value is Buffer => Buffer.isBuffer(value);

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

function guessValue(value: WireValue, depth: number): Tree {
  if (typeof value === "bigint") return value;
  if (!isBytes(value)) return `0x${Buffer.from(value.fixed).reverse().toString("hex")}`;
  const text = isUtf8(value) ? value.toString("utf8") : undefined;
  if (text !== undefined && TEXT.test(text)) return text;
  const fields = depth < GUESSED_DEPTH_MAX ? attempt(() => readFields(value)) : undefined;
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
