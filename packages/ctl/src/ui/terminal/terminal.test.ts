import assert from "node:assert/strict";
import { test } from "node:test";
import { isDumbTerminal } from "./terminal.ts";

test('a terminal is dumb if TERM is "dumb" or unset', {
  skip: process.platform === "win32",
}, () => {
  assert.deepEqual([{ TERM: "dumb" }, {}, { TERM: "xterm" }].map(isDumbTerminal), [
    true,
    true,
    false,
  ]);
});
