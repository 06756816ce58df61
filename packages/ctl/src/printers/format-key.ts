/** Formats keys and values for output: text as is, and binary data losslessly. */
import { isUtf8 } from "node:buffer";
import { toBuffer } from "@kvorum/proto";
import { quote } from "@kvorum/proto/go";

/** Characters that cannot move the cursor or change colors. */
const PRINTABLE = /^[\p{L}\p{M}\p{N}\p{P}\p{S} ]*$/u;

/**
 * Formats bytes as one terminal-safe line. Input with control characters or invalid UTF-8 is escaped and
 * double-quoted. Text that starts with a double quote is also quoted.
 */
export function formatKey(bytes: Uint8Array): string {
  const buffer = toBuffer(bytes);
  const text = buffer.toString("utf8");
  return isUtf8(buffer) && PRINTABLE.test(text) && !text.startsWith('"') ? text : quote(bytes);
}

/** Like `formatKey`, but keeps the empty prefix visible. */
export const formatPrefix = (prefix: Uint8Array): string => formatKey(prefix) || '""';

/** Returns `{ [name]: text }` for valid UTF-8, and `{ [name + "Base64"]: base64 }` otherwise. */
export function textField(name: string, bytes: Uint8Array): Readonly<Record<string, string>> {
  const buffer = toBuffer(bytes);
  return isUtf8(buffer)
    ? { [name]: buffer.toString("utf8") }
    : { [`${name}Base64`]: buffer.toString("base64") };
}

export function pluralize(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? "" : "s"}`;
}

export const formatKeyCount = (count: number): string => pluralize(count, "key");
