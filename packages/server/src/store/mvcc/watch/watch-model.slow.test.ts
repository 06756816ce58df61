/**
 * Checks watchers against a model (a plain list of changes) under random writes, compactions, slow clients, progress
 * requests, and a follower that falls behind and receives a snapshot. Each watcher must receive the events of its range
 * from its start revision: ordered, unique, complete and in whole revisions. Otherwise it must receive a prefix of them
 * followed by a cancellation with the compact revision, or by a reset of its stream if a large revision was compacted while it
 * was sent. A progress notification at R must follow all events up to R.
 */
import assert from "node:assert/strict";
import { test } from "node:test";
import type { WatchResponse } from "@kvorum/proto";
import * as fc from "fast-check";
import type { Clock } from "../../../base/env/env.ts";
import { caseCount } from "../../../testing/cases.ts";
import { toKeyInterval } from "../key-interval.ts";
import { MvccModel } from "../testing/mvcc-model.ts";
import { alwaysYieldClock, TestStore } from "../testing/test-store.ts";
import { formatEvent, type TestClient, TestWatch } from "../testing/test-watch.ts";

const keyArb = fc.constantFrom("a", "b", "c", "d");
const percentArb = fc.integer({ min: 0, max: 100 });

type Step =
  | { op: "put"; keys: string[] }
  | { op: "delete"; key: string; end: string }
  | { op: "compact"; percent: number }
  | {
      op: "watch";
      client: number;
      key: string;
      end: string;
      percent: number;
      prevKv: boolean;
      filter: number;
    }
  | { op: "cancel"; client: number; id: number }
  | { op: "drain"; client: number; capacity: number }
  | { op: "progress"; client: number }
  | { op: "checkpoint" }
  | { op: "turns"; count: number };

const clientArb = fc.integer({ min: 0, max: 2 });
const stepArb: fc.Arbitrary<Step> = fc.oneof(
  {
    weight: 8,
    arbitrary: fc.record({
      op: fc.constant("put" as const),
      keys: fc.uniqueArray(keyArb, { minLength: 1, maxLength: 3 }),
    }),
  },
  {
    weight: 2,
    arbitrary: fc.record({
      op: fc.constant("delete" as const),
      key: keyArb,
      end: fc.constantFrom("", "c", "\0"),
    }),
  },
  { weight: 1, arbitrary: fc.record({ op: fc.constant("compact" as const), percent: percentArb }) },
  {
    weight: 3,
    arbitrary: fc.record({
      op: fc.constant("watch" as const),
      client: clientArb,
      key: keyArb,
      end: fc.constantFrom("", "", "c", "z", "\0"),
      percent: fc.integer({ min: -20, max: 120 }),
      prevKv: fc.boolean(),
      filter: fc.constantFrom(-1, -1, -1, 0, 1),
    }),
  },
  {
    weight: 1,
    arbitrary: fc.record({
      op: fc.constant("cancel" as const),
      client: clientArb,
      id: fc.integer({ min: 0, max: 4 }),
    }),
  },
  {
    weight: 3,
    arbitrary: fc.record({
      op: fc.constant("drain" as const),
      client: clientArb,
      capacity: fc.integer({ min: 1, max: 5 }),
    }),
  },
  { weight: 2, arbitrary: fc.constant({ op: "checkpoint" as const }) },
  { weight: 1, arbitrary: fc.record({ op: fc.constant("progress" as const), client: clientArb }) },
  {
    weight: 4,
    arbitrary: fc.record({
      op: fc.constant("turns" as const),
      count: fc.integer({ min: 1, max: 4 }),
    }),
  },
);

interface WatcherRecord {
  readonly client: TestClient;
  readonly id: number;
  readonly start: string;
  readonly end: string | undefined;
  readonly from: number;
  readonly prevKv: boolean;
  readonly filter: number;
  /** The client's response count when the watcher was created and when it was canceled. */
  readonly createdIndex: number;
  canceledIndex: number | undefined;
}

class WatchHarness {
  readonly model = new MvccModel();
  readonly #w: TestWatch;
  /** The leader's store. It receives every write, including while the follower is partitioned. */
  readonly #leader: TestStore;
  readonly #clients: TestClient[];
  readonly #watchers: WatcherRecord[] = [];
  #isPartitioned = false;
  #isRestored = false;

  constructor(w: TestWatch, leader: TestStore) {
    this.#w = w;
    this.#leader = leader;
    this.#clients = [w.client(3), w.client(1), w.client()];
  }

  async run(step: Step): Promise<void> {
    switch (step.op) {
      case "put":
        this.#write(
          step.keys.map((key) => ({ put: key, value: `${key}${this.model.revision}`, lease: 0n })),
        );
        return;
      case "delete": {
        const { start, end } = toKeyInterval(Buffer.from(step.key), Buffer.from(step.end));
        this.#write([{ delete: start, end }]);
        return;
      }
      case "compact":
        this.#compact(step.percent);
        return;
      case "watch":
        this.#watch(step);
        return;
      case "cancel":
        this.#cancel(step.client, step.id);
        return;
      case "drain":
        this.#clients[step.client]!.drain(step.capacity);
        return;
      case "progress":
        this.#clients[step.client]!.stream.requestProgress();
        return;
      case "checkpoint":
        void (this.#isRestored ? this.#leader : this.#w.t).checkpoint();
        return;
      case "turns":
        await this.runEventLoop(step.count);
    }
  }

  partition(): void {
    this.#isPartitioned = true;
  }

  async restore(): Promise<void> {
    await this.#leader.checkpoint();
    await this.runEventLoop(20);
    await this.#leader.checkpoint();
    await this.#w.t.store.restore(this.#leader.backend);
    this.#isPartitioned = false;
    this.#isRestored = true;
    assert.equal(this.#w.t.store.currentRevision, this.model.revision);
  }

  async runEventLoop(count: number): Promise<void> {
    for (let i = 0; i < count; i++) {
      await new Promise((resolve) => setImmediate(resolve));
    }
  }

  async check(): Promise<void> {
    for (const client of this.#clients) {
      client.drain();
    }
    await this.runEventLoop(60);
    for (let left = 2000; left > 0 && this.#w.watchable.counts.slowWatchers > 0; left--) {
      await this.runEventLoop(1);
    }
    for (const client of this.#clients) {
      await client.loaded;
      if (client.resetIndex === undefined) continue;
      // The clock is fast enough for a compaction's grace period to expire.
      const [unreadable] = client.responses.splice(client.resetIndex);
      assert.ok(unreadable!.header!.revision <= this.model.compactRevision, "a needless reset");
    }
    assert.deepEqual(this.#w.t.errors, []);
    assert.deepEqual(this.#leader.errors, []);
    assert.equal(this.#w.watchable.counts.slowWatchers, 0);
    for (const watcher of this.#watchers) {
      this.#checkWatcher(watcher);
    }
    for (const client of this.#clients) {
      this.#checkProgress(client);
    }
  }

  #stores(): TestStore[] {
    if (this.#isRestored) return [this.#w.t];
    return this.#isPartitioned ? [this.#leader] : [this.#w.t, this.#leader];
  }

  #write(writes: Parameters<MvccModel["write"]>[0]): void {
    this.model.write(writes);
    for (const { store } of this.#stores()) {
      const txn = store.beginWrite();
      for (const write of writes) {
        if ("put" in write) {
          txn.put(Buffer.from(write.put), Buffer.from(write.value), 0n);
        } else {
          txn.deleteRange({ start: write.delete, end: write.end, isPoint: false });
        }
      }
      txn.end();
    }
  }

  #compact(percent: number): void {
    const lowest = Math.max(this.model.compactRevision, 1);
    const revision = lowest + Math.round(((this.model.revision - lowest) * percent) / 100);
    if (revision > this.model.compactRevision) {
      this.model.compactRevision = revision;
      for (const { store } of this.#stores()) {
        void store.compact(revision);
      }
    }
  }

  #watch(step: Step & { op: "watch" }): void {
    const client = this.#clients[step.client]!;
    const current = this.#w.t.store.currentRevision;
    const startRevision = Math.max(0, Math.round((current * step.percent) / 100));
    const { start, end } = toKeyInterval(Buffer.from(step.key), Buffer.from(step.end));
    if (end !== undefined && start >= end) return;
    const createdIndex = client.responses.length;
    const filters = step.filter < 0 ? [] : [step.filter];
    const { prevKv, filter } = step;
    const id = client.watch(step.key, step.end, { startRevision, prevKv, filters });
    const from = startRevision === 0 ? current + 1 : startRevision;
    this.#watchers.push({
      client,
      id,
      start,
      end,
      from,
      prevKv,
      filter,
      createdIndex,
      canceledIndex: undefined,
    });
  }

  #cancel(clientIndex: number, id: number): void {
    const client = this.#clients[clientIndex]!;
    const watcher = this.#watchers.find(
      (watcher) => watcher.client === client && watcher.id === id,
    );
    if (client.stream.cancel(id) && watcher !== undefined) {
      watcher.canceledIndex = client.responses.length;
    }
  }

  #expected({ start, end, from, prevKv, filter }: WatcherRecord): string[] {
    const dropped = ["PUT", "DELETE"][filter] ?? "none";
    return this.model
      .events(start, end, from, prevKv)
      .filter((event) => !event.startsWith(`${dropped} `));
  }

  #checkWatcher(watcher: WatcherRecord): void {
    const responses = watcher.client.responses.filter(({ watchId }) => watchId === watcher.id);
    const last = responses.at(-1);
    const isCompacted = last?.canceled === true;
    const events = responses.flatMap((response) => response.events);
    checkWholeRevisions(responses);
    checkHeaders(responses);
    const expected = this.#expected(watcher);
    const isReset = watcher.client.resetIndex !== undefined;
    const isTruncated = isCompacted || isReset || watcher.canceledIndex !== undefined;
    const expectedPrefix = isTruncated ? expected.slice(0, events.length) : expected;
    const actual = events.map((event, i) => {
      const formatted = formatEvent(event);
      const main = event.kv!.modRevision;
      // The previous version may be compacted by the time the event is sent.
      const mayLackPrevKv = event.prevKv === undefined && main - 1 < this.model.compactRevision;
      return mayLackPrevKv && expectedPrefix[i]?.startsWith(`${formatted}<-`)
        ? expectedPrefix[i]
        : formatted;
    });
    assert.deepEqual(actual, expectedPrefix);
    if (isCompacted) {
      assert.ok(last.compactRevision <= this.model.compactRevision);
      assert.ok(
        watcher.from < last.compactRevision,
        "the watcher was canceled although its start revision was not compacted",
      );
    }
    if (watcher.canceledIndex !== undefined) {
      const late = watcher.client.responses.slice(watcher.canceledIndex);
      assert.ok(late.every(({ watchId }) => watchId !== watcher.id));
    }
  }

  #checkProgress(client: TestClient): void {
    client.responses.forEach(({ watchId, header }, index) => {
      if (watchId !== -1) return;
      const before = client.responses.slice(0, index);
      const alive = this.#watchers.filter(
        (watcher) =>
          watcher.client === client &&
          watcher.createdIndex <= index &&
          (watcher.canceledIndex === undefined || watcher.canceledIndex > index) &&
          !before.some((response) => response.canceled && response.watchId === watcher.id),
      );
      for (const watcher of alive) {
        const sent = before.filter((response) => response.watchId === watcher.id);
        const count = sent.flatMap(({ events }) => events).length;
        const due = this.#expected(watcher).filter(
          (formatted) => parseRevision(formatted) <= header!.revision,
        );
        if (watcher.createdIndex < index) {
          assert.equal(
            count,
            due.length,
            `the progress notification at ${header!.revision} overtook an event`,
          );
        }
      }
    });
  }
}

/** A client that resumes after the revision of a header neither misses nor repeats an event. */
function checkHeaders(responses: readonly WatchResponse[]): void {
  let covered = 0;
  for (const { header, events, fragment } of responses) {
    if (events.length === 0) continue;
    assert.ok(events[0]!.kv!.modRevision > covered, "a header was ahead of an unsent event");
    assert.ok(events.at(-1)!.kv!.modRevision <= header!.revision);
    if (!fragment) covered = header!.revision;
  }
}

function parseRevision(formatted: string): number {
  return Number(/@(\d+)/.exec(formatted)?.[1]);
}

/** A clock that advances on every read, and whose short timers fire in the next event-loop iteration. */
function fastClock(): Clock {
  const clock = alwaysYieldClock();
  return {
    ...clock,
    setTimer(delayMs, callback) {
      if (delayMs >= 1000) return { cancel: () => undefined };
      let isCanceled = false;
      clock.defer(() => {
        if (!isCanceled) callback();
      });
      return { cancel: () => void (isCanceled = true) };
    },
  };
}

/** Checks that revisions increase and that none is split across responses. */
function checkWholeRevisions(responses: readonly WatchResponse[]): void {
  let last = 0;
  for (const { events } of responses) {
    const mains = events.map(({ kv }) => kv!.modRevision);
    assert.ok(mains.every((main, i) => main >= (mains[i - 1] ?? last + 1)));
    last = mains.at(-1) ?? last;
  }
}

test("watchers receive all events in order or are canceled", async () => {
  const stepsArb = fc.array(stepArb, { maxLength: 40, size: "max" });
  await fc.assert(
    fc.property(
      fc.record({
        windowBytesMax: fc.constantFrom(0, 2000, 100_000),
        // Response costs that cause throttling never, occasionally and after every response.
        responseMs: fc.constantFrom(0, 6, 30),
        // Budgets with which every revision is large, some are, and none is.
        budgetBytes: fc.constantFrom(1, 600, 3000, undefined),
        changeSource: fc.constantFrom("index", "keyMeta"),
      }),
      fc.tuple(stepsArb, stepsArb, stepsArb),
      async (options, [before, partition, after]) => {
        const harness = new WatchHarness(
          await TestWatch.open({ ...options, clock: fastClock() }),
          await TestStore.open(),
        );
        for (const step of before) {
          await harness.run(step);
        }
        if (partition.length > 0) {
          harness.partition();
          for (const step of partition) {
            await harness.run(step);
          }
          await harness.restore();
        }
        for (const step of after) {
          await harness.run(step);
        }
        await harness.check();
      },
    ),
    { numRuns: caseCount(30, 90) },
  );
});
