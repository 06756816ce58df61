import assert from "node:assert/strict";
import { test } from "node:test";
import { parseMemoryLimit } from "./memory-limit.ts";

test("--memory-limit takes a size or a word, and rejects a size that lacks its unit", () => {
  const valid = ["auto", "off", "1GiB", "500MB", "536870912"];
  assert.deepEqual(valid.map(parseMemoryLimit), ["auto", "off", 2 ** 30, 5e8, 2 ** 29]);
  for (const text of ["", "0", "512", "-1GiB", "64MiB", "none", "9".repeat(30)]) {
    assert.throws(() => parseMemoryLimit(text), /use auto, off, or a size of at least 128MiB/);
  }
});
