import assert from "node:assert/strict";
import { test } from "node:test";
import type { WalWrite } from "../../wal/wal.ts";
import { HangingDisk } from "./hanging-disk.ts";

const TICKS_MAX = 10;

test("a disk is stalled when a single write takes too many ticks, regardless of the number of writes", () => {
  const wal: { underWay: WalWrite | undefined } = { underWay: undefined };
  const disk = new HangingDisk(wal, TICKS_MAX);
  const pass = (ticks: number): void => {
    for (let tick = 0; tick < ticks; tick++) disk.tick();
  };
  pass(2 * TICKS_MAX);
  assert.equal(disk.write, undefined, "nothing is written");
  for (let index = 1; index <= 5; index++) {
    wal.underWay = { lastIndex: index };
    assert.equal(disk.write, undefined, "the write has just begun");
    pass(TICKS_MAX);
    assert.equal(disk.write, undefined, "each write ends in time");
  }
  pass(1);
  assert.deepEqual(disk.write, { lastIndex: 5 });
  wal.underWay = undefined;
  assert.equal(disk.write, undefined, "the write has ended");
});
