/** Shows all that is known about a key, as lines for the right half of the keys page. */
import { authorOf, kindOf } from "../../past/change-text.ts";
import { timestampText } from "../../past/wall-time.ts";
import { leaseId } from "../../printers/rows.ts";
import { ListCursor } from "../list-cursor.ts";
import { EMPTY_LINE, facts, type Line, type Look, type Size, textLine } from "../frame.ts";
import type { KeyDetails, ListedChange } from "./key-details.ts";
import { wrapped } from "../wrap.ts";

/** Rows for the list of changes; what the chosen one did is below. */
const CHANGES_SHARE = 0.4;

export function aboutKey({ kv, isLoaded, problem }: KeyDetails): readonly Line[] {
  if (problem !== undefined) return [textLine(problem, "bad")];
  if (!isLoaded) return [textLine("…", "dim")];
  if (kv === undefined) return [textLine("there is no such key", "dim")];
  const about = facts([
    ["revision", kv.modRevision],
    ["version", kv.version],
  ]);
  const size = kv.value.length;
  const first = textLine(`${about}   ${size} ${size === 1 ? "byte" : "bytes"}`, "dim");
  return kv.lease === 0n ? [first] : [first, textLine(`lease ${leaseId(kv.lease)}`, "dim")];
}

/** A part of a long text. `hint` says how to see more. */
export function scrolled(
  lines: readonly Line[],
  cursor: ListCursor,
  rows: number,
  hint: string,
): readonly Line[] {
  // The cursor is the first line on the screen here: text has no chosen line.
  cursor.fit(Math.max(1, lines.length - rows + 1), 1);
  const seen = lines.slice(cursor.index, cursor.index + rows);
  const below = lines.length - cursor.index - rows;
  if (below <= 0) return seen;
  return [...seen.slice(0, -1), textLine(`… ${below + 1} more lines${hint}`, "dim")];
}

function changeLine({ change }: ListedChange, isChosen: boolean): Line {
  const { revision, origin } = change;
  const time = origin?.time ?? 0;
  const cells = [
    { text: isChosen ? ">" : " ", width: 1 },
    { text: time === 0 ? `revision ${revision}` : timestampText(time), width: 23 },
    { text: [kindOf(change), authorOf(change)].filter(Boolean).join(" ") },
  ];
  return { cells, isChosen };
}

function lookOf(line: string): Look | undefined {
  if (line.startsWith("+")) return "good";
  if (line.startsWith("-")) return "bad";
  return line.startsWith("@@") ? "dim" : undefined;
}

/** Shows what a change did to the value. The rest of a long line keeps its sign. */
export function diffLines({ diff }: ListedChange, columns: number): readonly Line[] {
  return diff.flatMap((line) => {
    const [sign, text] = [line.slice(0, 1), line.slice(1)];
    return wrapped(text, columns - 1).map((row) => textLine(sign + row, lookOf(line)));
  });
}

/** The changes of a key, and below them what the chosen one did. */
export function historyLines(
  history: readonly ListedChange[],
  cursor: ListCursor,
  { columns, rows }: Size,
): readonly Line[] {
  const listed = Math.min(history.length, Math.max(2, Math.floor(rows * CHANGES_SHARE)));
  cursor.fit(history.length, listed);
  const { top, index } = cursor;
  const chosen = history[index];
  if (chosen === undefined) return [textLine("no change is known", "dim")];
  const changes = history
    .slice(top, top + listed)
    .map((one, i) => changeLine(one, top + i === index));
  const diff = diffLines(chosen, columns);
  const start = new ListCursor();
  return [
    ...changes,
    EMPTY_LINE,
    ...scrolled(diff, start, rows - listed - 1, "; Enter shows them"),
  ];
}
