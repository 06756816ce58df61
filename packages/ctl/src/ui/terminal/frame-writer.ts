/**
 * The stdout that ink renders to. It receives whole frames and writes only the rows that changed.
 *
 * ink 6 cannot write a full-height frame itself: it erases the screen and the scrollback for every frame, uses escape
 * sequences on dumb terminals, and writes nothing until exit if CI is set.
 */
import { Writable } from "node:stream";
import { stripVTControlCharacters } from "node:util";
import { displayWidth } from "../../printers/display-width.ts";
import { DIVIDER } from "../frame.ts";

const CSI = "\u001b[";
/** Synchronized output: a terminal that supports it displays the update atomically. */
const [BEGIN_UPDATE, END_UPDATE] = [`${CSI}?2026h`, `${CSI}?2026l`];
/** Matches trailing spaces, which may be followed by SGR sequences. */
// oxlint-disable-next-line no-control-regex -- matches escape sequences
const TRAILING_PADDING = / +(?=(?:\x1b\[\d+m)*$)/;

/**
 * Moves the cursor to the divider's column explicitly, so that the divider stays aligned even if the terminal disagrees
 * about a character's width.
 */
function alignDivider(row: string): string {
  const index = row.indexOf(DIVIDER);
  if (index < 0) return row;
  const left = row.slice(0, index);
  const column = displayWidth(stripVTControlCharacters(left)) + 1;
  return `${left.replace(TRAILING_PADDING, "")}${CSI}${column}G${row.slice(index)}`;
}

export class FrameWriter extends Writable {
  /** ink reads the layout width from here. */
  columns: number;
  readonly #isDumb: boolean;
  #previous: readonly string[] = [];

  constructor(columns: number, isDumb: boolean) {
    super({ decodeStrings: false });
    this.columns = columns;
    this.#isDumb = isDumb;
  }

  /** Makes the next frame repaint the whole screen. */
  invalidate(): void {
    this.#previous = [];
  }

  override _write(frame: string, _encoding: string, done: () => void): void {
    // ink also writes blank output when it mounts and unmounts.
    if (frame.trim() !== "") this.#paint(frame.split("\n"));
    done();
  }

  #paint(rows: readonly string[]): void {
    const previous = this.#previous;
    this.#previous = rows;
    const changes = rows.flatMap((row, i) =>
      row === previous[i] ? [] : [`${CSI}${i + 1};1H${CSI}2K${alignDivider(row)}`],
    );
    if (rows.length < previous.length) changes.push(`${CSI}${rows.length + 1};1H${CSI}J`);
    if (changes.length === 0) return;
    const clear = previous.length === 0 ? `${CSI}2J` : "";
    // A dumb terminal cannot move its cursor, so each frame is printed below the previous one.
    process.stdout.write(
      this.#isDumb
        ? `\r\n${rows.join("\r\n")}`
        : `${BEGIN_UPDATE}${clear}${changes.join("")}${END_UPDATE}`,
    );
  }
}
