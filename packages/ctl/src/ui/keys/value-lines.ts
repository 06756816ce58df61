/** Values as lines for a screen: text as text, JSON with one member a line, other bytes in hexadecimal. */
import { isUtf8 } from "node:buffer";
import { fromBytes } from "../../go/byte-string.ts";
import { jsonLines } from "../../history/pretty-json.ts";
import { linesOf } from "../../history/value-text.ts";

const BYTES_PER_LINE = 8;
/** Nobody reads further in hexadecimal. */
const DUMPED_MAX = 4096;
/** JSON up to this size is taken apart. */
const JSON_MAX = 256 * 1024;
const UNPRINTABLE = /[^ -~]/g;

function dumpLine(bytes: Buffer, offset: number): string {
  const part = bytes.subarray(offset, offset + BYTES_PER_LINE);
  const hex = [...part].map((byte) => byte.toString(16).padStart(2, "0")).join(" ");
  const text = part.toString("latin1").replaceAll(UNPRINTABLE, ".");
  const place = offset.toString(16).padStart(4, "0");
  return `${place}  ${hex.padEnd(3 * BYTES_PER_LINE - 1)}  ${text}`;
}

function dump(value: Uint8Array): readonly string[] {
  const bytes = Buffer.from(value.buffer, value.byteOffset, Math.min(value.length, DUMPED_MAX));
  const count = Math.ceil(bytes.length / BYTES_PER_LINE);
  const lines = Array.from({ length: count }, (_, i) => dumpLine(bytes, i * BYTES_PER_LINE));
  const left = value.length - bytes.length;
  return left === 0 ? lines : [...lines, `… and ${left} bytes more`];
}

/** Characters that change the width of others on some terminals only, and tabs, whose width depends on their place. */
export const evenText = (line: string): string =>
  line.replaceAll("\t", "  ").replaceAll(/\p{Variation_Selector}/gu, "");

export function valueLines(value: Uint8Array): readonly string[] {
  if (!isUtf8(value)) return dump(value);
  const lines = linesOf(value);
  const isShort = lines.length === 1 && value.length <= JSON_MAX;
  const broken = isShort ? jsonLines(fromBytes(value)) : undefined;
  const isPlain = broken === undefined;
  return (isPlain ? lines : broken.flatMap((line) => linesOf(Buffer.from(line, "utf8")))).map(
    evenText,
  );
}
