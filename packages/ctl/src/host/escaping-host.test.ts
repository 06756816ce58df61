import assert from "node:assert/strict";
import { test } from "node:test";
import { fromBytes } from "../go/byte-string.ts";
import { MemoryHost } from "../testing/memory-host.ts";
import { escapeCell, escapeLine, multiline } from "./escape.ts";
import { escapingHost } from "./escaping-host.ts";
import { colored } from "./style.ts";

function written(data: string | Uint8Array, escapesInPipes = true): string {
  const host = new MemoryHost([]);
  escapingHost(host, { escapesInPipes }).out(data);
  return host.stdout;
}

test("a name can neither control the terminal nor start a line", () => {
  assert.equal(
    written("a\u001b]0;t\u0007\r\nb\u009b\u202e\u2028\u007f\tc\n"),
    "a\\x1b]0;t\\x07\\r\\nb\\u009b\\u202e\\u2028\\u007f\tc\n",
  );
  assert.equal(written(fromBytes(Buffer.of(0x61, 0x9b))), "a\\x9b");
  assert.equal(written("日本 👨\u200d👩 \\ \"'"), "日本 👨\u200d👩 \\ \"'");
});

test("our color codes are preserved, and the same sequence in a name is escaped", () => {
  assert.equal(written(colored.bad("\u001b[31mx")), "\u001b[31m\\x1b[31mx\u001b[39m");
  assert.equal(
    written(colored.strong(`${colored.dim("a")}b`)),
    "\u001b[1m\u001b[2ma\u001b[22m\u001b[1mb\u001b[22m",
  );
});

test("intentional line breaks survive repeated marking and escaping", () => {
  assert.equal(written(escapeLine(multiline(multiline("a\n\u001b\n")))), "a\n\\x1b\n");
  assert.equal(escapeCell(escapeCell("a\tb\n")), "a\\tb\\n");
});

test("bytes and piped output of etcdctl-compatible commands are not escaped", () => {
  assert.equal(written(Buffer.from("\u001b\n\n")), "\u001b\n\n");
  assert.equal(written(`\u001b\n${multiline("\n")}`, false), "\u001b\n\n");
});

test("escaping JSON preserves its meaning", () => {
  const text = String.fromCharCode(...Array.from({ length: 0x10000 }, (_, code) => code));
  assert.equal(JSON.parse(written(JSON.stringify(text))), text);
});
