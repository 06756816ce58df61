import assert from "node:assert/strict";
import { test } from "node:test";
import { fromBytes } from "@kvorum/proto/go";
import { MemoryIo } from "../testing/memory-io.ts";
import { escapeCell, escapeLine, markLineBreaks } from "./escape.ts";
import { escapingIo } from "./escaping-io.ts";
import { colored } from "./style.ts";

function captureOutput(data: string | Uint8Array, escapesInPipes = true): string {
  const io = new MemoryIo([]);
  escapingIo(io, { escapesInPipes }).out(data);
  return io.stdout;
}

test("a name can neither control the terminal nor start a line", () => {
  assert.equal(
    captureOutput("a\u001b]0;t\u0007\r\nb\u009b\u202e\u2028\u007f\tc\n"),
    "a\\x1b]0;t\\x07\\r\\nb\\u009b\\u202e\\u2028\\u007f\tc\n",
  );
  assert.equal(captureOutput(fromBytes(Buffer.of(0x61, 0x9b))), "a\\x9b");
  assert.equal(captureOutput("日本 👨\u200d👩 \\ \"'"), "日本 👨\u200d👩 \\ \"'");
});

test("our color codes are preserved, and the same sequence in a name is escaped", () => {
  assert.equal(captureOutput(colored.bad("\u001b[31mx")), "\u001b[31m\\x1b[31mx\u001b[39m");
  assert.equal(
    captureOutput(colored.strong(`${colored.dim("a")}b`)),
    "\u001b[1m\u001b[2ma\u001b[22m\u001b[1mb\u001b[22m",
  );
});

test("intentional line breaks survive repeated marking and escaping", () => {
  assert.equal(
    captureOutput(escapeLine(markLineBreaks(markLineBreaks("a\n\u001b\n")))),
    "a\n\\x1b\n",
  );
  assert.equal(escapeCell(escapeCell("a\tb\n")), "a\\tb\\n");
});

test("bytes and piped output of etcdctl-compatible commands are not escaped", () => {
  assert.equal(captureOutput(Buffer.from("\u001b\n\n")), "\u001b\n\n");
  assert.equal(captureOutput(`\u001b\n${markLineBreaks("\n")}`, false), "\u001b\n\n");
});

test("escaping JSON preserves its meaning", () => {
  const text = String.fromCharCode(...Array.from({ length: 0x10000 }, (_, code) => code));
  assert.equal(JSON.parse(captureOutput(JSON.stringify(text))), text);
});
