import assert from "node:assert/strict";
import { test } from "node:test";
import { fromBytes } from "../go/byte-string.ts";
import { fromKey, type KeyRange, oneKey, prefixEnd, rangeOf, withPrefix } from "./key-range.ts";

const format = ({ key, rangeEnd }: KeyRange): [string, string] => [
  fromBytes(key),
  fromBytes(rangeEnd),
];

test("builds single-key, range, from-key and prefix ranges", () => {
  assert.deepEqual(format(oneKey("a")), ["a", ""]);
  assert.deepEqual(format(rangeOf("a", "c")), ["a", "c"]);
  assert.deepEqual(format(fromKey("a")), ["a", "\0"]);
  assert.deepEqual(format(withPrefix("foo")), ["foo", "fop"]);
});

test("an empty prefix or start key selects all keys", () => {
  assert.deepEqual(format(withPrefix("")), ["\0", "\0"]);
  assert.deepEqual(format(fromKey("")), ["\0", "\0"]);
});

test("the end of a prefix carries over 0xff, and is open when all bytes are 0xff", () => {
  assert.deepEqual([...prefixEnd(Uint8Array.of(0x61, 0xff, 0xff))], [0x62]);
  assert.deepEqual([...prefixEnd(Uint8Array.of(0xff, 0xff))], [0]);
});
