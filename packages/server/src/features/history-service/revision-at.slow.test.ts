/** With skewed clocks or missing timestamps, a lookup by time returns the right revision or an error. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { ClusterMemberAttrSetRequest, CompactionRequest, PutRequest } from "@kvorum/proto";
import { LargeQuerySlots } from "../../store/history/query/change-reader.ts";
import { Prng } from "../../base/lib/testing/prng.ts";
import { closeAfterTest } from "../../testing/close-after-test.ts";
import type { RaftRequest } from "../../store/state/raft-request.ts";
import { changesOf } from "../../store/history/testing/history-queries.ts";
import { DAY_MS, Replica } from "../../store/state/testing/replica.ts";

const MINUTE_MS = 60_000;

async function openMember() {
  const clock = { nowMs: 1_800_000_000_000 };
  const replica = await Replica.open({ wallMs: () => clock.nowMs, retentionMs: 30 * DAY_MS });
  closeAfterTest(() => replica.close());
  const log: RaftRequest[] = [];
  const apply = async (kind: string, message: object, timeMs: number): Promise<number> => {
    log.push({
      kind,
      message,
      caller: { kind: "client", user: "", authRevision: 0 },
      timeMs,
    } as RaftRequest);
    await replica.catchUp(log);
    return replica.state.store.currentRevision;
  };
  return {
    clock,
    replica,
    /** Advances the clock by one minute and writes a key. `skew` maps the true time to the recorded timestamp. */
    put: (skew = (nowMs: number): number => nowMs, key = "k") => {
      clock.nowMs += MINUTE_MS;
      const message = PutRequest.create({ key: Buffer.from(key), value: Buffer.from("v") });
      return apply("put", message, skew(clock.nowMs));
    },
    start: () => apply("clusterMemberAttrSet", ClusterMemberAttrSetRequest.create(), clock.nowMs),
    compact: async () => {
      const revision = replica.state.store.currentRevision;
      await apply("compaction", CompactionRequest.create({ revision }), clock.nowMs);
      await replica.state.store.compacted;
    },
    at: async (timeMs: number) => (await replica.history.revisionAt(timeMs)).revision,
  };
}

test("one write with a clock a day ahead does not affect later lookups", async () => {
  const { clock, replica, put, compact, at: revisionAt } = await openMember();
  const old = await put();
  const oldMs = clock.nowMs;
  await put((nowMs) => nowMs + DAY_MS);
  const good = await put();
  const goodMs = clock.nowMs;
  await put();
  for (const next of [() => replica.restart(), compact, () => replica.restart(), put]) {
    assert.equal(await revisionAt(goodMs + 1), good);
    assert.equal(await replica.history.getTimestamp(good), goodMs);
    assert.equal(await revisionAt(oldMs), old);
    await assert.rejects(revisionAt(oldMs + 1), /whose clock was ahead.*specify a revision/);
    await next();
  }
});

test("a lookup returns the correct revision or fails, whichever clock was wrong", async () => {
  const { clock, put, compact, at: revisionAt } = await openMember();
  const random = new Prng(5);
  const trueTimes = new Map([[await put(), clock.nowMs]]);
  const startMs = clock.nowMs;
  for (let i = 1; i <= 300; i++) {
    const errorMs = i % 100 === 50 ? [-20, 15, 2000][Math.floor(i / 100)]! * MINUTE_MS : 0;
    trueTimes.set(await put((nowMs) => nowMs + errorMs), clock.nowMs);
    if (random.nextInt(40) === 0) await compact();
  }
  let rejected = 0;
  for (let timeMs = startMs + 5000; timeMs < clock.nowMs; timeMs += MINUTE_MS) {
    const found = await revisionAt(timeMs).catch((error) => {
      assert.match(error.message, /specify a revision/);
      rejected++;
    });
    const [expected] = [...trueTimes].findLast(([, trueMs]) => trueMs <= timeMs)!;
    assert.equal(found ?? expected, expected);
  }
  assert.ok(rejected > 30 && rejected < 45, `${rejected} rejections`);
});

test("a clock reset does not invalidate earlier timestamps", async () => {
  const { clock, put, at: revisionAt } = await openMember();
  const first = await put();
  const firstMs = clock.nowMs;
  await put();
  await put(() => 86_400_000);
  assert.equal(await revisionAt(firstMs + 1), first);
});

test("a write with a lagging clock does not make its segment expire early", async () => {
  const { replica, put, compact } = await openMember();
  await put();
  await put((nowMs) => nowMs - 40 * DAY_MS);
  await compact();
  assert.equal((await replica.history.oldestRevision()).revision, 0);
});

test("a request that waited for a leader is not treated as clock skew", async () => {
  const { clock, put, at: revisionAt } = await openMember();
  await put();
  const last = await put((nowMs) => nowMs - MINUTE_MS - 5000);
  assert.equal(await revisionAt(clock.nowMs), last);
});

test("after a restore, lookups work for times after the first member start", async () => {
  const { clock, replica, put, start, at: revisionAt } = await openMember();
  const restored = await put(() => 0);
  await start();
  const startMs = clock.nowMs;
  assert.equal(await revisionAt(startMs + 1), restored);
  await put();
  assert.equal(await revisionAt(startMs + 1), restored);
  assert.equal(
    await replica.history.getTimestamp(restored),
    0,
    "the member's start time is not reported as the write time",
  );
  await assert.rejects(revisionAt(startMs - 1), /compacted/);
});

test("a revision without a timestamp is not mistaken for a later one", async () => {
  const { clock, put, at: revisionAt } = await openMember();
  await put();
  await put(() => 0);
  await assert.rejects(revisionAt(clock.nowMs + 1), /revision 3 has no timestamp/);
});

test("changes are identical under either read budget, in both orders and across segments", async () => {
  const { replica, put, compact } = await openMember();
  const random = new Prng(3);
  for (let i = 0; i < 400; i++) {
    await put(undefined, `k${random.nextInt(60)}`);
    if (i % 150 === 149) await compact();
  }
  const [large, exhausted] = [
    new LargeQuerySlots(),
    Object.assign(new LargeQuerySlots(), { free: 0 }),
  ];
  const all = await changesOf(replica, {}, large);
  assert.deepEqual(
    all.map((change) => Number.parseInt(change, 10)),
    Array.from({ length: 400 }, (_, i) => i + 2),
  );
  assert.equal(large.free, new LargeQuerySlots().free);
  assert.deepEqual(await changesOf(replica, {}, exhausted), all);
  assert.deepEqual(
    await changesOf(replica, { newestFirst: true, limit: 70 }),
    all.toReversed().slice(0, 70),
  );
});
