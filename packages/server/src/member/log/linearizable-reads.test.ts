import assert from "node:assert/strict";
import { test } from "node:test";
import { EtcdError, EtcdErrors } from "@kvorum/proto";
import { SimTime } from "../../testing/sim/sim-clock.ts";
import { LinearizableReads } from "./linearizable-reads.ts";
import { RequestIds } from "./request-ids.ts";

const TIMEOUT_MS = 7_000;
const RETRY_MS = 500;

interface Fixture {
  readonly reads: LinearizableReads;
  readonly state: { applied: number };
}

function setUp(): Fixture {
  const state = { applied: 10 };
  const reads = new LinearizableReads({
    clock: new SimTime().createClock(),
    ids: new RequestIds(1n, 1),
    timeoutMs: TIMEOUT_MS,
    onQueued: () => undefined,
    appliedIndex: () => state.applied,
  });
  return { reads, state };
}

const hasStatus = (status: (typeof EtcdErrors)[keyof typeof EtcdErrors]) => (error: unknown) =>
  error instanceof EtcdError && error.is(status);

test("queued reads share a ReadIndex round, and later reads wait for the next one", async () => {
  const { reads } = setUp();
  const [first, second] = [reads.wait(), reads.wait()];
  const round = reads.nextRound()!;
  const later = reads.wait();
  assert.equal(reads.nextRound(), undefined, "only one round is in flight");
  reads.confirm(round, 10);
  await Promise.all([first, second]);
  assert.ok(!later.isSettled);
  reads.confirm(round, 10);
  assert.ok(!later.isSettled, "a round that started before the read must not confirm it");
  reads.confirm(reads.nextRound()!, 10);
  await later;
});

test("a confirmed read waits until its read index is applied locally", async () => {
  const { reads, state } = setUp();
  const read = reads.wait();
  reads.confirm(reads.nextRound()!, 12);
  state.applied = 11;
  reads.onApplied(11);
  assert.ok(!read.isSettled);
  reads.onApplied(12);
  await read;
});

test("a response to an abandoned attempt is ignored", async () => {
  const { reads } = setUp();
  const read = reads.wait();
  const first = reads.nextRound()!;
  assert.equal(reads.retry(RETRY_MS - 1, false), undefined);
  const second = reads.retry(RETRY_MS, false)!;
  assert.notDeepEqual(first, second);
  reads.confirm(first, 10);
  assert.ok(!read.isSettled);
  const third = reads.retry(RETRY_MS, true)!;
  reads.confirm(second, 10);
  assert.ok(!read.isSettled);
  reads.confirm(third, 10);
  await read;
});

test("reads time out while queued, in flight, or waiting for apply", async () => {
  const { reads } = setUp();
  const confirmed = reads.wait();
  reads.confirm(reads.nextRound()!, 99);
  const inFlight = reads.wait();
  reads.nextRound();
  const queued = reads.wait();
  assert.equal(reads.retry(TIMEOUT_MS, false), undefined);
  await assert.rejects(Promise.resolve(confirmed), hasStatus(EtcdErrors.timeoutWaitAppliedIndex));
  await assert.rejects(Promise.resolve(inFlight), hasStatus(EtcdErrors.timeout));
  await assert.rejects(Promise.resolve(queued), hasStatus(EtcdErrors.timeout));
  const stopped = reads.wait();
  reads.stop();
  await assert.rejects(Promise.resolve(stopped), hasStatus(EtcdErrors.stopped));
  await assert.rejects(Promise.resolve(reads.wait()), hasStatus(EtcdErrors.stopped));
});

test("a read runs as soon as it is linearizable, and its result or error is propagated", async () => {
  const { reads, state } = setUp();
  const seen: number[] = [];
  const read = reads.runLinearizable(() => seen.push(state.applied));
  const failed = reads.runLinearizable(() => {
    throw new Error("no");
  });
  const later = reads.runLinearizable(() => Promise.resolve("later"));
  reads.confirm(reads.nextRound()!, 11);
  assert.deepEqual(seen, []);
  state.applied = 12;
  reads.onApplied(12);
  assert.deepEqual(seen, [12]);
  assert.ok(read.isSettled && failed.isSettled && !later.isSettled);
  await assert.rejects(Promise.resolve(failed), /no/);
  assert.deepEqual([await read, await later], [1, "later"]);
});

test("an error thrown by a listener is not swallowed", () => {
  const { reads } = setUp();
  const failures: unknown[] = [];
  reads
    .runLinearizable(() => 1)
    .listen({
      onReply: () => {
        throw new Error("not taken");
      },
      onFailure: (error) => failures.push(error),
    });
  assert.throws(() => reads.confirm(reads.nextRound()!, 10), /not taken/);
  assert.deepEqual(failures, []);
});

test("leader-only reads are rejected on loss of leadership, and other reads continue", async () => {
  const { reads, state } = setUp();
  let count = 0;
  const asLeader = (): PromiseLike<void> => reads.runAsLeader(() => void (count += 1));
  const rejected = [asLeader()];
  reads.confirm(reads.nextRound()!, 11);
  rejected.push(asLeader());
  const round = reads.nextRound()!;
  rejected.push(asLeader());
  const read = reads.wait();
  reads.rejectLeaderOnly();
  for (const item of rejected) {
    await assert.rejects(Promise.resolve(item), hasStatus(EtcdErrors.notLeader));
  }
  state.applied = 11;
  reads.onApplied(11);
  reads.confirm(round, 11);
  reads.confirm(reads.nextRound()!, 11);
  await read;
  assert.equal(count, 0);
});
