import assert from "node:assert/strict";
import { test } from "node:test";
import { TurnBudget } from "./turn-budget.ts";

/** A budget of one millisecond, of which each request takes half. */
function createBudget(): { pace: () => Promise<void> | undefined; nextIteration: () => void } {
  let nowMs = 0;
  let deferred: (() => void)[] = [];
  const clock = { defer: (callback: () => void) => void deferred.push(callback) };
  const budget = new TurnBudget({ clock });
  const nextIteration = (): void => {
    const due = deferred;
    deferred = [];
    for (const callback of due) callback();
  };
  return { pace: () => budget.pace((nowMs += 0.5), 1), nextIteration };
}

test("requests run until the budget is spent, then all wait for the next event-loop iteration", async () => {
  const { pace, nextIteration } = createBudget();
  assert.equal(pace(), undefined);
  assert.equal(pace(), undefined);
  const waits = [pace(), pace()];
  assert.ok(waits.every((wait) => wait instanceof Promise));
  nextIteration();
  await Promise.all(waits);
  assert.equal(pace(), undefined);
});

test("idle time before an iteration's first request does not count against the budget", () => {
  const { pace, nextIteration } = createBudget();
  for (let i = 0; i < 5; i++) {
    assert.equal(pace(), undefined);
    nextIteration();
  }
});
