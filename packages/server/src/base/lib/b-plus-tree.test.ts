import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { BPlusTree } from "./b-plus-tree.ts";

type Entry = readonly [key: string, value: number];

function contents(tree: BPlusTree<Entry>): Entry[] {
  const found: Entry[] = [];
  for (let entry = tree.higher(""); entry; entry = tree.higher(entry[0])) found.push(entry);
  return found;
}

const keyArb = fc.integer({ min: 0, max: 999 }).map((n) => n.toString(36));
const commandArb = fc.oneof(
  { weight: 3, arbitrary: fc.record({ op: fc.constant("set" as const), key: keyArb }) },
  { weight: 2, arbitrary: fc.record({ op: fc.constant("delete" as const), key: keyArb }) },
);

test("the tree matches a sorted map after any sequence of inserts and removals", async () => {
  await fc.assert(
    fc.property(
      fc.array(commandArb, { maxLength: 1500, size: "max" }),
      keyArb,
      (commands, start) => {
        const tree = new BPlusTree<Entry>();
        const model = new Map<string, number>();
        commands.forEach(({ op, key }, i) => {
          if (op === "set") {
            tree.set(key, [key, i]);
            model.set(key, i);
          } else {
            tree.delete(key);
            model.delete(key);
          }
        });
        const sorted = [...model].sort(([a], [b]) => (a < b ? -1 : 1));
        assert.deepEqual(contents(tree), sorted);
        for (const entry of sorted) assert.deepEqual(tree.floor(entry[0]), entry);
        assert.equal(tree.floor(start)?.[1], sorted.findLast(([key]) => key <= start)?.[1]);
        assert.equal(tree.higher(start)?.[1], sorted.find(([key]) => key > start)?.[1]);
      },
    ),
    { numRuns: 60 },
  );
});

test("removing all keys empties the tree, in ascending and descending order", () => {
  for (const direction of [1, -1]) {
    const tree = new BPlusTree<Entry>();
    const keys = Array.from({ length: 20_000 }, (_, i) => String(i).padStart(6, "0"));
    const ordered = direction === 1 ? keys : keys.toReversed();
    ordered.forEach((key, i) => tree.set(key, [key, i]));
    assert.deepEqual(
      contents(tree).map(([key]) => key),
      keys,
    );
    for (const key of ordered) {
      tree.delete(key);
    }
    assert.deepEqual(contents(tree), []);
  }
});
