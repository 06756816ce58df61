import assert from "node:assert/strict";
import { test } from "node:test";
import type { WalWrite } from "../../wal/wal.ts";
import { DiskStallDetector } from "./disk-stall-detector.ts";

const TICKS_MAX = 10;

test("a disk is stalled when a single write takes too many ticks, regardless of the number of writes", () => {
  const wal: { inFlight: WalWrite | undefined } = { inFlight: undefined };
  const disk = new DiskStallDetector(wal, TICKS_MAX);
  const advance = (ticks: number): void => {
    for (let tick = 0; tick < ticks; tick++) disk.tick();
  };
  advance(2 * TICKS_MAX);
  assert.equal(disk.stalledWrite, undefined, "nothing is written");
  for (let index = 1; index <= 5; index++) {
    wal.inFlight = { lastIndex: index };
    assert.equal(disk.stalledWrite, undefined, "the write has just begun");
    advance(TICKS_MAX);
    assert.equal(disk.stalledWrite, undefined, "each write ends in time");
  }
  advance(1);
  assert.deepEqual(disk.stalledWrite, { lastIndex: 5 });
  wal.inFlight = undefined;
  assert.equal(disk.stalledWrite, undefined, "the write has ended");
});
