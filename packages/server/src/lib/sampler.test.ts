import assert from "node:assert/strict";
import { test } from "node:test";
import { Sampler } from "./sampler.ts";

test("of 350 events in a second, the first 100 and two more are sampled, and the count resets in the next second", () => {
  const sampler = new Sampler();
  const passed = (atMs: number): number =>
    Array.from({ length: 350 }, () => sampler.sample(atMs)).filter(Boolean).length;
  assert.equal(passed(5_999), 102);
  assert.equal(passed(6_000), 102);
});
