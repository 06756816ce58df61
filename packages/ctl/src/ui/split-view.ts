/** A layout with a list on the left and the details of its selected row on the right. */
import { EMPTY_LINE, type Line, type Pane, type Size } from "./frame.ts";

const LIST_FRACTION = 0.48;
const DIVIDER_CELL = { text: "│", width: 1, style: "dim" } as const;

export const listWidth = (columns: number): number => Math.floor(columns * LIST_FRACTION);

/** The width of the right pane, excluding the divider and its margins. */
export const detailsWidth = (columns: number): number => columns - listWidth(columns) - 3;

export function splitView(
  { columns, rows }: Size,
  list: readonly Line[],
  details: readonly Line[],
): readonly Pane[] {
  const width = listWidth(columns);
  const right = Array.from({ length: rows }, (_, i) => {
    const { cells } = details[i] ?? EMPTY_LINE;
    return { ...details[i], cells: [DIVIDER_CELL, ...cells] };
  });
  return [
    { row: 0, column: 0, width, lines: list },
    { row: 0, column: width + 1, width: columns - width - 1, lines: right },
  ];
}
