import assert from "node:assert/strict";
import { test } from "node:test";
import { PipelineWindow } from "./pipeline-window.ts";

/** Returns the window's sizes after it has settled on a link that carries one request in `transmitMs`. */
function settle(roundTripMs: number, transmitMs: number): { min: number; max: number } {
  const window = new PipelineWindow(1, 128);
  const inFlight: { sentMs: number; doneMs: number }[] = [];
  const sizes: number[] = [];
  for (let nowMs = 0, freeMs = 0; sizes.length < 2_000; sizes.push(window.size)) {
    while (inFlight.length < window.size) {
      freeMs = Math.max(freeMs, nowMs) + transmitMs;
      inFlight.push({ sentMs: nowMs, doneMs: freeMs + roundTripMs });
    }
    const { sentMs, doneMs } = inFlight.shift()!;
    nowMs = doneMs;
    window.onResponse(doneMs - sentMs);
  }
  return { min: Math.min(...sizes.slice(1_000)), max: Math.max(...sizes.slice(1_000)) };
}

test("the window fills a long link, and stays small on a thin one", () => {
  const long = settle(400, 10);
  assert.ok(long.min >= 41, JSON.stringify(long));
  assert.ok(settle(50, 500).max <= 5);
  assert.equal(settle(400, 0).max, 128);
});
