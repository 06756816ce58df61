import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate } from "node:timers/promises";
import { RequestWindow } from "./request-window.ts";

/** Returns how many requests of `bytes` start at once, after earlier ones have taken these times. */
async function countInFlight(latenciesMs: readonly number[], bytes: number): Promise<number> {
  let nowMs = 0;
  const window = new RequestWindow(4, () => nowMs);
  for (const latencyMs of latenciesMs) {
    await window.start(bytes, () => Promise.resolve((nowMs += latencyMs)));
    await window.finish();
  }
  let started = 0;
  const fill = async (): Promise<void> => {
    for (;;) await window.start(bytes, () => new Promise(() => started++));
  };
  await Promise.race([fill(), setImmediate()]);
  return started;
}

const steady = (ms: number): number[] => Array.from({ length: 600 }, () => ms);

test("the window grows with the latency, within a bound on requests and on bytes", async () => {
  assert.equal(await countInFlight(steady(2), 1000), 4);
  assert.equal(await countInFlight(steady(300), 1000), 60);
  assert.equal(await countInFlight(steady(4000), 1000), 256);
  assert.equal(await countInFlight(steady(300), 512 * 1024), 8);
});

test("one slow response does not open the window, and queued responses close it", async () => {
  assert.equal(await countInFlight([500], 1000), 4);
  assert.equal(await countInFlight([...steady(500), ...steady(2000)], 1000), 4);
});

test("no request starts after a failure", async () => {
  const window = new RequestWindow(1);
  await window.start(0, () => Promise.reject(new Error("first")));
  await assert.rejects(
    window.start(0, () => assert.fail("started")),
    /first/,
  );
  await window.settle();
  await assert.rejects(window.finish(), /first/);
});
