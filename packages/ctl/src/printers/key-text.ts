/** Keys and values as people and programs read them: text as text, other bytes without loss. */
import { isUtf8 } from "node:buffer";
import { quote } from "../go/quote.ts";

/** Characters that move no cursor and change no colour. */
const PRINTABLE = /^[\p{L}\p{M}\p{N}\p{P}\p{S} ]*$/u;

const asBuffer = (bytes: Uint8Array): Buffer =>
  Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);

/**
 * One line that is safe on a terminal. Control characters and bytes that are no text are escaped, in double
 * quotes. Text that begins with such a quote is quoted, too.
 */
export function shown(bytes: Uint8Array): string {
  const buffer = asBuffer(bytes);
  const text = buffer.toString("utf8");
  return isUtf8(buffer) && PRINTABLE.test(text) && !text.startsWith('"') ? text : quote(bytes);
}

/**
 * Bytes as a member of a JSON object: text under `name`, anything else in base64 under `name` with "Base64"
 * behind it.
 */
export function textField(name: string, bytes: Uint8Array): Readonly<Record<string, string>> {
  const buffer = asBuffer(bytes);
  return isUtf8(buffer)
    ? { [name]: buffer.toString("utf8") }
    : { [`${name}Base64`]: buffer.toString("base64") };
}

/** "1 key", "12 keys". */
export function keyCount(count: number): string {
  return count === 1 ? "1 key" : `${count} keys`;
}
