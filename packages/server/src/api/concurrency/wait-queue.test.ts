import assert from "node:assert/strict";
import { test } from "node:test";
import { EtcdErrors } from "@kvorum/proto";
import { CALL_CANCELED, checkNotCanceled } from "../../base/lib/call-state.ts";
import { type LocalMember, openLocalMember, ASSIGNED_LEASE } from "../testing/local-member.ts";
import { type HeldKey, WaitQueue } from "./wait-queue.ts";

const name = Buffer.from("q");

/** A call that the test can abort. */
class Contender {
  readonly abort: () => void;
  readonly held: Promise<HeldKey>;
  #isSettled = false;

  constructor(local: LocalMember, lease: bigint, value?: string) {
    const controller = new AbortController();
    this.abort = () => controller.abort();
    const queue = new WaitQueue(local.member, EtcdErrors.sessionExpired);
    const params = { name, lease, value: value === undefined ? undefined : Buffer.from(value) };
    this.held = queue.acquire(params, controller.signal);
    const settle = (): void => {
      this.#isSettled = true;
    };
    this.held.then(settle, settle);
  }

  get isWaiting(): boolean {
    return !this.#isSettled;
  }
}

test("waiters reach the head one at a time, in arrival order", async () => {
  const local = await openLocalMember(1n, 2n, 3n);
  const contenders = [1n, 2n, 3n].map((lease) => new Contender(local, lease));
  for (const [index, { held }] of contenders.entries()) {
    assert.equal((await held).lease, BigInt(index + 1));
    await local.watch.settle();
    assert.ok(contenders.slice(index + 1).every(({ isWaiting }) => isWaiting));
    local.watch.t.delete(`q/${index + 1}`);
  }
});

test("an aborted waiter leaves the queue, and the next one keeps waiting", async () => {
  const local = await openLocalMember(1n, 2n, 3n);
  const [first, second, third] = [1n, 2n, 3n].map((lease) => new Contender(local, lease));
  await first!.held;
  await local.watch.settle();
  second!.abort();
  await assert.rejects(second!.held, { message: "context canceled" });
  await local.watch.settle();
  assert.deepEqual(local.keys(), ["q/1", "q/3"]);
  assert.ok(third!.isWaiting);
  local.revokeLease(1n);
  assert.equal((await third!.held).lease, 3n);
  assert.equal(local.watch.watchable.counts.streams, 0);
});

test("a waiter whose lease expires fails immediately, before reaching the head", async () => {
  const local = await openLocalMember(1n, 2n);
  await new Contender(local, 1n).held;
  const second = new Contender(local, 2n);
  await local.watch.settle();
  local.revokeLease(2n);
  await assert.rejects(second.held, { message: "mutex: session is expired" });
  assert.deepEqual(local.keys(), ["q/1"]);
});

test("calls that share a key report the expiry of their lease, as in etcd", async () => {
  const local = await openLocalMember(1n, 2n);
  await new Contender(local, 1n).held;
  const first = new Contender(local, 2n);
  await local.watch.settle();
  const repeated = new Contender(local, 2n);
  await local.watch.settle();
  local.revokeLease(2n);
  await assert.rejects(first.held, { message: "mutex: session is expired" });
  await assert.rejects(repeated.held, { message: "mutex: session is expired" });
});

test("a server-granted lease is revoked if the call is aborted", async () => {
  const local = await openLocalMember(1n);
  await new Contender(local, 1n).held;
  const second = new Contender(local, 0n);
  await local.watch.settle();
  assert.deepEqual(local.keys(), ["q/1", `q/${ASSIGNED_LEASE.toString(16)}`]);
  second.abort();
  await assert.rejects(second.held);
  assert.deepEqual([...local.leases], [1n]);
  assert.deepEqual(local.keys(), ["q/1"]);
});

test("a call aborted before its response leaves no key, unless the key was already held", async () => {
  const local = await openLocalMember(1n);
  const late = new Contender(local, 1n);
  late.abort();
  await assert.rejects(late.held, { message: "context canceled" });
  assert.deepEqual(local.keys(), []);
  await new Contender(local, 1n).held;
  const repeated = new Contender(local, 1n);
  repeated.abort();
  await repeated.held;
  assert.deepEqual(local.keys(), ["q/1"]);
});

test("a repeated call with a different value updates the value and keeps its position", async () => {
  const local = await openLocalMember(1n);
  const { entry } = await new Contender(local, 1n, "one").held;
  const repeated = await new Contender(local, 1n, "two").held;
  assert.equal(repeated.entry.createRevision, entry.createRevision);
  assert.equal(Buffer.from(local.watch.t.range("q/1").kvs[0]!.value).toString(), "two");
});

test("a call that shares its key with an aborted call keeps waiting", async () => {
  const local = await openLocalMember(1n, 2n);
  await new Contender(local, 1n).held;
  const aborted = new Contender(local, 2n);
  await local.watch.settle();
  const repeated = new Contender(local, 2n);
  await local.watch.settle();
  aborted.abort();
  await assert.rejects(aborted.held);
  await local.watch.settle();
  assert.deepEqual(local.keys(), ["q/1", "q/2"]);
  local.watch.t.delete("q/1");
  await repeated.held;
});

for (const isShareDropped of [false, true]) {
  test(`a canceled call that arrives after its repetition ${isShareDropped ? "cannot rewrite" : "rewrites"} the key, and the repetition keeps waiting`, async () => {
    const local = await openLocalMember(1n, 2n);
    await new Contender(local, 1n).held;
    const repeated = new Contender(local, 2n);
    await local.watch.settle();
    let calls = 0;
    const member = { ...local.member };
    member.txn = (request) =>
      isShareDropped && ++calls > 1 ? Promise.reject(CALL_CANCELED) : local.member.txn(request);
    const late = new Contender({ ...local, member }, 2n);
    await local.watch.settle();
    late.abort();
    await assert.rejects(late.held);
    await local.watch.settle();
    assert.ok(repeated.isWaiting);
    local.watch.t.delete("q/1");
    assert.equal((await repeated.held).lease, 2n);
  });
}

test("a compaction does not interrupt the wait", async () => {
  const local = await openLocalMember(1n, 2n);
  await new Contender(local, 1n).held;
  const txn = local.member.txn.bind(local.member);
  // The compaction happens between a read of the queue and the watch that follows it.
  let reads = 0;
  local.member.txn = async (request) => {
    const response = await txn(request);
    if (request.compare.length === 0 && reads++ === 0) {
      for (const value of ["1", "2", "3"]) local.watch.t.put("other", value);
      await local.watch.t.store.compact(local.watch.t.store.currentRevision);
    }
    return response;
  };
  const second = new Contender(local, 2n);
  await local.watch.settle();
  assert.equal(reads, 2);
  assert.ok(second.isWaiting);
  local.watch.t.delete("q/1");
  assert.equal((await second.held).lease, 2n);
});

for (const isHeld of [false, true]) {
  test(`cleanup that waited for a leader ${isHeld ? "spares a key that now holds the lock" : "deletes a waiting key"}`, async () => {
    const local = await openLocalMember(1n, 2n);
    await new Contender(local, 1n).held;
    const healed = Promise.withResolvers<void>();
    const member = { ...local.member, leaderId: 0n };
    member.withCall = (call) => ({
      ...member,
      txn: async (request) => {
        checkNotCanceled(call);
        await healed.promise;
        return member.txn(request);
      },
    });
    const cutOff = new Contender({ ...local, member }, 2n);
    await local.watch.settle();
    cutOff.abort();
    await local.watch.settle();
    if (isHeld) {
      local.revokeLease(1n);
      await new Contender(local, 2n).held;
    }
    healed.resolve();
    await assert.rejects(cutOff.held, { message: "context canceled" });
    assert.deepEqual(local.keys(), [isHeld ? "q/2" : "q/1"]);
  });
}

/** Starts a call on a member that stalls before it deletes the key, and aborts it. Returns a function that ends the stall. */
async function abortOnStalledMember(
  local: LocalMember,
  lease: bigint,
  value?: string,
): Promise<() => Promise<void>> {
  const resumed = Promise.withResolvers<void>();
  const member = { ...local.member };
  member.withCall = () => ({
    ...member,
    txn: (request) => resumed.promise.then(() => member.txn(request)),
  });
  const stalled = new Contender({ ...local, member }, lease, value);
  await local.watch.settle();
  stalled.abort();
  await local.watch.settle();
  return () => {
    resumed.resolve();
    return assert.rejects(stalled.held, { message: "context canceled" });
  };
}

for (const value of [undefined, "candidate"]) {
  for (const start of ["before the aborted call", "before the release", "after the release"]) {
    test(`late cleanup spares the key of a ${value ?? "holder"} whose call started ${start}`, async () => {
      const local = await openLocalMember(1n, 2n);
      await new Contender(local, 1n).held;
      let holder =
        start === "before the aborted call" ? new Contender(local, 2n, value) : undefined;
      const resume = await abortOnStalledMember(local, 2n, value);
      if (start === "before the release") holder = new Contender(local, 2n, value);
      await local.watch.settle();
      local.revokeLease(1n);
      await (holder ?? new Contender(local, 2n, value)).held;
      await resume();
      assert.deepEqual(local.keys(), ["q/2"]);
    });
  }
}

test("late cleanup deletes a key at the head that no other call shares", async () => {
  const local = await openLocalMember(1n, 2n);
  await new Contender(local, 1n).held;
  const resume = await abortOnStalledMember(local, 2n);
  local.revokeLease(1n);
  await resume();
  assert.deepEqual(local.keys(), []);
});
