/** Formats values for display: text as it is, JSON pretty-printed, and binary data as a hex dump. */
import { isUtf8 } from "node:buffer";
import { fromBytes } from "@kvorum/proto/go";
import { prettyJsonLines } from "../../history/pretty-json.ts";
import { displayLines, toDisplayLines } from "../../history/format-value.ts";
import type { DecodedValue } from "../../kubernetes/decoded-value.ts";

const BYTES_PER_LINE = 8;
/** Hex dumps are truncated to this many bytes. */
const HEX_DUMP_MAX = 4096;
/** Larger JSON values are not pretty-printed. */
const JSON_MAX = 256 * 1024;
const UNPRINTABLE = /[^ -~]/g;

function dumpLine(bytes: Buffer, offset: number): string {
  const part = bytes.subarray(offset, offset + BYTES_PER_LINE);
  const hex = [...part].map((byte) => byte.toString(16).padStart(2, "0")).join(" ");
  const text = part.toString("latin1").replaceAll(UNPRINTABLE, ".");
  const address = offset.toString(16).padStart(4, "0");
  return `${address}  ${hex.padEnd(3 * BYTES_PER_LINE - 1)}  ${text}`;
}

function hexDump(value: Uint8Array): readonly string[] {
  const bytes = Buffer.from(value.buffer, value.byteOffset, Math.min(value.length, HEX_DUMP_MAX));
  const count = Math.ceil(bytes.length / BYTES_PER_LINE);
  const lines = Array.from({ length: count }, (_, i) => dumpLine(bytes, i * BYTES_PER_LINE));
  const omitted = value.length - bytes.length;
  return omitted === 0 ? lines : [...lines, `… and ${omitted} more bytes`];
}

/** Removes characters of unpredictable width: tabs become spaces, and variation selectors are dropped. */
export const normalizeWidth = (line: string): string =>
  line.replaceAll("\t", "  ").replaceAll(/\p{Variation_Selector}/gu, "");

export function valueLines(value: Uint8Array, decoded?: DecodedValue): readonly string[] {
  if (decoded?.showsBytes === true) return [...decoded.lines(), ...valueLines(value)];
  if (decoded !== undefined) return displayLines(value, decoded).map(normalizeWidth);
  if (!isUtf8(value)) return hexDump(value);
  const lines = toDisplayLines(value);
  const canPrettyPrint = lines.length === 1 && value.length <= JSON_MAX;
  const pretty = canPrettyPrint ? prettyJsonLines(fromBytes(value)) : undefined;
  const isPlain = pretty === undefined;
  return (
    isPlain ? lines : pretty.flatMap((line) => toDisplayLines(Buffer.from(line, "utf8")))
  ).map(normalizeWidth);
}
