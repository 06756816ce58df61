import assert from "node:assert/strict";
import { test } from "node:test";
import { alignLines } from "./columns.ts";

test("numbers are right-aligned, text is left-aligned, and wide characters count as two columns", () => {
  const rows = [
    ["name", "keys", "place"],
    ["日本", "12", "/a "],
    ["m", "1000000", "/b"],
  ];
  assert.deepEqual(
    alignLines(rows, (column) => column === 1),
    ["name     keys  place", "日本       12  /a ", "m     1000000  /b"],
  );
});
