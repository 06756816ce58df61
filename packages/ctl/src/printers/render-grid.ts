/** Draws a table like Go's tablewriter: centered uppercase titles and right-aligned cells. */
import { escapeCell } from "../io/escape.ts";
import { displayWidth } from "./display-width.ts";
import type { TableData } from "./table-data.ts";

/** A table whose titles are split into lines that fit their columns. */
export interface Grid {
  readonly titles: readonly (readonly string[])[];
  readonly cells: readonly (readonly string[])[];
  readonly isLeftAligned: boolean;
  readonly measure: (cell: string) => number;
}

function center(text: string, width: number): string {
  const space = width - displayWidth(text);
  const before = Math.floor(space / 2);
  return " ".repeat(before) + text + " ".repeat(space - before);
}

function renderBorder(
  widths: readonly number[],
  [left, middle, end]: readonly [string, string, string],
) {
  return `${left}${widths.map((width) => "─".repeat(width + 2)).join(middle)}${end}\n`;
}

function renderRow(cells: readonly string[]): string {
  return `│${cells.map((cell) => ` ${cell} `).join("│")}│\n`;
}

/** Builds the grid of titles and escaped cells, before it is fitted to a width. */
export function toGrid({ header, rows, isLeftAligned = false }: TableData): Grid {
  return {
    titles: header.map((title) => [title.replaceAll("_", " ").toUpperCase()]),
    cells: rows.map((row) => row.map((cell) => escapeCell(cell).trim())),
    isLeftAligned,
    measure: displayWidth,
  };
}

export function columnWidths({ titles, cells, measure }: Grid): number[] {
  return titles.map((lines, column) =>
    cells.reduce(
      (width, row) => Math.max(width, measure(row[column] ?? "")),
      Math.max(...lines.map(displayWidth)),
    ),
  );
}

export function renderGrid(grid: Grid): string {
  const { titles, cells, isLeftAligned, measure } = grid;
  const isText = titles.map(
    (_, i) => isLeftAligned && !cells.every((row) => /^\d*$/.test(row[i] ?? "")),
  );
  const widths = columnWidths(grid);
  const titleLines = Math.max(...titles.map((lines) => lines.length));
  const lines = [renderBorder(widths, ["┌", "┬", "┐"])];
  for (let i = 0; i < titleLines; i++) {
    lines.push(
      renderRow(titles.map((title, column) => center(title[i] ?? "", widths[column] ?? 0))),
    );
  }
  if (cells.length > 0) lines.push(renderBorder(widths, ["├", "┼", "┤"]));
  for (const row of cells) {
    const aligned = row.map((cell, i) => {
      const padding = " ".repeat((widths[i] ?? 0) - measure(cell));
      return isText[i] === true ? cell + padding : padding + cell;
    });
    lines.push(renderRow(aligned));
  }
  lines.push(renderBorder(widths, ["└", "┴", "┘"]));
  return lines.join("");
}
