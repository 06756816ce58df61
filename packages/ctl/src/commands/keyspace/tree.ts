/** `tree`: prints the keys under a prefix as a tree. */
import type { Command } from "../../command.ts";
import { toBytes } from "../../go/byte-string.ts";
import type { Style } from "../../host/style.ts";
import { keyCount, shown, textField } from "../../printers/key-text.ts";
import { readEntries, type Entry } from "../../keyspace/directories.ts";
import { despiteCompactions } from "../../keyspace/pages.ts";
import { badArguments, optionalPrefix } from "../shared/arguments.ts";
import { entryJson } from "./ls.ts";

interface Leaf {
  readonly entry: Entry;
}

interface Folder {
  readonly name: Uint8Array;
  keys: number;
  readonly children: (Leaf | Folder)[];
}

const isFolder = (node: Leaf | Folder): node is Folder => "children" in node;

/** Builds the tree rooted at `prefix`. Directories that were not expanded are leaves. */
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

/** Appends the lines for a directory's contents. */
function draw(folder: Folder, indent: string, style: Style, lines: string[]): void {
  const last = folder.children.length - 1;
  for (const [i, node] of folder.children.entries()) {
    const [branch, below] = i === last ? ["└── ", "    "] : ["├── ", "│   "];
    const { name, keys } = isFolder(node) ? node : node.entry;
    const own = shown(name.subarray(folder.name.length));
    const isClosed = !isFolder(node) && node.entry.isFolder;
    const about = isFolder(node) || isClosed ? `  ${style.dim(keyCount(keys))}` : "";
    lines.push(`${indent}${branch}${own}${about}`);
    if (isFolder(node)) draw(node, indent + below, style, lines);
  }
}

function nodeJson(node: Leaf | Folder): unknown {
  if (!isFolder(node)) return entryJson(node.entry);
  const { name, keys, children } = node;
  return { ...textField("folder", name), keys, entries: children.map(nodeJson) };
}

export const tree: Command = async ({ args, flags, session }) => {
  const prefix = optionalPrefix("tree", args);
  const depth = flags.number("depth");
  if (depth < 0) throw badArguments("--depth must not be negative");
  const query = { prefix, separator: flags.string("separator"), depth: depth || Infinity };
  const store = await session();
  const { revision, entries } = await despiteCompactions(() => readEntries(store, query));
  const root = keyTree(toBytes(prefix), entries);
  return {
    kind: "listing",
    lines: (style) => {
      const title = prefix === "" ? "all keys" : shown(root.name);
      const lines = [`${title}  ${style.dim(keyCount(root.keys))}`];
      draw(root, "", style, lines);
      return lines;
    },
    json: () => ({ revision, keys: root.keys, entries: root.children.map(nodeJson) }),
  };
};
