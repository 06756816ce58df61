/**
 * The right half of the keys page: the value of the chosen key, its changes, or what one of them did. The arrows move
 * here after Enter, and in the list again after Escape.
 */
import { shown } from "../../keyspace/key-text.ts";
import type { Desk } from "../context.ts";
import { Latest } from "../latest-task-runner.ts";
import { ListCursor } from "../list-cursor.ts";
import { EMPTY_LINE, type Line, type Size, textLine } from "../frame.ts";
import type { Key } from "../terminal/keyboard.ts";
import { aboutKey, diffLines, historyLines, scrolled } from "./details-lines.ts";
import { KeyDetails } from "./key-details.ts";

const FORGETFUL = "this server has no history before its last compaction; Kvorum keeps a day";
const LEAVING: ReadonlySet<Key> = new Set(["escape", "left", "backspace"]);

export class DetailsPane {
  readonly #desk: Desk;
  readonly #reading = new Latest();
  #details: KeyDetails | undefined;
  #view: "value" | "history" | "change" = "value";
  /** True while the arrows move here. */
  isActive = false;
  /** The first line of the text on the screen. */
  #text = new ListCursor();
  /** The chosen change. */
  #change = new ListCursor();

  constructor(desk: Desk) {
    this.#desk = desk;
  }

  /** Follows the list. Reads when another key is chosen. */
  show(name: Uint8Array | undefined): void {
    const known = this.#details?.name;
    if (name !== undefined && known !== undefined && Buffer.compare(known, name) === 0) return;
    this.#details = name && new KeyDetails(this.#desk.session, name);
    this.leave();
    if (this.#details !== undefined) this.#read((details) => details.refresh());
  }

  async refresh(): Promise<void> {
    await this.#details?.refresh();
  }

  showHistory(): void {
    if (this.#details === undefined) return;
    this.isActive = true;
    this.#view = "history";
    this.#change = new ListCursor();
    this.#read(async (details) => {
      await details.readHistory();
      if (details.isForgetful) this.#desk.say(FORGETFUL);
    });
  }

  /** Shows the value, and lets the arrows move in the list. */
  leave(): void {
    this.isActive = false;
    this.#view = "value";
    this.#text = new ListCursor();
    // Changes that nobody sees need not be read again.
    if (this.#details !== undefined) this.#details.history = undefined;
  }

  /** Returns false if the key means nothing here. */
  onKey(key: Key): boolean {
    const isHistory = this.#view === "history";
    if ((isHistory ? this.#change : this.#text).onKey(key, Infinity)) return true;
    const isEnter = key === "return" || key === "right";
    if (isHistory && isEnter) this.#openText("change");
    else if (!isEnter && !LEAVING.has(key)) return false;
    else if (this.#view === "change") this.#openText("history");
    else if (key !== "right") this.leave();
    return true;
  }

  lines({ columns, rows }: Size): readonly Line[] {
    const details = this.#details;
    if (details === undefined) return [];
    const head = [textLine(shown(details.name), "strong"), ...aboutKey(details), EMPTY_LINE];
    return [...head, ...this.#body(details, { columns, rows: rows - head.length })];
  }

  #body(details: KeyDetails, size: Size): readonly Line[] {
    const { columns, rows } = size;
    if (this.#view === "value") {
      const value = details.lines(columns).map((line) => textLine(line));
      return scrolled(value, this.#text, rows, this.isActive ? "" : "; Enter scrolls");
    }
    const { history } = details;
    if (history === undefined) return [textLine("…", "dim")];
    const chosen = history[this.#change.index];
    if (this.#view === "history" || chosen === undefined) {
      return historyLines(history, this.#change, size);
    }
    return scrolled(diffLines(chosen, columns), this.#text, rows, "");
  }

  #openText(view: "history" | "change"): void {
    this.#view = view;
    this.#text = new ListCursor();
  }

  #read(work: (details: KeyDetails) => Promise<void>): void {
    const details = this.#details;
    if (details === undefined) return;
    this.#reading.run(async () => {
      await work(details);
      this.#desk.changed();
    });
  }
}
