import assert from "node:assert/strict";
import { test } from "node:test";
import { readEntries } from "./directories.ts";
import { keyTree } from "../commands/keyspace/tree.ts";
import { MemoryStore } from "./testing/memory-store.ts";

const KEYS = ["/a/b/1", "/a/b/2", "/a/c", "/a//d", "/ab/x", "z", "/", "//e/f"];

async function names(prefix: string, depth = 1, separator = "/"): Promise<string[]> {
  const { session } = new MemoryStore(KEYS);
  const { entries } = await readEntries(session, { prefix, separator, depth });
  return entries.map(
    ({ name, keys, isDirectory }) => `${name.toString()}${isDirectory ? ` ${keys}` : ""}`,
  );
}

test("a directory name extends to the next separator", async () => {
  assert.deepEqual(await names(""), ["/", "//e/ 1", "/a/ 4", "/ab/ 1", "z"]);
  assert.deepEqual(await names("/a/"), ["/a// 1", "/a/b/ 2", "/a/c"]);
  assert.deepEqual(await names("/a"), ["/a/ 4", "/ab/ 1"]);
  assert.deepEqual(await names("/a/", Infinity), ["/a//d", "/a/b/1", "/a/b/2", "/a/c"]);
  assert.deepEqual(await names("/a", 1, "b"), ["/a//d", "/a/b 2", "/a/c", "/ab 1"]);
  assert.deepEqual(await names("none"), []);
});

test("keys in a large directory are counted by the server instead of read", async () => {
  const many = Array.from({ length: 50_000 }, (_, i) => `/big/${i}`);
  const store = new MemoryStore([...many, "/last", "/small/1"]);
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
  const root = keyTree(Buffer.from("/a"), entries);
  const shape = (node: (typeof root.children)[number]): unknown =>
    "entry" in node
      ? node.entry.name.toString()
      : [Buffer.from(node.name).toString(), node.keys, ...node.children.map(shape)];
  assert.deepEqual(shape(root), [
    "/a",
    5,
    ["/a/", 4, "/a//", "/a/b/", "/a/c"],
    ["/ab/", 1, "/ab/x"],
  ]);
});
