import assert from "node:assert/strict";
import { test } from "node:test";
import { LeafAllocator } from "./leaf-allocator.ts";

test("of the chunks that have become empty, only one is kept for reuse", () => {
  const allocator = new LeafAllocator();
  const allocate = () => Array.from({ length: 2048 }, () => allocator.allocate(4096));
  const regions = allocate();
  const chunks = new Set(regions.map(({ bytes }) => bytes));
  assert.ok(chunks.size > 1);
  for (const region of regions) allocator.release(region);
  const reused = allocate().filter(({ bytes }) => chunks.has(bytes));
  assert.equal(new Set(reused.map(({ bytes }) => bytes)).size, 1);
});
