/** Compares two values line by line, in the unified format. */
import type { structuredPatch } from "diff";
import type { KeyValue } from "@kvorum/proto";
import { fromBytes } from "../go/byte-string.ts";
import type { Style } from "../host/style.ts";
import { formatKey } from "../printers/key-text.ts";
import type { Difference } from "./range-diff.ts";
import { jsonLines } from "./pretty-json.ts";
import { colorizeDiffLine, linesOf } from "./value-text.ts";

/** One side of the diff, undefined if the key does not exist. */
type Value = Uint8Array | undefined;
export type ValueDiff = (before: Value, after: Value) => readonly string[];

/**
 * Beyond this edit distance, the diff shows all lines as removed and added instead of searching for common
 * lines.
 */
const EDITS_MAX = 2000;
const CONTEXT = 3;
/** JSON that fits on one terminal line is compared without reformatting. */
const SHORT_LINE = 80;

const isSame = (a: readonly string[], b: readonly string[]): boolean =>
  a.length === b.length && a.every((line, i) => line === b[i]);

const NEWLINE = 0x0a;

/** Splits both values into lines. A trailing newline is dropped if both values have one. */
function linesOfBoth(before: Value, after: Value): [readonly string[], readonly string[]] {
  const values = [before, after];
  const endsWithNewline = values.every((value) => value === undefined || value.at(-1) === NEWLINE);
  const [a = [], b = []] = values.map((value) => {
    if (value === undefined) return [];
    return linesOf(endsWithNewline ? value.subarray(0, -1) : value);
  });
  const isLong = values.some((value) => (value?.length ?? 0) > SHORT_LINE);
  if (!isLong || (a.length > 1 && b.length > 1)) return [a, b];
  const [c, d] = values.map((value) => value && jsonLines(fromBytes(value)));
  const reformatted: [readonly string[], readonly string[]] = [c ?? a, d ?? b];
  // Reformatting drops whitespace, which may be the only change.
  return isSame(...reformatted) ? [a, b] : reformatted;
}

function hunks(
  patch: typeof structuredPatch,
  before: readonly string[],
  after: readonly string[],
): readonly string[] {
  const text = (lines: readonly string[]): string => lines.map((line) => `${line}\n`).join("");
  const options = { context: CONTEXT, maxEditLength: EDITS_MAX };
  const found = patch("", "", text(before), text(after), undefined, undefined, options);
  if (found === undefined) {
    const sizes = `@@ -1,${before.length} +1,${after.length} @@`;
    return [sizes, ...before.map((line) => `-${line}`), ...after.map((line) => `+${line}`)];
  }
  return found.hunks.flatMap(({ oldStart, oldLines, newStart, newLines, lines }) => {
    // In the unified format, an empty range is identified by the preceding line.
    const part = (start: number, count: number): string =>
      count === 1 ? String(start) : `${count === 0 ? start - 1 : start},${count}`;
    return [`@@ -${part(oldStart, oldLines)} +${part(newStart, newLines)} @@`, ...lines];
  });
}

/** Loads the diff library lazily, since few commands need it. */
export async function loadValueDiff(): Promise<ValueDiff> {
  const { structuredPatch } = await import("diff");
  return (before, after) => hunks(structuredPatch, ...linesOfBoth(before, after));
}

export function patchOf(
  { key, before, after }: Difference,
  compare: ValueDiff,
  style: Style,
  isBeforeUnknown = false,
): readonly string[] {
  const name = (kv: KeyValue | undefined): string =>
    kv === undefined ? "/dev/null" : `${formatKey(key)}  revision ${kv.modRevision}`;
  return [
    style.strong(`--- ${isBeforeUnknown ? `${formatKey(key)}  unknown` : name(before)}`),
    style.strong(`+++ ${name(after)}`),
    ...compare(before?.value, after?.value).map((line) => colorizeDiffLine(line, style)),
  ];
}
