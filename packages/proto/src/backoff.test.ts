import assert from "node:assert/strict";
import { test } from "node:test";
import { Backoff } from "./backoff.ts";

test("a backoff doubles, stays at its maximum through a long outage, and restarts after a reset", () => {
  const backoff = new Backoff(10, 50);
  const delays = Array.from({ length: 2000 }, () => backoff.nextMs());
  assert.deepEqual([...delays.slice(0, 4), delays.at(-1)], [10, 20, 40, 50, 50]);
  backoff.reset();
  assert.equal(backoff.nextMs(), 10);
});
