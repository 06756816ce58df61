/** The keys as a tree of expandable directories. Only visible rows are loaded. */
import { toBytes } from "@kvorum/proto/go";
import { startsWith, prefixRange } from "../../input/key-range.ts";
import { readHeader } from "../../keyspace/pages.ts";
import { formatKey } from "../../printers/format-key.ts";
import type { UiContext } from "../context.ts";
import { LatestTaskRunner } from "../latest-task-runner.ts";
import { ListCursor } from "../list-cursor.ts";
import { type Line, listLine, type Size } from "../frame.ts";
import type { Key } from "../terminal/ink-renderer.ts";
import { Directory, type DirectoryItem } from "./directory.ts";
import type { KeyList, SelectedKey } from "./key-list.ts";
import { normalizeWidth } from "./value-lines.ts";

const COUNT_WIDTH = 10;
const EMPTY_NAME_LABEL = "(key with the directory's name)";

type TreeContext = Pick<UiContext, "session" | "prefix" | "separator" | "redraw">;

export class KeyTree implements KeyList {
  readonly #context: TreeContext;
  readonly #root: Directory;
  readonly #cursor = new ListCursor();
  readonly #loader = new LatestTaskRunner();
  #visible: readonly Row[] = [];
  /** The cluster's revision at the last refresh. */
  #revision = 0;

  constructor(context: TreeContext) {
    this.#context = context;
    this.#root = new Directory(context.session, toBytes(context.prefix), context.separator);
  }

  get selected(): SelectedKey | undefined {
    return this.#selectedRow?.item;
  }

  get #selectedRow(): Row | undefined {
    return rowAt(this.#root, this.#cursor.index);
  }

  onKey(key: Key): boolean {
    const before = this.#cursor.index;
    if (!this.#cursor.onKey(key, rowCount(this.#root))) return this.#expandOrCollapse(key);
    const row = this.#selectedRow;
    const isFromBelow = this.#cursor.index < before || key === "end" || key === "G";
    if (row?.kind === "after" && isFromBelow) this.#jumpToEnd(row.directory);
    return true;
  }

  lines({ rows: height, columns }: Size): readonly Line[] {
    const count = rowCount(this.#root);
    this.#cursor.fit(count, height);
    const { top, index } = this.#cursor;
    const indexes = Array.from({ length: Math.min(height, count - top) }, (_, i) => top + i);
    this.#visible = indexes.flatMap((i) => rowAt(this.#root, i) ?? []);
    this.#loadVisible(this.#visible.slice(index - top));
    return this.#visible.map((row, i) => renderRow(row, top + i === index, columns));
  }

  async refresh(): Promise<void> {
    const revision = await this.#currentRevision();
    const hasError = this.#visible.some(({ directory }) => directory.errorMessage !== undefined);
    if (revision === this.#revision && !hasError) return;
    this.#revision = revision;
    for (const directory of new Set(this.#visible.map((row) => row.directory))) {
      const rows = this.#visible.filter((row) => row.directory === directory);
      const replace = await directory.reload(rows.flatMap(({ item }) => item ?? []));
      const selected = this.selected?.name;
      replace();
      if (selected !== undefined) this.#select(selected);
    }
    await countKeys(this.#visible);
  }

  /** Expands the parent directories of a key and selects it, or the position where it would be. */
  async reveal(name: Uint8Array): Promise<void> {
    let directory: Directory | undefined = this.#root;
    while (directory !== undefined) {
      await directory.readAround(name);
      // The key may be newer than the loaded entries, and a refresh covers only the visible rows.
      const position = directory.indexOf(name);
      (await directory.reload(directory.items.slice(Math.max(0, position - 1), position + 1)))();
      const parent: DirectoryItem | undefined = directory.findSubdirectory(name);
      directory = parent && (parent.open ?? directory.open(parent));
      if (parent?.name.length === name.length) break;
    }
    this.#select(name);
  }

  #select(name: Uint8Array): void {
    this.#cursor.index = findRowIndex(this.#root, name);
  }

  /** Returns 0 if the request fails. */
  async #currentRevision(): Promise<number> {
    const { key } = prefixRange(this.#context.prefix);
    try {
      return (await readHeader(this.#context.session, key)).revision;
    } catch {
      return 0; // The rows display the error.
    }
  }

  #expandOrCollapse(key: Key): boolean {
    const row = this.#selectedRow;
    if (row === undefined) return false;
    const { item, directory, kind } = row;
    const isOpen = item?.open !== undefined;
    switch (key) {
      case "return":
      case "right":
      case "l":
        if (kind === "before") directory.startAt();
        else if (item?.isDirectory !== true) return false;
        else if (!isOpen) directory.open(item);
        else if (key === "return") directory.close(item);
        return true;
      case "left":
      case "backspace":
        if (isOpen) directory.close(item);
        else if (directory !== this.#root) this.#select(directory.prefix);
        return true;
      default:
        return false;
    }
  }

  /** Selects the last entry of a partially loaded directory. */
  #jumpToEnd(directory: Directory): void {
    this.#loader.run(async () => {
      await directory.inBackground(directory.readEnd());
      const last = directory.isComplete ? directory.items.at(-1) : undefined;
      const isStillSelected = this.#selectedRow?.directory === directory;
      if (last !== undefined && isStillSelected) this.#select(last.name);
      this.#context.redraw();
    });
  }

  /**
   * Counts the keys of visible directories. Also loads the next page of each directory whose "more keys" placeholder is
   * at or below the selected row.
   */
  #loadVisible(below: readonly Row[]): void {
    const unread = below.filter(({ kind, directory }) => kind === "after" && directory.canReadMore);
    const uncounted = this.#visible.filter(
      ({ item, directory }) =>
        item?.isDirectory === true &&
        item.keys === undefined &&
        directory.errorMessage === undefined,
    );
    if (unread.length + uncounted.length === 0 || this.#loader.isBusy) return;
    this.#loader.run(async () => {
      await Promise.all(unread.map(({ directory }) => directory.readMore()));
      this.#context.redraw();
      await Promise.all(uncounted.map((row) => row.directory.inBackground(countKeys([row]))));
      this.#context.redraw();
    });
  }
}

async function countKeys(rows: readonly Row[]): Promise<void> {
  const counts = rows.flatMap(({ directory, item }) =>
    item?.isDirectory === true ? [directory.count(item)] : [],
  );
  await Promise.all(counts);
}

function renderRow(
  { kind, directory, item, depth }: Row,
  isSelected: boolean,
  columns: number,
): Line {
  const indent = "  ".repeat(Math.min(depth, Math.floor(columns / 6)));
  if (item === undefined) {
    const text = kind === "before" ? "… earlier keys: Enter" : placeholderText(directory);
    return listLine([{ text: `${indent}  ${text}`, style: "dim" }], isSelected);
  }
  const suffix = item.name.subarray(directory.prefix.length);
  const name = suffix.length === 0 ? EMPTY_NAME_LABEL : normalizeWidth(formatKey(suffix));
  const marker = item.isDirectory ? (item.open === undefined ? "▸ " : "▾ ") : "  ";
  const cells = [{ text: `${indent}${marker}${name}` }];
  if (!item.isDirectory) return listLine(cells, isSelected);
  const count = item.keys?.toLocaleString("en") ?? "";
  return listLine(
    [...cells, { text: count, width: COUNT_WIDTH, alignRight: true, style: "dim" }],
    isSelected,
  );
}

function placeholderText({ errorMessage, isComplete, items }: Directory): string {
  if (errorMessage !== undefined) return errorMessage;
  if (isComplete) return "no keys";
  return items.length === 0 ? "…" : "… more keys";
}

// Rows are addressed by index, without building a list of all rows.

interface Row {
  readonly kind: "item" | "before" | "after";
  /** The directory that contains the row. */
  readonly directory: Directory;
  /** Undefined in the "before" and "after" rows, which are placeholders for unloaded keys. */
  readonly item?: DirectoryItem | undefined;
  readonly depth: number;
}

const leadingRows = ({ startsMidway }: Directory): number => (startsMidway ? 1 : 0);
/** An empty directory also gets a placeholder row. */
const trailingRows = ({ isComplete, items }: Directory): number =>
  !isComplete || items.length === 0 ? 1 : 0;

function rowCount(directory: Directory): number {
  const nestedRows = directory.expanded.map(({ open }) =>
    open === undefined ? 0 : rowCount(open),
  );
  const directRows = leadingRows(directory) + directory.items.length + trailingRows(directory);
  return nestedRows.reduce((sum, count) => sum + count, directRows);
}

function rowAt(directory: Directory, index: number, depth = 0): Row | undefined {
  if (index < leadingRows(directory)) return { kind: "before", directory, depth };
  let skipped = leadingRows(directory);
  for (const { name, open } of directory.expanded) {
    const position = directory.indexOf(name) + skipped;
    if (index <= position || open === undefined) break;
    const nestedRows = rowCount(open);
    if (index <= position + nestedRows) return rowAt(open, index - position - 1, depth + 1);
    skipped += nestedRows;
  }
  const item = directory.items[index - skipped];
  if (item !== undefined) return { kind: "item", directory, item, depth };
  const isTail = index - skipped === directory.items.length && trailingRows(directory) === 1;
  return isTail ? { kind: "after", directory, depth } : undefined;
}

/** Returns the index of the row with this name, or its insertion point. */
function findRowIndex(directory: Directory, name: Uint8Array): number {
  let skipped = leadingRows(directory);
  for (const { name: other, open } of directory.expanded) {
    if (open === undefined || Buffer.compare(other, name) >= 0) break;
    const position = directory.indexOf(other) + skipped;
    if (startsWith(name, other)) return position + 1 + findRowIndex(open, name);
    skipped += rowCount(open);
  }
  return directory.indexOf(name) + skipped;
}
