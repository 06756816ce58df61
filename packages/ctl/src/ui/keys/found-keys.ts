/** The keys whose names contain a text, as a flat list. */
import { shown } from "../../keyspace/key-text.ts";
import { ListCursor } from "../list-cursor.ts";
import { type Line, type Size, textLine } from "../frame.ts";
import type { Key } from "../terminal/keyboard.ts";
import type { ChosenKey, KeyList } from "./key-list.ts";
import type { KeySearch } from "./key-search.ts";
import { evenText } from "./value-lines.ts";

export class FoundKeys implements KeyList {
  readonly search: KeySearch;
  readonly #cursor = new ListCursor();

  constructor(search: KeySearch) {
    this.search = search;
  }

  get chosen(): ChosenKey | undefined {
    const name = this.search.matches[this.#cursor.index];
    return name && { name, isFolder: false };
  }

  onKey(key: Key): boolean {
    return this.#cursor.onKey(key, this.search.matches.length);
  }

  lines({ rows }: Size): readonly Line[] {
    const { matches } = this.search;
    this.#cursor.fit(matches.length, rows - 1);
    const { top, index } = this.#cursor;
    const found = matches.slice(top, top + rows - 1).map((name, i) => {
      const isChosen = top + i === index;
      const mark = { text: isChosen ? ">" : " ", width: 1 };
      return { cells: [mark, { text: evenText(shown(name)) }], isChosen };
    });
    return [textLine(this.#state(), "dim"), ...found];
  }

  /** The keys that were found stay, though others may have come. */
  refresh(): Promise<void> {
    return Promise.resolve();
  }

  #state(): string {
    const { problem, matches, seen, isDone, isFull } = this.search;
    if (problem !== undefined) return problem;
    const count = `${isFull ? "the first " : ""}${matches.length.toLocaleString("en")}`;
    return `${count} of ${seen.toLocaleString("en")} keys${isDone ? "" : " so far"}`;
  }
}
