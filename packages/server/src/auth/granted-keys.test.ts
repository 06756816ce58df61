import assert from "node:assert/strict";
import { test } from "node:test";
import fc from "fast-check";
import { type KeyInterval, toKeyRange } from "../mvcc/key-range.ts";
import { GrantedKeys } from "./granted-keys.ts";

const ALPHABET = ["a", "b", "c"] as const;
/** All keys of up to two letters, plus one that sorts after them. */
const KEYS = ["", ...ALPHABET, ...ALPHABET.flatMap((a) => ALPHABET.map((b) => a + b)), "d"];

const key = fc.constantFrom(...KEYS.slice(1));
const range: fc.Arbitrary<KeyInterval> = fc
  .tuple(key, fc.oneof(fc.constantFrom("", "\0"), key))
  .map(([start, end]) => toKeyRange(Buffer.from(start), Buffer.from(end)));

/**
 * True if the range contains the point. Test points include each key's immediate successor, to cover the gaps between
 * keys.
 */
const contains = ({ start, end }: KeyInterval, at: string): boolean =>
  start <= at && (end === undefined || at < end);
const points = KEYS.flatMap((one) => [one, `${one}\0`]);

test("a range is covered if each of its keys is in some granted range", () => {
  fc.assert(
    fc.property(fc.array(range, { maxLength: 6 }), range, (granted, requested) => {
      const wanted = points.filter((at) => contains(requested, at));
      if (wanted.length === 0) wanted.push(requested.start);
      const expected = wanted.every((at) => granted.some((one) => contains(one, at)));
      assert.equal(new GrantedKeys(granted).covers(requested), expected);
    }),
    { numRuns: 5000 },
  );
});

test("a from-key permission does not cover earlier keys", () => {
  const granted = new GrantedKeys([toKeyRange(Buffer.from("b"), Buffer.from([0]))]);
  assert.ok(granted.covers(toKeyRange(Buffer.from("b"), Buffer.from([0]))));
  assert.ok(!granted.covers(toKeyRange(Buffer.from("a"), Buffer.from([0]))));
});
