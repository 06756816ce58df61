import assert from "node:assert/strict";
import { test } from "node:test";
import { KeyIndex } from "../index/key-index.ts";
import { RecordCache } from "./record-cache.ts";

test("a handle from before the page numbers wrapped around is a miss", () => {
  const cache = new RecordCache(256);
  const early = new KeyIndex();
  early.put(2, 0);
  cache.put(early, Buffer.alloc(10, 2));
  const late = new KeyIndex();
  const record = Buffer.alloc(10, 3);
  let foundSameHandle = 0;
  // A page fits one such record, and there are 2^20 page numbers.
  for (let round = 0; round < 2 ** 20 + 10; round++) {
    late.put(3 + round, 0);
    cache.put(late, record);
    if (late.cacheHandle === early.cacheHandle) {
      foundSameHandle += 1;
      assert.equal(cache.get(early), undefined);
      assert.deepEqual(cache.get(late), record);
    }
    late.compact(3 + round, () => undefined);
  }
  assert.equal(foundSameHandle, 1);
});
