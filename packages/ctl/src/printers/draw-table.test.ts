import assert from "node:assert/strict";
import { test } from "node:test";
import { fitTable } from "./draw-table.ts";
import type { Rows } from "./rows.ts";

const rows: Rows = {
  header: ["name", "is the leader", "address"],
  rows: [["first", "true", "http://10.0.0.1:2379"]],
  optional: ["is the leader"],
};

test("a narrow table wraps titles, then omits columns, then truncates cells, then goes vertical", () => {
  const shown = (maxWidth: number): [string, number] => {
    const { text, omitted } = fitTable(rows, maxWidth);
    const width = Math.max(...text.split("\n").map((line) => line.length));
    assert.ok(width <= maxWidth, `${width} > ${maxWidth}`);
    return [text, omitted.length];
  };
  const [whole] = shown(60);
  assert.match(whole, /IS THE LEADER/);
  const [wrapped, none] = shown(45);
  assert.match(wrapped, / IS THE │.*\n.*LEADER/);
  assert.equal(none, 0);
  const [shorter, one] = shown(40);
  assert.match(shorter, /http:\/\/10\.0\.0\.1:2379/);
  assert.equal(one, 1);
  assert.match(shown(30)[0], /http:\/\/10\.0\.0\.1:2…/);
  assert.match(fitTable(rows, 20).text, /^name +first\nis the leader +true\n/);
});
