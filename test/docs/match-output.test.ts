import assert from "node:assert/strict";
import { test } from "node:test";
import { matchOutput } from "./transcript/match-output.ts";

const match = (text: string, printed: string) => matchOutput({ text, numbersVary: false }, printed);

test("a transcript's IDs, sizes and padding may differ from the output", () => {
  assert.deepEqual(match("…\n8e9e05c52164694d  7.7 kB", "a\nb\ne9e05c52164694a 12 B\n"), [
    ["8e9e05c52164694d", "e9e05c52164694a"],
  ]);
});

test("a transcript's words, counts and lines must not differ from the output", () => {
  for (const printed of ["", "3 created", "2 deleted", "x\n2 created", "2 created\nx"]) {
    assert.equal(match("2 created", printed), undefined, printed);
  }
  assert.equal(match("", "Warning"), undefined);
});
