import assert from "node:assert/strict";
import { test } from "node:test";
import { KeyValue } from "@kvorum/proto";
import { describePair } from "../backup/contents.ts";
import { Trace, valueOf } from "./trace.ts";

type Entry = readonly [string, string];

function write(trace: Trace, revision: number, isAcknowledged = true): Entry {
  const key = trace.send();
  if (isAcknowledged) trace.acknowledge(key, revision);
  const revisions = { createRevision: revision, modRevision: revision, version: 1 };
  return [key, describePair(KeyValue.create({ value: valueOf(key), ...revisions }))];
}

const read = (trace: Trace, revision: number, ...entries: Entry[]): string =>
  trace.read(revision, new Map(entries)).join("; ");

test("a read must have every acknowledged write up to its revision, and may have unacknowledged ones", () => {
  const trace = new Trace();
  const [a, b, c] = [write(trace, 2), write(trace, 3, false), write(trace, 4)];
  assert.equal(read(trace, 3, a, b), "");
  assert.match(read(trace, 3, a), /differ from an earlier read/);
  assert.match(read(trace, 4, a, b), /1 acknowledged writes are missing/);
  assert.match(read(trace, 2, a, c), /1 writes are from a later revision/);
});

test("a fork excuses only the writes after its revision, and a state cannot mix two branches", () => {
  const trace = new Trace();
  const [a, b] = [write(trace, 2), write(trace, 3)];
  assert.deepEqual(trace.fork(2, new Map()), [3]);
  assert.match(read(trace, 2), /missing/);
  const [c, d] = [write(trace, 3), write(trace, 4)];
  assert.deepEqual(trace.compareWithAll(3, new Map([a, b])), []);
  assert.deepEqual(trace.compareWithAll(4, new Map([a, c, d])), []);
  assert.match(trace.compareWithAll(4, new Map([a, b, d])).join(), /another history/);
});

test("during a live restore, the revision decides the branch of a write", () => {
  const trace = new Trace();
  const a = write(trace, 2);
  trace.beginRestore(2, 2);
  const [after, before] = [write(trace, 1e9 + 9), write(trace, 3)];
  assert.equal(read(trace, 3, a, before), "");
  trace.endRestore();
  assert.equal(read(trace, 1e9 + 9, a, after), "");
  assert.match(read(trace, 1e9 + 10, a, before, after), /another history/);
});
