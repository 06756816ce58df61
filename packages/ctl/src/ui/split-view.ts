/** A list on the left, and on the right what is known about its chosen row. */
import { EMPTY_LINE, type Line, type Pane, type Size } from "./frame.ts";

const LIST_SHARE = 0.48;
const RULE = { text: "│", width: 1, look: "dim" } as const;

/** The columns of the list. */
export const listWidth = (columns: number): number => Math.floor(columns * LIST_SHARE);

/** The columns beside it, without the rule between them. */
export const detailsWidth = (columns: number): number => columns - listWidth(columns) - 3;

export function sideBySide(
  { columns, rows }: Size,
  list: readonly Line[],
  details: readonly Line[],
): readonly Pane[] {
  const width = listWidth(columns);
  const ruled = Array.from({ length: rows }, (_, i) => {
    const { cells } = details[i] ?? EMPTY_LINE;
    return { ...details[i], cells: [RULE, ...cells] };
  });
  return [
    { row: 0, column: 0, width, lines: list },
    { row: 0, column: width + 1, width: columns - width - 1, lines: ruled },
  ];
}
