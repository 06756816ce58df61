import assert from "node:assert/strict";
import { test } from "node:test";
import { type FileDamage, lostFile } from "../../base/env/file-damage.ts";
import { MemoryFileSystem } from "../../base/env/testing/memory-file-system.ts";
import { nodeClock } from "../../base/env/node-env.ts";
import { FaultFileSystem, type FaultPlan } from "../../base/env/testing/fault-file-system.ts";
import { ManualClock, runEventLoop } from "../../base/env/testing/manual-clock.ts";
import { silentLog } from "../../base/env/testing/silent-log.ts";
import { ApplyStallDetector } from "./apply-stall-detector.ts";
import { StorageMonitor } from "./storage-monitor.ts";

async function setUp(decide?: FaultPlan, findDamage = async (): Promise<FileDamage[]> => []) {
  const clock = new ManualClock();
  const memory = new MemoryFileSystem({ clock: nodeClock });
  for (const path of ["/data", "/data/member", "/wal"]) await memory.mkdir(path, 0o700);
  const fs = new FaultFileSystem(memory, decide);
  const monitor = new StorageMonitor({
    env: { clock, fs, log: silentLog },
    dataDirectory: "/data",
    walDirectory: "/wal",
    findDamage,
    stallMs: 2000,
  });
  const advance = async (): Promise<void> => {
    await runEventLoop(30);
    clock.advance(100);
  };
  const check = async (): Promise<string[]> => {
    const progress = { isDone: false };
    void monitor.check().then(() => (progress.isDone = true));
    while (!progress.isDone) await advance();
    return monitor.faults.map(({ message }) => message);
  };
  return { clock, fs, monitor, advance, check };
}

for (const [directory, subject] of [
  ["/data", "the data directory"],
  ["/wal", "the WAL directory"],
] as const) {
  test(`a stall of ${subject} alone is found, and blocks one write`, async () => {
    const { fs, check } = await setUp();
    assert.deepEqual(await check(), []);
    let blocked = 0;
    fs.decide = ({ kind, path }) =>
      kind === "write" && path.startsWith(directory) ? (blocked++, { kind: "hang" }) : undefined;
    const expected = [`disk stall: no response from ${subject}`];
    assert.deepEqual(await Promise.all([check(), check()]), [expected, expected]);
    assert.deepEqual([await check(), blocked], [expected, 1]);
  });
}

test("a stall clears when the operation completes", async () => {
  const thaw = Promise.withResolvers<FileDamage[]>();
  const { check, advance } = await setUp(undefined, () => thaw.promise);
  assert.equal((await check()).length, 1);
  thaw.resolve([]);
  await advance();
  assert.deepEqual(await check(), []);
});

test("a failed write is a fault until one succeeds, unless the disk is only full", async () => {
  let code: string | undefined = "EROFS";
  const { check } = await setUp(({ kind, path }) =>
    kind === "write" && path.startsWith("/wal") && code ? { kind: "error", code } : undefined,
  );
  assert.deepEqual(await check(), ["disk error: cannot access the WAL directory"]);
  for (code of ["ENOSPC", undefined]) assert.deepEqual(await check(), []);
});

test("without requests, files are checked and nothing is written", async () => {
  const operations: string[] = [];
  const { clock, monitor, advance } = await setUp(
    ({ kind }) => void operations.push(kind),
    async () => [lostFile("/data/1.blob", "missing")],
  );
  clock.advance(10_000);
  monitor.tick(clock.monotonicMs());
  await advance();
  const found = monitor.faults.map(({ kind, detail }) => `${kind}: ${detail}`);
  assert.deepEqual([found, operations], [["fileLost: /data/1.blob is missing"], []]);
});

test("applying is stalled only while committed entries wait and none is applied", () => {
  const detector = new ApplyStallDetector(3);
  const after = (commit: number, applied: readonly number[]): boolean => {
    for (const index of applied) detector.tick(index < commit, index);
    return detector.isStalled;
  };
  assert.equal(after(5, [5, 5, 5, 5, 5]), false);
  assert.equal(after(20, [6, 7, 8, 9, 10]), false);
  assert.equal(after(20, [10, 10, 10]), true);
  assert.equal(after(20, [11]), false);
});
