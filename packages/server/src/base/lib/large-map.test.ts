import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { LargeMap } from "./large-map.ts";

test("a map of many parts behaves like one Map, also while it is iterated", async () => {
  const step = fc.record({ key: fc.nat(15), action: fc.constantFrom("add", "delete", "next") });
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 200, size: "max" }), (steps) => {
      const [actual, expected] = [new LargeMap<number, object>(2), new Map<number, object>()];
      let iterators = [actual.values(), expected.values()] as const;
      for (const [position, { key, action }] of steps.entries()) {
        if (action === "delete") {
          actual.delete(key);
          expected.delete(key);
        } else if (action === "next") {
          const result = iterators[0].next();
          assert.deepEqual(result, iterators[1].next());
          if (result.done === true) iterators = [actual.values(), expected.values()];
        } else if (!actual.has(key)) {
          actual.add(key, { position });
          expected.set(key, { position });
        }
        assert.deepEqual([actual.size, actual.get(key)], [expected.size, expected.get(key)]);
      }
      assert.deepEqual([...actual.values()], [...expected.values()]);
    }),
  );
});
