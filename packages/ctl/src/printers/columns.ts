/** Borderless tables: aligned columns separated by two spaces. */
import { escapeCell } from "../io/escape.ts";
import type { Style } from "../io/style.ts";
import { alignLeft, alignRight, displayWidth } from "./display-width.ts";
import type { TableData } from "./table-data.ts";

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
  isNumeric: (column: number) => boolean = () => false,
): readonly string[] {
  return alignCells(rows, isNumeric).map((row) => row.join(COLUMN_GAP));
}

/** Aligns rows under a heading. The columns from `firstNumber` on are numbers. */
export function tableLines(
  table: TableData,
  firstNumber: number,
  { strong }: Style,
): readonly string[] {
  const titles = table.header.map((title) => title.toUpperCase());
  const [heading = "", ...lines] = alignLines([titles, ...table.rows], (i) => i >= firstNumber);
  return [strong(heading), ...lines];
}
