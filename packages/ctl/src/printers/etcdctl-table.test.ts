import assert from "node:assert/strict";
import { test } from "node:test";
import { renderEtcdctlTable } from "./draw-table.ts";

test("cell layout matches etcdctl 3.7", () => {
  const names = ["a\nbb  \n\n c", "\ta\tb\t", "\u001b[31mred", "👨\u200d👩\u200d👧", "❤\ufe0f✅"];
  const table = renderEtcdctlTable({
    header: ["id", "name"],
    rows: names.map((name) => ["1", name]),
  });
  assert.deepEqual(table.split("\n").slice(3, -2), [
    "│  1 │          a │",
    "│    │       bb   │",
    "│    │          c │",
    "│  1 │ a        b │",
    "│  1 │        \u001b[31mred │",
    "│  1 │     👨\u200d👩\u200d👧 │",
    "│  1 │        ❤\ufe0f✅ │",
  ]);
});
