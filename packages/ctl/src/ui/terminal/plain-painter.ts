/** Prints the whole screen again below the last one when it has changed, for terminals that only print lines. */
import { displayWidth } from "../../printers/display-width.ts";
import { escapedLine, type Pane } from "../frame.ts";
import type { DrawLines, Paint } from "./painter.ts";

export class PlainPainter implements Paint {
  readonly #draw: DrawLines;
  #shown = "";

  constructor(draw: DrawLines) {
    this.#draw = draw;
  }

  reset(): void {
    this.#shown = "";
  }

  paint(panes: readonly Pane[], rows: number): string {
    const wanted = Array.from({ length: rows }, () => "");
    for (const { row, column, width, lines } of panes) {
      for (const [i, text] of this.#draw(lines.map(escapedLine), width).entries()) {
        const there = wanted[row + i];
        if (there === undefined) break;
        const gap = " ".repeat(Math.max(0, column - displayWidth(there)));
        wanted[row + i] = `${there}${gap}${text}`.trimEnd();
      }
    }
    const screen = wanted.map((line) => `\r\n${line}`).join("");
    if (screen === this.#shown) return "";
    this.#shown = screen;
    return screen;
  }
}
