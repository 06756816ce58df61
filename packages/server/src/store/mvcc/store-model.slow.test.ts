/**
 * Checks the whole store against a model (a plain list of changes). Random writes, compactions, checkpoints, restarts,
 * restores and historical reads run on several stores with different options, which must agree on everything, including hashes.
 * One of them persists its key index on every shutdown.
 */
import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { buckets } from "../storage/buckets.ts";
import { entryBatches } from "../storage/entry-batches.ts";
import { caseCount } from "../../testing/cases.ts";
import { toKeyInterval } from "./key-interval.ts";
import { MvccModel, type ModelVersion, type ModelWrite } from "./testing/mvcc-model.ts";
import { reloadIndex, steppingSlicer } from "./testing/test-index.ts";
import { formatKvs, alwaysYieldClock, rangeRequest, TestStore } from "./testing/test-store.ts";

const keyArb = fc.constantFrom("a", "aa", "b", "c", "\u00ff", "k\0");
const valueArb = fc.constantFrom("", "1", "2", "x".repeat(300));
const leaseArb = fc.constantFrom(0n, 0n, 7n, -8n);
const rangeArb = fc.tuple(keyArb, fc.constantFrom("", "\0", "b", "c", "zz"));

const writeArb = fc.oneof(
  { weight: 3, arbitrary: fc.record({ put: keyArb, value: valueArb, lease: leaseArb }) },
  { weight: 1, arbitrary: rangeArb.map(([key, end]) => ({ delete: key, rangeEnd: end })) },
);

type Write = { put: string; value: string; lease: bigint } | { delete: string; rangeEnd: string };

type Step =
  | { op: "write"; writes: Write[] }
  | { op: "compact"; percent: number; wait: boolean }
  | { op: "checkpoint" }
  | { op: "repack"; cacheBytesMax: number }
  | { op: "restore" }
  | { op: "restart"; checkpointFirst: boolean; readAll: boolean }
  | { op: "read"; range: [string, string]; percent: number; keysOnly: boolean; limit: number }
  | { op: "hash"; percent: number };

const percentArb = fc.integer({ min: 0, max: 100 });
const stepArb: fc.Arbitrary<Step> = fc.oneof(
  {
    weight: 8,
    arbitrary: fc.record({
      op: fc.constant("write" as const),
      writes: fc.array(writeArb, { minLength: 1, maxLength: 4 }),
    }),
  },
  {
    weight: 1,
    arbitrary: fc.record({
      op: fc.constant("compact" as const),
      percent: percentArb,
      wait: fc.boolean(),
    }),
  },
  { weight: 1, arbitrary: fc.record({ op: fc.constant("checkpoint" as const) }) },
  {
    weight: 1,
    arbitrary: fc.record({ op: fc.constant("repack" as const), cacheBytesMax: fc.nat(600) }),
  },
  { weight: 1, arbitrary: fc.record({ op: fc.constant("restore" as const) }) },
  {
    weight: 1,
    arbitrary: fc.record({
      op: fc.constant("restart" as const),
      checkpointFirst: fc.boolean(),
      readAll: fc.boolean(),
    }),
  },
  {
    weight: 4,
    arbitrary: fc.record({
      op: fc.constant("read" as const),
      range: rangeArb,
      percent: percentArb,
      keysOnly: fc.boolean(),
      limit: fc.integer({ min: 0, max: 3 }),
    }),
  },
  { weight: 1, arbitrary: fc.record({ op: fc.constant("hash" as const), percent: percentArb }) },
);

function latin1(text: string): Buffer {
  return Buffer.from(text, "latin1");
}

function toModelWrite(write: Write): ModelWrite {
  if ("put" in write) return write;
  const { start, end } = toKeyInterval(latin1(write.delete), latin1(write.rangeEnd));
  return { delete: start, end };
}

function describeVersion({ key, value, created, main, version, lease }: ModelVersion): string {
  const leaseText = lease === 0n ? "" : `#${lease}`;
  return `${key}=${value}@${created},${main},${version}${leaseText}`;
}

/** Dumps the index, revision by revision. */
function indexDump(t: TestStore): string[] {
  const dump: string[] = [];
  t.store.state.index.visit("", undefined, (key, keyIndex) => {
    for (let i = 0; i < keyIndex.length; i++) {
      const revision = [keyIndex.mainAt(i), keyIndex.subAt(i)];
      dump.push([key, ...revision, keyIndex.createdAt(i), keyIndex.versionAt(i)].join());
    }
    return true;
  });
  return dump;
}

class Harness {
  readonly stores: readonly TestStore[];
  model = new MvccModel();
  readonly #checks: Promise<void>[] = [];
  readonly #compactions: Promise<void>[] = [];

  constructor(stores: readonly TestStore[]) {
    this.stores = stores;
  }

  async run(step: Step): Promise<void> {
    switch (step.op) {
      case "write":
        this.#write(step.writes);
        return;
      case "compact":
        await this.#compact(step.percent, step.wait);
        return;
      case "checkpoint":
        await this.#checkpoint();
        return;
      case "repack":
        for (const { store } of this.stores) {
          store.state.index.cacheBytesMax = step.cacheBytesMax;
          this.#checks.push(store.state.index.repack(steppingSlicer()));
        }
        return;
      case "restore":
        await this.#restore();
        return;
      case "restart":
        await this.#restart(step);
        return;
      case "read":
        this.#read(step);
        return;
      case "hash":
        await this.#hash(step.percent);
    }
  }

  /** Waits for the reads that run concurrently with later steps. */
  async settle(): Promise<void> {
    await Promise.all(this.#checks.splice(0));
    for (const t of this.stores) {
      assert.deepEqual(t.errors, []);
    }
  }

  #write(writes: Write[]): void {
    this.model.write(writes.map(toModelWrite));
    for (const t of this.stores) {
      const txn = t.store.beginWrite();
      for (const write of writes) {
        if ("put" in write) {
          txn.put(latin1(write.put), latin1(write.value), write.lease);
        } else {
          txn.deleteRange(toKeyInterval(latin1(write.delete), latin1(write.rangeEnd)));
        }
      }
      txn.end();
      assert.equal(t.store.currentRevision, this.model.revision);
    }
  }

  async #compact(percent: number, wait: boolean): Promise<void> {
    const revision = this.#pickRevision(percent);
    if (revision <= this.model.compactRevision) return;
    this.model.compactRevision = revision;
    const done = this.stores.map((t) => t.store.compact(revision));
    this.#compactions.push(...done);
    if (wait) await Promise.all(done);
  }

  async #checkpoint(): Promise<void> {
    await Promise.all(this.stores.map((t) => t.checkpoint()));
  }

  /** Reloads each running store from its backend, as after a Raft snapshot. */
  async #restore(): Promise<void> {
    await this.settle();
    // A real restore reads another backend, to which no compaction writes.
    await Promise.all(this.stores.map((t) => t.store.compacted));
    await this.#checkpoint();
    await Promise.all(this.stores.map((t) => t.store.restore(t.backend)));
  }

  /** After a last compaction, the backend must hold the records of the live keys and no others. */
  async checkNothingLeaks(): Promise<void> {
    this.#write([{ put: "a", value: "last", lease: 0n }]);
    await this.#compact(100, true);
    await this.#checkpoint();
    for (const { backend, store } of this.stores) {
      const reloaded = await reloadIndex(store.state.index, store.currentRevision);
      assert.equal(store.state.index.memory.dataBytes, reloaded.memory.dataBytes);
      let records = 0;
      for await (const batch of entryBatches(backend.iterate(buckets.keyValue))) {
        records += batch.length;
      }
      assert.equal(records, this.model.at(this.model.revision).length);
    }
  }

  /** With `readAll`, all keys are read after the restart. */
  async #restart({ checkpointFirst, readAll }: Step & { op: "restart" }): Promise<void> {
    await this.settle();
    await Promise.all(this.#compactions.splice(0));
    const durables = new Set(this.stores.map(({ durable }) => JSON.stringify(durable)));
    if (checkpointFirst || durables.size > 1) {
      const before = readAll ? this.stores.map(indexDump) : [];
      await this.#checkpoint();
      await Promise.all(this.stores.map((t) => t.restart()));
      assert.deepEqual(readAll ? this.stores.map(indexDump) : [], before);
    } else {
      this.#dropUndurable();
      await Promise.all(this.stores.map((t) => t.restart()));
    }
    for (const t of this.stores) {
      assert.equal(t.store.currentRevision, this.model.revision);
      assert.equal(t.store.compactRevision, this.model.compactRevision);
      assert.deepEqual(
        [...t.leases.keys].sort(([a], [b]) => (a < b ? -1 : 1)),
        this.#leasedKeys(),
      );
    }
  }

  /** Hashing and compaction also write checkpoints, so only the store knows what was durable. */
  #dropUndurable(): void {
    const { revision, compactRevision } = this.stores[0]!.durable;
    this.model.changes = this.model.changes.filter(({ main }) => main <= revision);
    this.model.revision = revision;
    this.model.compactRevision = compactRevision;
  }

  #leasedKeys(): [string, bigint][] {
    return this.model
      .at(this.model.revision)
      .filter(({ lease }) => lease !== 0n)
      .map(({ key, lease }) => [key, lease]);
  }

  /** Maps a percentage to a readable revision: 0 is the compacted revision and 100 the newest. */
  #pickRevision(percent: number): number {
    const lowest = Math.max(this.model.compactRevision, 1);
    return lowest + Math.round(((this.model.revision - lowest) * percent) / 100);
  }

  #read({ range: [key, end], percent, keysOnly, limit }: Step & { op: "read" }): void {
    const revision = this.#pickRevision(percent);
    const { start, end: to } = toKeyInterval(latin1(key), latin1(end));
    const found = this.model
      .at(revision)
      .filter((version) => version.key >= start && (to === undefined || version.key < to));
    const formatted = keysOnly ? found.map((version) => ({ ...version, value: "" })) : found;
    const expected = {
      kvs: formatted.slice(0, limit === 0 ? undefined : limit).map(describeVersion),
      count: found.length,
      more: limit > 0 && found.length > limit,
      revision: this.model.revision,
    };
    const request = rangeRequest("", "", { revision, keysOnly, limit });
    request.key = latin1(key);
    request.rangeEnd = latin1(end);
    for (const t of this.stores) {
      const response = Promise.resolve(t.store.range(request));
      this.#checks.push(
        response.then(({ kvs, count, more, header }) => {
          const actual = { kvs: formatKvs(kvs), count, more, revision: header?.revision };
          assert.deepEqual(actual, expected);
        }),
      );
    }
  }

  async #hash(percent: number): Promise<void> {
    const revision = this.#pickRevision(percent);
    if (revision === this.model.compactRevision) {
      // Skip: the hash changes when the compaction finishes, and the test cannot tell when that happens.
      return;
    }
    const hashes = this.stores.map((t) => t.store.hashByRevision(revision));
    for (const hash of await Promise.all(hashes)) {
      assert.deepEqual(hash, await hashes[0]);
    }
  }
}

test("the store matches its model across writes, compactions and restarts, for all options", async () => {
  let imageLoads = 0;
  const stepsArb = fc.array(stepArb, { maxLength: 60, size: "max" });
  await fc.assert(
    fc.property(stepsArb, fc.boolean(), async (steps, compactsLast) => {
      const harness = new Harness([
        await TestStore.open({ cacheBytesMax: 0, clock: alwaysYieldClock() }),
        await TestStore.open({ cacheBytesMax: 10_000 }),
        await TestStore.open({ cacheBytesMax: 1000, images: true }),
      ]);
      for (const step of steps) {
        await harness.run(step);
      }
      if (compactsLast) await harness.checkNothingLeaks();
      await harness.run({ op: "restart", checkpointFirst: true, readAll: true });
      await harness.settle();
      imageLoads += harness.stores[2]!.logged.filter((line) =>
        line.includes("from its image"),
      ).length;
    }),
    { numRuns: caseCount(20, 60) },
  );
  assert.ok(imageLoads > 0, "the persisted index was never loaded");
});
