/** The page behind `?`. */
import type { Hint } from "./context.ts";
import { EMPTY_LINE, type Line, textLine } from "./frame.ts";

const EVERYWHERE: readonly Hint[] = [
  ["1 2 3 …, Tab", "another page"],
  ["/", "show only what contains a text; Esc shows all again"],
  [":", "go to a key, a prefix or a page"],
  ["arrows, j k", "move; also PgUp, PgDn, g and G for the ends"],
  ["Enter, Esc", "open a folder, a value or a change; go back"],
  ["q, Ctrl-C", "quit"],
];

const KEY_WIDTH = 14;

function hintLine([key, effect]: Hint): Line {
  return { cells: [{ text: key, width: KEY_WIDTH, look: "strong" }, { text: effect }] };
}

export function helpLines(page: string, hints: readonly Hint[]): readonly Line[] {
  const own = hints.length === 0 ? [] : [EMPTY_LINE, textLine(`On the page "${page}"`, "dim")];
  return [
    textLine("Everywhere", "dim"),
    ...EVERYWHERE.map(hintLine),
    ...own,
    ...hints.map(hintLine),
    EMPTY_LINE,
    textLine("Any key closes this help.", "dim"),
  ];
}
