/** An in-memory list with a filter and one selected item. */
import { ListCursor } from "./list-cursor.ts";
import { type Cell, type Line, listLine } from "./frame.ts";
import type { Key } from "./terminal/ink-renderer.ts";

export interface SelectListOptions<T> {
  readonly cells: (item: T) => readonly Cell[];
  /** Identifies an item across refreshes. The filter matches against it. */
  readonly getName: (item: T) => string;
  /** If true, a selection on the first row stays there instead of following its item. */
  readonly pinFirst?: boolean;
}

export class SelectList<T> {
  readonly #options: SelectListOptions<T>;
  readonly #cursor = new ListCursor();
  #allItems: readonly T[] = [];
  #filter = "";

  constructor(options: SelectListOptions<T>) {
    this.#options = options;
  }

  get filter(): string {
    return this.#filter;
  }

  set filter(text: string) {
    this.#preserveSelection(() => void (this.#filter = text));
  }

  get items(): readonly T[] {
    return this.#allItems.filter((item) => this.#options.getName(item).includes(this.#filter));
  }

  set items(items: readonly T[]) {
    this.#preserveSelection(() => void (this.#allItems = items));
  }

  get selected(): T | undefined {
    return this.items[this.#cursor.index];
  }

  onKey(key: Key): boolean {
    return this.#cursor.onKey(key, this.items.length);
  }

  visible(height: number): readonly T[] {
    const { items } = this;
    this.#cursor.fit(items.length, height);
    return items.slice(this.#cursor.top, this.#cursor.top + height);
  }

  lines(height: number): readonly Line[] {
    const visible = this.visible(height);
    const { top, index } = this.#cursor;
    return visible.map((item, i) => listLine(this.#options.cells(item), top + i === index));
  }

  #preserveSelection(change: () => void): void {
    const { selected } = this;
    const isFirst = this.#cursor.index === 0;
    change();
    if (selected === undefined || (isFirst && this.#options.pinFirst === true)) return;
    const name = this.#options.getName(selected);
    const index = this.items.findIndex((item) => this.#options.getName(item) === name);
    if (index >= 0) this.#cursor.index = index;
  }
}
