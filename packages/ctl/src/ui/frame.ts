/** The screen contents as plain data. Pages build it, and `terminal/ink-renderer.ts` renders it. */
import { escapeCell, renderMarkers } from "../io/escape.ts";

export type CellStyle = "good" | "bad" | "strong" | "dim";

export interface Cell {
  /** A single line. Control characters are escaped before rendering, and overflow is truncated. */
  readonly text: string;
  /** In columns. A cell without a width fills the remaining space. */
  readonly width?: number;
  readonly alignRight?: boolean;
  readonly style?: CellStyle | undefined;
}

export interface Line {
  readonly cells: readonly Cell[];
  readonly isSelected?: boolean;
}

/** A rectangle of the screen. Rows and columns are zero-based. */
export interface Pane {
  readonly row: number;
  readonly column: number;
  readonly width: number;
  readonly lines: readonly Line[];
}

export interface Size {
  readonly columns: number;
  readonly rows: number;
}

export interface Frame extends Size {
  readonly panes: readonly Pane[];
}

export const textLine = (text: string, style?: CellStyle): Line => ({ cells: [{ text, style }] });
export const EMPTY_LINE: Line = textLine("");

/** A row of a list, with a marker that shows the selection even without colors. */
export function listLine(cells: readonly Cell[], isSelected: boolean): Line {
  return { cells: [{ text: isSelected ? ">" : " ", width: 1 }, ...cells], isSelected };
}

export function singlePaneFrame(lines: readonly Line[], columns: number): Frame {
  return { columns, rows: lines.length, panes: [{ row: 0, column: 0, width: columns, lines }] };
}

/**
 * Escapes control characters and resolves style markers. The renderer cannot do this itself: it is bundled separately,
 * so its copy of the random marker prefix differs.
 */
export function escapeFrame(frame: Frame): Frame {
  const escapeLine = (line: Line): Line => ({
    ...line,
    cells: line.cells.map((cell) => ({ ...cell, text: renderMarkers(escapeCell(cell.text)) })),
  });
  const panes = frame.panes.map((pane) => ({ ...pane, lines: pane.lines.map(escapeLine) }));
  return { ...frame, panes };
}
