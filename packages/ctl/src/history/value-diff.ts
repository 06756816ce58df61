/** Compares two values line by line, in the unified format. */
import { isDeepStrictEqual } from "node:util";
import type { structuredPatch } from "diff";
import type { KeyValue } from "@kvorum/proto";
import { fromBytes } from "@kvorum/proto/go";
import type { Style } from "../io/style.ts";
import type { Decoder } from "../kubernetes/decoder.ts";
import { formatKey } from "../printers/format-key.ts";
import type { Difference } from "./diff-ranges.ts";
import { prettyJsonLines } from "./pretty-json.ts";
import { colorizeDiffLine, displayLines, toDisplayLines } from "./format-value.ts";

/** One side of the diff, undefined if the key does not exist. */
type Value = Uint8Array | undefined;
export type ValueDiff = (key: Uint8Array, before: Value, after: Value) => readonly string[];

/** Beyond this edit distance, the diff shows all lines as removed and added instead of searching for common lines. */
const EDITS_MAX = 2000;
const CONTEXT_LINES = 3;
/** JSON that fits on one terminal line is compared without reformatting. */
const MAX_INLINE_JSON_BYTES = 80;

const NEWLINE = 0x0a;

/** Splits both values into lines. A trailing newline is dropped if both values have one. */
function splitForDiff(before: Value, after: Value): [readonly string[], readonly string[]] {
  const values = [before, after];
  const endsWithNewline = values.every((value) => value === undefined || value.at(-1) === NEWLINE);
  const [a = [], b = []] = values.map((value) => {
    if (value === undefined) return [];
    return toDisplayLines(endsWithNewline ? value.subarray(0, -1) : value);
  });
  const isLong = values.some((value) => (value?.length ?? 0) > MAX_INLINE_JSON_BYTES);
  if (!isLong || (a.length > 1 && b.length > 1)) return [a, b];
  const [c, d] = values.map((value) => value && prettyJsonLines(fromBytes(value)));
  const reformatted: [readonly string[], readonly string[]] = [c ?? a, d ?? b];
  // Reformatting drops whitespace, which may be the only change.
  return isDeepStrictEqual(...reformatted) ? [a, b] : reformatted;
}

function formatHunks(
  patch: typeof structuredPatch,
  before: readonly string[],
  after: readonly string[],
): readonly string[] {
  const joinLines = (lines: readonly string[]): string => lines.map((line) => `${line}\n`).join("");
  const options = { context: CONTEXT_LINES, maxEditLength: EDITS_MAX };
  const result = patch("", "", joinLines(before), joinLines(after), undefined, undefined, options);
  if (result === undefined) {
    const header = `@@ -1,${before.length} +1,${after.length} @@`;
    return [header, ...before.map((line) => `-${line}`), ...after.map((line) => `+${line}`)];
  }
  return result.hunks.flatMap(({ oldStart, oldLines, newStart, newLines, lines }) => {
    // In the unified format, an empty range is identified by the preceding line.
    const formatRange = (start: number, count: number): string =>
      count === 1 ? String(start) : `${count === 0 ? start - 1 : start},${count}`;
    return [
      `@@ -${formatRange(oldStart, oldLines)} +${formatRange(newStart, newLines)} @@`,
      ...lines,
    ];
  });
}

/** Loads the diff library lazily, since few commands need it. */
export async function loadValueDiff(decoder?: Decoder): Promise<ValueDiff> {
  const { structuredPatch } = await import("diff");
  return (key, before, after) => {
    const [old, now] = decoder?.decodeChange(key, before, after) ?? [];
    if (!old && !now) return formatHunks(structuredPatch, ...splitForDiff(before, after));
    const hunks = formatHunks(
      structuredPatch,
      before === undefined ? [] : displayLines(before, old),
      after === undefined ? [] : displayLines(after, now),
    );
    if (hunks.length > 0 || Buffer.compare(before!, after!) === 0) return hunks;
    // An empty diff would claim that nothing changed.
    return now?.object === undefined
      ? [` # the bytes changed; the value is ${(now ?? old)!.title}`]
      : [" # only managedFields or the encoding changed"];
  };
}

export function formatPatch(
  { key, before, after }: Difference,
  compare: ValueDiff,
  style: Style,
  isBeforeUnknown = false,
): readonly string[] {
  const label = (kv: KeyValue | undefined): string =>
    kv === undefined ? "/dev/null" : `${formatKey(key)}  revision ${kv.modRevision}`;
  return [
    style.strong(`--- ${isBeforeUnknown ? `${formatKey(key)}  unknown` : label(before)}`),
    style.strong(`+++ ${label(after)}`),
    ...compare(key, before?.value, after?.value).map((line) => colorizeDiffLine(line, style)),
  ];
}
