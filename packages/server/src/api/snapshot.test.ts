import assert from "node:assert/strict";
import { test } from "node:test";
import { PartsMessage } from "./snapshot.ts";

test("PartsMessage yields the same bytes at any read size and reports completion once", () => {
  const parts = ["", "abc", "", "d", "efghij", ""].map((text) => Buffer.from(text));
  for (let step = 1; step <= 10; step++) {
    let completions = 0;
    const message = new PartsMessage(parts, () => (completions += 1));
    const taken = Buffer.alloc(message.length + 2, "-");
    for (let offset = 0; offset < message.length; offset += step) {
      assert.equal(completions, 0);
      message.take(taken, 1 + offset, 1 + Math.min(offset + step, message.length));
    }
    assert.deepEqual([taken.toString(), completions], ["-abcdefghij-", 1]);
  }
});
