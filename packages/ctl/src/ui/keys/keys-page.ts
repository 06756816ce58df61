/** The keys page: a tree of keys, next to the selected key's value or history. */
import { fromBytes, toBytes } from "@kvorum/proto/go";
import { kvorumctl } from "../../advice/suggested-command.ts";
import { startsWith } from "../../input/key-range.ts";
import { formatKeyCount, formatKey } from "../../printers/format-key.ts";
import { type Hint, type Page, READ_ONLY_MESSAGE, type UiContext } from "../context.ts";
import { LatestTaskRunner } from "../latest-task-runner.ts";
import { type Line, type Pane, type Size, textLine } from "../frame.ts";
import { detailsWidth, listWidth, splitView } from "../split-view.ts";
import type { Key } from "../terminal/ink-renderer.ts";
import { DetailsPane } from "./details-pane.ts";
import type { KeyList, SelectedKey } from "./key-list.ts";
import { KeySearch } from "./key-search.ts";
import { KeyTree } from "./key-tree.ts";
import type { Deletion, KeyWriter } from "./key-writer.ts";

const READ_HINTS: readonly Hint[] = [
  ["h", "history"],
  ["w", "watch"],
];
const WRITE_HINTS: readonly Hint[] = [
  ["n", "new"],
  ["e", "edit"],
  ["u", "undo"],
  ["^D", "delete"],
];

const describeDirectoryHistory = (): string =>
  `select a key; for a directory, use ${kvorumctl("history", [], { prefix: true })}`;

export class KeysPage implements Page {
  readonly name = "keys";
  readonly hints: readonly Hint[];
  readonly #context: UiContext;
  readonly #writer: KeyWriter | undefined;
  readonly #tree: KeyTree;
  readonly #details: DetailsPane;
  readonly #searchRunner = new LatestTaskRunner();
  #search: KeySearch | undefined;
  /**
   * The stack of deletions that `u` undoes. After a deletion, the cursor lands on a neighboring key, but `u` should
   * still undo the deletion. The stack is cleared when the user moves the cursor or writes a key.
   */
  #deletions: Deletion[] = [];
  /** Settles when the last deletion has been pushed onto the stack or has failed. */
  #deleting: Promise<unknown> | undefined;

  /** `writer` is undefined in read-only mode. */
  constructor(context: UiContext, writer: KeyWriter | undefined) {
    this.#context = context;
    this.#writer = writer;
    this.#tree = new KeyTree(context);
    this.#details = new DetailsPane(context);
    this.hints = writer === undefined ? READ_HINTS : [...READ_HINTS, ...WRITE_HINTS];
  }

  get #list(): KeyList {
    return this.#search ?? this.#tree;
  }

  get filter(): string {
    return this.#search?.text ?? "";
  }

  set filter(text: string) {
    if (text !== this.filter) this.#deletions = [];
    this.#setSearch(text);
  }

  #setSearch(text: string): void {
    this.#search?.stop();
    this.#details.resetView();
    this.#search = undefined;
    if (text === "") return;
    const search = new KeySearch(this.#context.session, this.#context.prefix, text);
    this.#search = search;
    this.#searchRunner.run(() => search.run(() => this.#context.redraw()));
  }

  async refresh(): Promise<void> {
    await this.#list.refresh();
    await this.#details.refresh();
  }

  /** Selects a key, or the position where it would be. */
  async goTo(name: string): Promise<void> {
    const { prefix } = this.#context;
    if (!name.startsWith(prefix)) {
      return this.#context.notify(
        `this view is limited to keys under ${formatKey(toBytes(prefix))}`,
      );
    }
    this.#deletions = [];
    this.#setSearch("");
    await this.#tree.reveal(toBytes(name));
    const { selected } = this.#tree;
    const exists = selected !== undefined && startsWith(selected.name, toBytes(name));
    if (!exists) this.#context.notify(`${formatKey(toBytes(name))} not found`);
  }

  onKey(key: Key): boolean {
    if (this.#onAction(key)) return true;
    if (this.#details.isFocused) return this.#details.onKey(key);
    const before = this.#list.selected?.name;
    if (this.#list.onKey(key)) {
      if (this.#list.selected?.name !== before) this.#deletions = [];
      return true;
    }
    if (key !== "return" && key !== "right") return false;
    this.#details.isFocused = this.#list.selected !== undefined;
    return true;
  }

  /** Returns true if the key press was an action key. */
  #onAction(key: Key): boolean {
    const { selected } = this.#list;
    if (key === "n") {
      if (this.#writer === undefined) this.#context.notify(READ_ONLY_MESSAGE);
      else this.#promptForNewKey();
      return true;
    }
    if (key === "u") {
      this.#runWrite((writer) => this.#undo(writer, selected));
      return true;
    }
    if (selected === undefined) return false;
    switch (key) {
      case "h":
        if (selected.isDirectory) this.#context.notify(describeDirectoryHistory());
        else this.#details.showHistory();
        return true;
      case "w":
        this.#context.watch(fromBytes(selected.name));
        return true;
      case "e":
        this.#runWrite((writer) => this.#edit(writer, selected));
        return true;
      case "ctrl-d":
        this.#runWrite((writer) => this.#delete(writer, selected));
        return true;
      default:
        return false;
    }
  }

  panes(size: Size): readonly Pane[] {
    const list = this.#list.lines({ columns: listWidth(size.columns), rows: size.rows });
    const { selected } = this.#list;
    this.#details.show(selected?.isDirectory === true ? undefined : selected?.name);
    if (selected?.isDirectory === true) return splitView(size, list, directoryLines(selected));
    const details = { columns: detailsWidth(size.columns), rows: size.rows };
    return splitView(size, list, this.#details.lines(details));
  }

  #runWrite(task: (writer: KeyWriter) => Promise<void>): void {
    const writer = this.#writer;
    if (writer === undefined) this.#context.notify(READ_ONLY_MESSAGE);
    else void this.#context.runTask(() => task(writer));
  }

  async #delete(writer: KeyWriter, selected: SelectedKey): Promise<void> {
    const { question, run } = await writer.prepareDelete(selected);
    this.#context.confirm(question, async () => {
      const deletions = this.#deletions;
      const deleting = run();
      this.#deleting = deleting.then(
        (deletion) => deletions.push(deletion),
        () => undefined,
      );
      const { count } = await deleting;
      const description = selected.isDirectory ? formatKeyCount(count) : formatKey(selected.name);
      this.#context.notify(`${description} deleted; u restores ${count === 1 ? "it" : "them"}`);
      await this.refresh();
    });
  }

  /** Undoes the last deletion if there is one, and otherwise the last change of the selected key. */
  async #undo(writer: KeyWriter, selected: SelectedKey | undefined): Promise<void> {
    await this.#deleting;
    const deletion = this.#deletions.at(-1);
    const pending =
      deletion === undefined
        ? selected && writer.prepareUndo(selected)
        : writer.prepareRestore(deletion);
    if (pending === undefined) return;
    const { question, run } = await pending;
    this.#context.confirm(question, async () => {
      const message = await run();
      this.#deletions = this.#deletions.filter((other) => other !== deletion);
      await (deletion === undefined ? this.refresh() : this.#reveal(deletion.target.name));
      this.#context.notify(message);
    });
  }

  /**
   * Prompts for a key and then for its value. The second prompt opens without waiting for the cluster, so that
   * type-ahead is never interpreted as commands.
   */
  #promptForNewKey(): void {
    const context = this.#context;
    context.prompt("new key: ", this.#currentDirectory(), (text) => {
      if (text === "") return;
      const name = toBytes(text);
      context.prompt(`value of ${formatKey(name)}: `, "", (value) =>
        this.#runWrite((writer) => this.#create(writer, name, toBytes(value))),
      );
    });
  }

  /** Returns the selected directory, or the directory of the selected key. */
  #currentDirectory(): string {
    const { prefix, separator } = this.#context;
    const name = fromBytes(this.#list.selected?.name ?? toBytes(prefix));
    const last = name.lastIndexOf(separator);
    return last < prefix.length ? prefix : name.slice(0, last + separator.length);
  }

  async #create(writer: KeyWriter, name: Uint8Array, value: Uint8Array): Promise<void> {
    const prefix = toBytes(this.#context.prefix);
    if (!startsWith(name, prefix)) {
      return this.#context.notify(
        `not created: this view is limited to keys under ${formatKey(prefix)}`,
      );
    }
    const isCreated = await writer.create(name, value);
    this.#deletions = [];
    await this.#reveal(name);
    this.#context.notify(
      isCreated
        ? `${formatKey(name)} created`
        : `not created: ${formatKey(name)} already exists; e edits it`,
    );
  }

  /** Moves the cursor to a key that has just been written. */
  async #reveal(name: Uint8Array): Promise<void> {
    this.#setSearch("");
    await this.#tree.reveal(name);
    await this.refresh();
  }

  async #edit(writer: KeyWriter, selected: SelectedKey): Promise<void> {
    if (!selected.isDirectory) this.#deletions = [];
    this.#context.notify(await writer.edit(selected, this.#context.suspendFor));
    await this.refresh();
  }
}

const directoryLines = ({ name }: SelectedKey): readonly Line[] => [
  textLine(formatKey(name), "strong"),
  textLine("directory; Enter opens it", "dim"),
];
