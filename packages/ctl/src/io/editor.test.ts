import assert from "node:assert/strict";
import { test } from "node:test";
import { MemoryIo } from "../testing/memory-io.ts";
import { editorCommand } from "./editor.ts";

test("without a terminal, only an explicitly configured editor is started", () => {
  assert.equal(editorCommand(new MemoryIo([], "", { EDITOR: "ed -s" })), "ed -s");
  assert.throws(() => editorCommand(new MemoryIo([])), {
    message:
      "the editor vi requires a terminal, but stdin is not one; set EDITOR to an editor that does not need one, or use put",
  });
});
