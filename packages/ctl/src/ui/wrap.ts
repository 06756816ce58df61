import { graphemesOf, isAscii } from "../printers/display-width.ts";

function wrapGraphemes(line: string, width: number): readonly string[] {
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

/** Wraps a line at any character into rows of at most `width` columns. */
export function wrapLine(line: string, width: number): readonly string[] {
  if (!isAscii(line)) return wrapGraphemes(line, width);
  const count = Math.max(1, Math.ceil(line.length / width));
  return Array.from({ length: count }, (_, i) => line.slice(i * width, (i + 1) * width));
}

/** Wraps a sentence at word boundaries. */
export function wrapWords(text: string, width: number): readonly string[] {
  const rows = text.match(new RegExp(`.{1,${width}}(?: |$)`, "g")) ?? [text];
  return rows.map((row) => row.trimEnd());
}
