/** The rows of a tree of open folders. They are found by number, without a list of all of them. */
import { startsWith } from "../../input/key-range.ts";
import type { Folder, Item } from "./directory.ts";

export interface Row {
  readonly kind: "item" | "before" | "after";
  /** The folder that holds the row. */
  readonly folder: Folder;
  /** undefined in the rows before and after the items, which tell of keys that have not been read. */
  readonly item?: Item | undefined;
  readonly depth: number;
}

const headOf = ({ isCut }: Folder): number => (isCut ? 1 : 0);
/** An empty folder says so in a row of its own. */
const tailOf = ({ isComplete, items }: Folder): number =>
  !isComplete || items.length === 0 ? 1 : 0;

export function rowCount(folder: Folder): number {
  const inside = folder.opened.map(({ open }) => (open === undefined ? 0 : rowCount(open)));
  const own = headOf(folder) + folder.items.length + tailOf(folder);
  return inside.reduce((sum, count) => sum + count, own);
}

/** The row with this number, of which 0 is the first. */
export function rowAt(folder: Folder, index: number, depth = 0): Row | undefined {
  if (index < headOf(folder)) return { kind: "before", folder, depth };
  let skipped = headOf(folder);
  for (const { name, open } of folder.opened) {
    const place = folder.placeOf(name) + skipped;
    if (index <= place || open === undefined) break;
    const inside = rowCount(open);
    if (index <= place + inside) return rowAt(open, index - place - 1, depth + 1);
    skipped += inside;
  }
  const item = folder.items[index - skipped];
  if (item !== undefined) return { kind: "item", folder, item, depth };
  const isTail = index - skipped === folder.items.length && tailOf(folder) === 1;
  return isTail ? { kind: "after", folder, depth } : undefined;
}

/** The number of the row with this name, or of the place where it would be. */
export function indexOf(folder: Folder, name: Uint8Array): number {
  let skipped = headOf(folder);
  for (const { name: other, open } of folder.opened) {
    if (open === undefined || Buffer.compare(other, name) >= 0) break;
    const place = folder.placeOf(other) + skipped;
    if (startsWith(name, other)) return place + 1 + indexOf(open, name);
    skipped += rowCount(open);
  }
  return folder.placeOf(name) + skipped;
}
