import assert from "node:assert/strict";
import { test } from "node:test";
import { toGrid, renderGrid } from "./render-grid.ts";
import type { TableData } from "./table-data.ts";

const renderTable = (rows: TableData): string => renderGrid(toGrid(rows));

test("titles are centered and uppercase, and cells are right-aligned", () => {
  const table = renderTable({
    header: ["ID", "peer_addrs"],
    rows: [
      ["1", "a"],
      ["22222", "世界"],
    ],
  });
  assert.equal(
    table,
    [
      "┌───────┬────────────┐",
      "│  ID   │ PEER ADDRS │",
      "├───────┼────────────┤",
      "│     1 │          a │",
      "│ 22222 │       世界 │",
      "└───────┴────────────┘",
      "",
    ].join("\n"),
  );
});

test("a table without rows has no separator below the titles", () => {
  assert.equal(renderTable({ header: ["a"], rows: [] }), "┌───┐\n│ A │\n└───┘\n");
});
