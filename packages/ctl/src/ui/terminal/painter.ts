/**
 * Turns panes into the bytes that change the screen, and sends only rows that are different. Each pane begins at its
 * own column, so a character whose width the terminal sees differently shifts nothing beside it.
 */
import { escapedLine, type Pane } from "../frame.ts";

export type DrawLines = (lines: Pane["lines"], width: number) => readonly string[];

const ESCAPE = "\u001b[";
/** Terminals that know these show all changes at once. */
const [BEGIN_UPDATE, END_UPDATE] = [`${ESCAPE}?2026h`, `${ESCAPE}?2026l`];

export interface Paint {
  /** Forgets the screen, because something else has written on it. */
  reset(): void;
  /** The bytes that bring the screen to this state; empty if it is there already. */
  paint(panes: readonly Pane[], rows: number): string;
}

export class Painter implements Paint {
  readonly #draw: DrawLines;
  #shown: readonly string[] = [];

  constructor(draw: DrawLines) {
    this.#draw = draw;
  }

  reset(): void {
    this.#shown = [];
  }

  paint(panes: readonly Pane[], rows: number): string {
    const isFirst = this.#shown.length === 0;
    const wanted = Array.from({ length: rows }, () => "");
    for (const { row, column, width, lines } of panes) {
      for (const [i, text] of this.#draw(lines.map(escapedLine), width).entries()) {
        const there = wanted[row + i];
        if (there === undefined) break;
        wanted[row + i] = `${there}${ESCAPE}${column + 1}G${text}`;
      }
    }
    const changes = wanted.flatMap((text, row) =>
      text === this.#shown[row] ? [] : [`${ESCAPE}${row + 1};1H${ESCAPE}2K${text}`],
    );
    this.#shown = wanted;
    if (changes.length === 0) return "";
    const clear = isFirst ? `${ESCAPE}2J` : "";
    return `${BEGIN_UPDATE}${clear}${changes.join("")}${END_UPDATE}`;
  }
}
