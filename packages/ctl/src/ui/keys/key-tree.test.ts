import assert from "node:assert/strict";
import { test } from "node:test";
import type { Session } from "../../session/session.ts";
import { MemoryStore } from "../../keyspace/testing/memory-store.ts";
import { KeyTree } from "./key-tree.ts";

const KEYS = ["/a/b/1", "/a/b/2", "/a/c", "/a//d", "/ab/x", "z"];
const SIZE = { columns: 40, rows: 10 };

/** Returns a tree, and a function that waits for the visible rows to load and returns them. */
function createTree(keys: Iterable<string>, prefix = "") {
  const store = new MemoryStore(keys);
  const session = store.session as Session;
  const tree = new KeyTree({ session, prefix, separator: "/", redraw: () => undefined });
  const rows = async (): Promise<readonly string[]> => {
    for (let before = -1; before !== store.requests.length;) {
      before = store.requests.length;
      tree.lines(SIZE);
      await new Promise((resolve) => setImmediate(resolve));
    }
    return tree.lines(SIZE).map(({ cells }) =>
      cells
        .map(({ text }) => text)
        .join(" ")
        .trimEnd(),
    );
  };
  return { store, tree, rows };
}

test("directories expand and collapse, and the selection is preserved", async () => {
  const { tree, rows } = createTree(KEYS);
  assert.deepEqual(await rows(), ["> ▸ /a/ 4", "  ▸ /ab/ 1", "    z"]);
  tree.onKey("return");
  assert.deepEqual(await rows(), [
    "> ▾ /a/ 4",
    "    ▸ / 1",
    "    ▸ b/ 2",
    "      c",
    "  ▸ /ab/ 1",
    "    z",
  ]);
  for (const key of ["down", "down", "return", "down"]) {
    tree.onKey(key);
    await rows();
  }
  assert.equal(tree.selected?.name.toString(), "/a/b/1");
  tree.onKey("left");
  assert.equal(tree.selected?.name.toString(), "/a/b/");
  tree.onKey("end");
  await rows();
  assert.equal(tree.selected?.name.toString(), "z");
});

test("created and deleted keys do not move the selection", async () => {
  const { store, tree, rows } = createTree(["b", "d"]);
  await rows();
  tree.onKey("down");
  store.keys = ["a", "b", "c", "d", "e"];
  store.revision++;
  await tree.refresh();
  assert.deepEqual(await rows(), ["    a", "    b", "    c", ">   d", "    e"]);
  store.keys = ["a"];
  store.revision++;
  await tree.refresh();
  assert.deepEqual(await rows(), [">   a"]);
});

test("an empty prefix displays a placeholder until its first key is created", async () => {
  const { store, tree, rows } = createTree([], "/none/");
  assert.deepEqual(await rows(), [">   no keys"]);
  store.keys = ["/none/x"];
  store.revision++;
  await tree.refresh();
  assert.deepEqual(await rows(), [">   x"]);
});

test("only the visible keys of a large directory are read", async () => {
  const bigDirKeys = Array.from({ length: 30_000 }, (_, i) => `/big/${String(i).padStart(6, "0")}`);
  const { store, tree, rows } = createTree([...bigDirKeys, "/small/1"]);
  assert.deepEqual(await rows(), ["> ▸ /big/ 30,000", "  ▸ /small/ 1"]);
  tree.onKey("return");
  await rows();
  const read = store.requests.reduce((sum, { limit = 0 }) => sum + limit, 0);
  assert.ok(read < 1000, `${read} keys were requested`);
  await tree.reveal(Buffer.from("/big/015000"));
  const [, before, first] = await rows();
  assert.deepEqual([before, first], ["      … earlier keys: Enter", ">     015000"]);
  tree.onKey("end");
  tree.onKey("up");
  assert.ok((await rows()).includes(">     029999"));
  assert.ok(store.requests.length < 150, `${store.requests.length} requests`);
});

test("a failed jump to the end shows its error, and the next refresh recovers", async () => {
  const keys = Array.from({ length: 1000 }, (_, i) => String(i).padStart(4, "0"));
  const { store, tree, rows } = createTree(keys);
  await rows();
  store.maxLimit = -1;
  tree.onKey("G");
  assert.equal((await rows()).at(-1), ">   request timed out");
  store.maxLimit = Infinity;
  await tree.refresh();
  tree.onKey("G");
  assert.equal((await rows()).at(-1), ">   0999");
});

test("a failed count is not repeated until the next refresh", async () => {
  const { store, tree, rows } = createTree(["a/1"]);
  store.onResponse = () => (store.maxLimit = -1);
  assert.deepEqual(await rows(), ["> ▸ a/"]);
  assert.equal(store.requests.length, 2);
  store.onResponse = () => undefined;
  store.maxLimit = Infinity;
  await tree.refresh();
  assert.deepEqual(await rows(), ["> ▸ a/ 1"]);
});
