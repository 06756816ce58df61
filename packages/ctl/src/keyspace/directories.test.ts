import assert from "node:assert/strict";
import { test } from "node:test";
import { readEntries } from "./directories.ts";
import { buildKeyTree } from "../commands/keyspace/tree.ts";
import { MemoryStore } from "./testing/memory-store.ts";

const KEYS = ["/a/b/1", "/a/b/2", "/a/c", "/a//d", "/ab/x", "z", "/", "//e/f"];

async function listNames(prefix: string, depth = 1, separator = "/"): Promise<string[]> {
  const { session } = new MemoryStore(KEYS);
  const { entries } = await readEntries(session, { prefix, separator, depth });
  return entries.map(
    ({ name, keys, isDirectory }) => `${name.toString()}${isDirectory ? ` ${keys}` : ""}`,
  );
}

test("a directory name extends to the next separator", async () => {
  assert.deepEqual(await listNames(""), ["/", "//e/ 1", "/a/ 4", "/ab/ 1", "z"]);
  assert.deepEqual(await listNames("/a/"), ["/a// 1", "/a/b/ 2", "/a/c"]);
  assert.deepEqual(await listNames("/a"), ["/a/ 4", "/ab/ 1"]);
  assert.deepEqual(await listNames("/a/", Infinity), ["/a//d", "/a/b/1", "/a/b/2", "/a/c"]);
  assert.deepEqual(await listNames("/a", 1, "b"), ["/a//d", "/a/b 2", "/a/c", "/ab 1"]);
  assert.deepEqual(await listNames("none"), []);
});

test("keys in a large directory are counted by the server instead of read", async () => {
  const bigDirKeys = Array.from({ length: 50_000 }, (_, i) => `/big/${i}`);
  const store = new MemoryStore([...bigDirKeys, "/last", "/small/1"]);
  const query = { prefix: "/", separator: "/", depth: 1 };
  const { entries } = await readEntries(store.session, query);
  assert.deepEqual(
    entries.map(({ name, keys }) => [name.toString(), keys]),
    [
      ["/big/", 50_000],
      ["/last", 1],
      ["/small/", 1],
    ],
  );
  assert.equal(store.requests.length, 3);
});

test("a tree contains each directory once, with its total key count", async () => {
  const { session } = new MemoryStore(KEYS);
  const { entries } = await readEntries(session, { prefix: "/a", separator: "/", depth: 2 });
  const root = buildKeyTree(Buffer.from("/a"), entries);
  const toNestedArray = (node: (typeof root.children)[number]): unknown =>
    "entry" in node
      ? node.entry.name.toString()
      : [Buffer.from(node.name).toString(), node.keys, ...node.children.map(toNestedArray)];
  assert.deepEqual(toNestedArray(root), [
    "/a",
    5,
    ["/a/", 4, "/a//", "/a/b/", "/a/c"],
    ["/ab/", 1, "/ab/x"],
  ]);
});
