import assert from "node:assert/strict";
import { test } from "node:test";
import { GrowingPause } from "./growing-pause.ts";

test("the delay grows with repeated attempts and resets after a long quiet period", () => {
  const pause = new GrowingPause({ firstMs: 10, longestMs: 100 });
  const times: number[] = [];
  for (let nowMs = 0; nowMs < 400; nowMs++) {
    if (!pause.isOver(nowMs)) continue;
    times.push(nowMs);
    pause.begin(nowMs);
  }
  assert.deepEqual(times, [0, 10, 30, 70, 150, 250, 350]);
  pause.begin(10_000);
  assert.ok(pause.isOver(10_010));
});
