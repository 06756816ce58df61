/** A list of things, all in memory, from which the user chooses one. */
import { ListCursor } from "./list-cursor.ts";
import type { Cell, Line } from "./frame.ts";
import type { Key } from "./terminal/keyboard.ts";

export interface ChoiceOptions<T> {
  readonly cells: (item: T) => readonly Cell[];
  /** What is the same after a refresh, and what the filter looks at. */
  readonly nameOf: (item: T) => string;
  /** True if the first row stays chosen, whatever comes before it. Others are followed. */
  readonly staysFirst?: boolean;
}

export class Choice<T> {
  readonly #options: ChoiceOptions<T>;
  readonly #cursor = new ListCursor();
  #all: readonly T[] = [];
  #filter = "";

  constructor(options: ChoiceOptions<T>) {
    this.#options = options;
  }

  get filter(): string {
    return this.#filter;
  }

  set filter(text: string) {
    this.#keepChosen(() => void (this.#filter = text));
  }

  get items(): readonly T[] {
    return this.#all.filter((item) => this.#options.nameOf(item).includes(this.#filter));
  }

  set items(items: readonly T[]) {
    this.#keepChosen(() => void (this.#all = items));
  }

  get chosen(): T | undefined {
    return this.items[this.#cursor.index];
  }

  onKey(key: Key): boolean {
    return this.#cursor.onKey(key, this.items.length);
  }

  /** The rows on the screen. */
  seen(height: number): readonly T[] {
    const { items } = this;
    this.#cursor.fit(items.length, height);
    return items.slice(this.#cursor.top, this.#cursor.top + height);
  }

  lines(height: number): readonly Line[] {
    const seen = this.seen(height);
    const { top, index } = this.#cursor;
    return seen.map((item, i) => {
      const isChosen = top + i === index;
      const mark = { text: isChosen ? ">" : " ", width: 1 };
      return { cells: [mark, ...this.#options.cells(item)], isChosen };
    });
  }

  #keepChosen(change: () => void): void {
    const { chosen } = this;
    const isFirst = this.#cursor.index === 0;
    change();
    if (chosen === undefined || (isFirst && this.#options.staysFirst === true)) return;
    const name = this.#options.nameOf(chosen);
    const place = this.items.findIndex((item) => this.#options.nameOf(item) === name);
    if (place >= 0) this.#cursor.index = place;
  }
}
