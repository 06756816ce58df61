import assert from "node:assert/strict";
import { test } from "node:test";
import { SelectList } from "./select-list.ts";

function createList(pinFirst: boolean): SelectList<string> {
  const list = new SelectList<string>({ getName: String, cells: (text) => [{ text }], pinFirst });
  list.items = ["b", "c"];
  return list;
}

test("the selection follows its item when rows are inserted above it", () => {
  const list = createList(false);
  list.items = ["a", "b", "c"];
  assert.equal(list.selected, "b");
});

test("with pinFirst, the first row stays selected until the cursor moves", () => {
  const list = createList(true);
  list.items = ["a", "b", "c"];
  assert.equal(list.selected, "a");
  list.onKey("down");
  list.items = ["0", "a", "b", "c"];
  assert.equal(list.selected, "b");
});
