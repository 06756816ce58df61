/** Puts keys and folders, which come in order, into one another. */
import type { Entry } from "../../keyspace/directories.ts";

export interface Leaf {
  readonly entry: Entry;
}

export interface Folder {
  readonly name: Uint8Array;
  keys: number;
  readonly children: (Leaf | Folder)[];
}

export const isFolder = (node: Leaf | Folder): node is Folder => "children" in node;

/** The folder of `prefix` with everything in it. Folders that were not opened are leaves. */
export function keyTree(prefix: Uint8Array, entries: readonly Entry[]): Folder {
  const root: Folder = { name: prefix, keys: 0, children: [] };
  let open: Folder[] = [root];
  for (const entry of entries) {
    const { name, parents, keys } = entry;
    const stays = open.findLastIndex((folder) => contains(folder, name));
    open = open.slice(0, Math.max(stays, 0) + 1);
    for (const end of parents.slice(open.length - 1)) {
      const folder: Folder = { name: name.subarray(0, end), keys: 0, children: [] };
      open.at(-1)?.children.push(folder);
      open.push(folder);
    }
    for (const folder of open) folder.keys += keys;
    open.at(-1)?.children.push({ entry });
  }
  return root;
}

function contains({ name }: Folder, key: Uint8Array): boolean {
  return Buffer.compare(key.subarray(0, name.length), name) === 0;
}
