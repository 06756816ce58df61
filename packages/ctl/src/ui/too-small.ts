/** Fills a terminal that has no room for the pages. */
import { type Line, type Size, textLine } from "./frame.ts";
import { byWords } from "./wrap.ts";

const [COLUMNS_MIN, ROWS_MIN] = [60, 12];

/** One sentence, in as many lines as it needs there; undefined if there is enough room. */
export function tooSmall({ columns, rows }: Size): readonly Line[] | undefined {
  if (columns >= COLUMNS_MIN && rows >= ROWS_MIN) return undefined;
  const text = `The terminal is too small: ${columns}×${rows}, and ui needs ${COLUMNS_MIN}×${ROWS_MIN}.`;
  return byWords(text, columns).map((line) => textLine(line));
}
