import assert from "node:assert/strict";
import { test } from "node:test";
import { ManualClock } from "../env/testing/manual-clock.ts";
import { LeaseClock } from "./lease-clock.ts";

function setUp() {
  const clock = new ManualClock();
  const leaseClock = new LeaseClock({ clock, minTtlSeconds: 2 });
  const startMs = leaseClock.monotonicMs();
  return {
    elapsed: () => leaseClock.monotonicMs() - startMs,
    run: (ms: number) => {
      for (let left = ms; left > 0; left -= 100) {
        clock.advance(100);
        leaseClock.tick();
      }
    },
    stall: (ms: number) => clock.advance(ms),
  };
}

test("the clock advances while the process runs, whether or not it is read", () => {
  const { elapsed, run } = setUp();
  run(5_000);
  assert.equal(elapsed(), 5_000);
});

test("a stall and the grace period after it are excluded", () => {
  const { elapsed, run, stall } = setUp();
  run(1_000);
  stall(60_000);
  assert.equal(elapsed(), 1_000);
  run(1_000);
  assert.equal(elapsed(), 1_000, "the grace period is excluded");
  run(3_000);
  assert.equal(elapsed(), 4_000);
});

test("back-to-back stalls do not move the clock backward", () => {
  const { elapsed, run, stall } = setUp();
  run(1_000);
  stall(10_000);
  run(500);
  stall(10_000);
  assert.equal(elapsed(), 1_000);
  run(1_000);
  assert.equal(elapsed(), 1_000);
  run(200);
  assert.equal(elapsed(), 1_200);
});
