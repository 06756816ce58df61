/** Renders piped tables of etcdctl-compatible commands, byte-identical to Go's tablewriter for any cell content. */
import { codePointsWidth } from "./display-width.ts";
import { toGrid, renderGrid } from "./render-table.ts";
import type { TableData } from "./table-data.ts";

/** tablewriter's default tab width. It may also infer other widths from the environment and the working directory. */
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

export function renderEtcdctlTable(table: TableData): string {
  return renderGrid({
    ...toGrid({ ...table, rows: [] }),
    cells: table.rows.flatMap(splitMultilineRow),
    measure: (cell) => codePointsWidth(cell.replace(ANSI_SEQUENCES, "")),
  });
}
