import assert from "node:assert/strict";
import { test } from "node:test";
import { LastBackup, type LastBackupOptions } from "./last-backup.ts";

const DAY_MS = 86_400_000;

/** The member has one peer, and a disk on which every call fails. */
function setUp() {
  const world = { wallMs: DAY_MS, activeSince: 1, isRefusing: false, announced: [] as number[] };
  const announceBackup = async (timeMs: number): Promise<void> => {
    world.announced.push(timeMs);
    if (world.isRefusing) throw new Error("not found");
  };
  const options = {
    env: {
      clock: { wallMs: () => world.wallMs, monotonicMs: () => 0 },
      fs: { open: () => Promise.reject(new Error("EIO")) },
      log: { warn: () => undefined },
    },
    peerIds: () => [2n],
    transport: { activeSince: () => world.activeSince, peer: () => ({ announceBackup }) },
    archivedMs: () => 0,
  };
  return { world, backup: new LastBackup(options as unknown as LastBackupOptions) };
}

test("a backup is announced once per connection, and an echo or an older time is ignored", async () => {
  const { world, backup } = setUp();
  await backup.load();
  assert.equal(backup.timeMs, undefined);
  for (const timeMs of [undefined, DAY_MS, 5]) await backup.record(timeMs);
  backup.tick(DAY_MS);
  assert.deepEqual(world.announced, [DAY_MS]);
  world.activeSince += 1;
  backup.tick(DAY_MS);
  assert.deepEqual(world.announced, [DAY_MS, DAY_MS]);
});

test("a peer that refuses is asked again with backoff", async () => {
  const { world, backup } = setUp();
  world.isRefusing = true;
  await backup.record();
  for (let nowMs = 0; nowMs < 60_000; nowMs += 500) {
    backup.tick(nowMs);
    await new Promise(setImmediate);
  }
  assert.equal(world.announced.length, 6);
});

test("a time from a wrong clock does not hide later backups", async () => {
  const { world, backup } = setUp();
  world.wallMs = 900 * DAY_MS;
  await backup.record();
  world.wallMs = DAY_MS;
  await backup.record();
  await backup.record(900 * DAY_MS);
  assert.equal(backup.timeMs, DAY_MS);
});
