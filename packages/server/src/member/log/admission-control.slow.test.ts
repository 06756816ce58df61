import assert from "node:assert/strict";
import { test } from "node:test";
import { EtcdError, EtcdErrors, PutRequest } from "@kvorum/proto";
import { type Caller, MEMBER } from "../../store/auth/caller.ts";
import { ManualClock } from "../../base/env/testing/manual-clock.ts";
import { Scheduler } from "../../base/scheduler/scheduler.ts";
import { LinearizableReads } from "./linearizable-reads.ts";
import { WINDOW_MAX } from "./proposal-window.ts";
import { type PendingProposal, Proposals } from "./proposals.ts";
import { RequestIds } from "./request-ids.ts";
import { NATIVE_RULES } from "../cluster-rules.ts";

const TIMEOUT_MS = 7_000;

function client(user: string, connection = 1): Caller {
  return {
    kind: "client",
    user,
    authRevision: 1,
    client: { address: "10.0.0.1", name: "", connection },
  };
}

function setUp() {
  const clock = new ManualClock();
  const ids = new RequestIds(7n, 1);
  const shared = { clock, ids, timeoutMs: TIMEOUT_MS, onQueued: () => undefined };
  const reads = new LinearizableReads({ ...shared, appliedIndex: () => 1 });
  const denied = new Set<string>();
  const proposals = new Proposals({
    rules: NATIVE_RULES,
    ...shared,
    reads,
    scheduler: new Scheduler(clock),
    requestBytesMax: 2 ** 21,
    authorize: ({ caller }) => {
      if (denied.has(caller.user)) throw EtcdError.from(EtcdErrors.permissionDenied);
      return 0;
    },
    timeoutError: () => EtcdError.from(EtcdErrors.timeout),
  });
  const errors: string[] = [];
  const put = (caller: Caller, { count = 1, bytes = 1, cost = 0 } = {}): void => {
    const request = PutRequest.create({ value: Buffer.alloc(bytes) });
    for (let index = 0; index < count; index++) {
      proposals.submit("put", request, caller, { cost }).listen({
        onReply: () => undefined,
        onFailure: (error) => void errors.push(`${caller.user}: ${(error as Error).message}`),
      });
    }
  };
  const apply = (taken: readonly PendingProposal[], tookMs: number): void => {
    clock.advance(tookMs);
    for (const { data } of taken) {
      proposals.settle(proposals.findByData(data)!, undefined, undefined);
    }
    proposals.expire(clock.monotonicMs());
  };
  return { clock, reads, denied, proposals, errors, put, apply };
}

function getUsers(taken: readonly PendingProposal[]): string[] {
  return taken.map(({ request }) => request!.caller.user);
}

test("a denied write costs no entry, and one that a lagging member would deny is proposed", () => {
  const { put, denied, reads, proposals, errors } = setUp();
  denied.add("never").add("just granted");
  put(client("never"));
  put(client("just granted"));
  assert.deepEqual(proposals.takeQueued(), []);
  assert.deepEqual(errors, []);
  denied.delete("just granted");
  reads.confirm(reads.nextRound()!, 1);
  assert.deepEqual(getUsers(proposals.takeQueued()), ["just granted"]);
  assert.deepEqual(errors, ["never: etcdserver: permission denied"]);
});

test("other clients, the operator and lease expiry overtake a flood of large puts", () => {
  const { put, proposals } = setUp();
  for (let connection = 0; connection < 40; connection++) {
    put(client("root", connection), { bytes: 1_000_000 });
  }
  assert.ok(proposals.takeQueued().length < 20);
  put(client("victim"));
  put(client("root", 99));
  void proposals.submit("authRoleAdd", { name: "role" }, client("root", 39));
  void proposals.submit("leaseRevoke", { ID: 1n }, MEMBER);
  const kinds = proposals.takeQueued().map(({ request }) => request!.kind);
  assert.deepEqual(kinds, ["put", "put", "authRoleAdd", "leaseRevoke"]);
});

test("expensive entries enter the log one at a time", () => {
  const { put, proposals, apply } = setUp();
  for (let connection = 0; connection < 5; connection++) {
    put(client("flood", connection), { cost: 10_000 });
  }
  for (let round = 0; round < 5; round++) {
    put(client("victim"));
    const taken = proposals.takeQueued();
    assert.deepEqual(getUsers(taken).sort(), ["flood", "victim"]);
    apply(taken, 100);
  }
});

test("a full queue rejects the flood's proposals instead of another client's", () => {
  const { put, errors } = setUp();
  put(client("flood"), { count: 61_441 });
  put(client("victim"), { count: 100 });
  assert.deepEqual(new Set(errors), new Set(["flood: etcdserver: too many requests"]));
  assert.equal(errors.length, 101);
});

test("a proposal that has waited for most of its timeout is rejected, not proposed", () => {
  const { put, proposals, apply, errors } = setUp();
  put(client("flood"), { count: 2, cost: 10_000 });
  apply(proposals.takeQueued(), TIMEOUT_MS - 500);
  assert.deepEqual(proposals.takeQueued(), []);
  assert.deepEqual(errors, ["flood: etcdserver: too many requests"]);
});

test("a lost proposal does not block later ones until it times out", () => {
  const { put, proposals, clock } = setUp();
  put(client("app"), { count: 2, cost: 10_000 });
  assert.equal(proposals.takeQueued().length, 1);
  clock.advance(1_500);
  proposals.onLogApplied(clock.monotonicMs());
  assert.equal(proposals.takeQueued().length, 1);
});

/** Returns the size of the last batch of a flood, given how long a batch of each size takes. */
function runFlood(getBatchMs: (size: number) => number, hasRemoteVictim: boolean): number {
  const { put, proposals, apply, clock } = setUp();
  const endMs = clock.monotonicMs() + 2_000;
  let size = 10_000;
  while (clock.monotonicMs() < endMs) {
    put(client("flood"), { count: size });
    if (hasRemoteVictim) proposals.findById(1n, new Uint8Array(1), client("flood"));
    const taken = proposals.takeQueued();
    size = taken.length;
    apply(taken, getBatchMs(size));
  }
  return size;
}

test("the log's backlog is short only if that helps a light client, on any member", () => {
  const cpuBound = (size: number): number => 1 + size / 20;
  assert.ok(runFlood(cpuBound, true) < 400);
  assert.ok(runFlood(cpuBound, false) >= WINDOW_MAX);
  assert.ok(runFlood(() => 100, true) >= 4_000, "a slow link needs a large window");
});

test("the reads that a round releases take several turns, and a light client's go first", async () => {
  const { reads } = setUp();
  const order: string[] = [];
  const read = (user: string) =>
    reads.runLinearizable(
      () => order.push(user),
      () => client(user),
    );
  const all = [...Array.from({ length: 5_000 }, () => read("flood")), read("victim")];
  reads.confirm(reads.nextRound()!, 1);
  const firstTurn = order.length;
  await Promise.all(all);
  assert.ok(firstTurn < 1_000);
  assert.ok(order.indexOf("victim") <= firstTurn + 1);
});
