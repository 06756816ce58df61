import assert from "node:assert/strict";
import { test } from "node:test";
import type { DiskSpaceMonitor } from "../../base/env/disk-space-monitor.ts";
import { silentLog } from "../../base/env/testing/silent-log.ts";
import { LowDiskMonitor, type LowDiskMonitorOptions } from "./low-disk-monitor.ts";

const nextIteration = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

type PeerState = boolean | "gone" | "old";

/**
 * Runs one check on member 1, which is low on disk space. Each argument describes a peer: true or false for whether it
 * has free space, "gone" if it is disconnected, and "old" if its release lacks the request.
 */
async function runCheck(...others: readonly PeerState[]) {
  return runCheckAs(1n, others);
}

async function runCheckAs(memberId: bigint, others: readonly PeerState[]) {
  const transferees: bigint[] = [];
  const space = { totalBytes: 100, freeBytes: 1 };
  const diskSpace = { isLow: true, isFull: false, space, measure: async () => undefined };
  const voters = [1n, ...others.map((_, index) => BigInt(index + 2))].map((id) => ({ id }));
  const response = (id: bigint) => others[Number(id) - 2];
  const hasFreeSpace = async (id: bigint): Promise<boolean> => {
    if (response(id) === "old") throw new Error("404");
    return response(id) === true;
  };
  const disk = new LowDiskMonitor({
    memberId,
    disks: [diskSpace as unknown as DiskSpaceMonitor],
    state: { cluster: { voters: () => voters } },
    transport: {
      activeSince: (id: bigint) => (response(id) === "gone" ? undefined : 0),
      peer: (id: bigint) => ({ hasFreeSpace: () => hasFreeSpace(id) }),
    },
    transferLeadership: async (ids: readonly bigint[]) => void transferees.push(...ids),
    log: silentLog,
  } as unknown as LowDiskMonitorOptions);
  disk.tick(1000);
  for (let count = 0; count < 5; count++) await nextIteration();
  return { disk, diskSpace, transferees };
}

test("a sole member needs the alarm until space is freed", async () => {
  const { disk, diskSpace, transferees } = await runCheck();
  assert.equal(disk.isLow, true);
  assert.equal(disk.needsAlarm, true);
  assert.deepEqual(transferees, []);
  diskSpace.isLow = false;
  disk.tick(2000);
  await nextIteration();
  assert.equal(disk.isLow, false);
  assert.equal(disk.needsAlarm, false);
});

test("a member that is not needed for quorum transfers leadership and raises no alarm", async () => {
  for (const others of [
    [true, true],
    [true, "old"],
    [true, true, true, false],
  ] as const) {
    const { disk, transferees } = await runCheck(...others);
    assert.equal(disk.needsAlarm, false);
    assert.equal(transferees.length, others.filter((item) => item !== false).length);
  }
});

test("a learner never needs the alarm", async () => {
  const { disk } = await runCheckAs(9n, ["gone", "gone"]);
  assert.equal(disk.isLow, true);
  assert.equal(disk.needsAlarm, false);
});

test("the alarm is needed if no quorum has free space", async () => {
  for (const others of [
    [true, false],
    [true, "gone"],
    [false, false],
  ] as const) {
    const { disk, transferees } = await runCheck(...others);
    assert.equal(disk.needsAlarm, true);
    assert.deepEqual(transferees, others[0] ? [2n] : []);
  }
});
