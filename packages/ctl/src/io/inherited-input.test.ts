import assert from "node:assert/strict";
import { test } from "node:test";
import { encodeEnvironment } from "./inherited-input.ts";

test("the variables that a launcher has saved replace those of its shell", () => {
  const saved = Buffer.from("a.b=1\0BASH_FUNC_f%%=() {\n}\0IFS=:\0").toString("base64");
  const entries = encodeEnvironment({ IFS: " ", X: "1", KVORUM_ORIGINAL_VARIABLES: saved });
  assert.deepEqual(entries.map(String), ["a.b=1", "BASH_FUNC_f%%=() {\n}", "IFS=:", "X=1"]);
});
