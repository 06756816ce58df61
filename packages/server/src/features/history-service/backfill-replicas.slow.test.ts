import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate } from "node:timers/promises";
import { stayAlive } from "../../base/env/stay-alive.ts";
import type { SegmentSource } from "../../store/history/segments/backfill.ts";
import { singleKey } from "../../store/history/segments/key-ranges.ts";
import { Prng } from "../../base/lib/testing/prng.ts";
import { HistoryLog } from "../../store/history/testing/history-log.ts";
import { changesOf, unknownRangesAt } from "../../store/history/testing/history-queries.ts";
import { DAY_MS, type Replica, type ReplicaOptions } from "../../store/state/testing/replica.ts";

/** Creates two replicas: `old` has four history segments, and `fresh` has none. */
async function setUp(
  options: Omit<ReplicaOptions, "wallMs"> = {},
): Promise<{ log: HistoryLog; old: Replica; fresh: Replica }> {
  const log = new HistoryLog();
  const [old, fresh] = [await log.open(), await log.open(options)];
  for (let round = 0; round < 4; round++) await writeRound(log);
  await log.dropHistory(fresh);
  await fresh.state.checkpoint();
  return { log, old, fresh };
}

async function writeRound(log: HistoryLog): Promise<void> {
  for (const key of ["pw", "a", "b"]) await log.put(key, `${key} at ${log.revision}`);
  await log.delete("b");
  await log.compact();
}

function toSegmentSource({ state: { history } }: Replica): SegmentSource {
  return {
    list: () => history!.listOffered(),
    read: (segment, offset) => history!.readChunk(segment, offset),
  };
}

/** Resolves to the number of fetched segments. */
async function backfill({ state }: Replica, source: SegmentSource): Promise<number> {
  let count = 0;
  const fetchAll = async (): Promise<void> => {
    while (await state.history!.backfill(source, state.scheduler)) count++;
  };
  await stayAlive(fetchAll());
  return count;
}

test("backfilled history includes timestamps, authors and purge gaps, and survives a power failure", async () => {
  const { log, old, fresh } = await setUp();
  await log.purge("pw");
  await old.history.oldestRevision();
  await fresh.history.oldestRevision();
  assert.equal(await backfill(fresh, toSegmentSource(old)), 4);
  await fresh.crash(new Prng(1), "lost");
  await fresh.catchUp(log.entries);
  assert.deepEqual(await changesOf(fresh), await changesOf(old));
  assert.deepEqual(await unknownRangesAt(fresh, 2), [singleKey("pw")]);
  assert.deepEqual(await fresh.history.oldestRevision(), await old.history.oldestRevision());
});

test("a fetched segment that overlaps local segments is merged with them", async () => {
  const { log, old, fresh } = await setUp();
  for (let round = 0; round < 2; round++) await writeRound(log);
  log.nowMs += DAY_MS / 12;
  await writeRound(log);
  await old.tick();
  assert.equal((await old.fs.readdir("/history")).length, 2);
  assert.equal(await backfill(fresh, toSegmentSource(old)), 1);
  assert.deepEqual(await changesOf(fresh), await changesOf(old));
  assert.deepEqual(await fresh.fs.readdir("/history"), await old.fs.readdir("/history"));
});

test("a purge discards a transfer in progress, even if the other member never responds", async () => {
  const { log, old, fresh } = await setUp();
  log.followers.delete(old);
  const source = toSegmentSource(old);
  const racing: SegmentSource["read"][] = [
    (segment, offset) => log.purge("pw").then(() => source.read(segment, offset)),
    () => log.purge("pw").then(() => new Promise(() => undefined)),
  ];
  for (const read of racing) {
    assert.equal(await backfill(fresh, { ...source, read }), 0);
    await fresh.history.oldestRevision();
    assert.deepEqual(await fresh.fs.readdir("/history"), []);
  }
});

test("a corrupt or interrupted transfer leaves nothing behind", async () => {
  const { log, old, fresh } = await setUp();
  const source = toSegmentSource(old);
  const flipped: SegmentSource["read"] = async (segment, offset) =>
    (await source.read(segment, offset)).map((byte, position) =>
      position === 5 ? byte ^ 1 : byte,
    );
  await assert.rejects(backfill(fresh, { ...source, read: flipped }), /checksum/);
  assert.deepEqual(await fresh.fs.readdir("/history"), []);

  const interrupted = new Promise<void>((resolve) => {
    const read: SegmentSource["read"] = async (segment, offset) => {
      if (offset === 0) return (await source.read(segment, offset)).subarray(0, 50);
      resolve();
      return new Promise(() => undefined);
    };
    void fresh.state.history!.backfill({ ...source, read }, fresh.state.scheduler);
  });
  await stayAlive(interrupted);
  await fresh.crash(new Prng(1));
  await fresh.catchUp(log.entries);
  assert.equal((await fresh.history.oldestRevision()).revision, log.revision);
  assert.deepEqual(await fresh.fs.readdir("/history"), []);
  assert.equal(await backfill(fresh, source), 4);
});

test("backfill respects the receiving member's retention limits", async () => {
  const small = await setUp({ bytesMax: 800 });
  const count = await backfill(small.fresh, toSegmentSource(small.old));
  assert.ok(count > 0 && count < 4 && small.fresh.state.history!.bytes <= 800, `${count} fetched`);

  const brief = await setUp({ retentionMs: 60_000 });
  brief.log.nowMs += 120_000;
  assert.equal(await backfill(brief.fresh, toSegmentSource(brief.old)), 0);
});

test("a backfill starts only after a reset has removed the old files", async (t) => {
  const log = new HistoryLog();
  const [old, replaced] = [await log.open(), await log.open()];
  await writeRound(log);
  const remove = replaced.fs.remove.bind(replaced.fs);
  const removal = Promise.withResolvers<void>();
  t.mock.method(replaced.fs, "remove", (path: string) => removal.promise.then(() => remove(path)));
  const source = toSegmentSource(old);
  const list = t.mock.method(source, "list");
  const { history, backend } = replaced.state;
  history!.reset(backend, { finished: log.revision, scheduled: log.revision });
  const fetching = backfill(replaced, source);
  await setImmediate();
  const listsDuringRemoval = list.mock.callCount();
  removal.resolve();
  assert.equal(await fetching, 1);
  assert.equal(listsDuringRemoval, 0);
  assert.deepEqual(await changesOf(replaced), await changesOf(old));
});
