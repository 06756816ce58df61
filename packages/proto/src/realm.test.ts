import assert from "node:assert/strict";
import { test } from "node:test";
import { runInNewContext, runInThisContext } from "node:vm";
import { isBytes, isError, isPromise } from "./realm.ts";

test("errors, bytes and promises are recognized in any realm, and nothing else is", () => {
  const source = `[new TypeError(), new Uint8Array(1), Promise.resolve(), new Uint16Array(1), { message: "" }, "", null]`;
  for (const values of [runInThisContext(source), runInNewContext(source)] as unknown[][]) {
    assert.deepEqual(
      [values.filter(isError), values.filter(isBytes), values.filter(isPromise)].map((found) => [
        ...found,
      ]),
      [[values[0]], [values[1]], [values[2]]],
    );
  }
});
