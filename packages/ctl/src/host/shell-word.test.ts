import assert from "node:assert/strict";
import { test } from "node:test";
import { shellWord } from "./shell-word.ts";

test("quotes only arguments that a shell would interpret", () => {
  assert.equal(shellWord("http://10.0.0.1:2379"), "http://10.0.0.1:2379");
  assert.equal(shellWord("my data"), "'my data'");
  assert.equal(shellWord("it's"), `'it'\\''s'`);
  assert.equal(shellWord(""), "''");
});
