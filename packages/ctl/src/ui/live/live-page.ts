/** The changes below a prefix, as they happen. */
import type { Watcher } from "@kvorum/client";
import { toBytes } from "../../go/byte-string.ts";
import { withPrefix } from "../../input/key-range.ts";
import { shown } from "../../keyspace/key-text.ts";
import { ageText } from "./live-rows.ts";
import { Choice } from "../select-list.ts";
import type { Desk, Hint, Page } from "../context.ts";
import { evenText } from "../keys/value-lines.ts";
import { type Line, type Pane, type Size, textLine } from "../frame.ts";
import { problemText } from "../../session/problem-text.ts";
import type { Key } from "../terminal/keyboard.ts";
import { type RecentChange, RecentChanges } from "./recent-changes.ts";

const [AGE_WIDTH, REVISION_WIDTH, KEY_SHARE] = [6, 9, 0.45];

export class LivePage implements Page {
  readonly name = "live";
  readonly hints: readonly Hint[] = [];
  readonly #desk: Desk;
  #prefix: string;
  #changes = new RecentChanges();
  #watcher: Watcher | undefined;
  #problem = "";
  #keyWidth = 0;
  readonly #rows = new Choice<RecentChange>({
    nameOf: ({ key }) => shown(key),
    staysFirst: true,
    cells: (change) => this.#cells(change),
  });

  constructor(desk: Desk) {
    this.#desk = desk;
    this.#prefix = desk.prefix;
  }

  get filter(): string {
    return this.#rows.filter;
  }

  set filter(text: string) {
    this.#rows.filter = text;
  }

  /** Begins to watch when the page is opened for the first time, and again after a problem. */
  refresh(): Promise<void> {
    if (this.#watcher === undefined) void this.#watch();
    return Promise.resolve();
  }

  /** Watches another prefix. */
  show(prefix: string): void {
    if (prefix === this.#prefix) return;
    this.#prefix = prefix;
    this.#changes = new RecentChanges();
    this.#watcher?.cancel();
    this.#watcher = undefined;
  }

  onKey(key: Key): boolean {
    return this.#rows.onKey(key);
  }

  panes({ columns, rows }: Size): readonly Pane[] {
    this.#keyWidth = Math.floor(columns * KEY_SHARE);
    this.#rows.items = this.#changes.newestFirst;
    return [
      { row: 0, column: 0, width: columns, lines: [this.#head(), ...this.#rows.lines(rows - 1)] },
    ];
  }

  #head(): Line {
    if (this.#problem !== "") return textLine(this.#problem, "bad");
    const where = this.#prefix === "" ? "all keys" : shown(toBytes(this.#prefix));
    const { count } = this.#changes;
    const state =
      count === 0
        ? "waiting for changes"
        : `${count.toLocaleString("en")} ${count === 1 ? "change" : "changes"}`;
    return textLine(`${where}: ${state}`, "dim");
  }

  #cells({ key, value, revision, time }: RecentChange): Line["cells"] {
    const text = value === undefined ? "deleted" : evenText(shown(value));
    return [
      { text: evenText(shown(key)), width: this.#keyWidth },
      { text, ...(value === undefined && { look: "bad" as const }) },
      { text: String(revision), width: REVISION_WIDTH, isRight: true },
      { text: ageText(time, performance.now()), width: AGE_WIDTH, isRight: true },
    ];
  }

  async #watch(): Promise<void> {
    const changes = this.#changes;
    const watcher = this.#desk.session.client.watch(withPrefix(this.#prefix));
    this.#watcher = watcher;
    try {
      for await (const { events } of watcher) {
        this.#problem = "";
        changes.add(events, performance.now());
        this.#desk.changed();
      }
    } catch (error) {
      if (this.#watcher !== watcher) return;
      this.#problem = problemText(error);
      this.#watcher = undefined;
    }
  }
}
