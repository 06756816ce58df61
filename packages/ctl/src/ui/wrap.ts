import { splitGraphemes, isPrintableAscii } from "../printers/display-width.ts";

function wrapGraphemes(line: string, width: number): readonly string[] {
  const rows: string[] = [];
  let [row, rowWidth] = ["", 0];
  for (const { text, width: graphemeWidth } of splitGraphemes(line)) {
    if (rowWidth + graphemeWidth > width && row !== "") {
      rows.push(row);
      [row, rowWidth] = ["", 0];
    }
    row += text;
    rowWidth += graphemeWidth;
  }
  return [...rows, row];
}

/** Wraps a line at any character into rows of at most `width` columns. */
export function wrapLine(line: string, width: number): readonly string[] {
  if (!isPrintableAscii(line)) return wrapGraphemes(line, width);
  const count = Math.max(1, Math.ceil(line.length / width));
  return Array.from({ length: count }, (_, i) => line.slice(i * width, (i + 1) * width));
}

/** Wraps a sentence at word boundaries. */
export function wrapWords(text: string, width: number): readonly string[] {
  const rows = text.match(new RegExp(`.{1,${width}}(?: |$)`, "g")) ?? [text];
  return rows.map((row) => row.trimEnd());
}
