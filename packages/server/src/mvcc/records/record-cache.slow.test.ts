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
  let handleCollisions = 0;
  // A page fits one such record, and there are 2^20 page numbers.
  for (let i = 0; i < 2 ** 20 + 10; i++) {
    late.put(3 + i, 0);
    cache.put(late, record);
    if (late.cacheHandle === early.cacheHandle) {
      handleCollisions += 1;
      assert.equal(cache.get(early), undefined);
      assert.deepEqual(cache.get(late), record);
    }
    late.compact(3 + i, () => undefined);
  }
  assert.equal(handleCollisions, 1);
});
