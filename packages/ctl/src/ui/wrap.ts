/** Long lines in as many rows as they need. */
import { graphemesOf, isAscii } from "../printers/display-width.ts";

function breakUneven(line: string, width: number): readonly string[] {
  const rows: string[] = [];
  let [row, taken] = ["", 0];
  for (const { text, width: more } of graphemesOf(line)) {
    if (taken + more > width && row !== "") {
      rows.push(row);
      [row, taken] = ["", 0];
    }
    row += text;
    taken += more;
  }
  return [...rows, row];
}

/** Breaks a line into rows of at most `width` columns. */
export function wrapped(line: string, width: number): readonly string[] {
  if (!isAscii(line)) return breakUneven(line, width);
  const count = Math.max(1, Math.ceil(line.length / width));
  return Array.from({ length: count }, (_, i) => line.slice(i * width, (i + 1) * width));
}

/** Breaks a sentence between its words. */
export function byWords(text: string, width: number): readonly string[] {
  const rows = text.match(new RegExp(`.{1,${width}}(?: |$)`, "g")) ?? [text];
  return rows.map((row) => row.trimEnd());
}
