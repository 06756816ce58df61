import assert from "node:assert/strict";
import { test } from "node:test";
import { coloured } from "../host/style.ts";
import { cut, displayWidth, graphemesOf } from "./display-width.ts";

const FAMILY = "👨\u200d👩\u200d👧";

test("text is as wide as a terminal draws it", () => {
  const cases: readonly (readonly [string, number])[] = [
    ["abc", 3],
    ["日本ｱ", 5],
    ["✅⌚⭐", 6],
    ["❤", 1],
    ["❤\ufe0f", 2],
    ["1\ufe0f\u20e3", 2],
    [FAMILY, 2],
    ["🏳\ufe0f\u200d🌈", 2],
    ["👍🏽☝🏽", 4],
    ["🇩🇪🇫🇷", 4],
    ["e\u0301\u0323", 1],
    ["\u1112\u1161\u11ab", 2],
    ["ｶﾞ", 2],
    ["a\u200bb", 2],
    [coloured.bad("日本"), 4],
  ];
  for (const [text, width] of cases) assert.equal(displayWidth(text), width, text);
});

test("text is cut between graphemes", () => {
  assert.equal(cut("abcdef", 4), "abc…");
  assert.equal(cut("日本語", 6), "日本語");
  assert.equal(cut("日本語", 4), "日…");
  assert.equal(cut(FAMILY.repeat(3), 5), `${FAMILY}${FAMILY}…`);
  assert.equal(cut("e\u0301".repeat(3), 2), "e\u0301…");
  assert.equal(cut("🇩🇪🇫🇷", 3), "🇩🇪…");
});

test("long text has the same graphemes as its parts", () => {
  const parts = [FAMILY, "🇩🇪", "🇫🇷", "x", `e${"\u0301".repeat(600)}`, "👍🏽"];
  const all = Array.from({ length: 900 }, (_, i) => parts[(i * i + (i >> 3)) % parts.length]);
  assert.deepEqual(
    Array.from(graphemesOf(all.join("")), ({ text }) => text),
    all,
  );
});
