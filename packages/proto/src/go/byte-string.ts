/**
 * Converts losslessly between bytes (keys and values) and JavaScript strings (arguments and lines). A byte that is not
 * part of a valid UTF-8 sequence is represented as a lone surrogate, U+DC80 to U+DCFF, like Python's "surrogateescape".
 */
import { isUtf8 } from "node:buffer";

const ESCAPE_BASE = 0xdc00;
const ESCAPED = /[\udc80-\udcff]/;

function isEscape(text: string, index: number): boolean {
  const unit = text.charCodeAt(index);
  if (unit < 0xdc80 || unit > 0xdcff) return false;
  const before = index > 0 ? text.charCodeAt(index - 1) : 0;
  return before < 0xd800 || before > 0xdbff;
}

/** Length in bytes of the valid UTF-8 sequence at `index`; 0 when there is none. */
function utf8SequenceLength(bytes: Uint8Array, index: number): number {
  const first = bytes[index] ?? 0;
  const length = first < 0x80 ? 1 : first < 0xc2 ? 0 : first < 0xe0 ? 2 : first < 0xf0 ? 3 : 4;
  if (length < 2) return length;
  if (index + length > bytes.length) return 0;
  return isUtf8(bytes.subarray(index, index + length)) ? length : 0;
}

/** Converts bytes to a string, from which `toBytes` restores them unchanged. */
export function fromBytes(bytes: Uint8Array): string {
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  if (isUtf8(buffer)) return buffer.toString("utf8");
  let text = "";
  let start = 0;
  for (let i = 0; i < buffer.length;) {
    const length = utf8SequenceLength(buffer, i);
    if (length === 0) {
      if (start < i) text += buffer.toString("utf8", start, i);
      text += String.fromCharCode(ESCAPE_BASE + (buffer[i] ?? 0));
      start = i + 1;
    }
    i += Math.max(length, 1);
  }
  return text + buffer.toString("utf8", start);
}

/** Reverses `fromBytes`. Any other text is encoded as UTF-8. */
export function toBytes(text: string): Buffer {
  if (!ESCAPED.test(text)) return Buffer.from(text, "utf8");
  const parts: Buffer[] = [];
  let start = 0;
  for (let i = 0; i < text.length; i++) {
    if (!isEscape(text, i)) continue;
    parts.push(Buffer.from(text.slice(start, i), "utf8"));
    parts.push(Buffer.of(text.charCodeAt(i) - ESCAPE_BASE));
    start = i + 1;
  }
  parts.push(Buffer.from(text.slice(start), "utf8"));
  return Buffer.concat(parts);
}
