import assert from "node:assert/strict";
import { test } from "node:test";
import type { Entry } from "../../consensus/raft/messages.ts";
import { type SimClock, SimTime } from "../../testing/sim/sim-clock.ts";
import { ApplyQueue, type LongApply } from "./apply-queue.ts";

interface Fixture {
  readonly time: SimTime;
  readonly clock: SimClock;
  readonly queue: ApplyQueue;
  readonly events: string[];
  /** The last index passed to `onApplied`. */
  readonly applied: { index: number };
  /** The durations passed to `onSlow`, in milliseconds. */
  readonly slow: number[];
  readonly state: { isPaused: boolean; failsAt: number; longAt: number; longFails: boolean };
}

/** Applying an entry takes a millisecond. */
function setUp(): Fixture {
  const time = new SimTime();
  const clock = time.createClock();
  const events: string[] = [];
  const slow: number[] = [];
  const applied = { index: 0 };
  const state = { isPaused: false, failsAt: 0, longAt: 0, longFails: false };
  /** A long apply that takes one second. */
  const long = (index: number): LongApply => ({
    run: async () => {
      events.push(`${index} runs`);
      await new Promise<void>((resolve) => void clock.setTimer(1000, resolve));
      if (state.longFails) throw new Error(`no ${index}`);
    },
    finish: () => events.push(String(index)),
  });
  const queue = new ApplyQueue({
    clock,
    apply: ({ index }) => {
      if (index === state.failsAt) throw new Error(`no ${index}`);
      if (index === state.longAt) return long(index);
      clock.work(1);
      events.push(String(index));
      return undefined;
    },
    onApplied: (index) => (applied.index = index),
    isPaused: () => state.isPaused,
    slowMs: 100,
    onSlow: (tookMs) => slow.push(tookMs),
    onFatal: (error, index) => events.push(`fatal at ${index}: ${(error as Error).message}`),
  });
  return { time, clock, queue, events, slow, state, applied };
}

function entries(from: number, to: number): Entry[] {
  return Array.from({ length: to - from + 1 }, (_, i) => {
    return { term: 1, index: from + i, type: "EntryNormal", data: Buffer.alloc(0) } as const;
  });
}

const range = (from: number, to: number): string[] => entries(from, to).map((e) => String(e.index));

test("entries beyond one time slice are applied later, in order and exactly once", async () => {
  const { queue, events, time } = setUp();
  queue.push(entries(1, 3), () => events.push("first done"));
  assert.deepEqual(events, [...range(1, 3), "first done"]);
  events.length = 0;
  queue.push(entries(4, 103), () => events.push("second done"));
  queue.push(entries(104, 106), () => events.push("third done"));
  assert.ok(events.length < 100, "the queue yields to the event loop");
  await time.run(1_000);
  assert.deepEqual(events, [...range(4, 103), "second done", ...range(104, 106), "third done"]);
  assert.ok(queue.isEmpty);
});

test("the queue reads the clock after a few large entries", () => {
  const { queue, events } = setUp();
  const long = entries(1, 40).map((entry) => ({ ...entry, data: Buffer.alloc(20_000) }));
  queue.push(long, () => undefined);
  assert.equal(events.length, 5, "the time slice ends after five 1 ms entries");
});

test("during a long apply, later entries wait and earlier ones are reported as applied", async () => {
  const { queue, events, time, state, applied } = setUp();
  state.longAt = 3;
  queue.push(entries(1, 3), () => events.push("first done"));
  queue.push(entries(4, 5), () => events.push("second done"));
  queue.resume();
  assert.deepEqual(events, ["1", "2", "3 runs"]);
  assert.equal(applied.index, 2);
  await time.run(2000);
  assert.deepEqual(events.slice(3), ["3", "first done", "4", "5", "second done"]);
  assert.equal(applied.index, 5);
});

test("a slow stall is reported when applying resumes", async () => {
  const { clock, queue, slow, state } = setUp();

  // Only the second pause exceeds the threshold.
  for (const pauseMs of [100, 101]) {
    state.isPaused = true;
    queue.push(entries(1, 1), () => undefined);
    clock.work(pauseMs);
    assert.deepEqual(slow, []);
    state.isPaused = false;
    queue.resume();
  }
  assert.deepEqual(slow, [101]);
  assert.equal(queue.slowTotal, 1);

  // A long apply counts as a stall too.
  const other = setUp();
  other.state.longAt = 1;
  other.queue.push(entries(1, 1), () => undefined);
  await other.time.run(2_000);
  assert.deepEqual(other.slow, [1000]);
  assert.equal(other.queue.slowTotal, 1);
});

test("a snapshot supersedes the entries after a long apply, which runs to completion", async () => {
  const { queue, events, time, state } = setUp();
  state.longAt = 1;
  queue.push(entries(1, 2), () => events.push("done"));
  queue.skipAll();
  const waiting = queue.waitForLongApply().then(() => events.push("no longer"));
  queue.push(entries(8, 9), () => events.push("new done"));
  await time.run(2000);
  await waiting;
  assert.deepEqual(events.slice(0, 3), ["1 runs", "done", "1"]);
  assert.deepEqual(events.filter((event) => event !== "no longer").slice(3), [
    "8",
    "9",
    "new done",
  ]);
});

test("a long apply is not finished after stop, and a failed one is fatal", async () => {
  const stopped = setUp();
  stopped.state.longAt = 1;
  stopped.queue.push(entries(1, 2), () => stopped.events.push("done"));
  stopped.queue.stop();
  await stopped.time.run(2000);
  assert.deepEqual(stopped.events, ["1 runs"]);
  const failed = setUp();
  Object.assign(failed.state, { longAt: 1, longFails: true });
  failed.queue.push(entries(1, 2), () => failed.events.push("done"));
  await failed.time.run(2000);
  assert.deepEqual(failed.events, ["1 runs", "fatal at 1: no 1"]);
});

test("nothing is applied while paused, and resuming continues with the next entry", async () => {
  const { queue, events, time, state } = setUp();
  queue.push(entries(1, 100), () => events.push("done"));
  const applied = events.length;
  state.isPaused = true;
  await time.run(100);
  assert.equal(events.length, applied);
  queue.push(entries(101, 101), () => events.push("done too"));
  assert.equal(events.length, applied);
  state.isPaused = false;
  queue.resume();
  await time.run(1_000);
  assert.deepEqual(events, [...range(1, 100), "done", "101", "done too"]);
});

test("a snapshot supersedes queued entries, which complete without being applied", async () => {
  const { queue, events, time } = setUp();
  queue.push(entries(1, 100), () => events.push("done"));
  const applied = events.length;
  queue.push(entries(101, 102), () => events.push("done too"));
  queue.skipAll();
  assert.deepEqual(events.slice(applied), ["done", "done too"]);
  await time.run(100);
  queue.push(entries(200, 200), () => events.push("done again"));
  assert.deepEqual(events.slice(applied + 2), ["200", "done again"]);
});

test("the queue halts on an apply error or on stop", async () => {
  const { queue, events, state, time } = setUp();
  state.failsAt = 2;
  queue.push(entries(1, 3), () => events.push("done"));
  queue.push(entries(4, 4), () => events.push("done"));
  await time.run(100);
  assert.deepEqual(events, ["1", "fatal at 2: no 2"]);
  const other = setUp();
  other.queue.push(entries(1, 100), () => other.events.push("done"));
  other.queue.stop();
  const applied = other.events.length;
  await other.time.run(100);
  assert.equal(other.events.length, applied);
});

test("a long apply may fail after stop, because its store is closed", async () => {
  const { queue, events, state, time } = setUp();
  Object.assign(state, { longAt: 1, longFails: true });
  queue.push(entries(1, 2), () => events.push("done"));
  queue.stop();
  await time.run(2000);
  assert.deepEqual(events, ["1 runs"]);
});
