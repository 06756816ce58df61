import assert from "node:assert/strict";
import { test } from "node:test";
import type { DiskRoom } from "../../env/disk-room.ts";
import { silentLog } from "../../env/testing/silent-log.ts";
import { ShortDisk, type ShortDiskOptions } from "./short-disk.ts";

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

type Other = boolean | "gone" | "old";

/** Member 1 of a cluster, low on disk space. The others respond as given; "gone" means disconnected. */
async function lookAround(...others: readonly Other[]) {
  return lookAroundAs(1n, others);
}

async function lookAroundAs(memberId: bigint, others: readonly Other[]) {
  const heirs: bigint[] = [];
  const space = { totalBytes: 100, freeBytes: 1 };
  const room = { isShort: true, isFull: false, space, measure: async () => undefined };
  const voters = [1n, ...others.map((_, at) => BigInt(at + 2))].map((id) => ({ id }));
  const answer = (id: bigint) => others[Number(id) - 2];
  const hasRoom = async (id: bigint): Promise<boolean> => {
    if (answer(id) === "old") throw new Error("404");
    return answer(id) === true;
  };
  const disk = new ShortDisk({
    memberId,
    rooms: [room as unknown as DiskRoom],
    state: { cluster: { voters: () => voters } },
    transport: {
      activeSince: (id: bigint) => (answer(id) === "gone" ? undefined : 0),
      peer: (id: bigint) => ({ hasRoom: () => hasRoom(id) }),
    },
    handOver: async (ids: readonly bigint[]) => void heirs.push(...ids),
    log: silentLog,
  } as unknown as ShortDiskOptions);
  disk.tick(1000);
  for (let count = 0; count < 5; count++) await turn();
  return { disk, room, heirs };
}

test("a sole member needs the alarm until space is freed", async () => {
  const { disk, room, heirs } = await lookAround();
  assert.deepEqual([disk.isShort, disk.needsAlarm, heirs], [true, true, []]);
  room.isShort = false;
  disk.tick(2000);
  await turn();
  assert.deepEqual([disk.isShort, disk.needsAlarm], [false, false]);
});

test("a member that is not needed for quorum transfers leadership and raises no alarm", async () => {
  for (const others of [
    [true, true],
    [true, "old"],
    [true, true, true, false],
  ] as const) {
    const { disk, heirs } = await lookAround(...others);
    assert.equal(disk.needsAlarm, false);
    assert.equal(heirs.length, others.filter((one) => one !== false).length);
  }
});

test("a learner never needs the alarm", async () => {
  const { disk } = await lookAroundAs(9n, ["gone", "gone"]);
  assert.deepEqual([disk.isShort, disk.needsAlarm], [true, false]);
});

test("the alarm is needed if no quorum has free space", async () => {
  for (const others of [
    [true, false],
    [true, "gone"],
    [false, false],
  ] as const) {
    const { disk, heirs } = await lookAround(...others);
    assert.equal(disk.needsAlarm, true);
    assert.deepEqual(heirs, others[0] ? [2n] : []);
  }
});
