import assert from "node:assert/strict";
import { test } from "node:test";
import { ManualClock } from "../env/testing/manual-clock.ts";
import { Foreground, nextTurn, TurnSlicer } from "./turn.ts";

const SOME_TURNS = 10;

/** Pauses a slicer whose slice has expired and tracks whether it has resumed. */
function atPause(clock: ManualClock, foreground?: Foreground) {
  const slicer = new TurnSlicer(clock, foreground);
  clock.advance(1);
  let goesOn = false;
  const paused = slicer.pause().then(() => {
    goesOn = true;
  });
  return { paused, goesOn: () => goesOn };
}

async function someTurns(clock: ManualClock): Promise<void> {
  for (let turn = 0; turn < SOME_TURNS; turn++) await nextTurn(clock);
}

test("background work resumes in the next event-loop iteration when no request is in flight", async () => {
  const clock = new ManualClock();
  const foreground = new Foreground();
  foreground.begin();
  const { goesOn: withoutForeground } = atPause(clock);
  await someTurns(clock);
  assert.equal(withoutForeground(), true);
  foreground.end();
  const { goesOn } = atPause(clock, foreground);
  await someTurns(clock);
  assert.equal(goesOn(), true);
});

test("background work waits until the last in-flight request completes", async () => {
  const clock = new ManualClock();
  const foreground = new Foreground();
  foreground.begin();
  foreground.begin();
  const { paused, goesOn } = atPause(clock, foreground);
  await someTurns(clock);
  foreground.end();
  await someTurns(clock);
  assert.equal(goesOn(), false);
  foreground.end();
  assert.equal(goesOn(), false, "the answers leave first");
  await paused;
});

test("background work sleeps between slices only while requests are being served", async () => {
  const clock = new ManualClock();
  const foreground = new Foreground();
  const slicer = new TurnSlicer(clock, foreground);
  foreground.begin();
  foreground.end();
  clock.advance(1);
  let goesOn = false;
  const paused = slicer.pause().then(() => {
    goesOn = true;
  });
  await someTurns(clock);
  assert.equal(goesOn, false);
  clock.advance(1);
  await paused;
  clock.advance(1);
  await slicer.pause();
});

test("background work does not wait forever", async () => {
  const clock = new ManualClock();
  const foreground = new Foreground();
  foreground.begin();
  const { paused, goesOn } = atPause(clock, foreground);
  await someTurns(clock);
  clock.advance(2);
  await someTurns(clock);
  assert.equal(goesOn(), false);
  clock.advance(1);
  await paused;
});

test("background work also waits for a request that arrives while responses are being sent", async () => {
  const clock = new ManualClock();
  const foreground = new Foreground();
  foreground.begin();
  const { paused, goesOn } = atPause(clock, foreground);
  await someTurns(clock);
  foreground.end();
  foreground.begin();
  await someTurns(clock);
  assert.equal(goesOn(), false);
  foreground.end();
  await paused;
});

test("each background task has its own wait timeout, and all resume when the foreground is idle", async () => {
  const clock = new ManualClock();
  const foreground = new Foreground();
  foreground.begin();
  const first = atPause(clock, foreground);
  await someTurns(clock);
  const others = [atPause(clock, foreground), atPause(clock, foreground)];
  await someTurns(clock);
  clock.advance(2);
  await first.paused;
  await someTurns(clock);
  assert.deepEqual(
    others.map(({ goesOn }) => goesOn()),
    [false, false],
  );
  foreground.end();
  await Promise.all(others.map(({ paused }) => paused));
});

test("when event-loop iterations are slow, a slice may take a quarter of the time, up to its limit", async () => {
  const clock = new ManualClock();
  const slicer = new TurnSlicer(clock, undefined, 8);
  for (const [turnMs, sliceMs] of [
    [20, 5],
    [200, 8],
  ] as const) {
    while (!slicer.isOver) clock.advance(1);
    const paused = slicer.pause();
    clock.advance(turnMs);
    await paused;
    clock.advance(sliceMs - 1);
    assert.equal(slicer.isOver, false);
    clock.advance(1);
    assert.equal(slicer.isOver, true);
  }
});
