import assert from "node:assert/strict";
import { test } from "node:test";
import { shellQuote } from "@kvorum/proto/text";
import { parseLine } from "./parse-line.ts";

test("quotes group words, and nothing is expanded", () => {
  assert.deepEqual(
    parseLine(String.raw` put  'a b'"c \" \n"\ d '' $HOME ~ * #fff a\; # it's a comment`),
    ["put", String.raw`a bc " \n d`, "", "$HOME", "~", "*", "#fff", "a;"],
  );
  assert.deepEqual(parseLine("#!/bin/sh"), []);
});

test("the words of a printed command survive", () => {
  const words = ["it's", "#", "|", "a;", '"', "\\", "é 日本", "x".repeat(1_500_000)];
  assert.deepEqual(parseLine(words.map((word) => shellQuote(word)).join(" ")), words);
});

test("lines that end with CR alone are rejected", () => {
  assert.throws(() => parseLine("put a 1\rput b 2"), /carriage return/);
});

for (const line of [
  "put a 'b",
  'put a b"',
  "put a \\",
  "del a | cat",
  "del a; get b",
  "get a >f",
  "get a 2>&1",
  "del a && x",
]) {
  test(`${line} is rejected`, () => assert.throws(() => parseLine(line), { exitCode: 128 }));
}
