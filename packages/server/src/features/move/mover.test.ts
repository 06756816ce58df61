import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate } from "node:timers/promises";
import { nodeClock } from "../../base/env/node-env.ts";
import { ManualClock } from "../../base/env/testing/manual-clock.ts";
import { MemoryFileSystem } from "../../base/env/testing/memory-file-system.ts";
import { silentLog } from "../../base/env/testing/silent-log.ts";
import type { ClusterMember } from "../../store/membership/member.ts";
import { Mover } from "./mover.ts";
import { MoveFiles, MOVES_FILE } from "./moves-file.ts";

const url = (host: string): string[] => [`https://${host}:2380`];

/** Member 1 is listed at `a` and member 2 at `b`. Member 1 was moved to `target`, and runs at `host`. */
async function setUp(target: string, host: string) {
  const fs = new MemoryFileSystem({ clock: nodeClock });
  for (const path of ["/data", "/data/member"]) await fs.mkdir(path, 0o700);
  const files = new MoveFiles(fs, "/data");
  await files.write(MOVES_FILE, [
    { id: "x", memberId: "1", peerURLs: url(target), formerHosts: ["a"] },
  ]);
  const listed = new Map([
    [1n, url("a")],
    [2n, url("b")],
  ]);
  const progress = { appliedIndex: 10, durableIndex: 5 };
  /** Runs one step of a new process. */
  const step = async (): Promise<Mover> => {
    const mover = new Mover({
      env: { clock: new ManualClock(), fs, log: silentLog },
      dataDir: "/data",
      localId: 1n,
      localUrls: url(host),
      members: () =>
        [...listed].map(([id, peerURLs]) => ({ id, peerURLs }) as unknown as ClusterMember),
      ready: Promise.resolve(),
      progress: () => progress,
      updateMember: (id, peerURLs) => Promise.resolve(listed.set(id, peerURLs)),
      onChange: () => undefined,
    });
    await setImmediate();
    await mover.start();
    await mover.stop();
    return mover;
  };
  return { files, listed, progress, step };
}

test("the member list changes only once the member runs at its new address", async () => {
  const { listed, step } = await setUp("c", "a");
  const mover = await step();
  assert.deepEqual(listed.get(1n), url("a"));
  assert.deepEqual(mover.formerHosts, []);
  assert.deepEqual(mover.details, [{ id: "1", peerURLs: url("c") }]);
});

test("a move is finished once the member list is durable, and then never undoes a later update", async () => {
  const { files, listed, progress, step } = await setUp("c", "c");
  await step();
  await step();
  assert.deepEqual(listed.get(1n), url("c"));
  assert.deepEqual((await files.readMoves()).finished, []);
  progress.durableIndex = 10;
  await step();
  listed.set(1n, url("d"));
  assert.deepEqual((await step()).plannedUrls(1n), []);
  assert.deepEqual(listed.get(1n), url("d"));
});

test("a member releases its URL while its new one is taken", async () => {
  const { listed, step } = await setUp("b", "b");
  await step();
  assert.deepEqual(listed.get(1n), url("moving-1.invalid"));
  listed.set(2n, url("a"));
  await step();
  assert.deepEqual(listed.get(1n), url("b"));
});

test("a corrupt file names its remedy, and does not stop the member", async () => {
  const { files, step } = await setUp("c", "c");
  await files.write(MOVES_FILE, [{ id: 1 }]);
  await assert.rejects(files.readMoves(), /is corrupt: remove it/);
  assert.deepEqual((await step()).details, []);
});
