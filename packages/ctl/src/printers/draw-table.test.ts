import assert from "node:assert/strict";
import { test } from "node:test";
import { fitTable } from "./draw-table.ts";
import type { TableData } from "./table-data.ts";

const rows: TableData = {
  header: ["name", "is the leader", "address"],
  rows: [["first", "true", "http://10.0.0.1:2379"]],
  optional: ["is the leader"],
};

test("a narrow table wraps titles, then omits columns, then truncates cells, then goes vertical", () => {
  const fit = (maxWidth: number): [string, number] => {
    const { text, omitted } = fitTable(rows, maxWidth);
    const width = Math.max(...text.split("\n").map((line) => line.length));
    assert.ok(width <= maxWidth, `${width} > ${maxWidth}`);
    return [text, omitted.length];
  };
  const [full] = fit(60);
  assert.match(full, /IS THE LEADER/);
  const [wrapped, omittedAt45] = fit(45);
  assert.match(wrapped, / IS THE │.*\n.*LEADER/);
  assert.equal(omittedAt45, 0);
  const [shorter, omittedAt40] = fit(40);
  assert.match(shorter, /http:\/\/10\.0\.0\.1:2379/);
  assert.equal(omittedAt40, 1);
  assert.match(fit(30)[0], /http:\/\/10\.0\.0\.1:2…/);
  assert.match(fitTable(rows, 20).text, /^name +first\nis the leader +true\n/);
});
