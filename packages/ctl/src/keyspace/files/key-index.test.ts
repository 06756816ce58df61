import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { KeyIndex } from "./key-index.ts";

test("the index behaves like a set for sorted and unsorted input", async () => {
  const name = fc.string({ unit: fc.constantFrom("a", "b", "\0", "x".repeat(130)), maxLength: 5 });
  const names = fc.array(name, { maxLength: 80, size: "max" });
  const property = fc.property(names, names, names, (sorted, unsorted, probes) => {
    const [index, model] = [new KeyIndex(), new Set<string>()];
    for (const added of [[...new Set(sorted)].sort(), unsorted]) {
      for (const key of added) {
        assert.equal(index.add(Buffer.from(key)), !model.has(key));
        model.add(key);
      }
      for (const key of [...probes, ...model]) {
        assert.equal(index.has(Buffer.from(key)), model.has(key));
      }
    }
    assert.equal(index.size, model.size);
  });
  await fc.assert(property, { seed: 7, numRuns: 20 });
});

test("keys are found across pages, including keys larger than a page", () => {
  const keys = Array.from({ length: 400 }, (_, i) =>
    Buffer.from(`${1000 + i}`.padEnd(i === 200 ? 300_000 : 2000)),
  );
  const index = new KeyIndex();
  for (const key of keys) index.add(key);
  assert.ok(keys.every((key) => index.has(key) && !index.has(key.subarray(0, -1))));
});

test("keys with the same hash remain distinct", () => {
  const index = new KeyIndex();
  for (const key of ["z", "costarring"]) index.add(Buffer.from(key));
  assert.equal(index.has(Buffer.from("liquid")), false);
  assert.equal(index.add(Buffer.from("liquid")), true);
});
