/** Draws tables that fit the terminal. Redirected output always gets the full table, as with etcdctl. */
import { escapeCell } from "../io/escape.ts";
import { displayWidth, truncate, codePointsWidth } from "./display-width.ts";
import type { Output } from "./output.ts";
import { columnWidths, type Grid, toGrid, renderGrid } from "./render-grid.ts";
import type { TableData } from "./table-data.ts";

/** If a column would have to be narrower than this, the table is printed vertically instead. */
const TRUNCATED_WIDTH_MIN = 12;
const ID = /^[0-9a-f]{13,16}$/;
/** Two spaces and a border per column. */
const COLUMN_OVERHEAD = 3;

const tableWidth = (widths: readonly number[]): number =>
  widths.reduce((sum, width) => sum + width + COLUMN_OVERHEAD, 1);

/** Wraps titles where that makes their columns narrower. */
function wrapTitles(grid: Grid): Grid {
  const { titles, cells } = grid;
  const wrapped = titles.map(([title = ""], column) => {
    const words = title.split(" ");
    const width = Math.max(
      ...words.map(displayWidth),
      ...cells.map((row) => displayWidth(row[column] ?? "")),
    );
    const lines: string[] = [];
    for (const word of words) {
      const candidate = lines.length === 0 ? word : `${lines.at(-1)} ${word}`;
      if (lines.length > 0 && displayWidth(candidate) <= width) lines[lines.length - 1] = candidate;
      else lines.push(word);
    }
    return lines;
  });
  return { ...grid, titles: wrapped };
}

function withoutColumn(grid: Grid, column: number): Grid {
  const { titles, cells } = grid;
  const isOtherColumn = (_: unknown, i: number): boolean => i !== column;
  return {
    ...grid,
    titles: titles.filter(isOtherColumn),
    cells: cells.map((row) => row.filter(isOtherColumn)),
  };
}

/** Truncates the widest cells. Returns undefined if they would become too narrow, or if an ID would be cut. */
function truncateCells(grid: Grid, maxWidth: number): Grid | undefined {
  const widths = columnWidths(grid);
  for (let excess = tableWidth(widths) - maxWidth; excess > 0; excess--) {
    const widest = widths.indexOf(Math.max(...widths));
    if (grid.cells.some((row) => ID.test(row[widest] ?? ""))) return undefined;
    widths[widest] = (widths[widest] ?? 0) - 1;
    if ((widths[widest] ?? 0) < TRUNCATED_WIDTH_MIN) return undefined;
  }
  const cells = grid.cells.map((row) => row.map((cell, i) => truncate(cell, widths[i] ?? 0)));
  return { ...grid, cells };
}

/** Prints the table vertically: one line per cell, with a blank line between rows. */
function renderVertically({ header, rows }: TableData): string {
  const width = Math.max(...header.map(displayWidth));
  const block = (row: readonly string[]): string =>
    header
      .map((title, i) => `${title.padEnd(width)}  ${escapeCell(row[i] ?? "").trim()}\n`)
      .join("");
  return rows.map(block).join("\n");
}

interface FittedTable {
  readonly text: string;
  readonly omitted: readonly string[];
}

export function fitTable(rows: TableData, maxWidth: number): FittedTable {
  let grid = toGrid(rows);
  const fits = (): boolean => tableWidth(columnWidths(grid)) <= maxWidth;
  if (fits()) return { text: renderGrid(grid), omitted: [] };
  grid = wrapTitles(grid);
  const visible = [...rows.header];
  const omitted: string[] = [];
  for (const title of rows.optional ?? []) {
    if (fits()) break;
    const column = visible.indexOf(title);
    grid = withoutColumn(grid, column);
    omitted.push(...visible.splice(column, 1));
  }
  const truncated = rows.isNeverTruncated === true ? undefined : truncateCells(grid, maxWidth);
  const fitted = fits() ? grid : truncated;
  return fitted === undefined
    ? { text: renderVertically(rows), omitted: [] }
    : { text: renderGrid(fitted), omitted };
}

export function drawTable(rows: TableData, output: Output): void {
  if (!output.isEscaped) return output.writeRaw(renderEtcdctlTable(rows));
  const { columns = Infinity, style } = output;
  const { text, omitted } = fitTable(rows, columns);
  output.block(text);
  if (omitted.length === 0) return;
  const count = omitted.length === 1 ? "1 more column does" : `${omitted.length} more columns do`;
  output.line(style.dim(`${count} not fit here; -o yaml shows all`));
}

/**
 * A tab at tablewriter's default width. tablewriter itself may infer another width from the environment and the working
 * directory.
 */
const TAB = " ".repeat(8);
/** Go's white space differs from that of JavaScript's `trim`. */
const OUTER_SPACE = /^\p{White_Space}+|\p{White_Space}+$/gu;
/** The CSI and OSC sequences that tablewriter treats as zero-width. */
// oxlint-disable-next-line no-control-regex -- finding them is the purpose
const ANSI_SEQUENCES = /\x1b\[[0-?]*[ -/]*[@-~]|\x1b\][^\n]*?(?:\x1b\\|\x07)/g;

const trimSpace = (text: string): string => text.replace(OUTER_SPACE, "");

function splitCell(cell: string): readonly string[] {
  const lines = trimSpace(cell).replaceAll("\t", TAB).split("\n");
  return lines.filter((line) => trimSpace(line) !== "");
}

/** A row has as many lines as its tallest cell. */
function splitMultilineRow(row: readonly string[]): readonly (readonly string[])[] {
  const cells = row.map(splitCell);
  const length = Math.max(1, ...cells.map((lines) => lines.length));
  return Array.from({ length }, (_, i) => cells.map((lines) => lines[i] ?? ""));
}

/** Renders piped tables of etcdctl-compatible commands, byte-identical to Go's tablewriter for any cell content. */
export function renderEtcdctlTable(table: TableData): string {
  return renderGrid({
    ...toGrid({ ...table, rows: [] }),
    cells: table.rows.flatMap(splitMultilineRow),
    measure: (cell) => codePointsWidth(cell.replace(ANSI_SEQUENCES, "")),
  });
}
