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
  readonly state: { applied: number; wakeups: number };
  readonly advance: (durationMs: number) => Promise<unknown>;
}

function setUp(): Fixture {
  const state = { applied: 10, wakeups: 0 };
  const time = new SimTime();
  const reads = new LinearizableReads({
    clock: time.createClock(),
    ids: new RequestIds(1n, 1),
    timeoutMs: TIMEOUT_MS,
    onQueued: () => void state.wakeups++,
    appliedIndex: () => state.applied,
  });
  return { reads, state, advance: (durationMs) => time.run(time.nowMs + durationMs) };
}

/** Completes one round for each latency. */
async function measure({ reads, advance }: Fixture, ...latenciesMs: number[]): Promise<void> {
  for (const latencyMs of latenciesMs) {
    void reads.wait();
    const round = reads.nextRound()!;
    await advance(latencyMs);
    reads.confirm(round, 10);
  }
}

const hasStatus = (status: (typeof EtcdErrors)[keyof typeof EtcdErrors]) => (error: unknown) =>
  error instanceof EtcdError && error.is(status);

test("queued reads share a ReadIndex round, and later reads wait for the next one", async () => {
  const { reads } = setUp();
  const [first, second] = [reads.wait(), reads.wait()];
  const round = reads.nextRound()!;
  const later = reads.wait();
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

test("the response to any attempt confirms a read, but no read that began later", async () => {
  for (const answered of [0, 1, 2]) {
    const { reads, advance } = setUp();

    // A read makes three attempts.
    const read = reads.wait();
    const attempts = [reads.nextRound()!];
    assert.equal(reads.retry(RETRY_MS - 1, false), undefined);
    await advance(RETRY_MS);
    attempts.push(reads.retry(RETRY_MS, false)!, reads.retry(RETRY_MS, true)!);

    // A later read starts a round of its own.
    const later = reads.wait();
    reads.nextRound();

    // An unknown response confirms nothing, and a known one only the first read.
    reads.confirm(Buffer.alloc(8), 10);
    assert.ok(!read.isSettled);
    reads.confirm(attempts[answered]!, 10);
    assert.ok(read.isSettled);
    for (const attempt of attempts) reads.confirm(attempt, 10);
    assert.ok(!later.isSettled);
  }
});

test("a round confirms the earlier ones, whose messages may be lost", () => {
  const { reads } = setUp();
  const rounds = [0, 1, 2].map(() => ({ read: reads.wait(), context: reads.nextRound()! }));
  reads.confirm(rounds[1]!.context, 10);
  assert.deepEqual(
    rounds.map(({ read }) => read.isSettled),
    [true, true, false],
  );
});

test("rounds overlap while their time is spent on the network", async () => {
  const fixture = setUp();
  const { reads, state, advance } = fixture;
  await measure(fixture, 64, 64);
  void reads.wait();
  reads.nextRound();
  void reads.wait();
  assert.equal(reads.nextRound(), undefined);
  state.wakeups = 0;
  await advance(2);
  assert.equal(state.wakeups, 1);
  assert.notEqual(reads.nextRound(), undefined);
});

test("rounds do not overlap while their time is spent in queues", async () => {
  const fixture = setUp();
  const { reads, advance } = fixture;
  await measure(fixture, 0.5, ...Array<number>(20).fill(8));
  void reads.wait();
  reads.nextRound();
  void reads.wait();
  await advance(8);
  assert.equal(reads.nextRound(), undefined);
});

test("rounds overlap again after the route has become longer", async () => {
  const fixture = setUp();
  const { reads, advance } = fixture;
  await measure(fixture, 0.5, ...Array<number>(400).fill(64));
  void reads.wait();
  reads.nextRound();
  void reads.wait();
  await advance(3);
  assert.notEqual(reads.nextRound(), undefined);
});

test("a round that takes its usual time is not repeated", async () => {
  const fixture = setUp();
  const { reads } = fixture;
  await measure(fixture, 800);
  void reads.wait();
  reads.nextRound();
  assert.equal(reads.retry(1_700, false), undefined);
  assert.notEqual(reads.retry(1_600 + RETRY_MS, false), undefined);
});

test("rounds without a response do not accumulate", () => {
  const { reads } = setUp();
  const started = Array.from({ length: 1_000 }, () => {
    void reads.wait();
    return reads.nextRound();
  });
  assert.equal(started.filter((context) => context !== undefined).length, 64);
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

  // The reads are confirmed, but their index is not applied yet.
  reads.confirm(reads.nextRound()!, 11);
  assert.deepEqual(seen, []);

  // They run while it is applied.
  state.applied = 12;
  reads.onApplied(12);
  assert.deepEqual(seen, [12]);
  assert.ok(read.isSettled);
  assert.ok(failed.isSettled);
  assert.ok(!later.isSettled);
  await assert.rejects(Promise.resolve(failed), /no/);
  assert.equal(await read, 1);
  assert.equal(await later, "later");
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

  // Of three leader-only reads, one is confirmed, one is in a round, and one waits for the next.
  const rejected = [asLeader()];
  reads.confirm(reads.nextRound()!, 11);
  rejected.push(asLeader());
  const round = reads.nextRound()!;
  rejected.push(asLeader());
  const read = reads.wait();

  // The member loses its leadership.
  reads.rejectLeaderOnly();
  for (const item of rejected) {
    await assert.rejects(Promise.resolve(item), hasStatus(EtcdErrors.notLeader));
  }

  // Later confirmations complete only the ordinary read.
  state.applied = 11;
  reads.onApplied(11);
  reads.confirm(round, 11);
  reads.confirm(reads.nextRound()!, 11);
  await read;
  assert.equal(count, 0);
});
