import assert from "node:assert/strict";
import { test } from "node:test";
import { colored } from "../io/style.ts";
import { codePointsWidth, displayWidth, splitGraphemes, truncate } from "./display-width.ts";

const FAMILY = "👨\u200d👩\u200d👧";

test("displayWidth matches terminal rendering", () => {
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
    [colored.bad("日本"), 4],
  ];
  for (const [text, width] of cases) assert.equal(displayWidth(text), width, text);
});

test("code point widths match the tables of etcdctl 3.7", () => {
  const texts = ["🇩🇪", "\u3164", "\u1160", "\u2028", "\u00ad", "日本"];
  assert.deepEqual(texts.map(codePointsWidth), [4, 2, 1, 0, 0, 4]);
});

test("text is truncated between graphemes", () => {
  assert.equal(truncate("abcdef", 4), "abc…");
  assert.equal(truncate("日本語", 6), "日本語");
  assert.equal(truncate("日本語", 4), "日…");
  assert.equal(truncate(FAMILY.repeat(3), 5), `${FAMILY}${FAMILY}…`);
  assert.equal(truncate("e\u0301".repeat(3), 2), "e\u0301…");
  assert.equal(truncate("🇩🇪🇫🇷", 3), "🇩🇪…");
});

test("windowed segmentation never splits a grapheme", () => {
  const parts = [FAMILY, "🇩🇪", "🇫🇷", "x", `e${"\u0301".repeat(600)}`, "👍🏽"];
  const all = Array.from({ length: 900 }, (_, i) => parts[(i * i + (i >> 3)) % parts.length]);
  assert.deepEqual(
    Array.from(splitGraphemes(all.join("")), ({ text }) => text),
    all,
  );
});
