/** `tree`: the keys below a prefix as a tree. */
import type { Command } from "../../command.ts";
import { toBytes } from "../../go/byte-string.ts";
import type { Style } from "../../host/style.ts";
import { keyCount } from "../../keyspace/key-count.ts";
import { readEntries } from "../../keyspace/directories.ts";
import { shown, textField } from "../../printers/key-text.ts";
import { type Folder, isFolder, keyTree, type Leaf } from "./key-tree.ts";
import { despiteCompactions } from "../../keyspace/pages.ts";
import { badArguments, optionalPrefix } from "../shared/arguments.ts";
import { entryJson } from "./ls.ts";

/** Adds the lines of everything in a folder. */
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
