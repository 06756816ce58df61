import assert from "node:assert/strict";
import { test } from "node:test";
import {
  EtcdError,
  EtcdErrors,
  type EtcdStatus,
  InternalRaftRequest,
  PutRequest,
  RequestHeader,
} from "@kvorum/proto";
import { ANONYMOUS, MEMBER } from "../../store/auth/caller.ts";
import type { Reply } from "../../base/lib/reply.ts";
import { Scheduler } from "../../base/scheduler/scheduler.ts";
import { SimTime } from "../../testing/sim/sim-clock.ts";
import { encodeRaftRequest } from "../../store/state/raft-request.ts";
import { LostProposals } from "./lost-proposals.ts";
import { Proposals } from "./proposals.ts";
import { RequestIds } from "./request-ids.ts";
import { NATIVE_RULES } from "../cluster-rules.ts";

const TIMEOUT_MS = 1_000;

interface Fixture {
  readonly time: SimTime;
  readonly proposals: Proposals;
  readonly scheduler: Scheduler;
  /** Number of calls of `onQueued`. */
  readonly queued: () => number;
}

function setUp(requestBytesMax = 1_000, timeout: EtcdStatus = EtcdErrors.timeout): Fixture {
  const time = new SimTime();
  const scheduler = new Scheduler(time.createClock());
  let queued = 0;
  const proposals = new Proposals({
    rules: NATIVE_RULES,
    clock: time.createClock(),
    scheduler,
    ids: new RequestIds(7n, 1),
    timeoutMs: TIMEOUT_MS,
    requestBytesMax,
    onQueued: () => queued++,
    authorize: () => 0,
    reads: { runLinearizable: () => assert.fail("no request is denied") },
    timeoutError: () => EtcdError.from(timeout),
  });
  return { time, proposals, scheduler, queued: () => queued };
}

function put(key: string): PutRequest {
  return PutRequest.create({ key: Buffer.from(key) });
}

function decodeKeys(taken: readonly { readonly data: Uint8Array }[]): string[] {
  return taken.map(({ data }) =>
    Buffer.from(InternalRaftRequest.decode(data).put?.key ?? []).toString(),
  );
}

function asPromise<T>(reply: Reply<T>): Promise<T> {
  return Promise.resolve(reply);
}

const hasStatus = (status: (typeof EtcdErrors)[keyof typeof EtcdErrors]) => (error: unknown) =>
  error instanceof EtcdError && error.is(status);

test("queued proposals are taken in order and requeued at the front", async () => {
  const { proposals, queued } = setUp();
  const all = ["a", "b", "c"].map((key) => proposals.submit("put", put(key), ANONYMOUS));
  assert.equal(queued(), 3);
  const taken = proposals.takeQueued();
  assert.deepEqual(decodeKeys(taken), ["a", "b", "c"]);
  assert.ok(!proposals.hasQueued);

  // A new proposal arrives and a taken one settles before the requeue.
  all.push(proposals.submit("put", put("d"), ANONYMOUS));
  proposals.settle(taken[1]!, undefined, undefined);
  proposals.requeue(taken);
  assert.deepEqual(decodeKeys(proposals.takeQueued()), ["a", "c", "d"]);
  assert.equal(await all[1], undefined);

  // Stopping rejects the rest.
  proposals.stop();
  for (const position of [0, 2, 3]) {
    await assert.rejects(asPromise(all[position]!), hasStatus(EtcdErrors.stopped));
  }
});

test("an entry settles the proposal with the same bytes, not one that only shares its ID", () => {
  const { proposals } = setUp();
  proposals.submit("put", put("a"), ANONYMOUS).catch(() => undefined);
  const [pending] = proposals.takeQueued();
  const { id, data } = pending!;
  assert.equal(proposals.findByData(data), pending);
  assert.equal(proposals.findByData(Buffer.from(data)), undefined);
  assert.equal(proposals.findById(id, Buffer.from(data)), pending);
  const other = encodeRaftRequest(id, { kind: "put", message: put("b"), caller: ANONYMOUS });
  assert.equal(proposals.findById(id, other), undefined);
  assert.equal(proposals.findById(id + 1n, data), undefined);
});

test("a request that is not a write of keys is applied as decoded from its entry", () => {
  const { proposals } = setUp();
  proposals.submit("leaseGrant", { ID: 1n, TTL: 1.5 }, ANONYMOUS).catch(() => undefined);
  const [pending] = proposals.takeQueued();
  assert.equal(proposals.findByData(pending!.data), undefined);
  assert.equal(proposals.findById(pending!.id, pending!.data), pending);
});

test("a proposal overtaken by later ones still completes or times out", async () => {
  const { proposals } = setUp();
  const all = ["a", "b", "c", "d"].map((key) => proposals.submit("put", put(key), ANONYMOUS));
  const [a, b, c, d] = proposals.takeQueued();

  // The third proposal overtakes the first two.
  assert.equal(proposals.findByData(c!.data), c);
  proposals.settle(c!, undefined, undefined);

  // The entry was delayed, and is a copy because it went through another leader.
  assert.equal(proposals.findByData(a!.data), undefined);
  assert.equal(proposals.findById(a!.id, Buffer.from(a!.data)), a);
  proposals.settle(a!, undefined, undefined);
  assert.equal(proposals.findById(a!.id, a!.data), undefined);
  assert.equal(proposals.findById(d!.id, Buffer.from(d!.data)), d);
  proposals.settle(d!, undefined, undefined);
  assert.equal(proposals.pendingCount, 1);

  // The second one never arrives.
  proposals.expire(TIMEOUT_MS);
  await Promise.all([all[0], all[2], all[3]]);
  await assert.rejects(asPromise(all[1]!), hasStatus(EtcdErrors.timeout));
  assert.equal(proposals.findById(b!.id, b!.data), undefined);
  assert.equal(proposals.pendingCount, 0);
});

test("a proposal that times out is rejected and is not proposed afterward", async () => {
  const { proposals, time } = setUp();
  const first = proposals.submit("put", put("a"), ANONYMOUS);
  await time.run(TIMEOUT_MS / 2);
  const second = proposals.submit("put", put("b"), ANONYMOUS);
  proposals.expire(TIMEOUT_MS - 1);
  assert.equal(proposals.pendingCount, 2);
  proposals.expire(TIMEOUT_MS);
  await assert.rejects(asPromise(first), hasStatus(EtcdErrors.timeout));
  assert.deepEqual(decodeKeys(proposals.takeQueued()), ["b"]);
  proposals.expire(2 * TIMEOUT_MS);
  await assert.rejects(asPromise(second), hasStatus(EtcdErrors.timeout));
  assert.equal(proposals.pendingCount, 0);
});

test("leader-only proposals are dropped on loss of leadership, and client proposals are kept", async () => {
  const { proposals } = setUp();
  const leaderOnly = proposals.submit("leaseRevoke", { ID: 1n }, MEMBER, { asLeader: true });
  proposals.submit("put", put("a"), ANONYMOUS).catch(() => undefined);
  proposals.rejectLeaderOnly();
  await assert.rejects(asPromise(leaderOnly), hasStatus(EtcdErrors.notLeader));
  assert.deepEqual(decodeKeys(proposals.takeQueued()), ["a"]);
  const proposed = proposals.submit("leaseRevoke", { ID: 1n }, MEMBER, { asLeader: true });
  const [taken] = proposals.takeQueued();
  // A request that was already proposed is not dropped.
  proposals.rejectLeaderOnly();
  proposals.settle(taken!, undefined, undefined);
  assert.equal(await proposed, undefined);
});

test("the size limit applies to the fields that etcd logs", async () => {
  const header = RequestHeader.create({ ID: new RequestIds(7n, 1).next() });
  const entry = InternalRaftRequest.create({ header, put: put("fits") });
  const { proposals } = setUp(InternalRaftRequest.encode(entry).length);
  const caller = { ...ANONYMOUS, client: { address: "10.0.0.1", name: "app" } };
  proposals.submit("put", put("fits"), caller).catch(() => undefined);
  await assert.rejects(
    asPromise(proposals.submit("put", put("large"), caller)),
    hasStatus(EtcdErrors.requestTooLarge),
  );
  assert.deepEqual(decodeKeys(proposals.takeQueued()), ["fits"]);
});

test("proposals that are too large, over the limit or after stop are rejected and not retained", async () => {
  const { proposals } = setUp(100);

  // A request is too large.
  const long = PutRequest.create({ key: Buffer.alloc(200) });
  await assert.rejects(
    asPromise(proposals.submit("put", long, ANONYMOUS)),
    hasStatus(EtcdErrors.requestTooLarge),
  );

  // The pending proposals reach the limit.
  const waiting = Array.from({ length: 61_440 }, (_, i) => proposals.register(BigInt(i)));
  await assert.rejects(
    asPromise(proposals.submit("put", put("a"), ANONYMOUS)),
    hasStatus(EtcdErrors.tooManyRequests),
  );
  const revoked = proposals.submit("leaseRevoke", { ID: 1n }, MEMBER);
  assert.ok(!revoked.isSettled, "a lease revocation is admitted despite the limit");
  revoked.catch(() => undefined);

  // Two of them complete, which makes room for a put.
  proposals.complete(4n, undefined);
  proposals.complete(5n, undefined);
  proposals.submit("put", put("a"), ANONYMOUS).catch(() => undefined);

  // Stopping rejects pending and new proposals.
  proposals.stop();
  await assert.rejects(asPromise(waiting[0]!), hasStatus(EtcdErrors.stopped));
  await assert.rejects(
    asPromise(proposals.submit("put", put("a"), ANONYMOUS)),
    hasStatus(EtcdErrors.stopped),
  );
  assert.equal(proposals.pendingCount, 0);
});

test("pending proposals count as foreground work", async () => {
  const { time, proposals, scheduler } = setUp();
  const settled = proposals.submit("put", put("a"), ANONYMOUS);
  const late = proposals.submit("put", put("b"), ANONYMOUS);
  const [first] = proposals.takeQueued();
  assert.equal(scheduler.isBusy, true);
  proposals.settle(first!, undefined, undefined);
  await settled;
  assert.equal(scheduler.isBusy, true);
  proposals.expire(time.createClock().monotonicMs() + TIMEOUT_MS);
  await assert.rejects(asPromise(late), hasStatus(EtcdErrors.timeout));
  assert.equal(scheduler.isBusy, false);
});

for (const place of [
  "in the queue",
  "before admission",
  "after Raft dropped it",
  "after it was lost",
]) {
  for (const ticks of [false, true]) {
    test(`a canceled proposal is dropped ${place}, ${ticks ? "on" : "before"} the next tick`, async () => {
      const { proposals } = setUp();
      if (place === "before admission") {
        void proposals.submit("put", put("x"), ANONYMOUS, { cost: 5000 });
      }
      const ahead = proposals.takeQueued(1);

      // The first of two proposals is canceled.
      const call = { isCanceled: false };
      const abandoned = proposals.submit("put", put("a"), { ...ANONYMOUS, call }, { cost: 500 });
      void proposals.submit("put", put("b"), ANONYMOUS, { cost: 500 });
      const taken = place.startsWith("after") ? proposals.takeQueued(1) : [];
      call.isCanceled = true;
      if (place === "after it was lost") new LostProposals(proposals).onApplied(2);
      else proposals.requeue(taken);
      if (ticks) proposals.expire(0);
      assert.equal(abandoned.isSettled, ticks);

      // Only the second one is proposed.
      for (const pending of ahead) proposals.settle(pending, undefined, undefined);
      assert.deepEqual(decodeKeys(proposals.takeQueued(2)), ["b"]);
      await assert.rejects(asPromise(abandoned), hasStatus(EtcdErrors.contextCanceled));
      assert.equal(proposals.pendingCount, 1);
      assert.equal(proposals.failedTotal, 0);
    });
  }
}

test("a canceled proposal that Raft has stays pending, so that its handler can undo it", () => {
  const { proposals } = setUp();
  const call = { isCanceled: false };
  const reply = proposals.submit("put", put("a"), { ...ANONYMOUS, call });
  proposals.takeQueued(1);
  call.isCanceled = true;
  proposals.expire(0);
  assert.ok(!reply.isSettled);
});

test("only a proposal that cannot be applied fails with `no leader`", async () => {
  const { proposals } = setUp(1_000, EtcdErrors.noLeader);
  const sent = [proposals.submit("put", put("a"), ANONYMOUS), proposals.register(1n)];
  proposals.takeQueued(1);
  const unsent = proposals.submit("put", put("b"), ANONYMOUS);
  proposals.requeue(proposals.takeQueued(1));
  proposals.expire(TIMEOUT_MS);
  for (const reply of sent) {
    await assert.rejects(async () => reply, hasStatus(EtcdErrors.timeoutDueToLeaderFail));
  }
  await assert.rejects(asPromise(unsent), hasStatus(EtcdErrors.noLeader));
  assert.deepEqual(proposals.takeQueued(2), []);
});
