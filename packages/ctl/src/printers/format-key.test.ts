import assert from "node:assert/strict";
import { test } from "node:test";
import { formatKey, textField } from "./format-key.ts";

test("text is printed as is, and anything else is escaped", () => {
  const cases: readonly (readonly [string | Buffer, string])[] = [
    ["/app/ключ 日本", "/app/ключ 日本"],
    ["back\\slash", "back\\slash"],
    ['{"a":1}', '{"a":1}'],
    ["red\u001b[31m", '"red\\x1b[31m"'],
    ["two\nlines", '"two\\nlines"'],
    ["\u202etxt", '"\\u202etxt"'],
    ['"quoted"', '"\\"quoted\\""'],
    [Buffer.of(0x61, 0xff), '"a\\xff"'],
  ];
  for (const [bytes, text] of cases) assert.equal(formatKey(Buffer.from(bytes as string)), text);
});

test("only invalid UTF-8 is base64-encoded", () => {
  assert.deepEqual(textField("key", Buffer.from("/ключ\n")), { key: "/ключ\n" });
  assert.deepEqual(textField("key", Buffer.of(0xff, 0)), { keyBase64: "/wA=" });
});
