import assert from "node:assert/strict";
import { test } from "node:test";
import { type KeyRange, prefixEnd } from "@kvorum/proto";
import { fromBytes } from "@kvorum/proto/go";
import { fromKeyRange, singleKeyRange, rangeBetween, prefixRange } from "./key-range.ts";

const format = ({ key, rangeEnd }: KeyRange): [string, string] => [
  fromBytes(key),
  fromBytes(rangeEnd),
];

test("builds single-key, range, from-key and prefix ranges", () => {
  assert.deepEqual(format(singleKeyRange("a")), ["a", ""]);
  assert.deepEqual(format(rangeBetween("a", "c")), ["a", "c"]);
  assert.deepEqual(format(fromKeyRange("a")), ["a", "\0"]);
  assert.deepEqual(format(prefixRange("foo")), ["foo", "fop"]);
});

test("an empty prefix or start key selects all keys", () => {
  assert.deepEqual(format(prefixRange("")), ["\0", "\0"]);
  assert.deepEqual(format(fromKeyRange("")), ["\0", "\0"]);
});

test("the end of a prefix carries over 0xff, and is open when all bytes are 0xff", () => {
  assert.deepEqual([...prefixEnd(Uint8Array.of(0x61, 0xff, 0xff))], [0x62]);
  assert.deepEqual([...prefixEnd(Uint8Array.of(0xff, 0xff))], [0]);
});
