/**
 * Keeps all 64 bits of a field that is typed as a `number`, such as a watch ID that a client has chosen. The field holds
 * the nearest double. The exact value belongs to the message object, so a copy of the message loses it.
 */
import type { BinaryReader } from "./reader.ts";
import type { BinaryWriter } from "./writer.ts";

/** A number if it is a safe integer, and a bigint otherwise. Equal values are therefore `===`, and one key of a `Map`. */
export type ExactInt64 = number | bigint;

const exactValues = new WeakMap<object, Readonly<Record<string, bigint>>>();

export function getExact<Name extends string>(
  message: Readonly<Record<Name, number>>,
  name: Name,
): ExactInt64 {
  const value = message[name];
  if (Number.isSafeInteger(value)) return value;
  const exact = exactValues.get(message)?.[name];
  // The field may have been assigned since.
  return exact !== undefined && Number(exact) === value ? exact : value;
}

/** Sets the field, and returns the message. */
export function setExact<Name extends string, Message extends Record<Name, number>>(
  message: Message,
  name: Name,
  value: ExactInt64,
): Message {
  (message as Record<Name, number>)[name] = Number(value);
  if (typeof value === "bigint") {
    exactValues.set(message, { ...exactValues.get(message), [name]: value });
  }
  return message;
}

/** Returns the value to assign to the field. */
export function readExact<Name extends string>(
  reader: BinaryReader,
  message: Record<Name, number>,
  name: Name,
): number {
  const start = reader.pos;
  const value = reader.int64Number();
  if (Number.isSafeInteger(value)) return value;
  reader.pos = start;
  return setExact(message, name, reader.int64())[name];
}

export function writeExact(writer: BinaryWriter, value: ExactInt64): void {
  if (typeof value === "bigint") writer.bigint(value);
  else writer.int64Number(value);
}
