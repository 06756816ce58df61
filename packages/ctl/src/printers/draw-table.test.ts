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
  const shown = (room: number): [string, number] => {
    const { text, leftOut } = fitTable(rows, room);
    const width = Math.max(...text.split("\n").map((line) => line.length));
    assert.ok(width <= room, `${width} > ${room}`);
    return [text, leftOut.length];
  };
  const [whole] = shown(60);
  assert.match(whole, /IS THE LEADER/);
  const [broken, none] = shown(45);
  assert.match(broken, / IS THE │.*\n.*LEADER/);
  assert.equal(none, 0);
  const [shorter, one] = shown(40);
  assert.match(shorter, /http:\/\/10\.0\.0\.1:2379/);
  assert.equal(one, 1);
  assert.match(shown(30)[0], /http:\/\/10\.0\.0\.1:2…/);
  assert.match(fitTable(rows, 20).text, /^name +first\nis the leader +true\n/);
});
