import assert from "node:assert/strict";
import { test } from "node:test";
import { Fixture } from "../testing/history-fixture.ts";
import { changesOf } from "../testing/history-queries.ts";
import { LargeQuerySlots } from "./change-reader.ts";
import { HistoryView } from "./history-view.ts";

/** The changes in each revision of a phase, and its revisions. A sparse phase leaves a window with too few changes. */
const PHASES = [
  [100, 450],
  [1, 600],
  [100, 250],
] as const;

test("a query that needs several scans covers few revisions in each, and misses no change", async (t) => {
  const fixture = await Fixture.open();
  for (const [changes, revisions] of PHASES) {
    const keys = Array.from({ length: changes }, (_, index) => `key${index}`);
    for (let count = 0; count < revisions; count++) await fixture.putAll(keys, String(count));
    if (changes === 1) await fixture.compact();
  }
  const sources = t.mock.method(HistoryView.prototype, "sources");
  const expected = await changesOf(fixture.replica);
  assert.equal(expected.length, 70_600);
  assert.equal(sources.mock.callCount(), 1, "the large budget needs one scan");

  for (const newestFirst of [false, true]) {
    sources.mock.resetCalls();
    const noSlots = Object.assign(new LargeQuerySlots(), { free: 0 });
    const changes = await changesOf(fixture.replica, { newestFirst }, noSlots);
    assert.deepEqual(newestFirst ? changes.toReversed() : changes, expected);
    const [, from, to] = sources.mock.calls[1]!.arguments;
    assert.ok(to - from < fixture.revision / 2, `the second scan covers ${from} to ${to}`);
  }
});
