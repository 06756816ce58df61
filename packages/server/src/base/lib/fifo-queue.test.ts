import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { type QueueItem, FifoQueue } from "./fifo-queue.ts";

class Item implements QueueItem {
  readonly id: number;
  queueIndex = 0;

  constructor(id: number) {
    this.id = id;
  }
}

const toIds = (queue: FifoQueue<Item>): number[] => {
  const ids: number[] = [];
  queue.forEach(({ id }) => ids.push(id));
  return ids;
};

test("a queue behaves like a set as items are added, removed and added again", async () => {
  const step = fc.oneof(
    { weight: 5, arbitrary: fc.record({ push: fc.nat(60) }) },
    { weight: 3, arbitrary: fc.record({ remove: fc.nat(60) }) },
    { weight: 2, arbitrary: fc.record({ shift: fc.integer({ min: 1, max: 40 }) }) },
  );
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 400, size: "max" }), (steps) => {
      const items = Array.from({ length: 61 }, (_none, id) => new Item(id));
      const queue = new FifoQueue<Item>();
      const model = new Set<number>();
      for (const action of steps) {
        if ("push" in action) {
          if (model.has(action.push)) continue;
          queue.push(items[action.push]!);
          model.add(action.push);
        } else if ("remove" in action) {
          queue.delete(items[action.remove]!);
          model.delete(action.remove);
        } else {
          for (let count = 0; count < action.shift; count++) {
            const [first] = model;
            assert.equal(queue.shift()?.id, first);
            if (first !== undefined) model.delete(first);
          }
        }
        assert.equal(queue.size, model.size);
        assert.deepEqual(toIds(queue), [...model]);
      }
    }),
    { numRuns: 100 },
  );
});

test("deleting an item of another queue changes nothing", () => {
  const [queueA, queueB] = [new FifoQueue<Item>(), new FifoQueue<Item>()];
  const [first, second] = [new Item(1), new Item(2)];
  queueA.push(first);
  queueB.push(second);
  queueA.delete(second);
  assert.deepEqual([toIds(queueA), toIds(queueB)], [[1], [2]]);
});

test("forEach allows the visited item to be deleted", () => {
  const queue = new FifoQueue<Item>();
  for (let id = 0; id < 40; id++) queue.push(new Item(id));
  const visited: number[] = [];
  queue.forEach((item) => {
    visited.push(item.id);
    queue.delete(item);
  });
  assert.equal(visited.length, 40);
  assert.equal(queue.size, 0);
});
