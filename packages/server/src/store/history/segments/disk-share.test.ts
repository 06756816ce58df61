import assert from "node:assert/strict";
import { test } from "node:test";
import { bytesToFree } from "./disk-share.ts";

const MIB = 1024 * 1024;

/** Returns the free space once the history has yielded. All sizes are in MiB. */
async function freeAfterTrim(disk: Record<"total" | "free" | "history" | "store", number>) {
  const space = { totalBytes: disk.total * MIB, freeBytes: disk.free * MIB };
  const freed = await bytesToFree(space, disk.history * MIB, async () => disk.store * MIB);
  return Math.round(disk.free + freed / MIB);
}

test("on a small volume, the history leaves room for growth and for copies of the store", async () => {
  assert.equal(await freeAfterTrim({ total: 1024, free: 60, history: 860, store: 25 }), 382);
  assert.equal(await freeAfterTrim({ total: 1024, free: 60, history: 740, store: 200 }), 700);
});

test("on a volume with ample space, the history keeps everything", async () => {
  assert.equal(
    await freeAfterTrim({ total: 20_480, free: 9000, history: 4096, store: 2048 }),
    9000,
  );
});

test("a history that is small beside the free space stays until the disk is nearly full", async () => {
  const disk = { total: 102_400, history: 100, store: 2048 };
  assert.equal(await freeAfterTrim({ ...disk, free: 3000 }), 3000);
  assert.equal(await freeAfterTrim({ ...disk, free: 1000 }), 1024);
});
