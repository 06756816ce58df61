/** Formats values as readable lines for display and diffing. */
import { createHash } from "node:crypto";
import { isUtf8 } from "node:buffer";
import { toBuffer } from "@kvorum/proto";
import { quote } from "@kvorum/proto/go";
import type { Style } from "../io/style.ts";
import type { DecodedValue } from "../kubernetes/decoded-value.ts";
import { formatKey } from "../printers/format-key.ts";

const ESCAPED_BYTES_MAX = 32;
const SUMMARY_MAX = 60;
/** Matches characters that can move the cursor, change colors or hide text, except tab. */
const CONTROL_CHARS = /[^\P{C}\t]/gu;

const escapeChar = (character: string): string => quote(character).slice(1, -1);

/** Formats binary data: escaped if short, otherwise as its size and a hash prefix. */
function formatBinary(value: Uint8Array): string {
  if (value.length <= ESCAPED_BYTES_MAX) return quote(value);
  const hash = createHash("sha256").update(value).digest("hex").slice(0, 12);
  return `${value.length} bytes that are no text, sha256 ${hash}`;
}

/** Splits a value into lines and escapes control characters. A trailing newline produces an empty last line. */
export function toDisplayLines(value: Uint8Array): readonly string[] {
  const buffer = toBuffer(value);
  if (!isUtf8(buffer)) return [formatBinary(value)];
  const lines = buffer.toString("utf8").split("\n");
  return lines.map((line) => line.replaceAll(CONTROL_CHARS, escapeChar));
}

/** Like `toDisplayLines`, but prefers the decoded form. */
export function displayLines(
  value: Uint8Array,
  decoded: DecodedValue | undefined,
): readonly string[] {
  if (decoded === undefined) return toDisplayLines(value);
  const lines = decoded.lines().map((line) => line.replaceAll(CONTROL_CHARS, escapeChar));
  return decoded.showsBytes ? [...lines, ...toDisplayLines(value)] : lines;
}

export function summarizeValue(value: Uint8Array): string {
  if (value.length === 0) return '""';
  if (value.length > SUMMARY_MAX) return `${value.length} bytes`;
  return formatKey(value);
}

export function colorizeDiffLine(line: string, { good, bad, dim }: Style): string {
  if (line.startsWith("+")) return good(line);
  if (line.startsWith("-")) return bad(line);
  return line.startsWith("@@") ? dim(line) : line;
}
