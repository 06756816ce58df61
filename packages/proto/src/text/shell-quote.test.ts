import assert from "node:assert/strict";
import { test } from "node:test";
import { shellQuote } from "./shell-quote.ts";

test("quotes only arguments that a shell would interpret", () => {
  assert.equal(shellQuote("http://10.0.0.1:2379"), "http://10.0.0.1:2379");
  assert.equal(shellQuote("my data"), "'my data'");
  assert.equal(shellQuote("it's"), `'it'\\''s'`);
  assert.equal(shellQuote(""), "''");
});
