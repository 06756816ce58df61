import { displayWidth, splitGraphemes, isPrintableAscii } from "../printers/display-width.ts";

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
  if (!isPrintableAscii(line) || width < 1) return wrapGraphemes(line, width);
  const count = Math.max(1, Math.ceil(line.length / width));
  return Array.from({ length: count }, (_, i) => line.slice(i * width, (i + 1) * width));
}

/** Wraps sentences at word boundaries. A word that is wider than a row is split. */
export function wrapWords(text: string, width: number): readonly string[] {
  return text.split("\n").flatMap((line) => {
    const rows = [""];
    for (const word of line.match(/ *[^ ]+/g) ?? []) {
      const row = rows.pop()!;
      if (displayWidth(row + word) <= width) rows.push(row + word);
      else rows.push(...(row === "" ? [] : [row]), ...wrapLine(word.trimStart(), width));
    }
    return rows;
  });
}
