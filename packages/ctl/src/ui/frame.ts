/**
 * The screen as data. The state modules make it, and the views turn it into text. Nothing in it has a class of its
 * own, because the views are loaded from another bundle.
 */
import { escapeCell, render } from "../host/escape.ts";

export type Look = "good" | "bad" | "strong" | "dim";

export interface Cell {
  /** One line; the painters escape its control characters. What does not fit is cut off. */
  readonly text: string;
  /** In columns. A cell without a width takes what the others leave. */
  readonly width?: number;
  readonly isRight?: boolean;
  readonly look?: Look | undefined;
}

export interface Line {
  readonly cells: readonly Cell[];
  /** True for the line that keys act on. */
  readonly isChosen?: boolean;
}

/** A rectangle of the screen. Rows and columns begin with 0. */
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

export const textLine = (text: string, look?: Look): Line => ({ cells: [{ text, look }] });
export const EMPTY_LINE: Line = textLine("");

/** The line as it may reach a terminal. */
export function escapedLine(line: Line): Line {
  const cells = line.cells.map((cell) => ({ ...cell, text: render(escapeCell(cell.text)) }));
  return { ...line, cells };
}

/** Names and values side by side, as in "revision 12   version 3". */
export function facts(pairs: readonly (readonly [name: string, value: string | number])[]): string {
  return pairs.map(([name, value]) => `${name} ${value}`).join("   ");
}
