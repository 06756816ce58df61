/** `tree`: prints the keys under a prefix as a tree. */
import { toBytes } from "@kvorum/proto/go";
import type { Command } from "../../command.ts";
import { badArguments } from "../../ctl-error.ts";
import type { Style } from "../../io/style.ts";
import { formatKeyCount, formatKey, textField } from "../../printers/format-key.ts";
import { readEntries, type Entry } from "../../keyspace/directories.ts";
import { retryOnCompaction } from "../../keyspace/pages.ts";
import { optionalPrefix } from "../shared/arguments.ts";
import { entryJson } from "./ls.ts";
import { startsWith } from "../../input/key-range.ts";

interface Leaf {
  readonly entry: Entry;
}

interface Directory {
  readonly name: Uint8Array;
  keys: number;
  readonly children: (Leaf | Directory)[];
}

const isExpanded = (node: Leaf | Directory): node is Directory => "children" in node;

/** Builds the tree rooted at `prefix`. Directories that were not expanded are leaves. */
export function buildKeyTree(prefix: Uint8Array, entries: readonly Entry[]): Directory {
  const root: Directory = { name: prefix, keys: 0, children: [] };
  let ancestors: Directory[] = [root];
  for (const entry of entries) {
    const { name, parents, keys } = entry;
    const ancestorIndex = ancestors.findLastIndex((directory) => startsWith(name, directory.name));
    ancestors = ancestors.slice(0, Math.max(ancestorIndex, 0) + 1);
    for (const end of parents.slice(ancestors.length - 1)) {
      const directory: Directory = { name: name.subarray(0, end), keys: 0, children: [] };
      ancestors.at(-1)?.children.push(directory);
      ancestors.push(directory);
    }
    for (const directory of ancestors) directory.keys += keys;
    ancestors.at(-1)?.children.push({ entry });
  }
  return root;
}

function appendLines(directory: Directory, indent: string, style: Style, lines: string[]): void {
  const last = directory.children.length - 1;
  for (const [i, node] of directory.children.entries()) {
    const [branch, childIndent] = i === last ? ["└── ", "    "] : ["├── ", "│   "];
    const { name, keys } = isExpanded(node) ? node : node.entry;
    const label = formatKey(name.subarray(directory.name.length));
    const isCollapsed = !isExpanded(node) && node.entry.isDirectory;
    const countLabel =
      isExpanded(node) || isCollapsed ? `  ${style.dim(formatKeyCount(keys))}` : "";
    lines.push(`${indent}${branch}${label}${countLabel}`);
    if (isExpanded(node)) appendLines(node, indent + childIndent, style, lines);
  }
}

function nodeJson(node: Leaf | Directory): unknown {
  if (!isExpanded(node)) return entryJson(node.entry);
  const { name, keys, children } = node;
  return { ...textField("folder", name), keys, entries: children.map(nodeJson) };
}

export const tree: Command = async ({ args, flags, session }) => {
  const prefix = optionalPrefix("tree", args);
  const depth = flags.number("depth");
  if (depth < 0) throw badArguments("--depth must not be negative");
  const query = { prefix, separator: flags.string("separator"), depth: depth || Infinity };
  const store = await session();
  const { revision, entries } = await retryOnCompaction(() => readEntries(store, query));
  const root = buildKeyTree(toBytes(prefix), entries);
  return {
    kind: "listing",
    lines: (style) => {
      const title = prefix === "" ? "all keys" : formatKey(root.name);
      const lines = [`${title}  ${style.dim(formatKeyCount(root.keys))}`];
      appendLines(root, "", style, lines);
      return lines;
    },
    json: () => ({ revision, keys: root.keys, entries: root.children.map(nodeJson) }),
  };
};
