import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { bytesToKey } from "./bytes.ts";
import { sortKeyIndexes } from "./key-order.ts";
import type { PackedKeys } from "./run-sorter.ts";
import { Prng } from "./testing/prng.ts";

const noYield = (): Promise<void> => Promise.resolve();

function pack(keys: readonly string[]): PackedKeys {
  const bytes = Buffer.from(keys.join(""), "latin1");
  let end = 0;
  const ends = Uint32Array.from(keys, (key) => (end += key.length));
  return { bytes, starts: ends.map((index, i) => index - keys[i]!.length), ends };
}

async function sorted(keys: readonly string[]): Promise<string[]> {
  return Array.from(await sortKeyIndexes(pack(keys), noYield), (index) => keys[index]!);
}

test("the sort is stable for any number and length of equal keys", async () => {
  for (const length of [1, 5000]) {
    const keys = Array.from({ length: 200 }, (_none, index) =>
      (index % 3 === 0 ? "b" : "a").repeat(length),
    );
    const positions = keys.map((_key, index) => index);
    const expected = [1, 2].flatMap((round) =>
      positions.filter((index) => (index % 3 === 0) === (round === 2)),
    );
    assert.deepEqual([...(await sortKeyIndexes(pack(keys), noYield))], expected);
  }
  const many = Array.from({ length: 40_000 }, () => "same");
  assert.deepEqual(
    [...(await sortKeyIndexes(pack(many), noYield))],
    many.map((_key, index) => index),
  );
});

test("keys are sorted in byte order", async () => {
  const prefixArb = fc.constantFrom("", "a", "registry/", "registry/pods/");
  const tailArb = fc.uint8Array({ maxLength: 3 });
  const keyArb = fc.tuple(prefixArb, tailArb).map(([head, tail]) => head + bytesToKey(tail));
  const keysArb = fc.uniqueArray(keyArb, { maxLength: 300, size: "max" });
  await fc.assert(
    fc.property(keysArb, async (keys) => {
      assert.deepEqual(await sorted(keys), [...keys].sort());
    }),
  );
});

test("a long chain of keys that are prefixes of each other is sorted", async () => {
  const keys = Array.from({ length: 7000 }, (_none, index) => Buffer.alloc(index + 1, "a"));
  const bytes = Buffer.concat(keys.toReversed());
  let end = 0;
  const ends = Uint32Array.from(keys, (_key, index) => (end += keys.length - index));
  const starts = ends.map((index, i) => index - (keys.length - i));
  let yields = 0;
  const order = await sortKeyIndexes({ bytes, starts, ends }, () => {
    yields++;
    return Promise.resolve();
  });
  assert.deepEqual(
    [...order],
    keys.map((_key, index) => keys.length - 1 - index),
  );
  assert.ok(yields > 100, `${yields} yields`);
});

test("the memory needed for sorting does not depend on key length", async () => {
  const packed = pack(Array.from({ length: 20_000 }, () => "k".repeat(2000)));
  const bytesBefore = process.memoryUsage().arrayBuffers;
  let bytes = 0;
  await sortKeyIndexes(packed, () => {
    bytes = Math.max(bytes, process.memoryUsage().arrayBuffers - bytesBefore);
    return Promise.resolve();
  });
  assert.ok(bytes < 50_000_000, `${bytes} bytes`);
});

test("inputs larger than one chunk are sorted, yielding in between", async () => {
  const keys = Array.from(
    { length: 50_000 },
    (_none, index) => `k${(index * 2_654_435_761) % 2 ** 32}`,
  );
  let yields = 0;
  const order = await sortKeyIndexes(pack(keys), () => {
    yields++;
    return Promise.resolve();
  });
  assert.deepEqual(
    Array.from(order, (index) => keys[index]),
    [...keys].sort(),
  );
  assert.ok(yields > 4, `${yields} yields`);
});

test("many duplicates of a few keys are sorted stably among the other keys", async () => {
  const prng = new Prng(7);
  const common = ["a", "ab", "ab\0", "abc", "b\xff"];
  const keys = Array.from({ length: 120_000 }, () =>
    prng.chance(0.8) ? common[prng.nextInt(common.length)]! : `ab${prng.nextInt(30_000)}`,
  );
  const expected = keys.map((_key, index) => index);
  expected.sort((a, b) => (keys[a] === keys[b] ? a - b : keys[a]! < keys[b]! ? -1 : 1));
  assert.deepEqual([...(await sortKeyIndexes(pack(keys), noYield))], expected);
});
