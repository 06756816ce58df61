/**
 * The right pane of the keys page: the selected key's value, its history, or the diff of one change. Enter moves the
 * focus here, and Escape returns it to the list.
 */
import { formatTimestamp } from "@kvorum/proto/time";
import { formatKey } from "../../printers/format-key.ts";
import { formatAuthor, getChangeKind } from "../../history/format-change.ts";
import { leaseId } from "../../printers/table-data.ts";
import type { UiContext } from "../context.ts";
import { LatestTaskRunner } from "../latest-task-runner.ts";
import { ListCursor } from "../list-cursor.ts";
import { type CellStyle, EMPTY_LINE, type Line, listLine, type Size, textLine } from "../frame.ts";
import type { Key } from "../terminal/ink-renderer.ts";
import { wrapLine } from "../wrap.ts";
import { type HistoryEntry, KeyDetails } from "./key-details.ts";

const NO_HISTORY_MESSAGE =
  "this server has no history before its last compaction; Kvorum retains a day";
const BACK_KEYS: ReadonlySet<Key> = new Set(["escape", "left", "backspace"]);

export class DetailsPane {
  readonly #context: UiContext;
  readonly #loader = new LatestTaskRunner();
  #details: KeyDetails | undefined;
  #view: "value" | "history" | "change" = "value";
  /** True while this pane receives the navigation keys. */
  isFocused = false;
  /** The scroll position of the value or diff. */
  #scroll = new ListCursor();
  #historyCursor = new ListCursor();

  constructor(context: UiContext) {
    this.#context = context;
  }

  /** Loads the key if it differs from the one displayed. */
  show(name: Uint8Array | undefined): void {
    const current = this.#details?.name;
    if (name !== undefined && current !== undefined && Buffer.compare(current, name) === 0) return;
    this.#details = name && new KeyDetails(this.#context.session, name, this.#context.decoder);
    this.resetView();
    if (this.#details !== undefined) this.#read((details) => details.refresh());
  }

  async refresh(): Promise<void> {
    await this.#details?.refresh();
  }

  showHistory(): void {
    if (this.#details === undefined) return;
    this.isFocused = true;
    this.#view = "history";
    this.#historyCursor = new ListCursor();
    this.#read(async (details) => {
      await details.readHistory();
      if (details.discardsHistory) this.#context.notify(NO_HISTORY_MESSAGE);
      if (details.restriction !== undefined) this.#context.notify(details.restriction);
    });
  }

  /** Switches back to the value and returns the focus to the list. */
  resetView(): void {
    this.isFocused = false;
    this.#view = "value";
    this.#scroll = new ListCursor();
    // Clear the history so that refreshes stop reloading it.
    if (this.#details !== undefined) this.#details.history = undefined;
  }

  onKey(key: Key): boolean {
    const isHistory = this.#view === "history";
    // The next frame clamps the cursor, once the number of rows is known.
    const cursor = isHistory ? this.#historyCursor : this.#scroll;
    if (cursor.onKey(key, Number.MAX_SAFE_INTEGER)) return true;
    const isEnter = key === "return" || key === "right";
    if (isHistory && isEnter) this.#switchView("change");
    else if (!isEnter && !BACK_KEYS.has(key)) return false;
    else if (this.#view === "change") this.#switchView("history");
    else if (key !== "right") this.resetView();
    return true;
  }

  lines({ columns, rows }: Size): readonly Line[] {
    const details = this.#details;
    if (details === undefined) return [];
    const header = [
      textLine(formatKey(details.name), "strong"),
      ...metadataLines(details),
      EMPTY_LINE,
    ];
    return [...header, ...this.#body(details, { columns, rows: rows - header.length })];
  }

  #body(details: KeyDetails, size: Size): readonly Line[] {
    const { columns, rows } = size;
    if (this.#view === "value") {
      const value = details.lines(columns).map((line) => textLine(line));
      return viewportLines(value, this.#scroll, rows, this.isFocused ? "" : "; Enter scrolls");
    }
    const { history } = details;
    if (history === undefined) return [textLine("…", "dim")];
    const selected = history[this.#historyCursor.index];
    if (this.#view === "history" || selected === undefined) {
      return historyLines(history, this.#historyCursor, size);
    }
    return viewportLines(diffLines(selected, columns), this.#scroll, rows, "");
  }

  #switchView(view: "history" | "change"): void {
    this.#view = view;
    this.#scroll = new ListCursor();
  }

  #read(task: (details: KeyDetails) => Promise<void>): void {
    const details = this.#details;
    if (details === undefined) return;
    this.#loader.run(async () => {
      await task(details);
      this.#context.redraw();
    });
  }
}

/** The fraction of rows for the history list. The selected change's diff gets the rest. */
const HISTORY_FRACTION = 0.4;

function metadataLines({ kv, isLoaded, errorMessage }: KeyDetails): readonly Line[] {
  if (errorMessage !== undefined) return [textLine(errorMessage, "bad")];
  if (!isLoaded) return [textLine("…", "dim")];
  if (kv === undefined) return [textLine("key not found", "dim")];
  const versions = `revision ${kv.modRevision}   version ${kv.version}`;
  const size = kv.value.length;
  const first = textLine(`${versions}   ${size} ${size === 1 ? "byte" : "bytes"}`, "dim");
  return kv.lease === 0n ? [first] : [first, textLine(`lease ${leaseId(kv.lease)}`, "dim")];
}

/** Returns the visible part of a long text. `hint` tells the user how to see the rest. */
function viewportLines(
  lines: readonly Line[],
  cursor: ListCursor,
  rows: number,
  hint: string,
): readonly Line[] {
  // Text has no selected line, so the cursor marks the first visible line.
  cursor.fit(Math.max(1, lines.length - rows + 1), rows);
  const visible = lines.slice(cursor.index, cursor.index + rows);
  const hiddenBelow = lines.length - cursor.index - rows;
  if (hiddenBelow <= 0) return visible;
  return [...visible.slice(0, -1), textLine(`… ${hiddenBelow + 1} more lines${hint}`, "dim")];
}

function changeLine({ change }: HistoryEntry, isSelected: boolean): Line {
  const { revision, origin } = change;
  const time = origin?.time ?? 0;
  const cells = [
    { text: time === 0 ? `revision ${revision}` : formatTimestamp(time), width: 23 },
    { text: [getChangeKind(change), formatAuthor(change)].filter(Boolean).join(" ") },
  ];
  return listLine(cells, isSelected);
}

function diffLineStyle(line: string): CellStyle | undefined {
  if (line.startsWith("+")) return "good";
  if (line.startsWith("-")) return "bad";
  return line.startsWith("@@") ? "dim" : undefined;
}

/** Formats a change's diff. Wrapped rows repeat the sign of their line. */
function diffLines({ diff }: HistoryEntry, columns: number): readonly Line[] {
  return diff.flatMap((line) => {
    const [sign, text] = [line.slice(0, 1), line.slice(1)];
    return wrapLine(text, columns - 1).map((row) => textLine(sign + row, diffLineStyle(line)));
  });
}

function historyLines(
  history: readonly HistoryEntry[],
  cursor: ListCursor,
  { columns, rows }: Size,
): readonly Line[] {
  const listHeight = Math.min(history.length, Math.max(2, Math.floor(rows * HISTORY_FRACTION)));
  cursor.fit(history.length, listHeight);
  const { top, index } = cursor;
  const selected = history[index];
  if (selected === undefined) return [textLine("no recorded changes", "dim")];
  const changes = history
    .slice(top, top + listHeight)
    .map((entry, i) => changeLine(entry, top + i === index));
  const diff = diffLines(selected, columns);
  const start = new ListCursor();
  return [
    ...changes,
    EMPTY_LINE,
    ...viewportLines(diff, start, rows - listHeight - 1, "; Enter shows them"),
  ];
}
