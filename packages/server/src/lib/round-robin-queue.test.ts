import assert from "node:assert/strict";
import { test } from "node:test";
import { RoundRobinQueue } from "./round-robin-queue.ts";

test("a lane keeps its group's turn for several items, while groups still alternate", () => {
  const queue = new RoundRobinQueue<string>(2);
  for (const item of ["a1", "a2", "a3"]) queue.push("one", 1, item);
  for (const item of ["b1", "b2"]) queue.push("one", 2, item);
  for (const item of ["c1", "c2"]) queue.push("two", 3, item);
  const order = Array.from({ length: queue.size }, () => queue.shift());
  assert.deepEqual(order, ["a1", "c1", "a2", "c2", "b1", "b2", "a3"]);
});
