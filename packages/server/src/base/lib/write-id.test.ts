import assert from "node:assert/strict";
import { test } from "node:test";
import { parseWriteId } from "./write-id.ts";

const POSITION = "694d9b7c01e2f105.2a";

test("the stored part of the hash depends on every character of a nonce, and on its length", () => {
  const nonces = new Set<string>();
  for (let length = 16; length <= 64; length++) {
    for (let offset = 0; offset < length; offset++) {
      for (const text of "01p-") nonces.add(text.padStart(offset + 1, "0").padEnd(length, "0"));
    }
  }
  const ids = [...nonces].map((nonce) => parseWriteId(`${POSITION}.${nonce}`));
  assert.equal(new Set(ids.map(({ hash0, hash1 }) => `${hash0} ${hash1}`)).size, nonces.size);
});

test("the result does not depend on the ID that was parsed before", () => {
  const parse = (text: string): unknown => {
    try {
      return parseWriteId(text);
    } catch (error) {
      return String(error);
    }
  };
  for (const length of [16, 17, 18, 19, 64]) {
    const previous = `${POSITION}.${"a".repeat(length)}`;
    for (let offset = 0; offset <= previous.length; offset++) {
      for (const edit of ["", "b", "bb", ".", "\n"]) {
        const text = previous.slice(0, offset) + edit + previous.slice(offset + 1);
        parse(`${"0".repeat(16)}.1.${"0".repeat(30)}`);
        const expected = parse(text);
        parse(previous);
        assert.deepEqual(parse(text), expected, text);
      }
    }
  }
});

test("the hash is that of 0.7.0, because members of different releases must agree on it", () => {
  const { hash0, hash1, hash2 } = parseWriteId(`${POSITION}.0123456789abcdef_`);
  assert.deepEqual(
    { hash0, hash1, hash2 },
    { hash0: 1796279731, hash1: -1293334012, hash2: 930116788 },
  );
});
