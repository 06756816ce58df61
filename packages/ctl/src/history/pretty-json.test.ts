import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { prettyJsonLines } from "./pretty-json.ts";

test("puts each property on its own line and preserves number and string literals", () => {
  const text = '{"id":12345678901234567890,"a":[1.50,{}, []],"b":"{x, \\"y\\"}"}';
  assert.equal(
    prettyJsonLines(text)?.join("\n"),
    `{
  "id": 12345678901234567890,
  "a": [
    1.50,
    {},
    []
  ],
  "b": "{x, \\"y\\"}"
}`,
  );
});

test("does not split text that is not an object or array", () => {
  const texts = ["", "12", '"{}"', "{x}", "[1,]", "null"];
  assert.deepEqual(
    texts.map(prettyJsonLines),
    texts.map(() => undefined),
  );
});

test("preserves the value and uses standard indentation", async () => {
  await fc.assert(
    fc.property(
      fc.oneof(fc.object(), fc.array(fc.json().map((text) => JSON.parse(text)))),
      (value) => {
        const text = JSON.stringify(value);
        assert.equal(prettyJsonLines(text)?.join("\n"), JSON.stringify(JSON.parse(text), null, 2));
      },
    ),
    { seed: 7, numRuns: 300 },
  );
});
