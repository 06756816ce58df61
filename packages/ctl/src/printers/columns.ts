/** Borderless tables: aligned columns separated by two spaces. */
import { escapeCell } from "../io/escape.ts";
import { alignLeft, alignRight, displayWidth } from "./display-width.ts";

export const COLUMN_GAP = "  ";

type Row = readonly string[];

export function measureColumns(rows: readonly Row[]): readonly number[] {
  const widths: number[] = [];
  for (const row of rows) {
    for (const [i, cell] of row.entries()) {
      widths[i] = Math.max(widths[i] ?? 0, displayWidth(escapeCell(cell)));
    }
  }
  return widths;
}

/** Pads cells to their column width. Numbers are right-aligned and text is left-aligned. */
export function alignCells(
  rows: readonly Row[],
  isNumeric: (column: number) => boolean,
): readonly Row[] {
  // Escape before measuring, because escapes add width.
  const escaped = rows.map((row) => row.map(escapeCell));
  const widths = measureColumns(escaped);
  return escaped.map((row) =>
    row.map((cell, i) => {
      if (isNumeric(i)) return alignRight(cell, widths[i] ?? 0);
      return i === row.length - 1 ? cell : alignLeft(cell, widths[i] ?? 0);
    }),
  );
}

export function alignLines(
  rows: readonly Row[],
  isNumeric: (column: number) => boolean,
): readonly string[] {
  return alignCells(rows, isNumeric).map((row) => row.join(COLUMN_GAP));
}
