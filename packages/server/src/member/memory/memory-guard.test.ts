import assert from "node:assert/strict";
import { test } from "node:test";
import {
  Compare,
  Compare_CompareTarget as Target,
  GrpcCode,
  PutRequest,
  RequestOp,
  TxnRequest,
} from "@kvorum/proto";
import type { MemorySample, ProcessMemory } from "../../base/env/process-memory.ts";
import { silentLog } from "../../base/env/silent-log.ts";
import { type MemorySizes, NO_MEMORY, usedFraction } from "../../base/memory/memory-sizes.ts";
import type { MemoryReport, PeerRequests } from "../interfaces.ts";
import { MemoryGuard } from "./memory-guard.ts";
import { fitsSecondStore, MemoryReclaimer } from "./memory-reclaimer.ts";

const MIB = 1024 * 1024;
const sizes = (heap: number, process: number): MemorySizes => ({
  heap: heap * MIB,
  process: process * MIB,
});

/** The sizes are in MiB. With the default limit, the data may take 326 of the heap, and 570 of the process. */
class TestMember implements ProcessMemory {
  readonly heapBytesMax = 500 * MIB;
  readonly guard: MemoryGuard;
  readonly trim = (): void => undefined;
  readonly clients = {
    used: NO_MEMORY,
    unrestrained: undefined as MemorySizes | undefined,
    budget: NO_MEMORY,
    pressure: undefined,
    refusedWatchers: 0,
    setBudget(budget: MemorySizes): void {
      this.budget = budget;
    },
  };
  collections = 0;
  exchanges = 0;
  indexCache = Infinity;
  cacheFraction = 1;
  isUp = true;
  isLearner = false;
  knowsRole = true;
  isHalted = false;
  isExpediting = false;
  leases = 0;
  index = 0;
  secondIndex = 0;
  garbage = 0;
  buffers = 0;
  resident: number | undefined;

  constructor(id: number, members: readonly TestMember[], limit = 1000) {
    const other = (): TestMember | undefined => members[1 - id];
    const exchangeMemory = async (report: MemoryReport): Promise<MemoryReport> => {
      this.exchanges++;
      return other()!.guard.exchange(report);
    };
    const limits = sizes(limit / 2, limit);
    this.guard = new MemoryGuard({
      memberId: BigInt(id),
      name: `m${id}`,
      local: { process: this, limits, clients: this.clients, onSpare: () => undefined },
      reclaimer: new MemoryReclaimer({
        process: this,
        cachedBytesMax: 150 * MIB,
        limitCaches: (fraction) => (this.cacheFraction = fraction),
        repackIndex: (bytes) => (this.indexCache = bytes / MIB),
      }),
      isLearner: () => (this.knowsRole ? this.isLearner : undefined),
      measureData: () => sizes(this.leases, this.leases + this.index),
      indexBytes: () => this.index * MIB,
      watcherBytes: () => 0,
      expediteCompactions: () => (this.isExpediting = true),
      halt: () => (this.isHalted = true),
      peers: () => [{ id: BigInt(1 - id), name: `m${1 - id}`, isLearner: !!other()?.isLearner }],
      transport: {
        activeSince: () => (other()?.isUp ? 0 : undefined),
        peer: () => ({ exchangeMemory }) as PeerRequests,
      },
      log: silentLog,
    });
  }

  sample(): MemorySample {
    const heapBytes = (20 + this.leases + this.garbage) * MIB;
    const indexBytes = (this.index + this.secondIndex) * MIB;
    return { heapBytes, indexBytes, bufferBytes: indexBytes + this.buffers * MIB };
  }

  residentBytes(): number | undefined {
    return this.resident && this.resident * MIB;
  }

  collect(): void {
    queueMicrotask(() => {
      this.garbage = 0;
      this.collections++;
    });
  }
}

function createPair(secondLimit?: number) {
  const members: TestMember[] = [];
  members.push(new TestMember(0, members), new TestMember(1, members, secondLimit));
  let nowMs = 0;
  const run = async (onTick?: () => void): Promise<void> => {
    for (let i = 0; i < 100; i++, nowMs += 100) {
      for (const { guard, isUp } of members) if (isUp) guard.tick(nowMs);
      await Promise.resolve();
      onTick?.();
    }
  };
  return { a: members[0]!, b: members[1]!, members, run };
}

const deletion = (mib: number) => ({ keys: 1000 * mib, heapBytes: 0, totalBytes: mib * MIB });

test("members with enough memory exchange one report, and free nothing", async () => {
  const { a, run } = createPair();
  await run();
  assert.equal(a.collections, 0);
  assert.equal(a.cacheFraction, 1);
  assert.equal(a.exchanges, 1);
  assert.equal(a.guard.details, undefined);
});

test("garbage, buffers, clients and memory that the allocator keeps never stop writes", async () => {
  const { a, b, run } = createPair();
  Object.assign(a, { index: 400, garbage: 450, buffers: 700, resident: 950 });
  a.clients.used = sizes(300, 500);
  await run(() => assert.equal(a.guard.shortage ?? b.guard.shortage, undefined));
  assert.equal(a.garbage, 0);
});

test("data displaces caches, which get their memory back", async () => {
  const { a, run } = createPair();
  a.clients.used = sizes(20, 80);
  a.index = 560;
  await run();
  assert.equal(a.cacheFraction, 0.25);
  assert.equal(a.clients.budget.process / MIB, 100);
  assert.ok(a.indexCache < 5);
  Object.assign(a, { index: 0, garbage: 100 });
  await run();
  assert.equal(a.cacheFraction, 1);
  assert.equal(a.clients.budget.process / MIB, 620);
  assert.equal(a.garbage, 0);
});

/** Adds data through `writer` for as long as that accepts it. */
function growData(
  writer: TestMember,
  members: readonly TestMember[],
  field: "index" | "leases" = "index",
) {
  return (): void => {
    if (writer.guard.writeError === undefined) for (const member of members) member[field] += 6;
  };
}

const usage = ({ clients }: TestMember): number => usedFraction(clients.used, clients.budget);

test("data that grows through another member is refused before it restricts steady clients", async () => {
  for (const field of ["index", "leases"] as const) {
    const { a, b, members, run } = createPair();
    a.clients.used = sizes(150, 340);
    await run();
    assert.equal(b.guard.shortage, undefined);

    // The data grows until its writes are refused.
    await run(growData(b, members, field));
    assert.match(b.guard.writeError!, /"m0" is near .*, of which its clients need \d+ MiB/);
    assert.ok(usage(a) < 0.9);
    assert.ok(a.guard.details!.reservedBytes! > 0, "the status must explain the lower budget");

    // A leak beside them is restrained, which does not open their memory to the data.
    const { budget, used } = a.clients;
    Object.assign(a.clients, { used: budget, unrestrained: used });
    await run(growData(b, members, field));
    assert.deepEqual(a.clients.budget, budget);

    // Writes resume once the clients have left.
    Object.assign(a.clients, { used: NO_MEMORY, unrestrained: undefined });
    await run();
    b.guard.checkWrite();
  }
});

test("a leak that the data has reached stops writes only until it is restrained", async () => {
  const { a, b, members, run } = createPair();
  a.clients.used = sizes(150, 340);
  await run(growData(b, members));
  assert.throws(() => b.guard.checkWrite());
  a.clients.unrestrained = NO_MEMORY;
  await run();
  b.guard.checkWrite();
});

test("a member keeps no memory for clients while it is down, or after its restart", async () => {
  const { a, b, members, run } = createPair();
  a.clients.used = sizes(150, 340);
  await run(growData(b, members));
  assert.throws(() => b.guard.checkWrite());
  a.isUp = false;
  await run(() => b.guard.checkWrite());
  members[0] = Object.assign(new TestMember(0, members, 800), { index: a.index });
  await run(() => b.guard.checkWrite());
});

test("a write beside clients that have reserved all free memory starts no early compaction", async () => {
  const { a, b, run } = createPair();
  a.index = b.index = 200;
  a.clients.used = sizes(0, 370);
  await run();
  a.index = b.index = 201;
  await run(() => assert.equal(b.guard.shortage, undefined));
});

test("clients that grow into their limit stop no writes, and the data displaces them", async () => {
  const { a, b, members, run } = createPair();
  a.index = b.index = 200;
  await run(() => {
    a.clients.used = sizes(0, Math.min(a.clients.used.process / MIB + 10, 420));
    assert.equal(b.guard.shortage, undefined);
  });
  a.clients.unrestrained = sizes(0, 50);
  await run(growData(b, members));
  assert.ok(b.index >= 570);
  assert.equal(a.clients.budget.process / MIB, 100);
});

test("data that nothing refuses displaces steady clients before it ends the member", async () => {
  const { a, b, run } = createPair();
  b.isLearner = true;
  b.clients.used = sizes(150, 340);
  await run();
  a.index = b.index = 500;
  await run(() => a.guard.checkWrite());
  assert.equal(b.clients.budget.process / MIB, 220);
  assert.equal(b.isHalted, false);
});

test("a voter's data stops the writes of all members at either limit", async () => {
  for (const [data, message] of [
    [{ leases: 330 }, /"m0" is near its heap limit of 500 MiB/],
    [{ index: 575 }, /"m0" is near its memory limit of 1000 MiB/],
  ] as const) {
    const { a, b, run } = createPair();
    Object.assign(a, data);
    await run();
    const error = { code: GrpcCode.ResourceExhausted, message };
    for (const { guard } of [a, b]) assert.throws(() => guard.checkWrite(), error);
    assert.ok(a.clients.budget.heap > 0);
    assert.ok(!a.isHalted);
    Object.assign(a, { leases: 0, index: 0 });
    await run();
    for (const { guard } of [a, b]) guard.checkWrite();
  }
});

test("a full cluster accepts updates up to a margin, and always kube-apiserver's compaction", async () => {
  const swap = (name: string, modRevision: number, compared = name): TxnRequest =>
    TxnRequest.create({
      compare: [Compare.create({ key: Buffer.from(compared), target: Target.MOD, modRevision })],
      success: [RequestOp.create({ requestPut: PutRequest.create({ key: Buffer.from(name) }) })],
    });
  const { a, b, run } = createPair();
  a.index = 575;
  await run();
  b.guard.checkWrite(swap("k", 7));
  const withFallback = { ...swap("k", 7), failure: swap("k", 7).success };
  for (const creation of [swap("k", 0), swap("k", 7, "other"), withFallback]) {
    assert.throws(() => b.guard.checkWrite(creation));
  }
  a.index = 610;
  await run();
  assert.throws(() => b.guard.checkWrite(swap("k", 7)));
  b.guard.checkWrite(swap("compact_rev_key", 0));
});

test("peers learn of low memory before anything is rejected", async () => {
  const { a, b, run } = createPair();
  a.leases = 300;
  await run(() => a.guard.checkWrite());
  assert.deepEqual(b.guard.shortage, {
    budgetBytes: 350 * MIB,
    isHeapOnly: true,
    isExhausted: false,
  });
  assert.ok(a.isExpediting, "the member that is short must not keep history for watchers");
  assert.ok(!b.isExpediting);
});

test("the shortage of a member ends when it stops or restarts", async () => {
  for (const isRestart of [false, true]) {
    const { a, b, members, run } = createPair();
    a.leases = 400;
    await run();
    assert.throws(() => b.guard.checkWrite());
    if (isRestart) members[0] = new TestMember(0, members);
    else a.isUp = false;
    await run();
    b.guard.checkWrite();
  }
});

test("a non-voter that is too small stops, also before it has the data, and writes go on", async () => {
  for (const ownIndex of [200, 0]) {
    const { a, b, run } = createPair(300);
    a.index = 200;
    Object.assign(b, { isLearner: true, index: ownIndex, knowsRole: ownIndex > 0 });
    await run(() => a.guard.checkWrite());
    await b.guard.outgrown;
    assert.ok(b.isHalted);
    assert.match(
      b.guard.fault!.message,
      /memory limit of 300 MiB, which should be at least 576 MiB/,
    );
    assert.throws(() => a.guard.checkPromotion(1n), /does not fit member "m1"/);
    a.guard.checkDeletion(deletion(400));
    a.index = 400;
    await run();
    assert.match(b.guard.fault!.message, /at least 1024 MiB/);
  }
});

test("a non-voter that has yet to compact gets a margin", async () => {
  const { b, run } = createPair();
  Object.assign(b, { isLearner: true, index: 670 });
  await run();
  assert.equal(b.isHalted, false);
  b.index = 710;
  await run();
  assert.equal(b.isHalted, true);
});

test("a new voter that is too small does not stop, because the quorum may need it", async () => {
  const { a, b, run } = createPair(300);
  a.index = 200;
  b.knowsRole = false;
  await run();
  assert.equal(b.guard.fault, undefined);
});

test("a non-voter with the memory of the voters serves while they are full", async () => {
  const { a, b, run } = createPair();
  a.index = 600;
  Object.assign(b, { isLearner: true, index: 600 });
  await run();
  assert.equal(b.guard.fault, undefined);
  a.guard.checkPromotion(1n);
});

test("the shortage that a learner of release 0.6.0 reports is ignored", () => {
  const { a, b } = createPair();
  const report = { id: "1", level: "exhausted", error: "full" } as const;
  a.guard.exchange(report);
  assert.equal(a.guard.writeError, "full");
  b.isLearner = true;
  a.guard.exchange(report);
  assert.equal(a.guard.writeError, undefined);
});

test("an entry must fit the smallest member, also while that is down", async () => {
  const { a, b, run } = createPair(300);
  for (b.isUp of [true, false]) {
    await run();
    a.guard.checkDeletion(deletion(150));
    assert.throws(() => a.guard.checkDeletion(deletion(320)), /"m1" .*ranges of up to 40000 keys/);
    assert.throws(() => a.guard.checkRewrite(190 * MIB), /"m1" cannot rewrite/);
  }
});

test("a full member fails only the live restores that would not fit", async () => {
  const { a, run } = createPair();
  Object.assign(a, { index: 570, secondIndex: 30 });
  await run(() => a.guard.checkSecondIndex());
  a.secondIndex = 100;
  await assert.rejects(
    run(() => a.guard.checkSecondIndex()),
    /restore the snapshot offline/,
  );
});

test("a second store fits only beside a small one", () => {
  const fits = (used: object): boolean =>
    fitsSecondStore(Object.assign(createPair().a, used), sizes(500, 1000));
  assert.equal(fits({ buffers: 500 }), true);
  assert.equal(fits({ index: 300 }), false);
  assert.equal(fits({ leases: 200 }), false);
});
