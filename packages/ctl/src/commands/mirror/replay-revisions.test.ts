import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate as nextTurn } from "node:timers/promises";
import { EtcdError, EtcdErrors, Event, GrpcCode, KeyValue } from "@kvorum/proto";
import { replayRevisions } from "./replay-revisions.ts";
import { type Change, RevisionBacklog } from "./revision-backlog.ts";

function revision(modRevision: number, keys: string, valueBytes = 0): Event[] {
  const value = Buffer.alloc(valueBytes);
  return keys
    .split(" ")
    .map((key) => KeyValue.create({ key: Buffer.from(key), value, modRevision }))
    .map((kv) => Event.create({ kv }));
}

const format = (changes: readonly Change[]): string =>
  changes.map(({ kv }) => `${Buffer.from(kv.key).toString()}${kv.modRevision}`).join(" ");

/** Yields each revision in a response of its own, as a watch that keeps up does. */
function openSource(count: number, { valueBytes = 0, failure = "" } = {}) {
  const source = {
    sent: 0,
    isCanceled: false,
    cancel: (): void => void (source.isCanceled = true),
    async *[Symbol.asyncIterator]() {
      while (source.sent < count) {
        source.sent++;
        yield { events: revision(source.sent, `${source.sent}@`, valueBytes) };
      }
      if (failure !== "") throw new Error(failure);
    },
  };
  return source;
}

const upTo = (length: number): number[] => Array.from({ length }, (_, i) => i + 1);
const revisionsOf = (changes: readonly Change[]): number[] =>
  changes.map(({ kv }) => kv.modRevision);

test("revisions that arrive during a write share the next, and precede the watch's failure", async () => {
  const batches: number[][] = [];
  const replay = replayRevisions(openSource(1000, { failure: "compacted" }), 128, (changes) => {
    batches.push(revisionsOf(changes));
    return nextTurn();
  });
  await assert.rejects(replay, /compacted/);
  assert.deepEqual(batches.flat(), upTo(1000));
  assert.equal(batches.length, 9);
});

test("a slow destination pauses the watch, and gets requests within its size limit", async () => {
  const source = openSource(100, { valueBytes: 400_000 });
  let written = 0;
  await replayRevisions(source, 128, async (changes) => {
    await nextTurn();
    assert.ok(changes.length <= 2 && source.sent - written <= 21);
    written += changes.length;
  });
  assert.equal(written, 100);
});

test("a rejected batch shrinks, and the mirror stops only at a revision that fails alone", async () => {
  const protection = new EtcdError(GrpcCode.FailedPrecondition, "protected");
  for (const limit of [EtcdError.from(EtcdErrors.tooManyOps), protection]) {
    const source = openSource(500);
    const written: number[] = [];
    let requests = 0;
    const replay = replayRevisions(source, 128, async (changes) => {
      await nextTurn();
      requests++;
      if (changes.length > 10) throw limit;
      if (revisionsOf(changes).includes(400)) throw EtcdError.from(EtcdErrors.permissionDenied);
      written.push(...revisionsOf(changes));
    });
    await assert.rejects(replay, /permission denied/);
    assert.deepEqual(written, upTo(399));
    assert.ok(source.isCanceled && requests < 100);
  }
});

test("a batch whose outcome is unknown is not repeated", async () => {
  const replay = replayRevisions(openSource(10), 128, async (changes) => {
    await nextTurn();
    if (changes.length > 1) throw EtcdError.from(EtcdErrors.contextDeadlineExceeded);
  });
  await assert.rejects(replay, /deadline exceeded/);
});

test("a batch holds whole revisions, and skips no change however long it has waited", (t) => {
  const backlog = new RevisionBacklog();
  const take = (): string => {
    const batch = backlog.peek(3, Infinity);
    backlog.remove(batch);
    return format(batch.changes);
  };
  const keys = ["a", "b", "a", "b c d", "a b c d", "a", "b", "a", "c a", "d"];
  backlog.add(keys.flatMap((names, i) => revision(i + 1, names)));
  assert.deepEqual([take(), take(), take(), take()], ["a1 b2", "a3", "b4 c4 d4", "a5 b5 c5 d5"]);
  const laterMs = performance.now() + 3_600_000;
  t.mock.method(performance, "now", () => laterMs);
  assert.deepEqual([take(), take(), take()], ["a6 b7", "a8", "c9 a9 d10"]);
});
