import assert from "node:assert/strict";
import { test } from "node:test";
import { type Heap, HeapSizer, QUIET_MS } from "./heap-sizer.ts";

const MIB = 1024 * 1024;
const YOUNG_BYTES_MIN = 8 * MIB;
const STEP_MS = 10;
const HEAVY = 200 * MIB;
const LIGHT = 10 * MIB;

/** Models the parts of V8 that the sizer controls, in simulated time. */
class FakeHeap implements Heap {
  readonly sizer: HeapSizer;
  readonly collections: ("ordinary" | "reducing")[] = [];
  young = YOUNG_BYTES_MIN;
  resident = 100 * MIB;
  freed = 0;
  headroomPercent = 0;
  /** The number of ordinary collections of an idle process that leave the young generation as it is. */
  failingShrinks = 0;
  nowMs = 0;
  #quietMs = QUIET_MS;
  #allocated = 0;
  #mayGrow = true;
  #isReducing = false;
  #isCollecting = false;

  /** Starts after the collection that follows startup. */
  constructor(memoryBytes = Infinity, { idleMs = 2.5 * QUIET_MS } = {}) {
    this.young *= 2;
    this.sizer = new HeapSizer(this, memoryBytes);
    this.run(0, idleMs);
    this.collections.length = 0;
  }

  youngBytes = (): number => this.young;
  freedBytes = (): number => this.freed;
  residentBytes = (): number => this.resident;
  usedBytes(): number {
    return 20 * MIB;
  }
  allowYoungGrowth(isAllowed: boolean): void {
    this.#mayGrow = isAllowed;
  }
  setHeadroom(percent: number): void {
    this.headroomPercent = percent;
  }
  setMemoryReducing(isReducing: boolean): void {
    this.#isReducing = isReducing;
  }
  collect(): void {
    this.#isCollecting = true;
  }
  restartQuietTimer(): void {
    this.#quietMs = this.nowMs + QUIET_MS;
  }

  run(bytesPerSecond: number, durationMs: number): void {
    for (const endMs = this.nowMs + durationMs; this.nowMs < endMs; this.nowMs += STEP_MS) {
      this.#allocated += (bytesPerSecond * STEP_MS) / 1000;
      if (this.#allocated >= this.young / 2) {
        this.#allocated = 0;
        if (this.#mayGrow) this.young *= 2;
        this.sizer.onMinor(this.nowMs);
      }
      if (this.nowMs >= this.#quietMs) this.sizer.onQuiet(this.nowMs);
      if (this.#isCollecting) this.#finishCollection(bytesPerSecond === 0);
    }
  }

  #finishCollection(isIdle: boolean): void {
    this.#isCollecting = false;
    this.collections.push(this.#isReducing ? "reducing" : "ordinary");
    if (this.#isReducing || (isIdle && this.failingShrinks-- <= 0)) this.young = YOUNG_BYTES_MIN;
    this.sizer.onMajor(this.nowMs);
  }
}

test("a light load from the start keeps its optimized code, in a small young generation", () => {
  const heap = new FakeHeap(Infinity, { idleMs: STEP_MS });
  heap.run(LIGHT, 60_000);
  assert.equal(heap.young, YOUNG_BYTES_MIN);
  assert.deepEqual(heap.collections, []);
});

test("the young generation grows with a sustained load, and then stays as it is", () => {
  const heap = new FakeHeap();
  heap.run(HEAVY, 10_000);
  assert.equal(heap.young, 64 * MIB);
  heap.run(HEAVY, 120_000);
  assert.equal(heap.young, 64 * MIB);
  assert.ok(!heap.collections.includes("reducing"));
});

test("short jobs on top of a light load neither grow the heap nor cause a full collection", () => {
  const heap = new FakeHeap();
  for (let job = 0; job < 10; job++) {
    heap.run(LIGHT, 10_000);
    heap.run(HEAVY, 150);
  }
  assert.deepEqual([heap.young, heap.collections], [YOUNG_BYTES_MIN, []]);
});

test("the young generation stops at its share of the memory", () => {
  const heap = new FakeHeap(512 * MIB);
  heap.run(HEAVY, 10_000);
  assert.equal(heap.young, 16 * MIB);
});

for (const [failingShrinks, expected] of [
  [0, ["ordinary"]],
  [1, ["ordinary", "ordinary"]],
  [2, ["ordinary", "ordinary", "reducing"]],
] as const) {
  test(`an idle heap shrinks after a burst if ${failingShrinks} ordinary collections fail to`, () => {
    const heap = new FakeHeap();
    heap.failingShrinks = failingShrinks;
    heap.run(HEAVY, 3000);
    heap.run(0, 60_000);
    assert.deepEqual([heap.young, heap.collections], [YOUNG_BYTES_MIN, expected]);
  });
}

test("recurring bursts on top of a light load lose their optimized code once in ten minutes", () => {
  const heap = new FakeHeap();
  const countReducing = (): number => heap.collections.filter((kind) => kind === "reducing").length;
  for (let minute = 1; minute <= 25; minute++) {
    heap.run(HEAVY, 5000);
    heap.run(LIGHT, 55_000);
    assert.equal(countReducing(), Math.ceil(minute / 10), `minute ${minute}`);
  }
});

test("frequent full collections raise the headroom until two periods have been quiet", () => {
  const heap = new FakeHeap();
  heap.sizer.onMajor(heap.nowMs - 1000);
  assert.equal(heap.headroomPercent, 100);
  heap.sizer.onMajor(heap.nowMs);
  assert.equal(heap.headroomPercent, 200);
  heap.run(LIGHT, 1.5 * QUIET_MS);
  assert.deepEqual([heap.headroomPercent, heap.collections], [200, ["ordinary"]]);
  heap.run(LIGHT, QUIET_MS);
  assert.equal(heap.headroomPercent, 100);
});

test("growth of the RSS without frequent collections causes one collection", () => {
  const heap = new FakeHeap();
  heap.resident *= 2;
  heap.run(0, 60_000);
  assert.deepEqual(heap.collections, ["ordinary"]);
});

test("an idle process collects once after its index has shrunk by much", () => {
  const heap = new FakeHeap();
  heap.freed += MIB;
  heap.run(0, 3 * QUIET_MS);
  assert.equal(heap.collections.length, 0);
  heap.freed += 20 * MIB;
  heap.run(0, 3 * QUIET_MS);
  assert.deepEqual(heap.collections, ["ordinary"]);
});
