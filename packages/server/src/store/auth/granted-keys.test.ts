import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { LeaseKeys } from "../lease/lease-keys.ts";
import { type KeyInterval, toKeyInterval } from "../mvcc/key-interval.ts";
import { GrantedKeys } from "./granted-keys.ts";

const ALPHABET = ["a", "b", "c"] as const;
/** All keys of up to two letters, plus one that sorts after them. */
const KEYS = ["", ...ALPHABET, ...ALPHABET.flatMap((a) => ALPHABET.map((b) => a + b)), "d"];

const key = fc.constantFrom(...KEYS.slice(1));
const range: fc.Arbitrary<KeyInterval> = fc
  .tuple(key, fc.oneof(fc.constantFrom("", "\0"), key))
  .map(([start, end]) => toKeyInterval(Buffer.from(start), Buffer.from(end)));

/**
 * True if the range contains the point. Test points include each key's immediate successor, to cover the gaps between
 * keys.
 */
const contains = ({ start, end }: KeyInterval, point: string): boolean =>
  start <= point && (end === undefined || point < end);
const points = KEYS.flatMap((key) => [key, `${key}\0`]);

test("a range is covered if each of its keys is in some granted range", async () => {
  await fc.assert(
    fc.property(fc.array(range, { maxLength: 6 }), range, (granted, requested) => {
      const requestedPoints = points.filter((point) => contains(requested, point));
      if (requestedPoints.length === 0) requestedPoints.push(requested.start);
      const expected = requestedPoints.every((point) =>
        granted.some((item) => contains(item, point)),
      );
      assert.equal(new GrantedKeys(granted).covers(requested), expected);
    }),
    { numRuns: 5000 },
  );
});

test("a from-key permission does not cover earlier keys", () => {
  const granted = new GrantedKeys([toKeyInterval(Buffer.from("b"), Buffer.from([0]))]);
  assert.ok(granted.covers(toKeyInterval(Buffer.from("b"), Buffer.from([0]))));
  assert.ok(!granted.covers(toKeyInterval(Buffer.from("a"), Buffer.from([0]))));
});

test("checking a sorted set by granted range agrees with checking each key", async () => {
  await fc.assert(
    fc.property(fc.array(range), fc.array(key, { maxLength: 4 }), (ranges, keys) => {
      const granted = new GrantedKeys(ranges);
      const sorted = new LeaseKeys();
      for (const each of keys) sorted.add(each);
      assert.equal(granted.hasAll(sorted), granted.hasAll(keys));
    }),
  );
});
