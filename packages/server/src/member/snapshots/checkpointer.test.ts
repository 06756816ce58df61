import assert from "node:assert/strict";
import { test } from "node:test";
import { createConfState, type SnapshotMetadata } from "../../consensus/raft/messages.ts";
import { SimTime } from "../../testing/sim/sim-clock.ts";
import type { WalAppend } from "../../consensus/wal/wal.ts";
import { StableLog } from "../log/stable-log.ts";
import { Checkpointer } from "./checkpointer.ts";

const MIB = 1024 * 1024;

function metadataAt(index: number): SnapshotMetadata {
  return { index, term: 1, confState: createConfState() };
}

interface Fixture {
  readonly wal: { bytes: number };
  readonly time: SimTime;
  readonly checkpointer: Checkpointer;
  readonly stableLog: StableLog;
  readonly state: Record<
    "pendingBytes" | "applied" | "raftApplied" | "replicated" | "storeBytes",
    number
  > & {
    fails: boolean;
  };
  readonly events: string[];
}

/** Entries 1 to 100. A checkpoint takes 50 ms and covers the entries applied when it started. */
function setUp(entryBytes = 0, catchupEntries = 5, logBytesMax?: number): Fixture {
  const time = new SimTime();
  const clock = time.createClock();
  const state = {
    pendingBytes: 0,
    applied: 0,
    raftApplied: Infinity,
    replicated: 0,
    storeBytes: Infinity,
    fails: false,
  };
  const events: string[] = [];
  const data = Buffer.alloc(entryBytes);
  const entries = Array.from({ length: 100 }, (_, i) => {
    return { index: i + 1, term: 1, type: "EntryNormal", data } as const;
  });
  const hardState = { term: 1, vote: 0n, commit: 100 };
  const previous = { index: 0, term: 0 };
  const stableLog = new StableLog({ previous, entries, hardState, checkpoint: metadataAt(0) });
  const wal = {
    bytes: 0,
    append: ({ checkpoint }: WalAppend) => {
      events.push(`note ${checkpoint?.index}`);
      return Promise.resolve();
    },
    release: (index: number) => {
      events.push(`release ${index}`);
      return Promise.resolve();
    },
  };
  const checkpointer = new Checkpointer({
    clock,
    backend: () => state,
    stableLog,
    wal,
    neededAfter: () => state.replicated,
    storeBytes: () => state.storeBytes,
    raftApplied: () => state.raftApplied,
    checkpoint: async () => {
      const { applied } = state;
      await clock.sleep(50);
      if (state.fails) throw new Error("disk full");
      state.pendingBytes = 0;
      events.push(`checkpoint ${applied}`);
      return metadataAt(applied);
    },
    snapshotCount: 20,
    catchupEntries,
    logBytesMax,
    onCaughtUp: () => events.push("relieved"),
    onFatal: (error) => events.push(`fatal: ${(error as Error).message}`),
  });
  return { time, checkpointer, stableLog, state, events, wal };
}

test("applied entries are checkpointed promptly, but the log is released only periodically", async () => {
  const { time, checkpointer, stableLog, state, events } = setUp();
  state.applied = 10;
  checkpointer.onApplied();
  checkpointer.onApplied();
  await time.run(1_000);
  assert.deepEqual(events.splice(0), ["checkpoint 10", "relieved"]);
  assert.equal(stableLog.firstIndex(), 1);
  state.applied = 30;
  checkpointer.onApplied();
  await time.run(2_000);
  assert.deepEqual(events, ["checkpoint 30", "note 30", "release 25", "relieved"]);
  assert.equal(stableLog.firstIndex(), 26);
});

test("a trickle of changes is collected for seconds, unless it ends or grows", async () => {
  const countCheckpoints = async (entries: number, entryBytes: number) => {
    const { time, checkpointer, state, events } = setUp();
    for (let i = 1; i <= entries; i++) {
      state.applied = i;
      state.pendingBytes += entryBytes;
      checkpointer.onApplied();
      await time.run(i * 70);
    }
    await time.run(entries * 70 + 300);
    const checkpoints = events.filter((event) => event.startsWith("checkpoint"));
    assert.equal(checkpoints.at(-1), `checkpoint ${entries}`);
    return checkpoints.length;
  };
  assert.equal(await countCheckpoints(20, 100), 1);
  assert.equal(await countCheckpoints(100, 100), 3);
  assert.equal(await countCheckpoints(18, MIB / 2), 5);
});

test("a large WAL is released before the entry count is reached", async () => {
  const { time, checkpointer, state, events, wal } = setUp();
  state.applied = 10;
  wal.bytes = 300 * MIB;
  checkpointer.onApplied();
  await time.run(1_000);
  assert.equal(events.at(-2), "release 5");
});

test("an oversized log retains its newest entries for followers", async () => {
  const { time, checkpointer, stableLog, state } = setUp(3 * MIB, 5000);
  state.applied = 100;
  checkpointer.onApplied();
  await time.run(1_000);
  assert.equal(stableLog.bytes, 192 * MIB);
});

test("a member with little memory retains a shorter log", async () => {
  const { time, checkpointer, stableLog, state } = setUp(MIB, 5000, 32 * MIB);
  state.applied = 100;
  checkpointer.onApplied();
  await time.run(1_000);
  assert.equal(stableLog.bytes, 24 * MIB);
});

test("entries are retained for a lagging follower, and only a few once it has caught up", async () => {
  const { time, checkpointer, stableLog, state, events } = setUp(MIB, 5000);
  Object.assign(state, { applied: 99, replicated: 40 });
  checkpointer.onApplied();
  await time.run(1_000);
  assert.equal(stableLog.firstIndex(), 41);
  Object.assign(state, { applied: 100, replicated: 100 });
  checkpointer.onApplied();
  await time.run(2_000);
  assert.equal(stableLog.bytes, 6 * MIB);
  assert.equal(events.at(-2), "release 94");
});

test("a lagging member is left more log if the store is large", async () => {
  for (const [storeBytes, retainedBytes] of [
    [MIB, 48 * MIB],
    [256 * MIB, 96 * MIB],
    [1024 * MIB, 200 * MIB],
  ]) {
    const { time, checkpointer, stableLog, state } = setUp(2 * MIB, 5000);
    Object.assign(state, { applied: 100, storeBytes });
    checkpointer.onApplied();
    await time.run(1_000);
    assert.equal(stableLog.bytes, retainedBytes);
  }
});

test("more catch-up entries than the default are retained even if no follower lags", async () => {
  const { time, checkpointer, stableLog, state } = setUp(MIB, 5001);
  Object.assign(state, { applied: 100, replicated: 100 });
  checkpointer.onApplied();
  await time.run(1_000);
  assert.equal(stableLog.firstIndex(), 1);
});

test("a large backlog is written at once, and applying waits for it", async () => {
  const { time, checkpointer, state, events } = setUp();
  state.pendingBytes = 200 * MIB;
  assert.ok(checkpointer.isBehind);
  checkpointer.onApplied();
  await time.run(60);
  assert.deepEqual(events, ["checkpoint 0", "relieved"]);
  assert.ok(!checkpointer.isBehind);
});

test("changes from background tasks are checkpointed even when nothing is applied", async () => {
  const { time, checkpointer, state, events } = setUp();
  checkpointer.tick();
  await time.run(1_000);
  assert.deepEqual(events, []);
  state.pendingBytes = 1;
  checkpointer.tick();
  await time.run(2_000);
  assert.deepEqual(events, ["checkpoint 0", "relieved"]);
});

test("a checkpoint during snapshot installation is not applied to the old log", async () => {
  const { time, checkpointer, stableLog, state, events } = setUp();
  state.applied = 50;
  checkpointer.onApplied();
  await time.run(220);
  checkpointer.suspend();
  state.applied = 500;
  checkpointer.onApplied();
  checkpointer.tick();
  await time.run(1_000);
  assert.deepEqual(events.splice(0), ["checkpoint 50", "relieved"]);
  assert.equal(stableLog.snapshot().metadata.index, 0);
  stableLog.reset(metadataAt(500));
  checkpointer.reset(500);
  checkpointer.onApplied();
  await time.run(2_000);
  assert.deepEqual(events, ["checkpoint 500", "relieved"]);
});

test("a failure stops checkpointing, and stop waits for the checkpoint in progress", async () => {
  const { time, checkpointer, state, events } = setUp();

  // The stop arrives during a checkpoint.
  checkpointer.onApplied();
  await time.run(210);
  let stopped = false;
  void checkpointer.stop().then(() => (stopped = true));
  await time.run(220);
  assert.ok(!stopped);
  await time.run(1_000);
  assert.ok(stopped);
  assert.deepEqual(events, ["checkpoint 0"]);

  // After a failed checkpoint, no other starts.
  const other = setUp();
  other.state.fails = true;
  other.checkpointer.onApplied();
  await other.time.run(1_000);
  other.checkpointer.onApplied();
  await other.time.run(2_000);
  assert.deepEqual(other.events, ["fatal: disk full"]);
  assert.equal(state.fails, false);
});

test("the log keeps the entries of a partly applied batch, which Raft may still read", async () => {
  const { time, checkpointer, stableLog, state } = setUp();
  Object.assign(state, { applied: 90, raftApplied: 40 });
  checkpointer.onApplied();
  await time.run(1_000);
  assert.equal(checkpointer.durableIndex, 90);
  assert.equal(stableLog.firstIndex(), 41);
});
