/** Draws terminal screens as one animated SVG. */
import type { IBuffer, IBufferCell, IBufferLine } from "@xterm/headless";

/** The size of a character cell and of the font, in pixels. */
const [WIDTH, HEIGHT, FONT_SIZE] = [8.4, 18, 14];
const MARGIN = 14;
const SECONDS_PER_SCREEN = 5;
const [BLOCKS, DIVIDER] = ["▁▂▃▄▅▆▇█", "│"];
/** The CSS class for each palette color that the UI uses. */
const COLORS: Readonly<Record<number, string>> = { 1: "bad", 2: "good", 6: "selected" };

interface Word {
  readonly column: number;
  readonly classes: string;
  text: string;
  columns: number;
}

const isShape = (text: string): boolean =>
  text !== "" && (text === DIVIDER || BLOCKS.includes(text));
const escapeXml = (text: string): string => text.replaceAll("&", "&amp;").replaceAll("<", "&lt;");

function classesOf(cell: IBufferCell): string {
  const color = cell.isFgPalette() ? COLORS[cell.getFgColor()] : undefined;
  return [color, cell.isBold() && "strong", cell.isDim() && "dim"].filter(Boolean).join(" ");
}

function cellsOf(line: IBufferLine): readonly (readonly [IBufferCell, column: number])[] {
  return Array.from({ length: line.length }, (_, column) => column).flatMap((column) => {
    const cell = line.getCell(column);
    return cell === undefined || cell.getWidth() === 0 ? [] : [[cell, column] as const];
  });
}

/** Each word is positioned separately, so that font metrics cannot shift the columns. */
function wordsOf(line: IBufferLine): readonly Word[] {
  const words: Word[] = [];
  let current: Word | undefined;
  for (const [cell, column] of cellsOf(line)) {
    const [text, columns, classes] = [cell.getChars(), cell.getWidth(), classesOf(cell)];
    if (text.trim() === "" || isShape(text)) {
      current = undefined;
    } else if (current?.classes === classes) {
      current.text += text;
      current.columns += columns;
    } else {
      current = { column, classes, text, columns };
      words.push(current);
    }
  }
  return words;
}

function drawWord({ column, columns, classes, text }: Word, row: number): string {
  const [x, width] = [column * WIDTH, columns * WIDTH].map((length) => length.toFixed(1));
  const style = classes === "" ? "" : ` class="${classes}"`;
  const position = `x="${x}" y="${row * HEIGHT + FONT_SIZE}" textLength="${width}"`;
  return `<text ${position}${style}>${escapeXml(text)}</text>\n`;
}

/** Blocks and dividers are drawn as paths, because fonts leave gaps between them. */
function drawShape(text: string, column: number, row: number): string {
  const [x, y] = [column * WIDTH, row * HEIGHT].map((length) => Number(length.toFixed(1)));
  if (text === DIVIDER) return `M${x} ${y}h1v${HEIGHT}h-1z`;
  const height = ((BLOCKS.indexOf(text) + 1) * HEIGHT) / BLOCKS.length;
  return `M${x} ${Number(y) + HEIGHT - height}h${WIDTH}v${height}h-${WIDTH}z`;
}

export function drawScreen(buffer: IBuffer, rows: number): string {
  const lines = Array.from({ length: rows }, (_, row) => buffer.getLine(buffer.baseY + row));
  const words = lines.flatMap((line, row) =>
    line === undefined ? [] : wordsOf(line).map((word) => drawWord(word, row)),
  );
  const shapes = lines.flatMap((line, row) =>
    (line === undefined ? [] : cellsOf(line))
      .filter(([cell]) => isShape(cell.getChars()))
      .map(([cell, column]) => drawShape(cell.getChars(), column, row)),
  );
  return `${words.join("")}<path d="${shapes.join("")}"/>\n`;
}

/** Cycles through the screens. With `prefers-reduced-motion`, only the first one is displayed. */
function style(count: number): string {
  const percent = 100 / count;
  return `
text { white-space: pre }
.strong { font-weight: bold } .dim { opacity: .6 }
.good { fill: #7ee787 } .bad { fill: #ff7b72 } .selected { fill: #79c0ff }
.screen + .screen { opacity: 0 }
@media (prefers-reduced-motion: no-preference) {
  .screen { animation: cycle ${count * SECONDS_PER_SCREEN}s step-end infinite }
}
@keyframes cycle { 0% { opacity: 1 } ${percent}% { opacity: 0 } }
`;
}

export function drawAnimation(
  title: string,
  screens: readonly string[],
  { columns, rows }: { readonly columns: number; readonly rows: number },
): string {
  const [width, height] = [columns * WIDTH + 2 * MARGIN, rows * HEIGHT + 2 * MARGIN];
  const groups = screens.map((screen, i) => {
    const delay = (i - screens.length) * SECONDS_PER_SCREEN;
    return `<g class="screen" style="animation-delay:${delay}s">\n${screen}</g>\n`;
  });
  return `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${width} ${height}" width="${width}" height="${height}">
<title>${title}</title>
<style>${style(screens.length)}</style>
<rect width="100%" height="100%" rx="8" fill="#0d1117"/>
<g transform="translate(${MARGIN} ${MARGIN})" fill="#c9d1d9" font-family="ui-monospace,Menlo,Consolas,monospace" font-size="${FONT_SIZE}">
${groups.join("")}</g>
</svg>
`;
}
