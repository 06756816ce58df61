/** The keys as a tree whose folders can be opened. It reads what is on the screen, and nothing else. */
import { toBytes } from "../../go/byte-string.ts";
import { withPrefix } from "../../input/key-range.ts";
import { shown } from "../../keyspace/key-text.ts";
import type { Desk } from "../context.ts";
import { Latest } from "../latest-task-runner.ts";
import { ListCursor } from "../list-cursor.ts";
import type { Line, Size } from "../frame.ts";
import type { Key } from "../terminal/keyboard.ts";
import { Folder, type Item } from "./directory.ts";
import type { ChosenKey, KeyList } from "./key-list.ts";
import { indexOf, type Row, rowAt, rowCount } from "./tree-rows.ts";
import { evenText } from "./value-lines.ts";

const COUNT_WIDTH = 10;
const NAMELESS = "(the key with the folder's name)";

type TreeDesk = Pick<Desk, "session" | "prefix" | "separator" | "changed">;

export class KeyTree implements KeyList {
  readonly #desk: TreeDesk;
  readonly #root: Folder;
  readonly #cursor = new ListCursor();
  readonly #reading = new Latest();
  #seen: readonly Row[] = [];
  /** The cluster's revision at the last refresh. */
  #revision = 0;

  constructor(desk: TreeDesk) {
    this.#desk = desk;
    this.#root = new Folder(desk.session, toBytes(desk.prefix), desk.separator);
  }

  get chosen(): ChosenKey | undefined {
    return this.#row?.item;
  }

  get #row(): Row | undefined {
    return rowAt(this.#root, this.#cursor.index);
  }

  onKey(key: Key): boolean {
    const before = this.#cursor.index;
    if (!this.#cursor.onKey(key, rowCount(this.#root))) return this.#openOrClose(key);
    const row = this.#row;
    const isFromBelow = this.#cursor.index < before || key === "end" || key === "G";
    if (row?.kind === "after" && isFromBelow) this.#showEnd(row.folder);
    return true;
  }

  lines({ rows: height, columns }: Size): readonly Line[] {
    const count = rowCount(this.#root);
    this.#cursor.fit(count, height);
    const { top, index } = this.#cursor;
    const numbers = Array.from({ length: Math.min(height, count - top) }, (_, i) => top + i);
    this.#seen = numbers.flatMap((number) => rowAt(this.#root, number) ?? []);
    this.#readSeen(this.#seen.slice(index - top));
    return this.#seen.map((row, i) => lineOf(row, top + i === index, columns));
  }

  async refresh(): Promise<void> {
    const revision = await this.#newestRevision();
    const hasProblem = this.#seen.some(({ folder }) => folder.problem !== undefined);
    if (revision === this.#revision && !hasProblem) return;
    this.#revision = revision;
    for (const folder of new Set(this.#seen.map((row) => row.folder))) {
      const rows = this.#seen.filter((row) => row.folder === folder);
      const replace = await folder.readAgain(rows.flatMap(({ item }) => item ?? []));
      const chosen = this.chosen?.name;
      replace();
      if (chosen !== undefined) this.#cursor.index = indexOf(this.#root, chosen);
    }
    await countFolders(this.#seen);
  }

  /** Opens the folders around a key and chooses it, or the place where it would be. */
  async reveal(name: Uint8Array): Promise<void> {
    let folder: Folder | undefined = this.#root;
    while (folder !== undefined) {
      await folder.readUpTo(name);
      // The key may be newer than what has been read, and a refresh covers only the rows on the screen.
      const place = folder.placeOf(name);
      (await folder.readAgain(folder.items.slice(Math.max(0, place - 1), place + 1)))();
      const around: Item | undefined = folder.folderOf(name);
      folder = around && (around.open ?? folder.open(around));
      if (around?.name.length === name.length) break;
    }
    this.#cursor.index = indexOf(this.#root, name);
  }

  /** 0 if it cannot be read. */
  async #newestRevision(): Promise<number> {
    const { client, call } = this.#desk.session;
    const { key } = withPrefix(this.#desk.prefix);
    try {
      const { header } = await call((limits) => client.kv.range({ key, keysOnly: true }, limits));
      return header?.revision ?? 0;
    } catch {
      return 0; // The rows say why nothing can be read.
    }
  }

  #openOrClose(key: Key): boolean {
    const row = this.#row;
    if (row === undefined) return false;
    const { item, folder, kind } = row;
    const isOpen = item?.open !== undefined;
    switch (key) {
      case "return":
      case "right":
      case "l":
        if (kind === "before") folder.startAt();
        else if (item?.isFolder !== true) return false;
        else if (!isOpen) folder.open(item);
        else if (key === "return") folder.close(item);
        return true;
      case "left":
      case "backspace":
        if (isOpen) folder.close(item);
        else if (folder !== this.#root) this.#cursor.index = indexOf(this.#root, folder.prefix);
        return true;
      default:
        return false;
    }
  }

  /** Goes to the last item of a folder of which only the beginning has been read. */
  #showEnd(folder: Folder): void {
    this.#reading.run(async () => {
      await folder.readEnd();
      const last = folder.items.at(-1);
      const isStillThere = this.#row?.folder === folder;
      if (last !== undefined && isStillThere) this.#cursor.index = indexOf(this.#root, last.name);
      this.#desk.changed();
    });
  }

  /**
   * Counts the keys in closed folders on the screen. Below the chosen row, it also reads on where a folder has been
   * read in part.
   */
  #readSeen(below: readonly Row[]): void {
    const unread = below.filter(({ kind, folder }) => kind === "after" && folder.canReadMore);
    const uncounted = this.#seen.filter(
      ({ item }) => item?.isFolder === true && item.keys === undefined,
    );
    if (unread.length + uncounted.length === 0 || this.#reading.isBusy) return;
    this.#reading.run(async () => {
      await Promise.all(unread.map(({ folder }) => folder.readMore()));
      this.#desk.changed();
      await countFolders(uncounted);
      this.#desk.changed();
    });
  }
}

async function countFolders(rows: readonly Row[]): Promise<void> {
  const counts = rows.flatMap(({ folder, item }) =>
    item?.isFolder === true ? [folder.count(item)] : [],
  );
  await Promise.all(counts);
}

function lineOf({ kind, folder, item, depth }: Row, isChosen: boolean, columns: number): Line {
  const mark = { text: isChosen ? ">" : " ", width: 1 };
  const indent = "  ".repeat(Math.min(depth, Math.floor(columns / 6)));
  if (item === undefined) {
    const text = kind === "before" ? "… earlier keys: Enter" : restText(folder);
    return { cells: [mark, { text: `${indent}  ${text}`, look: "dim" }], isChosen };
  }
  const own = item.name.subarray(folder.prefix.length);
  const name = own.length === 0 ? NAMELESS : evenText(shown(own));
  const sign = item.isFolder ? (item.open === undefined ? "▸ " : "▾ ") : "  ";
  const cells = [mark, { text: `${indent}${sign}${name}` }];
  if (!item.isFolder) return { cells, isChosen };
  const count = item.keys?.toLocaleString("en") ?? "";
  return {
    cells: [...cells, { text: count, width: COUNT_WIDTH, isRight: true, look: "dim" }],
    isChosen,
  };
}

function restText({ problem, isComplete, items }: Folder): string {
  if (problem !== undefined) return problem;
  if (isComplete) return "no keys";
  return items.length === 0 ? "…" : "… more keys";
}
