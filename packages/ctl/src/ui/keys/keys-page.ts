/** The keys as a tree, with the chosen key's value or history beside it. */
import { fromBytes, toBytes } from "../../go/byte-string.ts";
import { startsWith } from "../../input/key-range.ts";
import { keyCount } from "../../keyspace/key-count.ts";
import { shown } from "../../keyspace/key-text.ts";
import type { Desk, Hint, Page } from "../context.ts";
import { Latest } from "../latest-task-runner.ts";
import { type Line, type Pane, type Size, textLine } from "../frame.ts";
import { detailsWidth, listWidth, sideBySide } from "../split-view.ts";
import type { Key } from "../terminal/keyboard.ts";
import { DetailsPane } from "./details-pane.ts";
import { FoundKeys } from "./found-keys.ts";
import type { ChosenKey, KeyList } from "./key-list.ts";
import { KeySearch } from "./key-search.ts";
import { KeyTree } from "./key-tree.ts";
import type { Deletion, KeyWriter } from "./key-writer.ts";

const READING: readonly Hint[] = [
  ["h", "history"],
  ["w", "watch"],
];
const WRITING: readonly Hint[] = [
  ["n", "new"],
  ["e", "edit"],
  ["u", "undo"],
  ["^D", "delete"],
];

const READ_ONLY = "nothing can be changed: --read-only";
const FOLDER_HISTORY = "choose a key; for a folder there is kvorumctl history --prefix";

export class KeysPage implements Page {
  readonly name = "keys";
  readonly hints: readonly Hint[];
  readonly #desk: Desk;
  readonly #writer: KeyWriter | undefined;
  readonly #tree: KeyTree;
  readonly #details: DetailsPane;
  readonly #searching = new Latest();
  #found: FoundKeys | undefined;
  /**
   * The deletions that `u` takes back, the last one first. The cursor lands on a neighbour that the user never chose, so
   * they are kept until the user moves it or writes a key.
   */
  #deletions: Deletion[] = [];
  /** Settles when the last deletion is in that list, or has failed. */
  #deleting: Promise<unknown> | undefined;

  /** Without a writer, nothing can be changed. */
  constructor(desk: Desk, writer: KeyWriter | undefined) {
    this.#desk = desk;
    this.#writer = writer;
    this.#tree = new KeyTree(desk);
    this.#details = new DetailsPane(desk);
    this.hints = writer === undefined ? READING : [...READING, ...WRITING];
  }

  get #list(): KeyList {
    return this.#found ?? this.#tree;
  }

  get filter(): string {
    return this.#found?.search.text ?? "";
  }

  set filter(text: string) {
    if (text !== this.filter) this.#deletions = [];
    this.#search(text);
  }

  #search(text: string): void {
    this.#found?.search.stop();
    this.#details.leave();
    this.#found = undefined;
    if (text === "") return;
    const search = new KeySearch(this.#desk.session, this.#desk.prefix, text);
    this.#found = new FoundKeys(search);
    this.#searching.run(() => search.run(() => this.#desk.changed()));
  }

  async refresh(): Promise<void> {
    await this.#list.refresh();
    await this.#details.refresh();
  }

  /** Chooses a key, or the place where it would be. */
  async goTo(name: string): Promise<void> {
    const { prefix } = this.#desk;
    if (!name.startsWith(prefix)) {
      return this.#desk.say(`only keys below ${shown(toBytes(prefix))} are here`);
    }
    this.#deletions = [];
    this.#search("");
    await this.#tree.reveal(toBytes(name));
    const { chosen } = this.#tree;
    const isThere = chosen !== undefined && startsWith(chosen.name, toBytes(name));
    if (!isThere) this.#desk.say(`there is no ${shown(toBytes(name))}`);
  }

  onKey(key: Key): boolean {
    if (this.#onAction(key)) return true;
    if (this.#details.isActive) return this.#details.onKey(key);
    const before = this.#list.chosen?.name;
    if (this.#list.onKey(key)) {
      if (this.#list.chosen?.name !== before) this.#deletions = [];
      return true;
    }
    if (key !== "return" && key !== "right") return false;
    this.#details.isActive = this.#list.chosen !== undefined;
    return true;
  }

  /** True if the key did something with the chosen row. */
  #onAction(key: Key): boolean {
    const { chosen } = this.#list;
    if (key === "n") {
      if (this.#writer === undefined) this.#desk.say(READ_ONLY);
      else this.#askForNewKey();
      return true;
    }
    if (key === "u") {
      this.#write((writer) => this.#undo(writer, chosen));
      return true;
    }
    if (chosen === undefined) return false;
    switch (key) {
      case "h":
        if (chosen.isFolder) this.#desk.say(FOLDER_HISTORY);
        else this.#details.showHistory();
        return true;
      case "w":
        this.#desk.watch(fromBytes(chosen.name));
        return true;
      case "e":
        this.#write((writer) => this.#edit(writer, chosen));
        return true;
      case "ctrl-d":
        this.#write((writer) => this.#delete(writer, chosen));
        return true;
      default:
        return false;
    }
  }

  panes(size: Size): readonly Pane[] {
    const list = this.#list.lines({ columns: listWidth(size.columns), rows: size.rows });
    const { chosen } = this.#list;
    this.#details.show(chosen?.isFolder === true ? undefined : chosen?.name);
    if (chosen?.isFolder === true) return sideBySide(size, list, aboutFolder(chosen));
    const details = { columns: detailsWidth(size.columns), rows: size.rows };
    return sideBySide(size, list, this.#details.lines(details));
  }

  #write(work: (writer: KeyWriter) => Promise<void>): void {
    const writer = this.#writer;
    if (writer === undefined) this.#desk.say(READ_ONLY);
    else void this.#desk.attempt(() => work(writer));
  }

  async #delete(writer: KeyWriter, chosen: ChosenKey): Promise<void> {
    const { question, run } = await writer.deletion(chosen);
    this.#desk.ask(question, async () => {
      const deletions = this.#deletions;
      const deleting = run();
      this.#deleting = deleting.then(
        (deletion) => deletions.push(deletion),
        () => undefined,
      );
      const { count } = await deleting;
      const what = chosen.isFolder ? keyCount(count) : shown(chosen.name);
      this.#desk.say(`${what} deleted; u brings ${count === 1 ? "it" : "them"} back`);
      await this.refresh();
    });
  }

  /** Takes back the last deletion if there is one, and otherwise the last change of the chosen key. */
  async #undo(writer: KeyWriter, chosen: ChosenKey | undefined): Promise<void> {
    await this.#deleting;
    const deletion = this.#deletions.at(-1);
    const proposal =
      deletion === undefined ? chosen && writer.undoing(chosen) : writer.undoingDeletion(deletion);
    if (proposal === undefined) return;
    const { question, run } = await proposal;
    this.#desk.ask(question, async () => {
      const done = await run();
      this.#deletions = this.#deletions.filter((other) => other !== deletion);
      await (deletion === undefined ? this.refresh() : this.#reveal(deletion.target.name));
      this.#desk.say(done);
    });
  }

  /**
   * Asks for a name, and then for a value. The second prompt opens without waiting for the cluster, so that text which
   * is typed ahead is never taken for commands.
   */
  #askForNewKey(): void {
    const desk = this.#desk;
    desk.prompt("new key: ", this.#currentFolder(), (text) => {
      if (text === "") return;
      const name = toBytes(text);
      desk.prompt(`value of ${shown(name)}: `, "", (value) =>
        this.#write((writer) => this.#create(writer, name, toBytes(value))),
      );
    });
  }

  /** The chosen folder, or the one that holds the chosen key. */
  #currentFolder(): string {
    const { prefix, separator } = this.#desk;
    const name = fromBytes(this.#list.chosen?.name ?? toBytes(prefix));
    const last = name.lastIndexOf(separator);
    return last < prefix.length ? prefix : name.slice(0, last + separator.length);
  }

  async #create(writer: KeyWriter, name: Uint8Array, value: Uint8Array): Promise<void> {
    const prefix = toBytes(this.#desk.prefix);
    if (!startsWith(name, prefix)) {
      return this.#desk.say(`nothing was written: only keys below ${shown(prefix)} are here`);
    }
    const isCreated = await writer.create(name, value);
    this.#deletions = [];
    await this.#reveal(name);
    this.#desk.say(
      isCreated
        ? `${shown(name)} created`
        : `nothing was written: ${shown(name)} exists; e edits it`,
    );
  }

  /** Moves the cursor to a key that has just been written. */
  async #reveal(name: Uint8Array): Promise<void> {
    this.#search("");
    await this.#tree.reveal(name);
    await this.refresh();
  }

  async #edit(writer: KeyWriter, chosen: ChosenKey): Promise<void> {
    if (!chosen.isFolder) this.#deletions = [];
    this.#desk.say(await writer.edit(chosen, this.#desk.lend));
    await this.refresh();
  }
}

const aboutFolder = ({ name }: ChosenKey): readonly Line[] => [
  textLine(shown(name), "strong"),
  textLine("a folder: Enter opens it", "dim"),
];
