import assert from "node:assert/strict";
import { test } from "node:test";
import { lowDiskBytes } from "./disk-space.ts";
import { type DiskHost, FreeSpaceGuard, type FreeSpaceOptions } from "./free-space-guard.ts";

const MIB = 1024 * 1024;

function createDisk(freeMib: number, overrides: Partial<DiskHost> = {}, totalMib = 1024) {
  const space = { totalBytes: totalMib * MIB, freeBytes: freeMib * MIB };
  const host: DiskHost = {
    env: {},
    measure: () => Promise.resolve(space),
    findMember: () => Promise.resolve("the member with PID 7"),
    ...overrides,
  };
  const guard = (options?: FreeSpaceOptions) => new FreeSpaceGuard("/backups", options, host);
  return { space, guard };
}

const noMember = { findMember: () => Promise.resolve(undefined) };

test("the error names the missing space, and freeing that much is enough", async () => {
  const { space, guard } = createDisk(200);
  await assert.rejects(guard().reserve(50 * MIB), {
    message:
      "not enough space for /backups: 10 MiB missing, because the member with PID 7 shares the disk and needs " +
      "160 MiB free; free that much, or else use another disk (KVORUM_MIN_FREE_BYTES=0 skips this check)",
  });
  await guard({ isTemporary: true }).reserve(50 * MIB);
  space.freeBytes += 10 * MIB;
  await guard().reserve(50 * MIB);
});

test("overlapping writes of unknown size stop above the member's threshold", async () => {
  for (const totalMib of [64, 1024, 1024 * 1024]) {
    const { space, guard } = createDisk(Math.min(totalMib, 1000), {}, totalMib);
    const fill = async (writer: FreeSpaceGuard): Promise<void> => {
      for (; space.freeBytes > 0; space.freeBytes -= MIB / 3) await writer.add(MIB / 3);
    };
    const writers = [guard(), guard(), guard({ isTemporary: true })];
    await Promise.all(writers.map((writer) => assert.rejects(fill(writer), /at least \d+ MiB/)));
    assert.ok(space.freeBytes > lowDiskBytes(space), `disk of ${totalMib} MiB`);
  }
});

test("small files, and disks without a member or a size, are not limited", async () => {
  await assert.doesNotReject(createDisk(1).guard().add(4096));
  const unmeasurable = createDisk(1, { measure: () => Promise.reject(new Error("ENOSYS")) });
  for (const { guard } of [createDisk(1, noMember), createDisk(0, {}, 0), unmeasurable]) {
    await assert.doesNotReject(guard().reserve(50 * MIB));
  }
});

test("a file that is too small to matter is written beside a healthy member", async () => {
  for (const [freeMib, totalMib] of [
    [43, 128],
    [19, 128],
    [260, 1024 * 1024],
  ] as const) {
    for (const options of [{}, { isTemporary: true }]) {
      const { guard } = createDisk(freeMib, {}, totalMib);
      for (const announced of [12_000, 0]) {
        const writer = guard(options);
        await writer.reserve(announced);
        await writer.add(12_000);
      }
      await assert.rejects(guard(options).reserve(12 * MIB), /missing/);
    }
  }
});

test("repeated files of any size stop above the member's threshold, by many times their size", async () => {
  for (const bytes of [12_000, 300_000, 900_000, 5 * MIB]) {
    for (const announced of [bytes, 0]) {
      const { space, guard } = createDisk(70, {}, 128);
      const fill = async (): Promise<void> => {
        for (; space.freeBytes > 0; space.freeBytes -= bytes) {
          const writer = guard();
          await writer.reserve(announced);
          await writer.add(bytes);
        }
      };
      await assert.rejects(fill(), /missing/);
      assert.ok(space.freeBytes >= lowDiskBytes(space) + Math.min(32 * MIB, 2 * MIB + 16 * bytes));
    }
  }
});

test("a shortage names the space that makes a file of another size fit", async () => {
  const { space, guard } = createDisk(17, {}, 128);
  const reclaim: FreeSpaceOptions["reclaim"] = async ({ getMissingBytes }) =>
    void (space.freeBytes += getMissingBytes(MIB));
  await guard({ reclaim }).reserve(0);
  await guard().reserve(MIB);
  await assert.rejects(guard().reserve(MIB + 1), /missing/);
});

test("data that is written unannounced is measured by the space that the disk loses", async () => {
  const { space, guard } = createDisk(30);
  const watcher = guard({ isTemporary: true, isUnannounced: true });
  await watcher.reserve(0);
  space.freeBytes -= MIB;
  await assert.rejects(watcher.reserve(0), /needs 32 MiB/);
});

test("the variable replaces the member's need", async () => {
  const reserve = (value: string, overrides = {}) =>
    createDisk(100, { env: { KVORUM_MIN_FREE_BYTES: value }, ...overrides })
      .guard()
      .reserve(50 * MIB);
  await reserve("0");
  await assert.rejects(reserve("60MiB", noMember), /10 MiB missing, because KVORUM_MIN_FREE_BYTES/);
  await assert.rejects(reserve("much"), /is "much"; give a size/);
});

test("files are reclaimed once, and only if the data would not fit", async (t) => {
  for (const { space, guard } of [createDisk(200), createDisk(40, noMember)]) {
    const reclaim = t.mock.fn(async () => void (space.freeBytes += 20 * MIB));
    const writer = guard({ reclaim });
    await writer.reserve(30 * MIB);
    assert.equal(reclaim.mock.callCount(), 0);
    await writer.reserve(50 * MIB);
    await writer.reserve(500 * MIB).catch(() => undefined);
    assert.equal(reclaim.mock.callCount(), 1);
  }
});
