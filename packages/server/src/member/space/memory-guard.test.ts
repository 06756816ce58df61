import assert from "node:assert/strict";
import { test } from "node:test";
import { GrpcCode } from "@kvorum/proto";
import type { MemorySample, ProcessMemory } from "../../env/process-memory.ts";
import { silentLog } from "../../env/silent-log.ts";
import type { MemoryReport, PeerRequests } from "../interfaces.ts";
import { MemoryGuard } from "./memory-guard.ts";
import { fitsSecondStore, MemoryMeter } from "./memory-meter.ts";

const MIB = 1024 * 1024;

/** The sizes are in MiB. The heap's budget is 350, and that of the process 650. */
class TestMember implements ProcessMemory {
  readonly heapBytesMax = 500 * MIB;
  readonly bytesMax = 1000 * MIB;
  readonly guard: MemoryGuard;
  readonly trim = (): void => undefined;
  collections = 0;
  exchanges = 0;
  isUp = true;
  heap = 20;
  garbage = 0;
  buffers = 0;
  reads = 0;
  /** They count as retained if they exist from the start. */
  writes = 0;
  watchers = 0;
  reserved = 0;
  resident: number | undefined;

  constructor(id: number, members: readonly TestMember[]) {
    const other = (): TestMember => members[1 - id]!;
    const exchangeMemory = async (report: MemoryReport): Promise<MemoryReport> => {
      this.exchanges++;
      return other().guard.exchange(report);
    };
    const options = {
      process: this,
      readBytes: () => this.reads * MIB,
      cachedBytesMax: 100 * MIB,
      onHighUsage: () => undefined,
    };
    this.guard = new MemoryGuard({
      memberId: BigInt(id),
      name: `m${id}`,
      meter: new MemoryMeter(options, () => this.reserved * MIB),
      watches: this,
      peerIds: () => [BigInt(1 - id)],
      transport: {
        activeSince: () => (other().isUp ? 0 : undefined),
        peer: () => ({ exchangeMemory }) as PeerRequests,
      },
      log: silentLog,
    });
  }

  get watcherBytes(): number {
    return this.watchers * MIB;
  }

  evict(bytes: number): number {
    this.watchers -= bytes / MIB;
    this.garbage += bytes / MIB;
    return bytes;
  }

  sample(): MemorySample {
    const heapBytes = (this.heap + this.garbage + this.watchers) * MIB;
    const indexBytes = this.buffers * MIB;
    return { heapBytes, indexBytes, bufferBytes: indexBytes + (this.reads + this.writes) * MIB };
  }

  residentBytes(): number | undefined {
    return this.resident && this.resident * MIB;
  }

  collect(): void {
    this.garbage = 0;
    this.collections++;
  }
}

function createPair() {
  const members: TestMember[] = [];
  members.push(new TestMember(0, members), new TestMember(1, members));
  let nowMs = 0;
  const run = async (onTick?: () => void): Promise<void> => {
    for (let i = 0; i < 600; i++, nowMs += 100) {
      for (const { guard, isUp } of members) if (isUp) guard.tick(nowMs);
      await Promise.resolve();
      onTick?.();
    }
  };
  return { a: members[0]!, b: members[1]!, members, run };
}

test("members with enough memory neither collect nor exchange reports", async () => {
  const { a, run } = createPair();
  await run();
  assert.deepEqual([a.collections, a.exchanges, a.guard.details], [0, 0, undefined]);
});

test("garbage, running requests and memory that the allocator keeps cause no rejection", async () => {
  for (const sizes of [
    { garbage: 450 },
    { reads: 700 },
    { writes: 800, resident: 910 },
    { resident: 950 },
  ]) {
    const { a, run } = createPair();
    await run();
    Object.assign(a, sizes);
    await run(() => assert.equal(a.guard.isNearlyExhausted, false));
  }
});

test("either limit stops the writes of all members, and only the watchers of its own", async () => {
  for (const [sizes, message] of [
    [{ heap: 355 }, /"m0" is near its heap limit of 500 MiB/],
    [{ heap: 200, reserved: 200 }, /heap limit/],
    [{ buffers: 600 }, /"m0" is near its memory limit of 1000 MiB/],
    [{ buffers: 200, writes: 400 }, /memory limit/],
    [{ buffers: 400, resident: 910 }, /memory limit/],
  ] as const) {
    const { a, b, run } = createPair();
    Object.assign(a, sizes);
    await run();
    const error = { code: GrpcCode.ResourceExhausted, message };
    for (const { guard } of [a, b]) assert.throws(() => guard.checkWrite(), error);
    assert.throws(() => a.guard.checkWatch(), error);
    b.guard.checkWatch();
    Object.assign(a, { heap: 20, buffers: 0, writes: 0, reserved: 0, garbage: 400 });
    await run();
    for (const { guard } of [a, b]) guard.checkWrite();
    a.guard.checkWatch();
  }
});

test("peers learn of low memory before anything is rejected", async () => {
  const { a, b, run } = createPair();
  a.heap = 300;
  await run(() => a.guard.checkWrite());
  assert.equal(b.guard.isNearlyExhausted, true);
  assert.equal(a.guard.details?.rejectsWatchers, false);
});

test("the report of a member ends when it stops or restarts", async () => {
  for (const isRestart of [false, true]) {
    const { a, b, members, run } = createPair();
    a.heap = 400;
    await run();
    assert.throws(() => b.guard.checkWrite());
    if (isRestart) members[0] = new TestMember(0, members);
    else a.isUp = false;
    await run();
    b.guard.checkWrite();
  }
});

test("leaked watchers are rejected, then canceled, and never stop writes", async () => {
  const { a, b, run } = createPair();
  const checkWrites = (): void => {
    a.guard.checkWrite();
    assert.equal(b.guard.isNearlyExhausted, false);
  };
  Object.assign(a, { heap: 100, watchers: 200 });
  await run(checkWrites);
  assert.throws(() => a.guard.checkWatch(), /close unused watchers/);
  assert.equal(a.watchers, 200);
  a.heap = 160;
  await run(checkWrites);
  assert.equal(Math.round(a.watchers), 155);
  Object.assign(a, { garbage: a.watchers, watchers: 0 });
  await run(checkWrites);
  a.guard.checkWatch();
});

test("a full member rejects only the deletions that would not fit", async () => {
  const { a, run } = createPair();
  a.heap = 350;
  await run();
  const size = (mib: number) => ({ keys: 1000 * mib, heapBytes: mib * MIB, totalBytes: mib * MIB });
  a.guard.checkDeletion(size(50));
  assert.throws(() => a.guard.checkDeletion(size(100)), /ranges of up to 12500 keys/);
});

test("a full member fails only the live restores that would not fit", async () => {
  const { a, run } = createPair();
  a.buffers = 600;
  await run(() => a.guard.checkSecondIndex());
  a.buffers = 700;
  await run();
  assert.throws(() => a.guard.checkSecondIndex(), /restore the snapshot offline/);
});

test("a second store fits only beside a small one", () => {
  const fits = (sizes: object): boolean => fitsSecondStore(Object.assign(createPair().a, sizes));
  assert.deepEqual([{ writes: 500 }, { buffers: 300 }, { heap: 200 }].map(fits), [
    true,
    false,
    false,
  ]);
});
