/** Derives a bundle's line table from its source map. The daemon reads the table for the log field `caller`. */
import { writeFileSync } from "node:fs";
import { SourceMap, type SourceMapping, type SourceMapPayload } from "node:module";
import type { OutputFile } from "esbuild";
import { shortPath } from "../../packages/server/src/base/env/caller.ts";
import {
  encodeLineTable,
  LINE_TABLE_SUFFIX,
  type LineTableRow,
} from "../../packages/server/src/base/env/line-table.ts";

/**
 * Writes the table for `bundle` to `<file>.lines`, unless the bundle has no server code. `outputs` must contain
 * its source map.
 *
 * V8 reports a call at a position between the callee's name and the opening parenthesis. The table therefore
 * records, for each opening parenthesis, the source line of the token before it.
 */
export function writeLineTable(
  file: string,
  bundle: OutputFile,
  outputs: readonly OutputFile[],
): void {
  const { text } = outputs.find(({ path }) => path === `${bundle.path}.map`)!;
  const payload = JSON.parse(text) as SourceMapPayload;
  if (!payload.sources.some(isServerSource)) return;
  const map = new SourceMap(payload);
  const rows: LineTableRow[] = [];
  let lineStart = 0;
  for (const [line, code] of bundle.text.split("\n").entries()) {
    let column = -1;
    for (const before of code.split("(").slice(0, -1)) {
      column += before.length + 1;
      const row = { offset: lineStart + column, ...sourceOf(map, line, column - 1) };
      const last = rows.at(-1);
      if (last?.file === row.file && last.line === row.line) rows.pop();
      rows.push(row);
    }
    lineStart += code.length + 1;
  }
  writeFileSync(file + LINE_TABLE_SUFFIX, encodeLineTable(rows));
}

function sourceOf(map: SourceMap, line: number, column: number): Omit<LineTableRow, "offset"> {
  // A segment for generated code has no source.
  const { originalSource, originalLine = 0 }: Partial<SourceMapping> = map.findEntry(line, column);
  return isServerSource(originalSource)
    ? { file: shortPath(originalSource), line: originalLine + 1 }
    : { file: "", line: 0 };
}

function isServerSource(path: string | null | undefined): path is string {
  return path?.includes("packages/server/src/") ?? false;
}
